/**
 * Paths relayed by a third worker, for peers that can reach neither each other nor the server's
 * relay. The third worker forwards sealed frames (`link_carrier.ts`).
 */

import { errorMessage } from "../../base/error_message.ts";
import type { LinkId, PeerId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { SECOND_MS } from "../../base/time.ts";
import type { RelayMessage } from "../../protocol/link/path_message.ts";
import type { Link, LinkBackend, LinkInfo, LinkOptions } from "../link/lifecycle/link.ts";
import { LinkLifecycle } from "../link/lifecycle/link_lifecycle.ts";
import type { PeerLink } from "../link/peer_link.ts";
import { type CarrierPorts, LinkCarrier } from "./link_carrier.ts";

/**
 * Maximum frame size. Higher: it does not fit into werift's 16 KiB frame with our header; lower:
 * more overhead.
 */
const FRAME_BYTES_MAX = 15 * 1024;
/** How long a closing path may take to flush. */
const LINGER_MS = SECOND_MS;

/** This side's connection to the relaying worker. */
interface Uplink {
  /** The link to the relaying worker. */
  readonly link: PeerLink;
  readonly stream: number;
  readonly creditBytes: number;
  /** Called when this side has closed the path. */
  left(): void;
}

class RelayedLink implements Link {
  readonly backend = "worker";
  readonly frameBytesMax = FRAME_BYTES_MAX;
  readonly id: LinkId;
  readonly #uplink: Uplink;
  readonly #life: LinkLifecycle;
  #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  #creditBytes: number;
  #linger: ReturnType<typeof setTimeout> | undefined;

  constructor({ id, handlers }: LinkOptions, uplink: Uplink) {
    this.id = id;
    this.#uplink = uplink;
    this.#creditBytes = uplink.creditBytes;
    this.#life = new LinkLifecycle(handlers, {
      frameBytesMax: FRAME_BYTES_MAX,
      bufferedBytes: () => this.#waitingBytes,
      free: () => {
        this.#linger = setTimeout(() => this.#leave(), LINGER_MS);
        this.#send();
      },
    });
    // Deferred, because the owner cannot handle events before the constructor returns.
    queueMicrotask(() => this.#life.opened());
  }

  get bufferedBytes(): number {
    return this.#life.phase === "open" ? this.#waitingBytes : 0;
  }

  /** The relaying worker terminates the transport, so it proves nothing about the peer. */
  certificates(): undefined {}

  accept(): void {}

  send(frame: Uint8Array): void {
    this.#life.sending(frame);
    this.#waiting.push(new Uint8Array(frame));
    this.#waitingBytes += frame.length;
    this.#send();
  }

  drainedTo(bytes: number): Promise<void> {
    return this.#life.drainedTo(bytes);
  }

  info(): LinkInfo {
    return this.#life.info("relay");
  }

  close(reason: string): void {
    this.#life.end(reason);
  }

  received(frame: Uint8Array): void {
    this.#life.received(frame);
  }

  /** Adds send credit. */
  allow(bytes: number): void {
    this.#creditBytes += bytes;
    this.#send();
    this.#life.drained();
  }

  /** Closes the path without flushing. */
  lose(reason: string): void {
    this.#waiting = [];
    this.#life.end(reason);
    this.#leave();
  }

  #send(): void {
    const { link, stream } = this.#uplink;
    try {
      for (let next = this.#waiting[0]; next !== undefined; next = this.#waiting[0]) {
        if (next.length > this.#creditBytes) return;
        this.#waiting.shift();
        this.#waitingBytes -= next.length;
        this.#creditBytes -= next.length;
        link.sendData(stream, 0, next);
      }
    } catch (error) {
      return this.lose(`Lost the relaying worker: ${errorMessage(error)}`);
    }
    if (this.#life.phase === "closed") this.#leave();
  }

  #leave(): void {
    clearTimeout(this.#linger);
    this.#uplink.left();
  }
}

export interface WorkerRelayPorts extends CarrierPorts {
  readonly log: Log;
  /** Returns the open link to that worker. */
  linkTo(peerId: PeerId): PeerLink | undefined;
  /** A relayed path for `linkId` is available. Both ends must add it. */
  arrived(linkId: LinkId, path: LinkBackend): void;
}

/** Both roles of one worker: using other workers as relays, and relaying for them. */
export class WorkerRelay {
  readonly #ports: WorkerRelayPorts;
  readonly #carrier: LinkCarrier;
  /** Our relayed paths, by the link to the relay and the incoming stream number. */
  readonly #ends = new Map<PeerLink, Map<number, RelayedLink>>();

  constructor(ports: WorkerRelayPorts) {
    this.#ports = ports;
    this.#carrier = new LinkCarrier(ports);
  }

  /**
   * Asks the peer of `carrier` to relay a link to `to_peer_id`. If it agrees, `arrived` is called.
   */
  ask(carrier: PeerLink, link_id: LinkId, to_peer_id: PeerId): void {
    this.#ports.say(carrier, { type: "relay_link", link_id, to_peer_id });
  }

  /** Handles a relay message from another worker. */
  onMessage(link: PeerLink, message: RelayMessage): void {
    const { arrived, linkTo, log, say } = this.#ports;
    switch (message.type) {
      case "relay_link": {
        const { link_id, to_peer_id } = message;
        const target = linkTo(to_peer_id);
        if (target === undefined || !this.#carrier.carry(link_id, link, target)) {
          return say(link, { type: "mesh_undeliverable", link_id, to_peer_id });
        }
        const asker = link.hello?.peer_id;
        const what = `Relaying between ${asker} and ${to_peer_id}, which cannot connect directly`;
        return log.write("info", what, { event: "link_carried", from_peer_id: asker, to_peer_id });
      }
      case "link_relayed":
        return arrived(message.link_id, this.#backendFor(link, message));
      case "relay_credit":
        return this.#ends.get(link)?.get(message.stream)?.allow(message.credit_bytes);
      case "relay_ended":
        this.#carrier.ended(link, message.stream);
        return this.#forget(link, message.stream)?.lose("The peer closed the connection");
      default:
        return message satisfies never;
    }
  }

  /** Handles data from another worker. Data for unknown streams is dropped. */
  received(link: PeerLink, stream: number, bytes: Uint8Array): void {
    const end = this.#ends.get(link)?.get(stream);
    if (end === undefined) this.#carrier.forward(link, stream, bytes);
    else end.received(bytes);
  }

  /** Ends every relayed path that used the closed `link`. */
  lost(link: PeerLink): void {
    this.#carrier.lost(link);
    const ends = this.#ends.get(link) ?? new Map<number, RelayedLink>();
    this.#ends.delete(link);
    for (const end of ends.values()) end.lose("Lost the worker that was relaying the connection");
  }

  #backendFor(
    link: PeerLink,
    relayed: Extract<RelayMessage, { type: "link_relayed" }>,
  ): LinkBackend {
    const { stream, credit_bytes: creditBytes } = relayed;
    const end = () => this.#ports.say(link, { type: "relay_ended", stream });
    const left = () => {
      if (this.#forget(link, stream + 1) !== undefined) end();
    };
    let isTaken = false;
    return {
      name: "worker",
      create: (options) => {
        isTaken = true;
        const path = new RelayedLink(options, { link, stream, creditBytes, left });
        this.#ends.getOrInsert(link, new Map()).set(stream + 1, path);
        return path;
      },
      dispose: () => {
        if (!isTaken) end();
        return Promise.resolve();
      },
    };
  }

  #forget(link: PeerLink, stream: number): RelayedLink | undefined {
    const ends = this.#ends.get(link);
    const end = ends?.get(stream);
    ends?.delete(stream);
    if (ends?.size === 0) this.#ends.delete(link);
    return end;
  }
}
