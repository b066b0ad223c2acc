/** Provides two workers that are linked in memory to a third, but not to each other. */

import type { PeerId } from "../../../lib/base/id.ts";
import { type Log, SILENT_LOG } from "../../../lib/base/log.ts";
import type { Clock } from "../../../lib/base/time.ts";
import type { HelloSelf } from "../../../lib/net/link/hello.ts";
import type { LinkBackend } from "../../../lib/net/link/lifecycle/link.ts";
import type { Timers } from "../../../lib/net/link/lifecycle/timers.ts";
import { PeerLink } from "../../../lib/net/link/peer_link.ts";
import { systemTimers } from "../../../lib/net/link/system_timers.ts";
import { WorkerRelay } from "../../../lib/net/paths/worker_relay.ts";
import { sendToPeer } from "../../../lib/net/room/link_sending.ts";
import { systemClock } from "../../../lib/os/clock.ts";
import {
  isPathMessage,
  type LinkMessage,
  readBetweenWorkers,
} from "../../../lib/protocol/link/link_message.ts";
import { linkOf, selfOf } from "../link/hello_self.ts";
import { MemoryBackend, settled } from "../link/memory_backend.ts";

/** Dependencies of the relays that a test can replace. */
export interface Ground {
  readonly clock: Pick<Clock, "now">;
  readonly timers: Timers;
  readonly isBusy: () => boolean;
  readonly log: Log;
}

/** One worker, with its links and the messages that it has received. */
export class RelayingWorker {
  readonly self: HelloSelf;
  readonly relay: WorkerRelay;
  readonly links = new Map<PeerId, PeerLink>();
  readonly heard: LinkMessage[] = [];
  readonly arrived: LinkBackend[] = [];
  /** Handles a new relayed path. */
  onPath: (path: LinkBackend) => void = (path) => this.arrived.push(path);

  constructor(name: string, ground: Partial<Ground>) {
    this.self = selfOf(name, name);
    this.relay = new WorkerRelay({
      clock: systemClock,
      timers: systemTimers,
      isBusy: () => false,
      log: SILENT_LOG,
      ...ground,
      say: sendToPeer,
      linkTo: (peerId) => this.links.get(peerId),
      arrived: (_linkId, path) => this.onPath(path),
    });
  }

  /** Returns the open link to `other`. */
  to(other: RelayingWorker): PeerLink {
    const link = this.links.get(other.self.peerId);
    if (link === undefined) throw new Error(`Expected a link to ${other.self.peerId}, got none`);
    return link;
  }

  /** Starts this worker's end of a link to `other`. */
  link(backend: LinkBackend, other: RelayingWorker, role: "offerer" | "answerer"): PeerLink {
    const link: PeerLink = new PeerLink(backend, {
      id: linkOf("direct"),
      role,
      iceServers: [],
      self: this.self,
      expectedPeerId: other.self.peerId,
      timers: systemTimers,
      handlers: {
        signal: () => {},
        opened: ({ peer_id }) => this.links.set(peer_id, link),
        message: (text) => {
          const said = readBetweenWorkers(text);
          if (said.is !== "message") throw new Error(`Expected a message, got ${text}`);
          this.heard.push(said.message);
          const { message } = said;
          if (isPathMessage(message) && message.type !== "direct_port") {
            this.relay.onMessage(link, message);
          }
        },
        data: (stream, _offset, bytes) => this.relay.received(link, stream, bytes),
        closed: () => {
          this.links.delete(other.self.peerId);
          this.relay.lost(link);
        },
      },
    });
    return link;
  }
}

/** `ann` and `bob`, each linked to `middle`. */
export class MiddleWorker {
  readonly ann: RelayingWorker;
  readonly bob: RelayingWorker;
  readonly middle: RelayingWorker;

  private constructor(ground: Partial<Ground>) {
    this.ann = new RelayingWorker("ann", ground);
    this.bob = new RelayingWorker("bob", ground);
    this.middle = new RelayingWorker("middle", ground);
  }

  /** Resolves when both links are open. */
  static async open(ground: Partial<Ground> = {}): Promise<MiddleWorker> {
    const scene = new MiddleWorker(ground);
    for (const end of [scene.ann, scene.bob]) join(end, scene.middle);
    await settled();
    return scene;
  }

  /** Asks `middle` to relay between `ann` and `bob`, and returns both ends of the path. */
  async carried(): Promise<readonly [ann: LinkBackend, bob: LinkBackend]> {
    this.ann.relay.ask(this.ann.to(this.middle), linkOf("ann.bob"), this.bob.self.peerId);
    await settled();
    const ann = this.ann.arrived.pop();
    const bob = this.bob.arrived.pop();
    if (ann === undefined || bob === undefined) throw new Error("Expected a path, got none");
    return [ann, bob];
  }

  /** Closes all links. */
  async close(): Promise<void> {
    for (const link of this.middle.links.values()) link.close("Over");
    await settled();
  }
}

/** Links two workers, with werift's small frame size. */
export function join(one: RelayingWorker, other: RelayingWorker): void {
  const backend = new MemoryBackend(true, undefined, { name: "werift", frameBytesMax: 16 * 1024 });
  one.link(backend, other, "offerer");
  other.link(backend, one, "answerer");
}
