/** Polls a server's memory use through its `/metrics` endpoint. */

import { Failure } from "../base/failure.ts";
import { SECOND_MS } from "../base/time.ts";
import { requestServer } from "../net/paths/server_connection.ts";
import { type MemoryCurve, POINT_SECONDS } from "./memory_curve.ts";

/** Timeout for one reading. */
const READING_MS_MAX = 30 * SECOND_MS;

/** Interval between readings. Lower: polling distorts the measurement more. */
const READING_SECONDS = 5;

/** Consecutive failed readings to tolerate, since an overloaded machine drops one now and then. */
const MISSED_MAX = 5;

/** Receives the server's resident memory in MB. */
export type MemoryListener = (afterSeconds: number, memoryMb: number) => void;

/** A server, and the token for its metrics. */
export interface MetricsTarget {
  readonly server: string;
  readonly metricsToken?: string | undefined;
}

/** Reads the server's memory in the background, so that a slow response does not stall the load. */
export class MemoryPoller {
  readonly #target: MetricsTarget;
  readonly #memory: MemoryCurve;
  readonly #onMemory: MemoryListener;
  #reading: Promise<void> | undefined;
  #failure: unknown;
  #missed = 0;
  /** The time of the last reading. The initial value makes the first reading due at once. */
  #lastSecond = -READING_SECONDS;

  constructor(target: MetricsTarget, memory: MemoryCurve, onMemory: MemoryListener) {
    this.#target = target;
    this.#memory = memory;
    this.#onMemory = onMemory;
  }

  /** Resolves when the current reading is done. Never rejects. */
  get settled(): Promise<void> {
    return this.#reading ?? Promise.resolve();
  }

  /**
   * Starts a reading at `second`, unless the last one is recent or still in progress.
   *
   * @throws {Failure} If too many consecutive readings have failed.
   */
  read(second: number): void {
    if (this.#missed > MISSED_MAX) throw this.#failure;
    if (second < this.#lastSecond + READING_SECONDS || this.#reading !== undefined) return;
    const isDue = Math.floor(second / POINT_SECONDS) > Math.floor(this.#lastSecond / POINT_SECONDS);
    this.#lastSecond = second;
    this.#reading = fetchMemoryMb(this.#target).then((memoryMb) => {
      this.#missed = 0;
      if (memoryMb === undefined) return;
      this.#memory.record(memoryMb, second);
      if (isDue && second > 0) this.#onMemory(second, memoryMb);
    }).catch((error: unknown) => {
      this.#missed++;
      this.#failure = error;
    }).finally(() => {
      this.#reading = undefined;
    });
  }
}

/** Returns the resident memory that the server reports, in MB, unless it refuses the token. */
async function fetchMemoryMb({ server, metricsToken }: MetricsTarget): Promise<number | undefined> {
  try {
    const signal = AbortSignal.timeout(READING_MS_MAX);
    const headers = metricsToken === undefined ? {} : { authorization: `Bearer ${metricsToken}` };
    const { text } = await requestServer({ server }, { path: "/metrics", headers, signal });
    const bytes = /^process_resident_memory_bytes (\d+)/m.exec(text)?.[1];
    return bytes === undefined ? undefined : Number(bytes) / 1e6;
  } catch (cause) {
    const text = `${server} stopped responding under load. Check its log.`;
    throw new Failure("server_unreachable", text, { cause });
  }
}
