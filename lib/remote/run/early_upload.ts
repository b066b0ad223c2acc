/**
 * Sends large inputs while they are being hashed, before their job can be signed. It is only a head
 * start: the job's own upload resumes from there, and checks every file.
 */

import { errorMessage } from "../../base/error_message.ts";
import type { JobId, PeerId } from "../../base/id.ts";
import { MINUTE_MS, SECOND_MS } from "../../base/time.ts";
import { sha256Of } from "../../files/transfer/file_digest.ts";
import type { FileSender } from "../../files/transfer/file_sender.ts";
import type { LinkBackend } from "../../net/link/lifecycle/link.ts";
import { pause } from "../../os/pause.ts";
import type { Session } from "../room/session.ts";
import { WorkerClient } from "../room/worker_client.ts";
import type { WorkerLinkOptions } from "../room/worker_link.ts";
import type { SubmissionEvent } from "./event.ts";
import type { InputProgress, InputReading } from "./input_reading.ts";

/** Enough for a worker on the same network to answer. A direct path still replaces the relay later. */
const RELAY_AFTER_MS = 100;
/** For the worker to write what was in flight. Lower: a slow link loses its head start. */
const DRAIN_MS = MINUTE_MS;
/** For the job to be signed and take over the link. */
const PARKED_MS = 5 * SECOND_MS;
const NO_DIGEST = sha256Of("0".repeat(64));

/** The files to upload, and how to reach their worker. */
export interface EarlyUploadOptions {
  readonly jobId: JobId;
  readonly reading: InputReading;
  /** In the order in which they are hashed. */
  readonly files: readonly InputProgress[];
  readonly session: Session;
  readonly backend: LinkBackend;
  readonly options: WorkerLinkOptions;
  /** How long the link may take to open after the last digest is known. */
  readonly graceMs: number;
}

/**
 * Sends each file until its digest is known, and leaves the link open for the job. Returns the bytes
 * sent, rounded up to whole blocks. A failure is only logged.
 */
export async function uploadEarly(worker: PeerId, given: EarlyUploadOptions): Promise<number> {
  const { jobId, reading, files, session, backend, options, graceMs } = given;
  const transfer = { job_id: jobId, purpose: "early" } as const;
  let sender: FileSender | undefined;
  let link: WorkerClient | undefined;
  let sentBytes = 0;

  async function send(link: WorkerClient, file: InputProgress): Promise<void> {
    const sentBefore = sentBytes;
    const stopped = Promise.withResolvers<void>();
    const own = sender = link.upload({
      jobId,
      purpose: transfer.purpose,
      manifest: { files: [{ path: "input", bytes: file.bytes, sha256: NO_DIGEST }] },
      pathOf: () => file.local,
      // Behind the hash, the data is in the page cache, and the last block is never sent.
      async readable(bytes) {
        await reading.until(() => file.readBytes > bytes || file.sha256 !== undefined);
        if (file.readBytes <= bytes) await stopped.promise;
        else sentBytes = sentBefore + bytes;
      },
    });
    try {
      await Promise.race([own.done, reading.until(() => file.sha256 !== undefined)]);
    } finally {
      own.end(new Error("The file has been hashed"));
      stopped.resolve();
    }
    if (file.sha256 === undefined) return abandon("The inputs cannot be read");
    const digest = { type: "transfer_digest", ...transfer, sha256: file.sha256 } as const;
    await Promise.all([link.ask(digest, "transfer_done", DRAIN_MS), own.closed]);
  }

  /** A link that only closes looks like a dropout, after which the worker keeps the data. */
  function abandon(reason: string): void {
    link?.say({ type: "transfer_failed", ...transfer, reason });
    link?.close(reason);
  }

  const close = () => abandon("The job was interrupted");
  options.signal.addEventListener("abort", close, { once: true });
  const dialling = new AbortController();
  reading.until(() => false).then(() => pause(graceMs, dialling.signal)).then(() =>
    dialling.abort()
  );
  try {
    const signal = AbortSignal.any([options.signal, dialling.signal]);
    const quick = { ...options, signal, callsPort: true, relayAfterMs: RELAY_AFTER_MS };
    link = await WorkerClient.open(worker, { session, backend, options: quick }, {
      outlivesSignal: true,
      message: (message) => message.type === "transfer_failed" && link?.close(message.reason),
    });
    for (const file of files) {
      await reading.until(() => file.readBytes > 0);
      if (file.sha256 === undefined && !reading.isOver) await send(link, file);
    }
  } catch (error) {
    options.log.write("debug", `The upload waits for the digests: ${errorMessage(error)}`);
    link?.close("The early upload has failed");
  } finally {
    options.signal.removeEventListener("abort", close);
    dialling.abort();
  }
  await sender?.closed;
  link?.park(PARKED_MS);
  return sentBytes;
}

/** Reports the bytes that were sent early as uploaded, although the job's transfer found them there. */
export function withEarlyBytes(event: SubmissionEvent, earlyBytes: number): SubmissionEvent {
  if (event.type !== "uploaded" || event.bytesHad === undefined) return event;
  const early = Math.min(earlyBytes, event.bytesHad);
  const bytes = event.bytes + early;
  const bytesMax = event.bytesMax + early;
  return { ...event, bytes, bytesMax, bytesHad: event.bytesHad - early };
}
