/** Runs code that uses the system's timers, clock and disk in virtual time. */

import { systemClock } from "../../../../lib/os/clock.ts";
import { SimClock } from "../base/sim_clock.ts";
import type { Timeline } from "../base/timeline.ts";

const DISK_CALLS = ["open", "stat", "lstat", "mkdir", "readFile", "writeFile", "rename", "remove"];
const FILE_CALLS = ["read", "write", "seek", "stat", "truncate"];

/** Replaces those globals until it is disposed of. */
export class VirtualRuntime implements Disposable {
  readonly #timeline: Timeline;
  readonly #originals = new DisposableStack();
  readonly #timers = new Set<object>();
  /** Work that takes real time. Virtual time stands still until it has ended. */
  readonly #waits: Promise<unknown>[] = [];

  constructor(timeline: Timeline) {
    this.#timeline = timeline;
    const clock = new SimClock(timeline, "transfers");
    this.#replace(systemClock, "now", () => clock.now());
    for (const [name, repeats] of [["setTimeout", false], ["setInterval", true]] as const) {
      const set = (callback: () => void, delayMs: number) => this.#set(callback, delayMs, repeats);
      this.#replace(globalThis, name, set);
    }
    for (const name of ["clearTimeout", "clearInterval"]) {
      this.#replace(globalThis, name, (timer: object) => this.#timers.delete(timer));
    }
    for (const name of DISK_CALLS) this.#makeImmediate(Deno, name);
    for (const name of FILE_CALLS) this.#makeImmediate(Deno.FsFile.prototype, name);
  }

  /** The number of pending timers. */
  get timers(): number {
    return this.#timers.size;
  }

  /** Stops virtual time until `work` has ended. */
  waitFor(work: Promise<unknown>): void {
    this.#waits.push(work);
  }

  /** Runs the next event up to `until`, and all that follows from it without a delay. */
  async step(until: number): Promise<void> {
    let events = 0;
    this.#timeline.run(until, () => events++ === 0);
    do {
      await this.#waits.pop();
      await new Promise<void>((resolve) => setImmediate(resolve));
    } while (this.#waits.length > 0);
  }

  [Symbol.dispose](): void {
    this.#originals.dispose();
  }

  #set(callback: () => void, delayMs: number, repeats: boolean): object {
    const timer = {};
    const fire = () => {
      if (!this.#timers.has(timer)) return;
      if (repeats) this.#timeline.after(delayMs, fire);
      else this.#timers.delete(timer);
      callback();
    };
    this.#timers.add(timer);
    this.#timeline.after(delayMs, fire);
    return timer;
  }

  /** A call that waited for a thread would end at a different virtual time in each run. */
  #makeImmediate(owner: object, name: string): void {
    const synchronous = Reflect.get(owner, `${name}Sync`);
    this.#replace(owner, name, function (this: unknown, ...args: unknown[]) {
      return new Promise((resolve) => resolve(Reflect.apply(synchronous, this, args)));
    });
  }

  #replace(owner: object, name: string, replacement: unknown): void {
    const original: unknown = Reflect.get(owner, name);
    Object.assign(owner, { [name]: replacement });
    this.#originals.defer(() => void Object.assign(owner, { [name]: original }));
  }
}
