/**
 * Gives each host of a lab its own network namespace, joined by a switch (`switch.py`) whose loss,
 * delay and partitions can be changed at run time.
 *
 * Namespace names have a prefix unique to this process. They are deleted on disposal or when the
 * process exits.
 */

import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { type Place, SERVER_PLACE, type Site } from "../../../../../lib/demo/lab/site.ts";
import { HANG_MS } from "../condition.ts";

const SWITCH = join(import.meta.dirname ?? ".", "switch.py");
const SUBNET = "10.77.0";

/** The faults of one direction between two hosts. Omitted fields stay unchanged. */
export interface Fault {
  /** Share of frames that are lost, from 0 to 1. */
  readonly loss?: number;
  /** One-way delay in milliseconds. */
  readonly delay?: number;
  readonly block?: boolean;
}

/** A simulated network of the server and the workers `w1`, `w2` and so on. */
export class Netlab implements Site, AsyncDisposable {
  readonly serverHost: string;
  readonly isReachable = false;
  /** The number of worker hosts. */
  readonly workers: number;
  readonly #prefix: string;
  readonly #switch: Deno.ChildProcess;
  readonly #told: Promise<void>;
  #text = "";
  #hear: () => void = () => {};
  #isOver = false;

  private constructor(prefix: string, workers: number) {
    this.#prefix = prefix;
    this.workers = workers;
    this.serverHost = addressOf(workers + 1);
    this.#switch = new Deno.Command("python3", {
      args: [SWITCH, String(workers + 1), prefix, SUBNET],
      stdin: "piped",
      stdout: "piped",
      stderr: "inherit",
      // Ctrl-C must not reach the switch, which deletes the namespaces at the end of its input.
      detached: true,
    }).spawn();
    this.#told = this.#listen();
  }

  /**
   * Creates a fault-free network for the server and `workers` workers.
   *
   * @throws {Error} If the switch fails to start.
   */
  static async open(workers: number): Promise<Netlab> {
    // Network device names are limited to 15 characters. The process ID takes four.
    const lab = new Netlab(`slp${Deno.pid.toString(36)}x`, workers);
    try {
      await lab.#heard(/^READY$/gm, 1);
      lab.#introduce();
      return lab;
    } catch (error) {
      await lab[Symbol.asyncDispose]();
      throw error;
    }
  }

  within(place: Place): readonly string[] {
    return ["ip", "netns", "exec", `${this.#prefix}${this.#hostOf(place)}`];
  }

  /** Applies `fault` to all traffic, in both directions. */
  async everywhere(fault: Fault): Promise<void> {
    await this.#tell([{ src: "*", dst: "*", ...fault }]);
  }

  /** Blocks traffic from `from` to `to`. The reverse direction is unchanged. */
  async cut(from: Place, to: Place): Promise<void> {
    await this.#tell([{ src: this.#hostOf(from), dst: this.#hostOf(to), block: true }]);
  }

  /** Partitions the network into `sides`. A host on no side is isolated from all others. */
  async split(sides: readonly (readonly Place[])[]): Promise<void> {
    const rules = [];
    for (let src = 1; src <= this.workers + 1; src++) {
      for (let dst = 1; dst <= this.workers + 1; dst++) {
        const isTogether = sides.some((side) => {
          const hosts = side.map((place) => this.#hostOf(place));
          return hosts.includes(src) && hosts.includes(dst);
        });
        if (src !== dst && !isTogether) rules.push({ src, dst, block: true });
      }
    }
    await this.#tell(rules);
  }

  /** Permanently blocks UDP on every host, as a strict firewall does. */
  withoutUdp(): void {
    const rules = ["input", "output"].map((hook) =>
      `chain ${hook} { type filter hook ${hook} priority 0; meta l4proto udp drop; }`
    );
    for (let host = 1; host <= this.workers + 1; host++) {
      const table = `table inet quiet {\n${rules.join("\n")}\n}`;
      execFileSync("ip", ["netns", "exec", `${this.#prefix}${host}`, "nft", table]);
    }
  }

  /**
   * Gives each worker `count` interfaces that lead nowhere, listed before the one that works. Half
   * are like InfiniBand ports, with a subnet that all hosts have. The others are like container
   * bridges, with the same address on each host or with a subnet of its own.
   */
  addDeadInterfaces(count: number): void {
    for (let host = 1; host <= this.workers; host++) {
      const dead = Array.from({ length: count }, (_, index) => {
        if (index < count / 2) return bridge(`ib${index}`, `10.78.${index}.${host}`);
        return bridge(`br-${index}`, `10.${index % 2 ? 100 : 100 + host}.${index}.1`);
      });
      const device = `${this.#prefix}t${host}`;
      const commands = [
        ...dead.flat(),
        `addr flush dev ${device}`,
        ...bridge("eth0", addressOf(host)),
        `link set ${device} master eth0`,
        `route add default via ${this.serverHost}`,
      ];
      execFileSync("ip", ["-n", `${this.#prefix}${host}`, "-batch", "-"], {
        input: commands.join("\n"),
      });
    }
  }

  /** Removes all blocks. Loss and delay remain. */
  async heal(): Promise<void> {
    await this.everywhere({ block: false });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#switch.stdin.close();
    await this.#switch.status;
    await this.#told;
  }

  /**
   * Installs static ARP entries. ARP needs both directions, so a one-way block would soon become
   * two-way, and each lost request would cost a second.
   */
  #introduce(): void {
    const hosts = Array.from({ length: this.workers + 1 }, (_, index) => index + 1);
    for (const host of hosts) {
      const namespace = `${this.#prefix}${host}`;
      const commands = hosts.filter((other) => other !== host).map((other) => {
        const hardware = `02:00:00:00:00:${other.toString(16).padStart(2, "0")}`;
        const device = `${this.#prefix}t${host}`;
        return `neigh replace ${addressOf(other)} lladdr ${hardware} dev ${device} nud permanent\n`;
      });
      execFileSync("ip", ["-n", namespace, "-batch", "-"], { input: commands.join("") });
    }
  }

  async #tell(rules: readonly object[]): Promise<void> {
    const before = this.#count(/^ok$/gm);
    const writer = this.#switch.stdin.getWriter();
    const lines = rules.map((rule) => `${JSON.stringify(rule)}\n`).join("");
    await writer.write(new TextEncoder().encode(lines));
    writer.releaseLock();
    await this.#heard(/^ok$/gm, before + rules.length);
  }

  #count(words: RegExp): number {
    return this.#text.match(words)?.length ?? 0;
  }

  async #heard(words: RegExp, count: number): Promise<void> {
    const late = Promise.withResolvers<void>();
    const timer = setTimeout(late.resolve, HANG_MS);
    const deadline = performance.now() + HANG_MS;
    try {
      while (this.#count(words) < count) {
        if (this.#isOver || performance.now() >= deadline) {
          throw new Error(
            `Expected the switch to say ${words} ${count} times, got ${this.#count(words)}`,
          );
        }
        const change = Promise.withResolvers<void>();
        this.#hear = change.resolve;
        await Promise.race([change.promise, late.promise]);
      }
    } finally {
      clearTimeout(timer);
    }
  }

  async #listen(): Promise<void> {
    for await (const text of this.#switch.stdout.pipeThrough(new TextDecoderStream())) {
      this.#text += text;
      this.#hear();
    }
    this.#isOver = true;
    this.#hear();
  }

  #hostOf(place: Place): number {
    if (place === SERVER_PLACE) return this.workers + 1;
    const host = Number(/^w(\d+)$/.exec(place)?.[1]);
    if (!(host >= 1 && host <= this.workers)) {
      throw new Error(`Expected server or w1 to w${this.workers} for a place, got ${place}`);
    }
    return host;
  }
}

function bridge(name: string, address: string): string[] {
  return [`link add ${name} up type bridge`, `addr add ${address}/24 dev ${name}`];
}

function addressOf(host: number): string {
  return `${SUBNET}.${host}`;
}
