/**
 * Serves a session from the workers' remembered ports, for as long as it needs no registration with
 * the server (docs/dev/connections.md#workers-first).
 */

import pLimit from "p-limit";
import { Failure } from "../../base/failure.ts";
import type { LinkId, PeerId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { MINUTE_MS, SECOND_MS } from "../../base/time.ts";
import type { HelloSelf } from "../../net/link/hello.ts";
import type { LinkBackend } from "../../net/link/lifecycle/link.ts";
import { callPort } from "../../net/paths/direct_dial.ts";
import type { RememberedWorker } from "../../net/room/known_room.ts";
import { fetchMembers } from "../../net/room/member_api.ts";
import type { RoomMemory } from "../../net/room/room_memory.ts";
import type { RoomCredentials } from "../../net/room/server_api_call.ts";
import { newLinkId } from "../../os/random_ids.ts";
import type { ServerReport } from "../../protocol/link/directory_message.ts";
import type { Filters, WorkerList } from "../../protocol/worker/query.ts";
import { QueryLink } from "./query_link.ts";

/** How long a route waits before the session uses the server. */
export interface DirectLimits {
  /** For a port to complete TLS. Higher: a stale address delays more; lower: distant workers miss it. */
  readonly callMs: number;
  /** For the admin's answer once its port has answered, and for the server's member list. */
  readonly answerMs: number;
}

/** The default limits. */
export const DIRECT_LIMITS: DirectLimits = { callMs: 250, answerMs: SECOND_MS };
/** Until the idle link to the admin closes. Lower: consecutive queries repeat the handshake. */
const IDLE_MS = SECOND_MS / 2;

/** The session that a route serves. */
export interface DirectRouteOptions {
  readonly credentials: RoomCredentials;
  readonly memory: RoomMemory;
  readonly log: Log;
  readonly signal: AbortSignal;
  readonly limits: DirectLimits;
  /** Returns an identity for a link, with a peer ID that no other link uses. */
  newSelf(): HelloSelf;
  /** Called if the removals can no longer be kept current. */
  outdated(): void;
}

export class DirectRoute implements AsyncDisposable {
  readonly #options: DirectRouteOptions;
  readonly #ended = new AbortController();
  readonly #signal: AbortSignal;
  readonly #checkTimer: ReturnType<typeof setInterval>;
  #idleTimer: ReturnType<typeof setTimeout> | undefined;
  #link: QueryLink | undefined;
  /** Queries and closings of the link, one at a time. */
  readonly #inTurn = pLimit(1);

  constructor(options: DirectRouteOptions) {
    this.#options = options;
    this.#signal = AbortSignal.any([options.signal, this.#ended.signal]);
    this.#checkTimer = setInterval(async () => {
      if (!await this.#checkRemovals() && !this.#signal.aborted) options.outdated();
    }, MINUTE_MS);
  }

  /** Returns the admin's answer, or `undefined` if the server has to be asked. */
  ask(filters: Filters): Promise<{ list: WorkerList; report: ServerReport } | undefined> {
    return this.#inTurn(async () => {
      clearTimeout(this.#idleTimer);
      if (this.#link?.isUsable === false) await this.#closeLink();
      this.#link ??= await this.#callAdmin();
      if (this.#link === undefined) return undefined;
      const limits = { limitMs: this.#options.limits.answerMs, signal: this.#signal };
      const answer = await this.#link.ask({ type: "query_room", filters }, limits);
      this.#idleTimer = setTimeout(() => this.#inTurn(() => this.#closeLink()), IDLE_MS);
      if (answer instanceof Failure) return this.#giveUp(answer.message);
      const { list, report } = answer;
      const isWhole = !list.stale && list.left_out === undefined;
      if (report !== undefined && isWhole) return { list, report };
      return this.#giveUp("the admin worker cannot answer for the whole room");
    });
  }

  /** Starts the link `id` at the port of `worker`, if that is known and answers promptly. */
  async call(worker: PeerId, id: LinkId, signal: AbortSignal): Promise<LinkBackend | undefined> {
    const port = this.#options.memory.promptPort(worker);
    if (port === undefined) return undefined;
    // The admin would otherwise report this session as two clients.
    if (worker === this.#link?.worker) await this.#inTurn(() => this.#closeLink());
    return await this.#call(port, id, signal);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#checkTimer);
    this.#ended.abort();
    await this.#inTurn(() => {
      clearTimeout(this.#idleTimer);
      return this.#closeLink();
    });
  }

  async #callAdmin(): Promise<QueryLink | undefined> {
    const { memory, newSelf } = this.#options;
    const port = memory.adminPort;
    const id = newLinkId();
    if (port === undefined || this.#signal.aborted) return undefined;
    const [path, isChecked] = await Promise.all([
      this.#call(port, id, this.#signal),
      this.#checkRemovals(),
    ]);
    if (path === undefined || !isChecked) return void await path?.dispose();
    const { membership } = memory;
    return new QueryLink(path, { id, worker: port.peer_id, self: newSelf(), membership });
  }

  async #call(
    port: RememberedWorker,
    id: LinkId,
    signal: AbortSignal,
  ): Promise<LinkBackend | undefined> {
    const { memory, limits } = this.#options;
    const late = AbortSignal.timeout(limits.callMs);
    const path = await callPort(port, id, AbortSignal.any([signal, late]));
    // A refused connection costs no time, so the port need not be skipped.
    if (path !== undefined || late.aborted) memory.noteCall(port.peer_id, path !== undefined);
    return path ?? this.#giveUp(`no response from ${port.peer_id} on port ${port.port}`);
  }

  /** A removed worker would not report its own removal, so this must come from the server. */
  async #checkRemovals(): Promise<boolean> {
    const { credentials, memory, limits } = this.#options;
    const signal = AbortSignal.any([this.#signal, AbortSignal.timeout(limits.answerMs)]);
    try {
      if (!memory.isChecked) memory.checked(await fetchMembers(credentials, signal));
    } catch (error) {
      if (!(error instanceof Failure) && !signal.aborted) throw error;
      this.#giveUp("cannot check for removed members");
      return false;
    }
    memory.membership.learn(memory.members.removals);
    return true;
  }

  #giveUp(reason: string): undefined {
    this.#options.log.write("debug", `Using the server: ${reason}`);
  }

  async #closeLink(): Promise<void> {
    const link = this.#link;
    this.#link = undefined;
    await link?.[Symbol.asyncDispose]();
  }
}
