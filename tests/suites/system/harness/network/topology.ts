/**
 * Simulates the routers, firewalls and long distances between a laptop, a lab and a server.
 * `topology.sh` creates the network namespaces.
 */

import { join } from "node:path";
import { z } from "zod";
import { type Place, SERVER_PLACE, type Site } from "../../../../../lib/demo/lab/site.ts";
import { deferCommand } from "../deferred_command.ts";

const PATHS = join(import.meta.dirname ?? ".", "topology.sh");
/** The host that submits jobs. All other peers run in the lab. */
export const LAPTOP_PLACE: Place = "laptop";

/** Each topology, with the transport that files are expected to use in it. */
export const TOPOLOGIES = {
  lan: "tls",
  gigabit: "tls",
  wan: "tls",
  "lab-open": "tls",
  "two-nats": "webrtc",
  "hard-nats": "websocket",
  "tcp-only": "websocket",
} as const;
export type TopologyName = keyof typeof TOPOLOGIES;
export const topologyNameSchema = z.enum(
  ["lan", "gigabit", "wan", "lab-open", "two-nats", "hard-nats", "tcp-only"],
);

/** Explains why this machine cannot create a topology. Returns `undefined` if it can. */
export async function whyNoTopology(): Promise<string | undefined> {
  if (Deno.build.os !== "linux") return "Network namespaces need Linux";
  if (Deno.uid() !== 0) return "Network namespaces need root";
  for (
    const [program = "", ...args] of [["ip", "netns"], ["nft", "--version"], ["cc", "--version"]]
  ) {
    if (!await succeeds(program, args)) return `There is no ${program}`;
  }
  return undefined;
}

/** A simulated network that exists until disposal. */
export class Topology implements Site, AsyncDisposable {
  readonly serverHost = "10.77.0.10";
  readonly isReachable = false;
  readonly #prefix = `way${Deno.pid.toString(36)}`;
  readonly #teardown = deferCommand("bash", PATHS, "down", this.#prefix);

  /** @throws {Error} If the network cannot be created. */
  static async open(name: TopologyName): Promise<Topology> {
    const topology = new Topology();
    try {
      await run("bash", [PATHS, "up", name, topology.#prefix]);
      return topology;
    } catch (error) {
      await topology[Symbol.asyncDispose]();
      throw error;
    }
  }

  within(place: Place): readonly string[] {
    return ["ip", "netns", "exec", this.#namespaceOf(place)];
  }

  /**
   * Changes the laptop's address, as joining another network does. Its connections die silently.
   */
  async moveLaptop(): Promise<void> {
    const laptop = this.#namespaceOf(LAPTOP_PLACE);
    await run("ip", ["-n", laptop, "addr", "flush", "dev", "eth0"]);
    await run("ip", ["-n", laptop, "addr", "add", "10.77.0.99/24", "dev", "eth0"]);
    await run("ip", ["-n", laptop, "route", "replace", "default", "via", "10.77.0.1"]);
  }

  /** Limits both directions of the laptop's line with a token bucket, given as `tc-tbf` takes it. */
  async limitLaptop(bucket: string): Promise<void> {
    const ends = [[this.#namespaceOf(LAPTOP_PLACE), "eth0"], [`${this.#prefix}-net`, "laptop"]];
    for (const [namespace = "", device = ""] of ends) {
      const queue = ["qdisc", "add", "dev", device, "root", "tbf", ...bucket.split(" ")];
      await run("tc", ["-n", namespace, ...queue]);
    }
  }

  /** Blocks inbound TCP connections to the lab, as a cluster's firewall does. */
  async firewallLab(): Promise<void> {
    const chain = "type filter hook input priority 0; iifname eth0 tcp flags == syn drop;";
    const rules = `table inet cluster { chain input { ${chain} }; }`;
    await run("ip", ["netns", "exec", this.#namespaceOf("lab"), "nft", rules]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#teardown[Symbol.asyncDispose]();
  }

  #namespaceOf(place: Place): string {
    const host = place === SERVER_PLACE || place === LAPTOP_PLACE ? place : "lab";
    return `${this.#prefix}-${host}`;
  }
}

async function succeeds(program: string, args: readonly string[]): Promise<boolean> {
  try {
    return (await new Deno.Command(program, { args: [...args] }).output()).success;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return false;
    throw error;
  }
}

async function run(program: string, args: readonly string[]): Promise<void> {
  // Output is not piped, because the script's background processes would hold the pipe open.
  const { success } = await new Deno.Command(program, {
    args: [...args],
    stdin: "null",
    stdout: "null",
    stderr: "inherit",
  }).spawn().status;
  if (!success) throw new Error(`Expected \`${program} ${args.join(" ")}\` to do as told`);
}
