/** Floods one worker with queries, and reconnects with a new key whenever it is blocked. */

import type { PeerId } from "../../../lib/base/id.ts";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { Session } from "../../../lib/remote/room/session.ts";
import { WorkerClient } from "../../../lib/remote/room/worker_client.ts";
import type { LinkBackend } from "../../../lib/net/link/lifecycle/link.ts";
import type { RoomAccess } from "../../../lib/settings/config.ts";
import { temporaryIdentity } from "../../../lib/settings/credentials.ts";

/** Concurrent queries. */
const CONCURRENCY = 50;

/** Floods until disposed of. */
export class MemberFlood implements AsyncDisposable {
  /** Links opened and queries answered. A worker closes links that exceed its rate limit. */
  readonly counts = { links: 0, answers: 0 };
  #isOver = false;
  readonly #over: Promise<void>;

  constructor(worker: PeerId, room: RoomAccess, backend: LinkBackend) {
    this.#over = this.#run(worker, room, backend);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOver = true;
    await this.#over;
  }

  async #run(worker: PeerId, room: RoomAccess, backend: LinkBackend): Promise<void> {
    const { signal } = new AbortController();
    while (!this.#isOver) {
      const identity = temporaryIdentity();
      const session = await Session.open({ room, identity, log: SILENT_LOG, signal });
      const lost = Promise.withResolvers<void>();
      const handlers = { lost: () => lost.resolve() };
      const options = { room, identity, iceServers: [], log: SILENT_LOG, signal };
      const link = await WorkerClient.open(worker, { backend, session, options }, handlers);
      this.counts.links++;
      const ask = async () => {
        for (; !this.#isOver; this.counts.answers++) await link.discover({});
      };
      await Promise.allSettled(Array.from({ length: CONCURRENCY }, ask));
      link.close("The flood is over");
      await lost.promise;
      await session.close();
    }
  }
}
