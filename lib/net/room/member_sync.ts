/** Keeps a worker's copy of the room's member list in step with the server's. */

import { Failure } from "../../base/failure.ts";
import type { PeerId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { missingMembers } from "../../protocol/member/member_list.ts";
import { bindingIn, type PublicKey } from "../../protocol/name/identity.ts";
import { fetchMembers, sendMembers } from "./member_api.ts";
import type { RoomMemory } from "./room_memory.ts";
import type { RoomCredentials } from "./server_api_call.ts";

/** Pairs of a machine and an invite that cause no further request. Higher: more memory. */
const SEEN_MAX = 1_000;

/** One worker's requests for the member list, one at a time. */
export class MemberSync {
  readonly #credentials: RoomCredentials;
  readonly #memory: RoomMemory;
  readonly #log: Log;
  readonly #stopped = new AbortController();
  readonly #seen = new Set<string>();
  #running: Promise<void> = Promise.resolve();
  #isQueued = false;
  #isMissing = false;

  constructor(credentials: RoomCredentials, memory: RoomMemory, log: Log) {
    this.#credentials = credentials;
    this.#memory = memory;
    this.#log = log;
  }

  /**
   * The server has admitted a peer. The list has changed if its machine is new, or has another
   * invite than before.
   */
  joined(peerId: PeerId, memberKey: PublicKey | undefined): void {
    const admission = [bindingIn(peerId), memberKey].join();
    if (this.#seen.has(admission)) return;
    if (this.#seen.size >= SEEN_MAX) this.#seen.clear();
    this.#seen.add(admission);
    this.request();
  }

  /**
   * Syncs once the current request is over.
   *
   * @param isMissing Whether the server has refused us for lack of the room or our invite.
   */
  request(isMissing = false): void {
    this.#isMissing = isMissing;
    if (this.#isQueued) return;
    this.#isQueued = true;
    this.#running = this.#running.then(() => this.#sync());
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    await this.#running;
  }

  async #sync(): Promise<void> {
    this.#isQueued = false;
    const { signal } = this.#stopped;
    if (signal.aborted) return;
    try {
      const memory = this.#memory;
      const theirs = this.#isMissing ? undefined : await fetchMembers(this.#credentials, signal);
      if (theirs !== undefined) memory.addMembers(theirs);
      const copy = theirs === undefined ? memory.members : missingMembers(theirs, memory.members);
      await sendMembers(this.#credentials, { copy, pass: memory.membership.pass }, signal);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      this.#seen.clear();
      this.#log.write("debug", `Cannot update the member list: ${error.message}`);
    }
  }
}
