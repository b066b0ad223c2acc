/** Sends discovery queries to the room's admin through the server, and matches up the replies. */

import { Failure } from "../../base/failure.ts";
import type { RequestId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import { onAbort, withinOr } from "../../os/deadline.ts";
import { newRequestId } from "../../os/random_ids.ts";
import type { FromServer, ToServer } from "../../protocol/signal/signal_message.ts";
import type { Filters, WorkerList } from "../../protocol/worker/query.ts";

/** Timeout for the admin's reply, after which the caller falls back to the server's list. */
export const ADMIN_ANSWER_MS = 2 * SECOND_MS;

/** One client's pending queries. */
export class AdminQueries {
  readonly #send: (message: ToServer) => boolean;
  readonly #waiting = new Map<RequestId, (answer: WorkerList | Failure) => void>();

  /** @param send Sends a message to the server. Returns false if it is not connected. */
  constructor(send: (message: ToServer) => boolean) {
    this.#send = send;
  }

  /** Queries the workers. Resolves with a failure if there is no usable reply. */
  async ask(filters: Filters, limitMs: number, signal: AbortSignal): Promise<WorkerList | Failure> {
    const request_id = newRequestId();
    if (!this.#send({ type: "query_workers", request_id, filters })) {
      return new Failure("server_unreachable", "Not connected to the signaling server");
    }
    const { promise, resolve } = Promise.withResolvers<WorkerList | Failure>();
    this.#waiting.set(request_id, resolve);
    using _abort = onAbort(
      signal,
      () => resolve(new Failure("protocol", "The request was cancelled")),
    );
    const late = `No admin worker responded within ${Math.round(limitMs)} ms`;
    return await withinOr(promise, limitMs, new Failure("protocol", late))
      .finally(() => this.#waiting.delete(request_id));
  }

  /** Handles the admin's reply. A late reply is ignored. */
  answered({ request_id, list }: Extract<FromServer, { type: "worker_list" }>): void {
    const text = `The admin worker's list omits ${list.left_out} of the workers`;
    const isWhole = list.left_out === undefined;
    this.#waiting.get(request_id)?.(isWhole ? list : new Failure("protocol", text));
  }

  /** Handles the server's refusal of a query. */
  refused(requestId: RequestId, reason: string): void {
    this.#waiting.get(requestId)?.(new Failure("protocol", reason));
  }

  /** Fails all pending queries. */
  close(): void {
    const text = "The session ended before a response arrived";
    for (const answer of [...this.#waiting.values()]) answer(new Failure("protocol", text));
  }
}
