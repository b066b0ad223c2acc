/** Samples the memory of a set of processes on Linux. */

const SAMPLE_MS = 500;

/**
 * The peak memory of all processes whose command line contains a text. Pages that several processes
 * share count once (the proportional set size).
 */
export class MemoryMeter implements Disposable {
  peakMb = 0;
  readonly #timer: ReturnType<typeof setInterval>;

  constructor(text: string) {
    this.#timer = setInterval(() => {
      const kb = [...Deno.readDirSync("/proc")].filter(({ name }) => /^\d+$/.test(name))
        .filter(({ name }) => readOf(name, "cmdline").includes(text))
        .map(({ name }) => Number(/^Pss:\s*(\d+)/m.exec(readOf(name, "smaps_rollup"))?.[1] ?? 0))
        .reduce((sum, each) => sum + each, 0);
      this.peakMb = Math.max(this.peakMb, kb * 1_024 / 1e6);
    }, SAMPLE_MS);
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }
}

/** Reads a file in `/proc/PID`. Returns nothing if the process has just exited. */
export function readOf(pid: string, name: string): string {
  try {
    return Deno.readTextFileSync(`/proc/${pid}/${name}`);
  } catch (error) {
    if (error instanceof Error && /os error [23]\b/.test(error.message)) return "";
    throw error;
  }
}
