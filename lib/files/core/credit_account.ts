/**
 * Computes the flow-control credit that a receiver grants. Blocks that wait to be written earn
 * none, so a slow disk slows the sender down.
 */

import { FAR_PAST, type Instant, msBetween } from "../../base/time.ts";
import { WINDOW_BYTES } from "./credit_window.ts";

/** Bytes between two credits. Higher: the sender's window opens later. Lower: more messages. */
const CREDIT_EVERY_BYTES = 256 * 1024;
/**
 * Minimum delay between credits, unless a quarter of the window is due. Otherwise a fast link would
 * get thousands per second.
 */
const CREDIT_PAUSE_MS = 10;

/** The receiver's byte counts for one transfer. */
export class CreditAccount {
  #arrivedBytes = 0;
  #heldBytes = 0;
  #creditedBytes = 0;
  #creditedAt: Instant = FAR_PAST;
  #reportedBytes = 0;

  /** The arrived bytes that the sender has been told of. */
  get reportedBytes(): number {
    return this.#reportedBytes;
  }

  /**
   * When the sender must be told of further arrivals. At first its window is small, and doubles with
   * each report, so a delay would slow every transfer.
   */
  get reportDue(): "now" | "soon" | "never" {
    const unreportedBytes = this.#arrivedBytes - this.#reportedBytes;
    if (unreportedBytes === 0) return "never";
    return 4 * unreportedBytes >= this.#arrivedBytes ? "now" : "soon";
  }

  /** Records that the sender is told of all arrivals. */
  report(): void {
    this.#reportedBytes = this.#arrivedBytes;
  }

  /**
   * Counts received bytes.
   *
   * @throws {RangeError} If the sender exceeded its credit.
   */
  arrive(bytes: number): void {
    this.#arrivedBytes += bytes;
    const ahead = this.#arrivedBytes - this.#creditedBytes;
    if (ahead <= WINDOW_BYTES) return;
    throw new RangeError(`The sender exceeded its flow-control credit: ${ahead} bytes ahead`);
  }

  /** Marks received bytes as waiting to be written. */
  hold(bytes: number): void {
    this.#heldBytes += bytes;
  }

  /** Marks held bytes as written or discarded. */
  release(bytes: number): void {
    this.#heldBytes -= bytes;
  }

  /** Returns the cumulative credit to send, or `undefined` if it can wait. `isDue` forces one. */
  credit(isDue: boolean, now: Instant): number | undefined {
    const takenBytes = this.#arrivedBytes - this.#heldBytes;
    const bytesMin = msBetween(this.#creditedAt, now) < CREDIT_PAUSE_MS
      ? WINDOW_BYTES / 4
      : CREDIT_EVERY_BYTES;
    if (!isDue && takenBytes - this.#creditedBytes < bytesMin) return undefined;
    this.#creditedAt = now;
    this.#creditedBytes = Math.max(this.#creditedBytes, takenBytes);
    return this.#creditedBytes;
  }
}
