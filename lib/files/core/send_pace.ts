/**
 * Limits the bytes that a sender has on the line to those that the line delivers in about half a
 * second, like the congestion window of FAST TCP. Whatever else uses the line, such as pings, replies
 * and handshakes, waits behind these bytes, in buffers that can hold minutes of a slow line's traffic.
 */

import { FAR_PAST, type Instant, msBetween, SECOND_MS } from "../../base/time.ts";
import { WINDOW_BYTES } from "./credit_window.ts";

/** The delay that a transfer adds to the line. Higher: handshakes beside it fail. Lower: jitter slows it. */
const QUEUE_MS = 500;
/** Below this delay, the transfer has no queue of its own. */
const EMPTY_QUEUE_MS = QUEUE_MS / 5;
/** The smallest piece, and the smallest window. Lower: headers take more of a slow line. */
const PIECE_BYTES_MIN = 1024;
/** With several pieces in the queue, the line stays busy while one is acknowledged. */
const PIECES_PER_QUEUE = 4;
/** How long the round trip of the empty line is trusted. Lower: the sender pauses more often. */
const BASE_AGE_MS = 10 * SECOND_MS;
/** The same in round trips, of which each measurement costs two. */
const BASE_AGE_TRIPS = 20;
/** The longest round trip that is allowed for. A longer one is an outage. */
const BASE_MS_MAX = 5 * SECOND_MS;
/** Above this window the line is fast enough, and is not emptied for a measurement. */
const MEASURED_BYTES_MAX = 1024 * 1024;

interface Piece {
  /** The bytes sent up to its end. */
  readonly endBytes: number;
  readonly sentAt: Instant;
  /** Whether it was small and alone on the line, and so measures the round trip without our queue. */
  readonly isProbe: boolean;
}

/** The pace of one transfer. */
export class SendPace {
  #windowBytes: number;
  #sentBytes = 0;
  #arrivedBytes = 0;
  /** Sent and not yet acknowledged, oldest first. */
  readonly #pieces: Piece[] = [];
  /** The acknowledgements of the last round trip, oldest first. */
  readonly #recent: { readonly bytes: number; readonly at: Instant }[] = [];
  #recentBytes = 0;
  #baseMs = 0;
  #baseAt = FAR_PAST;

  /** @param windowBytes The window that an earlier transfer on the same link has reached. */
  constructor(windowBytes = PIECES_PER_QUEUE * PIECE_BYTES_MIN) {
    this.#windowBytes = windowBytes;
  }

  get windowBytes(): number {
    return this.#windowBytes;
  }

  /** The largest piece that the line delivers promptly. */
  get pieceBytes(): number {
    const queueBytes = this.#windowBytes * QUEUE_MS / (this.#baseMs + QUEUE_MS);
    return Math.max(PIECE_BYTES_MIN, Math.floor(queueBytes / PIECES_PER_QUEUE));
  }

  /**
   * Returns the size of the piece that may be sent now, or 0 if the sender must wait.
   *
   * Somebody else's traffic can lengthen the round trip. The window would then shrink for good, so a
   * small one is emptied now and then to measure the round trip again, as BBR does.
   */
  allowedBytes(now: Instant): number {
    const flyingBytes = this.#sentBytes - this.#arrivedBytes;
    const isMeasuring = this.#baseAt !== FAR_PAST && this.#windowBytes < MEASURED_BYTES_MAX &&
      msBetween(this.#baseAt, now) > Math.max(BASE_AGE_MS, BASE_AGE_TRIPS * this.#baseMs);
    if (isMeasuring) return flyingBytes === 0 ? PIECE_BYTES_MIN : 0;
    const { pieceBytes } = this;
    return flyingBytes + pieceBytes <= this.#windowBytes ? pieceBytes : 0;
  }

  sent(bytes: number, now: Instant): void {
    const isProbe = this.#pieces.length === 0 && bytes <= PIECE_BYTES_MIN;
    this.#sentBytes += bytes;
    this.#pieces.push({ endBytes: this.#sentBytes, sentAt: now, isProbe });
  }

  /** Applies the receiver's count of all bytes that have arrived. Returns those of the new whole pieces. */
  arrived(bytes: number, now: Instant): number {
    const firstFlying = this.#pieces.findIndex(({ endBytes }) => endBytes > bytes);
    const piece = this.#pieces.splice(0, firstFlying < 0 ? Infinity : firstFlying).at(-1);
    if (piece === undefined) return 0;
    const roundTripMs = msBetween(piece.sentAt, now);
    if (piece.isProbe || roundTripMs < this.#baseMs || this.#baseAt === FAR_PAST) {
      this.#baseMs = Math.min(roundTripMs, BASE_MS_MAX);
      this.#baseAt = now;
    }
    const newBytes = piece.endBytes - this.#arrivedBytes;
    this.#count(newBytes, now, this.#baseMs + QUEUE_MS);
    this.#arrivedBytes = piece.endBytes;
    this.#windowBytes = Math.min(WINDOW_BYTES, this.#nextWindow(newBytes, roundTripMs));
    return newBytes;
  }

  #nextWindow(newBytes: number, roundTripMs: number): number {
    const queueMs = roundTripMs - this.#baseMs;
    const deliveredBytes = PIECE_BYTES_MIN + this.#recentBytes;
    if (queueMs > QUEUE_MS) return deliveredBytes;
    // Without that delay, few bytes show only that the sender had little to send.
    const keptBytes = Math.max(this.#windowBytes, deliveredBytes);
    if (queueMs > EMPTY_QUEUE_MS) return keptBytes;
    // The window doubles with each round trip, however long that is.
    return Math.max(keptBytes, Math.min(this.#windowBytes + newBytes, 2 * this.#recentBytes));
  }

  #count(bytes: number, now: Instant, spanMs: number): void {
    this.#recent.push({ bytes, at: now });
    this.#recentBytes += bytes;
    const firstKept = this.#recent.findIndex(({ at }) => msBetween(at, now) < spanMs);
    for (const old of this.#recent.splice(0, firstKept)) this.#recentBytes -= old.bytes;
  }
}
