/**
 * Decides which links a worker announces its port on, and when (docs/dev/connections.md#paths).
 */

import { SECOND_MS } from "../../base/time.ts";
import type { Hello } from "../../protocol/link/hello.ts";
import { type BackendName, isRelayed, type LinkOptions } from "../link/lifecycle/link.ts";
import type { Timers } from "../link/lifecycle/timers.ts";

/**
 * The quiet period after the last new worker link before those links are invited. Lower: the extra
 * handshakes slow a forming room.
 */
export const QUIET_PERIOD_MS = 2 * SECOND_MS;

interface OpenedLink {
  /** `undefined` if the link has closed. */
  readonly hello: Pick<Hello, "role"> | undefined;
  readonly backend: BackendName;
}

export class PortInvitations<Link extends OpenedLink> {
  readonly #timers: Timers;
  readonly #invite: (link: Link) => void;
  readonly #waiting = new Set<Link>();
  #cancel: () => void = () => {};

  constructor(timers: Timers, invite: (link: Link) => void) {
    this.#timers = timers;
    this.#invite = invite;
  }

  /**
   * Handles an opened link on which we have `role`. Clients have files to send and relayed links
   * load a third machine, so both are invited immediately. Other workers can wait, and only the
   * answerer invites.
   */
  opened(link: Link, role: LinkOptions["role"]): void {
    if (link.hello === undefined || link.backend === "tls") return;
    if (link.hello.role === "client" || isRelayed(link.backend)) return this.#invite(link);
    if (role === "answerer") this.#waiting.add(link);
    this.#cancel();
    if (this.#waiting.size === 0) return;
    this.#cancel = this.#timers.set(QUIET_PERIOD_MS, () => {
      for (const waiting of this.#waiting) this.#invite(waiting);
      this.#waiting.clear();
    });
  }

  /** Handles a closed link. The timer is cancelled with the last waiting one. */
  closed(link: Link): void {
    this.#waiting.delete(link);
    if (this.#waiting.size === 0) this.#cancel();
  }
}
