/** Distributes seeds over several threads. */

import { Worker } from "node:worker_threads";
import { z } from "zod";
import type { SeedOptions } from "../seed.ts";

/** A thread's report on one seed. */
export const seedReportSchema = z.object({
  seed: z.int(),
  /** A description of the violation, if any. */
  violation: z.string().optional(),
  virtualMs: z.number().min(0),
  /** Identical for the same seed and code, on any thread. */
  digest: z.string(),
});
export type SeedReport = z.infer<typeof seedReportSchema>;

/** The most threads. Each needs 100 MB, but a lower limit would leave large machines idle. */
export const THREADS_MAX = 64;

/**
 * Runs `seeds` on `threads` threads, and calls `heard` as each seed finishes.
 *
 * @throws {Error} If a thread fails or exits, which no seed should cause.
 */
export async function runSeeds(
  seeds: Iterable<number>,
  threads: number,
  heard: (report: SeedReport) => void,
  options: SeedOptions = {},
): Promise<void> {
  const left = seeds[Symbol.iterator]();
  await Promise.all(Array.from({ length: threads }, () => workThrough(left, heard, options)));
}

/** Runs seeds on one thread until none is left. */
async function workThrough(
  seeds: Iterator<number>,
  heard: (report: SeedReport) => void,
  options: SeedOptions,
): Promise<void> {
  let next = seeds.next();
  if (next.done === true) return;
  const worker = new Worker(new URL("./seed_thread.ts", import.meta.url), {
    workerData: options,
  });
  const failed = new Promise<never>((_resolve, reject) => {
    worker.once("error", reject);
    worker.once("exit", (code) => reject(new Error(`Expected seeds, got an exit with ${code}`)));
  });
  try {
    for (; next.done !== true; next = seeds.next()) {
      const answered = new Promise<unknown>((resolve) => worker.once("message", resolve));
      worker.postMessage(next.value);
      heard(seedReportSchema.parse(await Promise.race([answered, failed])));
    }
  } finally {
    // From here on, an exit is expected.
    worker.removeAllListeners();
    await worker.terminate();
  }
}
