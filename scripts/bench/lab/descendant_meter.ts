/** Samples the CPU time and memory of this process's descendants on Linux. */

import { readOf } from "./memory_meter.ts";
import { MS_PER_TICK } from "./processor_time.ts";

/** Higher: more of a process's last moments are missed. Lower: the meter takes more CPU time. */
const SAMPLE_MS = 200;

/** Measures from its construction. */
export class DescendantMeter implements Disposable {
  readonly #ignored: readonly number[];
  readonly #cpuMsByPid = new Map<number, number>();
  readonly #earlierCpuMs: number;
  readonly #timer = setInterval(() => this.read(), SAMPLE_MS);
  #largestMb = 0;

  /** @param ignored Processes to leave out, with their descendants. */
  constructor(ignored: readonly number[]) {
    this.#ignored = ignored;
    this.#earlierCpuMs = this.#sample();
  }

  /** Returns the CPU time of all processes, and the peak resident size of the largest. */
  read(): { readonly cpuMs: number; readonly largestMb: number } {
    return { cpuMs: this.#sample() - this.#earlierCpuMs, largestMb: this.#largestMb };
  }

  #sample(): number {
    const known = this.#cpuMsByPid;
    for (const { name } of Deno.readDirSync("/proc")) {
      const pid = Number(name);
      if (Number.isNaN(pid) || this.#ignored.includes(pid)) continue;
      const stat = readOf(name, "stat");
      if (stat === "") continue;
      // The numbers are those of proc_pid_stat(5).
      const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
      const field = (number: number) => Number(fields[number - 3]);
      const parent = field(4);
      if (parent !== Deno.pid && !known.has(parent) && !known.has(pid)) continue;
      known.set(pid, (field(14) + field(15)) * MS_PER_TICK);
      const kb = Number(/^VmHWM:\s*(\d+)/m.exec(readOf(name, "status"))?.[1] ?? 0);
      this.#largestMb = Math.max(this.#largestMb, kb * 1_024 / 1e6);
    }
    return known.values().reduce((sum, ms) => sum + ms, 0);
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }
}
