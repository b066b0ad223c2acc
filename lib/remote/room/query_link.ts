/** Asks one worker for the worker list, over a link that starts at the worker's port. */

import { Failure } from "../../base/failure.ts";
import type { LinkId, PeerId } from "../../base/id.ts";
import type { HelloSelf } from "../../net/link/hello.ts";
import type { LinkBackend } from "../../net/link/lifecycle/link.ts";
import { PeerLink } from "../../net/link/peer_link.ts";
import { systemTimers } from "../../net/link/system_timers.ts";
import { allowanceAt } from "../../net/room/link_pacing.ts";
import { sendToPeer } from "../../net/room/link_sending.ts";
import type { RoomMembership } from "../../net/room/room_membership.ts";
import { onAbort, onTimeout } from "../../os/deadline.ts";
import { newRequestId } from "../../os/random_ids.ts";
import type { ServerReport, WorkerQueryMessage } from "../../protocol/link/directory_message.ts";
import { readFromWorker } from "../../protocol/link/link_message.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import type { WorkerList } from "../../protocol/worker/query.ts";

/** The two ends of a link. */
export interface QueryLinkOptions {
  readonly id: LinkId;
  readonly worker: PeerId;
  /** Its peer ID must not be in use on another link: a worker keeps one per client. */
  readonly self: HelloSelf;
  readonly membership: RoomMembership;
}

/** A worker's list, and the report that preceded it, if any. */
export interface QueryAnswer {
  readonly list: WorkerList;
  readonly report: ServerReport | undefined;
}

export class QueryLink implements AsyncDisposable {
  readonly #options: QueryLinkOptions;
  readonly #link: PeerLink;
  readonly #opened = Promise.withResolvers<void>();
  readonly #closed = Promise.withResolvers<void>();
  /** A worker answers in order. */
  readonly #waiting: ((answer: QueryAnswer | Failure) => void)[] = [];
  #report: ServerReport | undefined;
  #failure: Failure | undefined;

  /** @param path The result of `callPort`, with the same link ID. */
  constructor(path: LinkBackend, options: QueryLinkOptions) {
    const { id, worker, self, membership } = options;
    this.#options = options;
    this.#link = new PeerLink(path, {
      id,
      role: "offerer",
      iceServers: [],
      self,
      expectedPeerId: worker,
      allowanceAt,
      timers: systemTimers,
      handlers: {
        signal: () => {},
        opened: () => {
          // The worker may have been off when a member was removed.
          const removals = [...membership.removals];
          if (removals.length > 0) sendToPeer(this.#link, { type: "members_removed", removals });
          this.#opened.resolve();
        },
        message: (text) => this.#receive(text),
        data: () => {},
        closed: (reason) => {
          this.#failure = new Failure("worker_lost", `${workerName(worker)}: ${reason}`);
          for (const answer of this.#waiting.splice(0)) answer(this.#failure);
          this.#opened.resolve();
          this.#closed.resolve();
        },
      },
    });
  }

  get worker(): PeerId {
    return this.#options.worker;
  }

  /** Whether the link is open, to a worker that is not known to be removed. */
  get isUsable(): boolean {
    const { hello } = this.#link;
    return hello !== undefined && !this.#options.membership.isRevoked(hello);
  }

  /** Returns the answer, or why the link closed. It closes at the time limit or with the signal. */
  async ask(
    query: Omit<WorkerQueryMessage, "request_id">,
    { limitMs, signal }: { readonly limitMs: number; readonly signal: AbortSignal },
  ): Promise<QueryAnswer | Failure> {
    using _timer = onTimeout(limitMs, () => this.#link.close("The worker did not answer"));
    using _abort = onAbort(signal, () => this.#link.close("The connection is no longer needed"));
    await this.#opened.promise;
    return this.#failure ?? await new Promise<QueryAnswer | Failure>((resolve) => {
      this.#waiting.push(resolve);
      sendToPeer(this.#link, { ...query, request_id: newRequestId() });
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#link.close("The request is complete");
    return this.#closed.promise;
  }

  #receive(text: string): void {
    const { self, membership } = this.#options;
    const { hello } = this.#link;
    const decoded = readFromWorker(text);
    if (decoded.is !== "message" || hello === undefined) return;
    const { message } = decoded;
    if (message.type === "members_removed") membership.learn(message.removals);
    else if (message.type === "link_pause") allowanceAt(hello, self)?.pause(message.duration_ms);
    else if (message.type === "server_report") this.#report = message;
    else if (message.type === "worker_list") {
      this.#waiting.shift()?.({ list: message.list, report: this.#report });
      this.#report = undefined;
    }
  }
}
