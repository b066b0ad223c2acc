/** Tracks which users have connected peers, so that the identity provider keeps only those. */

import { causeChain } from "../../lib/base/failure.ts";
import type { Log } from "../../lib/base/log.ts";
import type { Identity } from "./identity.ts";

/** Queued updates. Higher: more of an outage is caught up on, using more memory. */
const WAITING_MAX = 10_000;

/** Reports connected users to the provider. A failure is logged and disconnects nobody. */
export class ConnectedUsers {
  readonly #identity: Pick<Identity, "keep" | "forget">;
  readonly #log: Log;
  readonly #peers = new Map<string, number>();
  /** The queue of updates. They run one at a time, because providers limit requests per second. */
  #queue: Promise<void> = Promise.resolve();
  #waiting = 0;
  #isDraining = false;

  constructor(identity: Pick<Identity, "keep" | "forget">, log: Log) {
    this.#identity = identity;
    this.#log = log;
  }

  /** Records that a peer of `username` has connected. */
  arrived(username: string): void {
    const before = this.#peers.get(username) ?? 0;
    this.#peers.set(username, before + 1);
    if (before === 0) this.#keep(username);
  }

  /** Records that a peer of `username` has disconnected. Call it once for each `arrived`. */
  left(username: string): void {
    const before = this.#peers.get(username) ?? 0;
    if (before > 1) this.#peers.set(username, before - 1);
    else if (this.#peers.delete(username)) {
      this.#enqueue(async () => {
        // The user may have reconnected on another socket by now.
        if (!this.#peers.has(username)) await this.#identity.forget(username);
      });
    }
  }

  /** Reports every connected user. Call it every {@linkcode TOUCH_MS} (see `user_cleanup.ts`). */
  keepAll(): void {
    for (const username of this.#peers.keys()) this.#keep(username);
  }

  /**
   * Stops all updates at shutdown. The peers will reconnect, so their users must not be deleted.
   */
  drain(): void {
    this.#isDraining = true;
  }

  /** Resolves when the queue is empty. */
  async finished(): Promise<void> {
    let seen: Promise<void>;
    do {
      seen = this.#queue;
      await seen;
    } while (seen !== this.#queue);
  }

  #keep(username: string): void {
    this.#enqueue(async () => {
      if (this.#peers.has(username)) await this.#identity.keep(username);
    });
  }

  #enqueue(update: () => Promise<void>): void {
    if (this.#waiting >= WAITING_MAX) {
      this.#log.write(
        "warning",
        "Dropped an update to the identity provider: too many are pending",
        {
          waiting: this.#waiting,
        },
      );
      return;
    }
    this.#waiting++;
    this.#queue = this.#queue.then(async () => {
      this.#waiting--;
      if (this.#isDraining) return;
      try {
        await update();
      } catch (error) {
        this.#log.write("warning", "Could not report connected users to the identity provider", {
          error: causeChain(error),
        });
      }
    });
  }
}
