/** A link to a worker over which files of one job are copied from it. Decides nothing. */

import { Failure } from "../../base/failure.ts";
import type { PeerId } from "../../base/id.ts";
import { ANSWER_MS, OFFER_MS } from "../../job/client/client_timing.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import type { CopyFromClient, CopyFromWorker } from "../../protocol/link/copy_message.ts";
import type { FromClient, FromWorker } from "../../protocol/link/link_message.ts";
import type { LinkBackend } from "../../rtc/link/link.ts";
import { SPARE_BYTES } from "../../runtime/system/disk_room.ts";
import { FileReceiver, type ReceiveOptions } from "../../runtime/transfer/file_receiver.ts";
import { Answers } from "../room/answers.ts";
import type { Session } from "../room/session.ts";
import { WorkerLink, type WorkerLinkOptions } from "../room/worker_link.ts";

/** How workers are reached. A worker keeps one link for each session. */
export interface WorkerReach {
  readonly session: Session;
  readonly backend: LinkBackend;
  readonly options: WorkerLinkOptions;
}

/** How far a run is. */
export type RunProgress = Extract<CopyFromWorker, { type: "copy_progress" }>;

/** Where files go, and which are taken. */
export interface CopyTarget extends Omit<ReceiveOptions, "jobId" | "purpose" | "manifest"> {
  accepts(offered: Manifest): boolean;
}

/** An open link. It ends with its signal. */
export class CopyLink implements AsyncDisposable {
  readonly answers = new Answers();
  /** What the worker said last of the run that is watched. */
  progress: RunProgress | undefined;
  readonly #closed = Promise.withResolvers<Failure>();
  #link: WorkerLink | undefined;
  #receiver: FileReceiver | undefined;

  /**
   * Dials `worker`.
   *
   * @throws {Failure} Where no link can be made.
   * @throws The signal's reason, where it is aborted.
   */
  static async open(worker: PeerId, { session, backend, options }: WorkerReach): Promise<CopyLink> {
    const opened = new CopyLink();
    const close = () => opened.#link?.close("Copying has ended");
    opened.#link = await WorkerLink.open(worker, backend, session, {
      message: (message) => {
        if ("purpose" in message) opened.#receiver?.receive(message);
        opened.answers.hear(message);
      },
      copied: (message) => {
        if (message.type === "copy_progress") opened.progress = message;
        opened.answers.hear(message);
      },
      data: (index, offset, bytes) => opened.#receiver?.data(index, offset, bytes),
      lost: (failure) => {
        options.signal.removeEventListener("abort", close);
        opened.answers.end(failure);
        opened.#receiver?.end(failure);
        opened.#closed.resolve(failure);
      },
    }, options);
    options.signal.addEventListener("abort", close, { once: true });
    if (options.signal.aborted) close();
    return opened;
  }

  /**
   * Says `question`, and gives the next message of that type.
   *
   * @throws {Error} Where the worker refuses, is lost, or takes too long.
   */
  ask<Type extends FromWorker["type"]>(
    question: FromClient,
    type: Type,
    limitMs = ANSWER_MS,
  ): Promise<Extract<FromWorker, { type: Type }>> {
    this.#link?.say(question);
    return this.answers.next(type, limitMs);
  }

  /**
   * Asks for files, and gives their manifest when they are in place.
   *
   * @throws {Error} Where the worker refuses, offers others, or they do not arrive whole.
   */
  async fetch(request: CopyFromClient, { accepts, ...target }: CopyTarget): Promise<Manifest> {
    const offer = await this.ask(request, "transfer_offer", OFFER_MS);
    const { manifest, has_chunks: hasChunks = false } = offer;
    const link = this.#link?.link;
    if (link?.hello === undefined) throw await this.#closed.promise;
    if (!accepts(manifest)) {
      throw new Failure("protocol", "The worker offered different files from those requested");
    }
    const transfer = { jobId: request.job_id, purpose: "copy", manifest, hasChunks } as const;
    const receiver = new FileReceiver(link, { ...target, ...transfer, reserveBytes: SPARE_BYTES });
    this.#receiver = receiver;
    try {
      await receiver.done;
    } finally {
      await receiver.kept;
    }
    return manifest;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#link?.close("Copying has ended");
    await this.#closed.promise;
  }
}
