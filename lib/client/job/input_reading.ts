/**
 * Reads the inputs of a job for their digests, while its client looks for a worker. Says how far it is where that
 * takes long: a disk reads for a minute at 100 GB.
 */

import type { Clock, Instant } from "../../base/time.ts";
import { SECOND_MS } from "../../base/time.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import type { SubmissionEvent } from "./event.ts";
import { describeInputs, inputFiles, type JobRequest } from "./job_request.ts";

/** Between two words about it, and before the first. Lower: most jobs say what nobody has to know. */
const SAY_EVERY_MS = 2 * SECOND_MS;

/** With what it is read, and who hears of it. */
export interface InputReadingOptions {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  watch(event: SubmissionEvent): void;
}

/** The inputs of one job, on their way to being known. Ends with its owner. */
export class InputReading implements AsyncDisposable {
  readonly #options: InputReadingOptions;
  readonly #manifest: Promise<Manifest>;
  readonly #settled: Promise<unknown>;
  #bytes = 0;
  #saidAt: Instant;
  #isOver = false;

  constructor(request: Omit<JobRequest, "worker">, options: InputReadingOptions) {
    this.#options = options;
    this.#saidAt = options.clock.now();
    this.#manifest = this.#read(request);
    this.#settled = Promise.allSettled([this.#manifest]);
  }

  /**
   * All files, once they are read.
   *
   * @throws {Error} Where one cannot be read.
   * @throws The signal's reason, where it was aborted.
   */
  get manifest(): Promise<Manifest> {
    return this.#manifest;
  }

  /** Reads no further. Resolves when no file is open any more. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOver = true;
    await this.#settled;
  }

  async #read(request: Omit<JobRequest, "worker">): Promise<Manifest> {
    let bytesMax = 0;
    for (const { local } of inputFiles(request)) bytesMax += (await Deno.stat(local)).size;
    return await describeInputs(request, (bytes) => this.#beat(bytes, bytesMax));
  }

  #beat(bytes: number, bytesMax: number): void {
    const { clock, signal, watch } = this.#options;
    signal.throwIfAborted();
    if (this.#isOver) throw new Error("The inputs are no longer needed");
    this.#bytes += bytes;
    const now = clock.now();
    if (now - this.#saidAt < SAY_EVERY_MS) return;
    this.#saidAt = now;
    watch({ type: "reading", bytes: this.#bytes, bytesMax });
  }
}
