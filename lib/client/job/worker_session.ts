/**
 * Carries one job's messages, inputs and results over one link to a worker. The owner must close
 * it.
 */

import { Failure, type FailureKind } from "../../base/failure.ts";
import type { JobId, PeerId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import type { ChunkSource } from "../../files/transfer/chunk_reuse.ts";
import type { FileReceiver } from "../../files/transfer/file_receiver.ts";
import type { FileSender } from "../../files/transfer/file_sender.ts";
import { systemClock } from "../../os/clock.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import type { Hello } from "../../protocol/link/hello.ts";
import type { JobFromClient } from "../../protocol/link/job_message.ts";
import { isClientMessage } from "../../protocol/link/link_message.ts";
import { ForeignResults } from "../../sleap/labels/foreign_results.ts";
import type { WorkerJobMessage } from "../core/job_question.ts";
import { redactMandate } from "../core/mandate_redaction.ts";
import { delay } from "../room/delay.ts";
import type { Session } from "../room/session.ts";
import { WorkerClient, type WorkerReach } from "../room/worker_client.ts";
import type { WorkerLinkOptions } from "../room/worker_link.ts";
import type { LinkedEvent, SubmissionEvent } from "./event.ts";
import { grantNearbyFiles } from "./nearby_files.ts";
import type { ResultFolder, SavedResults } from "./result_folder.ts";

/** Delay before a slow connection attempt is reported. */
const SLOW_LINK_MS = 3 * SECOND_MS;
/** Interval between attempts to lock the results folder. */
const LOCK_RETRY_MS = SECOND_MS / 4;

export interface WorkerSessionParts extends WorkerReach {
  readonly options: WorkerLinkOptions & { watch(event: SubmissionEvent): void };
  /** Local files that may share chunks with the results. */
  readonly earlier?: ChunkSource;
  /** Receives the worker's description of itself whenever a link opens. */
  readonly greeted?: (hello: Hello) => void;
}

/** Callbacks for the session's owner. */
export interface WorkerSessionHandlers {
  message(message: WorkerJobMessage): void;
  /** The link closed before the download was complete. */
  lost(failure: Failure): void;
}

/** The files to upload. */
export interface SentInputs {
  readonly manifest: Manifest;
  readonly pathOf: (index: number) => string;
  /** Whether the worker must bypass its cache. */
  readonly isFresh: boolean;
  /** Another worker that may have them. */
  readonly hint?: PeerId | undefined;
}

export class WorkerSession {
  readonly #jobId: JobId;
  readonly #session: Session;
  readonly #options: WorkerSessionParts["options"];
  readonly #earlier: ChunkSource | undefined;
  /** Set once all results have arrived. A closed link is then no longer an error. */
  #isComplete = false;
  #wasOffered = false;
  #isParked = false;
  #link: WorkerClient | undefined;
  #sender: FileSender | undefined;
  #receiver: FileReceiver | undefined;
  /** The lock on the results folder. */
  #folderLock: AsyncDisposable | undefined;

  private constructor(jobId: JobId, { session, options, earlier }: WorkerSessionParts) {
    this.#jobId = jobId;
    this.#session = session;
    this.#options = options;
    this.#earlier = earlier;
  }

  /**
   * Opens a link to `worker` for `jobId`.
   *
   * @throws {Failure} If the worker is unreachable.
   * @throws The signal's reason, if it is aborted.
   */
  static async open(
    worker: PeerId,
    jobId: JobId,
    parts: WorkerSessionParts,
    handlers: WorkerSessionHandlers,
  ): Promise<WorkerSession> {
    const { options, session } = parts;
    options.signal.throwIfAborted();
    const workerSession = new WorkerSession(jobId, parts);
    const startedAt = systemClock.now();
    const reportLink = () => {
      const tookMs = systemClock.now() - startedAt;
      options.watch(linkedEvent(workerSession.#open(), session.isNear(worker), tookMs));
    };
    const slow = setTimeout(() => options.watch({ type: "linking", worker }), SLOW_LINK_MS);
    try {
      workerSession.#link = await WorkerClient.open(worker, parts, {
        outlivesSignal: true,
        message: (message) => {
          if (message.type === "files_progress") {
            const { from, bytes, bytes_max: bytesMax } = message;
            options.watch({ type: "gathered", from, bytes, bytesMax });
          } else if (message.type === "unknown_request" || isClientMessage(message)) {
            handlers.message(message);
          }
        },
        moved: reportLink,
        stalled: (isStalled) =>
          options.watch({ type: isStalled ? "stalled" : "answering", worker }),
        lost: (failure) => {
          if (!workerSession.#isComplete) handlers.lost(failure);
        },
      });
    } finally {
      clearTimeout(slow);
    }
    const { hello } = workerSession.#open().link;
    if (hello !== undefined) parts.greeted?.(hello);
    reportLink();
    return workerSession;
  }

  /** Sends a message. If that fails, `lost` is called. */
  say(message: JobFromClient): void {
    const worker = this.#open().link.hello?.metadata;
    this.#open().say(worker === undefined ? message : redactMandate(worker, message));
  }

  /**
   * Uploads the inputs that the worker lacks.
   *
   * @throws {Failure} If the worker is lost or refuses them.
   */
  async send({ isFresh, manifest, pathOf, hint }: SentInputs): Promise<void> {
    const { watch } = this.#options;
    if (!isFresh && !this.#session.isOnlyWorker(this.#open().worker)) {
      const files = { jobId: this.#jobId, manifest, pathOf, hint };
      const granted = grantNearbyFiles(this.#open(), files);
      await asFailure(granted, "job_refused", "The upload failed");
    }
    this.#sender = this.#open().upload({
      jobId: this.#jobId,
      purpose: "inputs",
      manifest,
      pathOf,
      isFresh,
      progress: (bytes, bytesMax, bytesHad) =>
        watch({ type: "uploaded", bytes, bytesMax, bytesHad }),
    });
    await asFailure(this.#sender.done, "job_refused", "The upload failed");
  }

  /**
   * Locks `folder` until the session closes. Waits for any other client that is downloading the
   * job, so that the results are transferred only once.
   *
   * @throws {Failure} If the lock file cannot be written.
   * @throws The signal's reason, if it is aborted.
   */
  async hold(folder: ResultFolder): Promise<void> {
    this.#folderLock = await folder.tryLock(this.#options.log);
    while (this.#folderLock === undefined) {
      await delay(LOCK_RETRY_MS, this.#options.signal);
      this.#folderLock = await folder.tryLock(this.#options.log);
    }
  }

  /**
   * Downloads the offered results into `folder`, unless they are already there.
   *
   * @throws {Failure} If the worker is lost, or the results are corrupt, unsafe to open, or cannot
   *   be saved (`no_place`).
   */
  async receive(results: Manifest, folder: ResultFolder): Promise<SavedResults> {
    this.#wasOffered = true;
    const home = await folder.find(results) ?? await this.#download(results, folder);
    this.#options.watch({ type: "saved", ...home });
    return home;
  }

  /** Leaves the link to the session's next job, unless the worker still waits to send results. */
  park(): void {
    if (this.#wasOffered && !this.#isComplete) return this.hangUp();
    this.#isParked = true;
    this.#open().park();
  }

  /** Closes the link, unless it is parked, and aborts its transfers. `lost` is called afterwards. */
  hangUp(): void {
    if (this.#isParked) return;
    const done = new Failure("worker_lost", "The client is done");
    this.#sender?.end(done);
    this.#receiver?.end(done);
    this.#open().close("The client is done");
  }

  /** Closes the link and releases all resources. No other method may be in progress. */
  async close(): Promise<void> {
    this.hangUp();
    if (!this.#isParked) await this.#open().lost;
    await this.#sender?.closed;
    await this.#receiver?.closed;
    await this.#folderLock?.[Symbol.asyncDispose]();
  }

  async #download(results: Manifest, folder: ResultFolder): Promise<SavedResults> {
    const { watch } = this.#options;
    const manifest = folder.arranged(results);
    await using foreign = new ForeignResults(manifest);
    const receiver = this.#open().download({
      jobId: this.#jobId,
      purpose: "results",
      manifest,
      folder: folder.files,
      partsFolder: folder.parts,
      hasChunks: true,
      chunkSource: this.#earlier,
      diskErrorContext: folder.diskErrorContext,
      progress: (bytes, bytesMax) => {
        this.#open().expect(bytesMax - bytes);
        watch({ type: "downloaded", bytes, bytesMax });
      },
    });
    this.#receiver = receiver;
    await asFailure(receiver.done, "corrupt", "The download of the results failed");
    this.#isComplete = true;
    await receiver.closed;
    await foreign.requireSafe(folder.files);
    return await folder.complete(results, this.#options.log);
  }

  #open(): WorkerClient {
    if (this.#link === undefined) {
      throw new Error("The session is not connected to a worker");
    }
    return this.#link;
  }
}

/** Waits for a transfer, and wraps any other error in a {@linkcode Failure} of `kind`. */
async function asFailure(transfer: Promise<void>, kind: FailureKind, what: string): Promise<void> {
  try {
    await transfer;
  } catch (cause) {
    if (cause instanceof Failure) throw cause;
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new Failure(kind, `${what}: ${reason}`, { cause });
  }
}

/**
 * Returns the event that reports a link.
 *
 * @param isNear Whether the worker is on this computer.
 */
export function linkedEvent(
  { link, backend }: WorkerClient,
  isNear: boolean,
  tookMs: number,
): LinkedEvent {
  const { path } = link.facts();
  return { type: "linked", backend, path: path === "host" && isNear ? "machine" : path, tookMs };
}
