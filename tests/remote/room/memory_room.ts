/** Provides a room of real mesh nodes on a real server, with in-memory links. */

import { SILENT_LOG } from "../../../lib/base/log.ts";
import type { LinkedOptions } from "../../../lib/remote/room/linked_session.ts";
import { Session } from "../../../lib/remote/room/session.ts";
import type { Link, LinkOptions } from "../../../lib/net/link/lifecycle/link.ts";
import { loadAutomerge } from "../../../lib/net/room/automerge_module.ts";
import { MeshPeer } from "../../../lib/net/room/mesh_peer.ts";
import type { Metadata } from "../../../lib/protocol/worker/worker.ts";
import { temporaryIdentity } from "../../../lib/settings/credentials.ts";
import { MemoryBackend } from "../../net/link/memory_backend.ts";
import { until } from "../../support/condition.ts";
import { SignalingLab } from "../../support/signaling_lab.ts";

/** In-memory links whose offerer sends an offer, as a real one does. */
export class OfferingBackend extends MemoryBackend {
  /** The buffered bytes that every link reports. Raise it to simulate a slow reader. */
  bufferedBytes = 0;

  override create(options: LinkOptions): Link {
    const link = super.create(options);
    Object.defineProperty(link, "bufferedBytes", { get: () => this.bufferedBytes });
    if (options.role === "offerer") {
      queueMicrotask(() => options.handlers.signal({ kind: "offer", sdp: "in memory" }));
    }
    return link;
  }
}

/** A room of workers without jobs. */
export class MemoryRoom {
  readonly backend = new OfferingBackend();
  readonly workers: readonly MeshPeer[];
  readonly #signaling: SignalingLab;
  readonly #left = new Set<MeshPeer>();

  private constructor(signaling: SignalingLab, metadata: readonly Metadata[]) {
    this.#signaling = signaling;
    this.workers = metadata.map((each, index) => this.#enter(`w${index}`, each));
  }

  /** Runs `body` once the workers are linked and agree on an admin, and then stops them. */
  static async with(
    metadata: readonly Metadata[],
    body: (room: MemoryRoom) => Promise<void>,
  ): Promise<void> {
    await loadAutomerge();
    await SignalingLab.with(async (signaling) => {
      const room = new MemoryRoom(signaling, metadata);
      try {
        await until("a mesh with an admin", () => room.#isSettled());
        await body(room);
      } finally {
        for (const worker of room.workers) await room.leave(worker);
      }
    });
  }

  /** Builds a new client's options for this room. */
  optionsOf(signal = new AbortController().signal): LinkedOptions {
    return {
      room: this.#signaling.room,
      identity: temporaryIdentity(),
      rtc: "auto",
      iceServers: [],
      log: SILENT_LOG,
      signal,
    };
  }

  /** Runs `body` with a client that is in the room. */
  async withClient(
    body: (session: Session, options: LinkedOptions) => Promise<void>,
  ): Promise<void> {
    const options = this.optionsOf();
    const session = await Session.open(options);
    try {
      await body(session, options);
    } finally {
      await session.close();
    }
  }

  /** Makes a worker leave. Idempotent. */
  async leave(worker: MeshPeer): Promise<void> {
    if (this.#left.has(worker)) return;
    this.#left.add(worker);
    await worker.leave();
  }

  #isSettled(): boolean {
    const [first, ...others] = this.workers.map(({ view }) => view);
    const isWhole = (view: MeshPeer["view"]) =>
      view.entries.size === this.workers.length && view.links.length === this.workers.length - 1;
    return first?.admin !== undefined && isWhole(first) &&
      others.every((view) => isWhole(view) && view.admin === first.admin);
  }

  #enter(name: string, metadata: Metadata): MeshPeer {
    const identity = temporaryIdentity();
    return new MeshPeer(this.backend, {
      room: this.#signaling.room,
      identity,
      peerId: identity.peerIdOf(name),
      incarnation: 1,
      metadata,
      iceServers: [],
      log: SILENT_LOG,
      handlers: {
        registered: () => {},
        failed: (failure) => {
          throw failure;
        },
        clientCame: () => {},
        clientSaid: () => {},
        clientSent: () => {},
        clientLeft: () => {},
      },
    });
  }
}
