/**
 * Gives each host of a lab its own network namespace, joined by a switch (`switch.py`) whose loss,
 * delay, rates, firewalls and partitions can be changed at run time. No host is told of a fault.
 *
 * Namespace names have a prefix unique to this lab. They are deleted on disposal or when the
 * process exits.
 */

import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { type Place, SERVER_PLACE, type Site } from "../../../../../lib/demo/lab/site.ts";
import { HANG_MS } from "../condition.ts";

const SWITCH = join(import.meta.dirname ?? ".", "switch.py");
const SUBNET = "10.77.0";
const DEVICE = "wire0";
/** The last byte of the first address that a host gets when it moves. */
const FIRST_SPARE_ADDRESS = 100;

let labsOpened = 0;

/** The hosts of a network besides the server and the numbered workers. */
export interface OtherHosts {
  readonly others?: readonly Place[];
  /** One of them, which is this process's own namespace. That must be a private one. */
  readonly own?: Place;
}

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
  readonly isReachable: boolean;
  /** The number of worker hosts. */
  readonly workers: number;
  /** Every host. Its number is its index plus one. */
  readonly places: readonly Place[];
  readonly #prefix = `slp${Deno.pid.toString(36)}-${++labsOpened}-`;
  readonly #addresses: Map<Place, string>;
  #spareAddress = FIRST_SPARE_ADDRESS;
  readonly #switch: Deno.ChildProcess;
  readonly #told: Promise<void>;
  #text = "";
  #hear: () => void = () => {};
  #isOver = false;

  private constructor(workers: number, { others = [], own }: OtherHosts) {
    const numbered = Array.from({ length: workers }, (_, index) => `w${index + 1}`);
    this.workers = workers;
    this.places = [...numbered, SERVER_PLACE, ...others];
    this.#addresses = new Map(this.places.map((place, at) => [place, `${SUBNET}.${at + 1}`]));
    this.serverHost = this.addressOf(SERVER_PLACE);
    this.isReachable = own !== undefined;
    const ownHost = own === undefined ? [] : [String(this.#hostOf(own))];
    this.#switch = new Deno.Command("python3", {
      args: [SWITCH, String(this.places.length), this.#prefix, SUBNET, ...ownHost],
      stdin: "piped",
      stdout: "piped",
      stderr: "inherit",
      // Ctrl-C must not reach the switch, which deletes the namespaces at the end of its input.
      detached: true,
    }).spawn();
    this.#told = this.#listen();
  }

  /**
   * Creates a fault-free network for the server, `workers` workers and any other hosts.
   *
   * @throws {Error} If the switch fails to start.
   */
  static async open(workers: number, hosts: OtherHosts = {}): Promise<Netlab> {
    const lab = new Netlab(workers, hosts);
    try {
      await lab.#heard(/^READY$/gm, 1);
      for (const place of lab.places) lab.#introduce(place);
      return lab;
    } catch (error) {
      await lab[Symbol.asyncDispose]();
      throw error;
    }
  }

  within(place: Place): readonly string[] {
    return ["ip", "netns", "exec", this.#namespaceOf(place)];
  }

  /** Returns a host's current address. */
  addressOf(place: Place): string {
    const address = this.#addresses.get(place);
    if (address === undefined) throw new Error(`The network has no host ${place}`);
    return address;
  }

  /** Applies `fault` to all traffic, in both directions. */
  async everywhere(fault: Fault): Promise<void> {
    await this.#tell([{ src: "*", dst: "*", ...fault }]);
  }

  /** Blocks traffic from `from` to `to`. The reverse direction is unchanged. */
  async cut(from: Place, to: Place): Promise<void> {
    await this.#tell([{ src: this.#hostOf(from), dst: this.#hostOf(to), block: true }]);
  }

  /** Blocks exactly these directions, and opens all others. */
  async cutOnly(routes: readonly (readonly [from: Place, to: Place])[]): Promise<void> {
    await this.#tell(this.places.flatMap((src) =>
      this.places.map((dst) => ({
        src: this.#hostOf(src),
        dst: this.#hostOf(dst),
        block: routes.some(([from, to]) => from === src && to === dst),
      }))
    ));
  }

  /** Drops all frames from and to a host. It keeps its address, as behind a dead access point. */
  async unplug(place: Place): Promise<void> {
    await this.#tell([{ host: this.#hostOf(place), unplugged: true }]);
  }

  /** Undoes {@linkcode unplug}. */
  async plugIn(place: Place): Promise<void> {
    await this.#tell([{ host: this.#hostOf(place), unplugged: false }]);
  }

  /** Limits each direction of a host's line, whose queue holds 16 KiB and 200 ms. `null` undoes that. */
  async limitRate(place: Place, kbitPerSecond: number | null): Promise<void> {
    const rate = kbitPerSecond === null ? null : kbitPerSecond * 1_000 / 8;
    await this.#tell([{ host: this.#hostOf(place), rate }]);
  }

  /**
   * Starts a firewall that passes only the connections that a host opens from now on, and forgets
   * those that are idle for `idleSeconds`. `null` removes it.
   */
  async firewall(place: Place, idleSeconds: number | null): Promise<void> {
    await this.#tell([{ firewall: this.#hostOf(place), idle: idleSeconds }]);
  }

  /** Drops all further packets of the connections between two hosts. New connections work. */
  async sever(one: Place, other: Place): Promise<void> {
    await this.#tell([{ sever: [this.#hostOf(one), this.#hostOf(other)] }]);
  }

  /** Gives a host a new address. Packets for its old one vanish. */
  move(place: Place): void {
    const address = `${SUBNET}.${this.#spareAddress++}`;
    this.#addresses.set(place, address);
    this.#configure(place, [`addr flush dev ${DEVICE}`, `addr add ${address}/24 dev ${DEVICE}`]);
    for (const host of this.places) this.#introduce(host);
  }

  /**
   * Unplugs a host, ends its processes with `kill`, and makes its kernel forget their connections.
   * Its peers then get no FIN, and a reset only once it is plugged in and they send something.
   *
   * @throws {Error} If the kernel cannot destroy sockets.
   */
  async cutPower(place: Place, kill: () => Promise<void>): Promise<void> {
    await this.unplug(place);
    await kill();
    const sockets = (...options: string[]) =>
      execFileSync("ip", ["netns", "exec", this.#namespaceOf(place), "ss", "-Htn", ...options]);
    sockets("--kill");
    const left = sockets().toString();
    if (left !== "") throw new Error(`${place} still has connections after ss --kill:\n${left}`);
  }

  /** Partitions the network into `sides`. A host on no side is isolated from all others. */
  async split(sides: readonly (readonly Place[])[]): Promise<void> {
    const rules = [];
    for (let src = 1; src <= this.places.length; src++) {
      for (let dst = 1; dst <= this.places.length; dst++) {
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
    for (let host = 1; host <= this.places.length; host++) {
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
      this.#configure(`w${host}`, [
        ...dead.flat(),
        `addr flush dev ${DEVICE}`,
        ...bridge("eth0", this.addressOf(`w${host}`)),
        `link set ${DEVICE} master eth0`,
        `route add default via ${this.serverHost}`,
      ]);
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
  #introduce(place: Place): void {
    const commands = this.places.filter((other) => other !== place).map((other) => {
      const hardware = `02:00:00:00:00:${this.#hostOf(other).toString(16).padStart(2, "0")}`;
      return `neigh replace ${
        this.addressOf(other)
      } lladdr ${hardware} dev ${DEVICE} nud permanent`;
    });
    this.#configure(place, commands);
  }

  #configure(place: Place, commands: readonly string[]): void {
    const input = commands.join("\n");
    execFileSync("ip", ["-n", this.#namespaceOf(place), "-batch", "-"], { input });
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

  #namespaceOf(place: Place): string {
    return `${this.#prefix}${this.#hostOf(place)}`;
  }

  #hostOf(place: Place): number {
    if (!this.places.includes(place)) throw new Error(`The network has no host ${place}`);
    return this.places.indexOf(place) + 1;
  }
}

function bridge(name: string, address: string): string[] {
  return [`link add ${name} up type bridge`, `addr add ${address}/24 dev ${name}`];
}
