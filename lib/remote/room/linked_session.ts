/** Pairs a session with a WebRTC backend, so that a client can link to workers. */

import type { IceServer, LinkBackend } from "../../net/link/lifecycle/link.ts";
import { selectBackend } from "../../net/link/webrtc/backend.ts";
import { guardAgainstStrayFailures, type StrayFailureGuard } from "../../net/link/webrtc/guard.ts";
import type { RtcChoice } from "../../settings/config.ts";
import { Session, type SessionOptions } from "./session.ts";

/** The options of a session, and its WebRTC settings. */
export interface LinkedOptions extends SessionOptions {
  readonly rtc: RtcChoice;
  readonly iceServers: readonly IceServer[];
}

/** A session with a backend. Links must be closed before it is disposed of. */
export class LinkedSession implements AsyncDisposable {
  readonly session: Session;
  readonly backend: LinkBackend;
  readonly #guard: StrayFailureGuard;

  private constructor(session: Session, backend: LinkBackend, guard: StrayFailureGuard) {
    this.session = session;
    this.backend = backend;
    this.#guard = guard;
  }

  /**
   * Joins the room and loads the backend.
   *
   * @throws {Failure} If the server refuses or is unreachable.
   * @throws {Error} If the requested backend fails to load.
   * @throws The signal's reason, if it is aborted.
   */
  static async open(options: LinkedOptions): Promise<LinkedSession> {
    const session = await Session.open(options);
    try {
      const backend = await selectBackend(options.rtc, options.log);
      return new LinkedSession(session, backend, guardAgainstStrayFailures(options.log));
    } catch (error) {
      await session.close();
      throw error;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.session.close();
    await this.backend.dispose();
    this.#guard[Symbol.dispose]();
  }
}
