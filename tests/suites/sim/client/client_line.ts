/**
 * Simulates the connections of one client process: its server registration and at most one link to
 * a worker.
 */

import { isLinkId, type LinkId, type PeerId, type RoomId } from "../../../../lib/base/id.ts";
import { serverSignalMessage } from "../../../../lib/mesh/links/signal_router.ts";
import type { Input } from "../../../../lib/mesh/step/input.ts";
import { signalOf } from "../../../../lib/protocol/signal/link_signal.ts";
import type { FromServer } from "../../../../lib/protocol/signal/signal_message.ts";
import type { LinkLayer, LinkUser, LinkWord } from "../network/link_layer.ts";
import type { SignalServer, Socket, SocketUser } from "../network/signal_server.ts";
import type { WireCheck } from "../network/wire_check.ts";

const DIAL_MS = 3_000;

export interface ClientLineOptions {
  /** The name of the client's machine. */
  readonly name: string;
  readonly peerId: PeerId;
  readonly server: SignalServer;
  readonly links: LinkLayer;
  readonly wire: WireCheck;
  readonly roomId: RoomId;
  readonly opened: () => void;
  readonly heard: (message: LinkWord) => void;
  /** Called when the link closes, even if it never opened. */
  readonly closed: () => void;
}

interface Call {
  readonly linkId: LinkId;
  readonly worker: PeerId;
  isOpen: boolean;
}

export class ClientLine implements LinkUser, SocketUser {
  readonly name: string;
  readonly peerId: PeerId;
  readonly incarnation = 1;
  readonly metadata = { tags: [], properties: {} };
  readonly role = "client";
  readonly #options: ClientLineOptions;
  #state: "running" | "dead" = "running";
  #socket: Socket | undefined;
  #call: Call | undefined;
  #count = 0;

  constructor(options: ClientLineOptions) {
    this.name = options.name;
    this.peerId = options.peerId;
    this.#options = options;
  }

  get state(): "running" | "dead" {
    return this.#state;
  }

  /** The worker to which a link is open or opening. */
  get worker(): PeerId | undefined {
    return this.#call?.worker;
  }

  get isOpen(): boolean {
    return this.#call?.isOpen === true;
  }

  /** Registers with the server, unless it is registered. */
  connect(): void {
    const { roomId, server } = this.#options;
    this.#socket ??= server.connect(this, {
      type: "register",
      room_id: roomId,
      member_key: "not looked at",
      member_signature: "not looked at",
      peer_id: this.peerId,
      role: this.role,
      incarnation: this.incarnation,
      protocol: 1,
      public_key: "not looked at",
      signature: "not looked at",
      metadata: this.metadata,
    });
  }

  /**
   * Dials `worker`, unless a link exists or the server is not connected. Returns whether it dialed.
   */
  call(worker: PeerId): boolean {
    if (this.#call !== undefined || this.#socket === undefined) return false;
    const linkId = `${this.peerId.replace("-", ".")}.${++this.#count}`;
    if (!isLinkId(linkId)) throw new Error(`Expected a link id, got ${linkId}`);
    this.#call = { linkId, worker, isOpen: false };
    this.#options.links.begin(this, linkId, worker, true, DIAL_MS);
    return true;
  }

  /** Sends a message to the worker. Does nothing without an open link. */
  say(message: LinkWord): void {
    const { links, wire } = this.#options;
    if (this.#call?.isOpen === true) links.send(this, this.#call.linkId, wire.client(message));
  }

  /** Closes the link. Messages already sent still arrive. */
  hangUp(): void {
    const call = this.#call;
    this.#call = undefined;
    if (call !== undefined) this.#options.links.drop(this, call.linkId, "The client is done");
  }

  kill(): void {
    this.#state = "dead";
    this.#options.links.vanish(this);
    this.#socket?.close();
    this.#socket = undefined;
    this.#call = undefined;
  }

  /** Restarts the process after `kill`. */
  revive(): void {
    this.#state = "running";
  }

  hear(message: FromServer): void {
    if (message.type === "ping") return this.#socket?.send({ type: "pong" });
    if (message.type !== "mesh_answer" && message.type !== "ice_candidate") return;
    this.#options.links.deliver(this, message.link_id, signalOf(message));
  }

  lose(): void {
    this.#socket = undefined;
  }

  take(input: Input): void {
    const call = this.#call;
    if (this.#state === "dead" || call === undefined) return;
    if (!("linkId" in input) || input.linkId !== call.linkId) return;
    if (input.type === "link_signal") {
      this.#socket?.send(serverSignalMessage(call.worker, call.linkId, input.signal));
    } else if (input.type === "link_opened") {
      call.isOpen = true;
      this.#options.opened();
    } else if (input.type === "link_closed") {
      this.#call = undefined;
      this.#options.closed();
    }
  }

  hearOn(linkId: LinkId, _from: PeerId, message: LinkWord): void {
    if (this.#state === "running" && linkId === this.#call?.linkId) this.#options.heard(message);
  }
}
