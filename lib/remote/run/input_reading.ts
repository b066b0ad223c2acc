/**
 * Hashes a job's inputs while the client looks for a worker. Reports progress, because 100 GB take
 * a minute or more.
 */

import { type Clock, type Instant, msBetween, SECOND_MS } from "../../base/time.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import type { SubmissionEvent } from "./event.ts";
import { describeInputs, inputFiles, type JobRequest } from "./job_request.ts";

/**
 * Delay before the first progress event, and between events. Lower: small jobs report needlessly.
 */
const REPORT_EVERY_MS = 2 * SECOND_MS;

export interface InputReadingOptions {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  watch(event: SubmissionEvent): void;
}

/** Hashes the inputs of one job in the background. Disposing of it stops the hashing. */
export class InputReading implements AsyncDisposable {
  readonly #options: InputReadingOptions;
  readonly #manifest: Promise<Manifest>;
  readonly #settled: Promise<unknown>;
  #bytes = 0;
  #reportedAt: Instant;
  #isOver = false;

  constructor(request: Omit<JobRequest, "worker">, options: InputReadingOptions) {
    this.#options = options;
    this.#reportedAt = options.clock.now();
    this.#manifest = this.#read(request);
    this.#settled = Promise.allSettled([this.#manifest]);
  }

  /**
   * Resolves when all files are hashed.
   *
   * @throws {Error} If a file cannot be read.
   * @throws The signal's reason, if it is aborted.
   */
  get manifest(): Promise<Manifest> {
    return this.#manifest;
  }

  /** Stops reading. Resolves once all files are closed. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOver = true;
    await this.#settled;
  }

  async #read(request: Omit<JobRequest, "worker">): Promise<Manifest> {
    let bytesMax = 0;
    for (const { local } of inputFiles(request)) bytesMax += (await Deno.stat(local)).size;
    return await describeInputs(request, (bytes) => this.#onRead(bytes, bytesMax));
  }

  #onRead(bytes: number, bytesMax: number): void {
    const { clock, signal, watch } = this.#options;
    signal.throwIfAborted();
    if (this.#isOver) throw new Error("The inputs are no longer needed");
    this.#bytes += bytes;
    const now = clock.now();
    if (msBetween(this.#reportedAt, now) < REPORT_EVERY_MS) return;
    this.#reportedAt = now;
    watch({ type: "reading", bytes: this.#bytes, bytesMax });
  }
}
