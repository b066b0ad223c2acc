/**
 * Hashes a job's inputs while the client looks for a worker. Reports progress, because 100 GB take
 * a minute or more.
 */

import type { Sha256 } from "../../base/id.ts";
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

/** How far one file has been hashed. It changes as the reading continues. */
export interface InputProgress {
  readonly local: string;
  readonly bytes: number;
  readBytes: number;
  sha256: Sha256 | undefined;
}

/** Hashes the inputs of one job in the background. Disposing of it stops the hashing. */
export class InputReading implements AsyncDisposable {
  readonly #options: InputReadingOptions;
  readonly #manifest: Promise<Manifest>;
  readonly #settled: Promise<unknown>;
  readonly #files: Promise<readonly InputProgress[]>;
  #changed = Promise.withResolvers<void>();
  #bytes = 0;
  #reportedAt: Instant;
  #isOver = false;

  constructor(request: Omit<JobRequest, "worker">, options: InputReadingOptions) {
    this.#options = options;
    this.#reportedAt = options.clock.now();
    this.#files = measure(request);
    this.#manifest = this.#read(request).finally(() => {
      this.#isOver = true;
      this.#change();
    });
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

  /**
   * The files, in the order in which they are hashed.
   *
   * @throws {Error} If one is missing.
   */
  get files(): Promise<readonly InputProgress[]> {
    return this.#files;
  }

  /** Whether the reading has finished, failed or been stopped. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /** Resolves when `isReached` holds or the reading is over. Checks it after each step of the reading. */
  async until(isReached: () => boolean): Promise<void> {
    while (!this.#isOver && !isReached()) await this.#changed.promise;
  }

  /** Stops reading. Resolves once all files are closed. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOver = true;
    await this.#settled;
  }

  async #read(request: Omit<JobRequest, "worker">): Promise<Manifest> {
    const files = await this.#files;
    const bytesMax = files.reduce((sum, { bytes }) => sum + bytes, 0);
    const remaining = files.values();
    let file = remaining.next().value;
    return await describeInputs(request, (bytes) => {
      this.#onRead(bytes, bytesMax);
      if (file !== undefined) file.readBytes += bytes;
      this.#change();
    }, ({ bytes, sha256 }) => {
      if (file !== undefined) [file.readBytes, file.sha256] = [bytes, sha256];
      file = remaining.next().value;
      this.#change();
    });
  }

  #change(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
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

async function measure(request: Omit<JobRequest, "worker">): Promise<InputProgress[]> {
  const files: InputProgress[] = [];
  for (const { local } of inputFiles(request)) {
    files.push({ local, bytes: (await Deno.stat(local)).size, readBytes: 0, sha256: undefined });
  }
  return files;
}
