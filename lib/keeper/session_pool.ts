/**
 * Lends sessions to a keeper's operations. A worker keeps one link per session, so concurrent
 * operations need one each. Idle sessions and their links are reused, and closed after a while.
 */

import type { PeerId } from "../base/id.ts";
import { SECOND_MS } from "../base/time.ts";
import { onAbort } from "../os/deadline.ts";
import { lineOf } from "../remote/room/own_line.ts";
import { Session } from "../remote/room/session.ts";
import { WorkerClient, type WorkerReach } from "../remote/room/worker_client.ts";
import type { WorkerLinkOptions } from "../remote/room/worker_link.ts";
import type { LinkBackend } from "../net/link/lifecycle/link.ts";

/** Until an idle session is closed. Higher: it takes a client's place in the room for longer. */
const SESSION_IDLE_MS = 20 * SECOND_MS;

/** The options for opening sessions and links. */
export interface SessionPoolOptions extends Omit<WorkerLinkOptions, "signal"> {
  readonly backend: LinkBackend;
}

interface Lane {
  readonly session: Session;
  /** Ends the session's own waits. */
  readonly ended: AbortController;
  timer?: ReturnType<typeof setTimeout>;
}

/** The sessions of one keeper. */
export class SessionPool {
  readonly #options: SessionPoolOptions;
  readonly #idle = new Set<Lane>();
  readonly #closing = new Set<Promise<void>>();

  constructor(options: SessionPoolOptions) {
    this.#options = options;
  }

  /**
   * Runs `work` with a session of its own.
   *
   * @param worker The worker that `work` will dial, if known. A session with a link to it is preferred.
   * @throws {Failure} If the room cannot be entered.
   */
  async withSession<T>(
    signal: AbortSignal,
    work: (reach: WorkerReach) => Promise<T>,
    worker?: PeerId,
  ): Promise<T> {
    const lane = await this.#take(signal, worker);
    const { backend, ...options } = this.#options;
    try {
      return await work({ session: lane.session, backend, options: { ...options, signal } });
    } finally {
      this.#giveBack(lane);
    }
  }

  /**
   * Runs `work` with a link to `worker`. The link closes if `work` fails or `signal` is aborted.
   *
   * @throws {Failure} If the worker cannot be reached.
   */
  withLink<T>(
    worker: PeerId,
    signal: AbortSignal,
    work: (link: WorkerClient) => Promise<T>,
  ): Promise<T> {
    return this.withSession(signal, async (reach) => {
      signal.throwIfAborted();
      const link = await WorkerClient.open(worker, reach, { outlivesSignal: true });
      using _abort = onAbort(signal, () => link.close("The operation has ended"));
      try {
        const result = await work(link);
        link.park();
        return result;
      } catch (error) {
        await link[Symbol.asyncDispose]();
        throw error;
      }
    }, worker);
  }

  /** Like {@linkcode withLink}. On a slow line, it waits for the earlier uploads to that worker. */
  withUploadLink: SessionPool["withLink"] = (worker, signal, work) =>
    lineOf(this.#options.identity).inTurn(
      worker,
      signal,
      () => this.withLink(worker, signal, work),
    );

  /** Closes all sessions. None may be lent out. */
  async close(): Promise<void> {
    for (const lane of this.#idle) this.#retire(lane);
    await Promise.all(this.#closing);
  }

  async #take(signal: AbortSignal, worker: PeerId | undefined): Promise<Lane> {
    signal.throwIfAborted();
    const idle = [...this.#idle];
    const linkedTo = (peer: PeerId | undefined) =>
      idle.find(({ session }) => WorkerClient.parkedBy(session)?.worker === peer);
    const lane = linkedTo(worker) ?? linkedTo(undefined) ?? (idle.length > 2 ? idle[0] : undefined);
    if (lane !== undefined) {
      this.#idle.delete(lane);
      clearTimeout(lane.timer);
      return lane;
    }
    const ended = new AbortController();
    using _abort = onAbort(signal, () => ended.abort(signal.reason));
    return { session: await Session.open({ ...this.#options, signal: ended.signal }), ended };
  }

  #giveBack(lane: Lane): void {
    if (lane.session.refusal !== undefined) return this.#retire(lane);
    this.#idle.add(lane);
    lane.timer = setTimeout(() => this.#retire(lane), SESSION_IDLE_MS);
  }

  #retire(lane: Lane): void {
    this.#idle.delete(lane);
    clearTimeout(lane.timer);
    const close = async () => {
      await WorkerClient.parkedBy(lane.session)?.[Symbol.asyncDispose]();
      lane.ended.abort();
      await lane.session.close();
    };
    const closing = close().finally(() => this.#closing.delete(closing));
    this.#closing.add(closing);
  }
}
