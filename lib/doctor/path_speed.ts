/** Measures a link's round-trip time and upload throughput. */

import { randomBytes } from "node:crypto";
import { Failure } from "../base/failure.ts";
import { msBetween, SECOND_MS } from "../base/time.ts";
import { systemClock } from "../os/clock.ts";
import type { WorkerClient } from "../remote/room/worker_client.ts";

/** Number of round trips to measure. The fastest one is reported. */
const RTT_SAMPLES = 5;
/** Size of the first burst, which then doubles. Higher: very slow links time out. */
const FIRST_BYTES = 8 * 1024;
/** Maximum burst size. Higher: fast links are measured more precisely, but for longer. */
const BYTES_MAX = 32 * 1024 * 1024;
/** Duration of the throughput test. Higher: more precise, but slower. */
const SENDING_MS = SECOND_MS;
/** Minimum duration of a reliable sample. Jitter dominates shorter ones. */
const SAMPLE_MIN_MS = 100;
/** Limit of the send buffer, as in a file transfer. */
const BUFFERED_BYTES = 1024 * 1024;

/** The worker has answered small requests, and has fallen silent at the first large packets. */
export class LargePacketsLost extends Failure {}

export interface PathSpeed {
  readonly rttMs: number;
  readonly bytesPerSecond: number;
}

/**
 * Measures `link` with requests, and with data that belongs to no transfer and that workers
 * discard.
 *
 * @throws {LargePacketsLost} If the worker replies only until the first burst.
 * @throws {Failure} If it does not reply in time otherwise.
 */
export async function measureSpeed(link: WorkerClient, sendingMs = SENDING_MS): Promise<PathSpeed> {
  let rttMs = Infinity;
  for (let sample = 0; sample < RTT_SAMPLES; sample++) {
    rttMs = Math.min(rttMs, await answeredAfterMs(link, 0));
  }
  const startedAt = systemClock.now();
  let best = 0;
  for (let bytes = FIRST_BYTES;; bytes *= 2) {
    // Frames arrive in order, so the reply confirms that all bytes have arrived.
    const answeredMs = await answeredAfterMs(link, bytes).catch((cause: unknown) => {
      const isSilent = cause instanceof Failure && cause.kind === "worker_lost" && link.isOpen;
      if (!isSilent || bytes > FIRST_BYTES) throw cause;
      throw new LargePacketsLost(cause.kind, cause.message, { cause });
    });
    const tookMs = Math.max(1, answeredMs - rttMs);
    const rate = bytes / tookMs * SECOND_MS;
    // A busy machine delays some bursts, so keep the fastest.
    if (tookMs >= SAMPLE_MIN_MS) best = Math.max(best, rate);
    const isOver = bytes >= BYTES_MAX || msBetween(startedAt, systemClock.now()) >= sendingMs;
    if (isOver) return { rttMs, bytesPerSecond: Math.max(best, rate) };
  }
}

async function answeredAfterMs(worker: WorkerClient, bytes: number): Promise<number> {
  const { link } = worker;
  const startedAt = systemClock.now();
  // Random data, because a proxy or VPN may compress.
  const piece = randomBytes(Math.min(bytes, link.pieceBytes));
  for (let sent = 0; sent < bytes && link.hello !== undefined; sent += piece.length) {
    link.sendData(0, sent, piece);
    await link.drainedTo(BUFFERED_BYTES);
  }
  await worker.discover({});
  return msBetween(startedAt, systemClock.now());
}
