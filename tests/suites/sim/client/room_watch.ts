/**
 * Simulates a waiting client's view of the room: a replica that syncs with any worker, over a link
 * that also keeps the client's job in the queue.
 */

import type { JobId, PeerId, RoomId } from "../../../../lib/base/id.ts";
import { pick, type Random } from "../../../../lib/base/random.ts";
import { Replica } from "../../../../lib/remote/room/replica.ts";
import type { WorkerList } from "../../../../lib/protocol/worker/query.ts";
import type { Needs } from "../../../../lib/protocol/worker/queue_message.ts";
import { decodeOnce } from "../base/shared_decoder.ts";
import { SimClock } from "../base/sim_clock.ts";
import { createStandInSigner } from "../base/stand_in_signer.ts";
import type { Timeline } from "../base/timeline.ts";
import type { LinkWord } from "../network/link_layer.ts";
import type { ClientLine } from "./client_line.ts";

export interface RoomWatchOptions {
  readonly line: ClientLine;
  readonly timeline: Timeline;
  readonly random: Random;
  readonly roomId: RoomId;
  readonly workers: readonly PeerId[];
  /** Whether the server has permanently stopped listing the worker. */
  readonly isGone: (worker: PeerId) => boolean;
  /** The job to keep in the queue, if any. */
  readonly waiting: () => { readonly jobId: JobId; readonly needs: Needs } | undefined;
}

export class RoomWatch {
  readonly #options: RoomWatchOptions;
  readonly #clock: SimClock;
  #replica: Replica | undefined;

  constructor(options: RoomWatchOptions) {
    this.#options = options;
    this.#clock = new SimClock(options.timeline, options.line.peerId);
  }

  /** The workers in the replica. */
  get workers(): WorkerList["workers"] {
    return this.#replica?.list({}, this.#clock.now()).workers ?? [];
  }

  /** Starts to watch through a random worker, unless a link exists. */
  begin(): void {
    const { isGone, line, random, roomId, workers } = this.#options;
    const worker = pick(workers.filter((one) => !isGone(one)), random);
    if (line.worker !== undefined || worker === undefined) return;
    const { incarnation, peerId } = line;
    const author = { roomId, peerId, incarnation, signer: createStandInSigner(peerId) };
    this.forget();
    this.#replica = new Replica({ ...author, decode: decodeOnce }, this.#clock.now());
    line.call(worker);
  }

  /**
   * Renews the subscription and the queue entry. The worker sends the changes that the replica
   * lacks.
   */
  renew(): void {
    const { line, waiting } = this.#options;
    if (this.#replica === undefined) return;
    line.say({ type: "watch", heads: this.#replica.heads });
    const request = waiting();
    if (request === undefined) return;
    line.say({ type: "queue_join", job_id: request.jobId, needs: request.needs });
  }

  /** Handles a message from the worker. */
  hear(message: LinkWord): void {
    const replica = this.#replica;
    switch (message.type) {
      case "state_broadcast":
        replica?.merge(message.changes);
        if (message.more === true) this.renew();
        return;
      case "equivocation":
        replica?.addProof(message.proof);
        return;
      case "watch_report":
        replica?.onReport(message, this.#clock.now());
        if (replica?.isCaughtUp === false) this.renew();
        return;
      case "watch_refused":
        this.#options.line.hangUp();
        return this.forget();
    }
  }

  /** Removes the job from the queue and stops watching. */
  end(job_id: JobId): void {
    const { line } = this.#options;
    if (this.#replica !== undefined) line.say({ type: "queue_leave", job_id });
    line.hangUp();
    this.forget();
  }

  /** Frees the replica. */
  forget(): void {
    this.#replica?.dispose();
    this.#replica = undefined;
  }
}
