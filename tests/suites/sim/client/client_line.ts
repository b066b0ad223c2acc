/**
 * Simulates the connections of one client process: its server registration and at most one link to
 * a worker.
 */

import { isLinkId, type LinkId, type PeerId } from "../../../../lib/base/id.ts";
import { serverSignalMessage } from "../../../../lib/mesh/links/signal_router.ts";
import type { Input } from "../../../../lib/mesh/step/input.ts";
import { signalOf } from "../../../../lib/protocol/signal/link_signal.ts";
import type { FromServer } from "../../../../lib/protocol/signal/signal_message.ts";
import type { LinkLayer, LinkUser, LinkWord } from "../network/link_layer.ts";
import type { WireCheck } from "../network/wire_check.ts";
import { ClientSession, type SessionSurroundings } from "./client_session.ts";

const DIAL_MS = 3_000;

export interface ClientLineOptions extends SessionSurroundings {
  /** The name of the client's machine. */
  readonly name: string;
  readonly peerId: PeerId;
  readonly links: LinkLayer;
  readonly wire: WireCheck;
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

export class ClientLine implements LinkUser {
  readonly name: string;
  readonly peerId: PeerId;
  readonly incarnation = 1;
  readonly metadata = { tags: [], properties: {} };
  readonly role = "client";
  readonly #options: ClientLineOptions;
  #state: "running" | "dead" = "running";
  #session: ClientSession | undefined;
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

  /** Starts to register with the server, unless this process has. */
  connect(): void {
    this.#session ??= new ClientSession(this, this.#options, (message) => this.#hear(message));
  }

  /**
   * Dials `worker`, unless a link exists or the server is not connected. Returns whether it dialed.
   */
  call(worker: PeerId): boolean {
    if (this.#call !== undefined || this.#session?.line.isRegistered !== true) return false;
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
    this.#session?.kill();
    this.#session = undefined;
    this.#call = undefined;
  }

  /** Restarts the process after `kill`. */
  revive(): void {
    this.#state = "running";
  }

  #hear(message: FromServer): void {
    if (message.type !== "mesh_answer" && message.type !== "ice_candidate") return;
    this.#options.links.deliver(this, message.link_id, signalOf(message));
  }

  take(input: Input): void {
    const call = this.#call;
    if (this.#state === "dead" || call === undefined) return;
    if (!("linkId" in input) || input.linkId !== call.linkId) return;
    if (input.type === "link_signal") {
      this.#session?.line.send(serverSignalMessage(call.worker, call.linkId, input.signal));
    } else if (input.type === "link_opened") {
      call.isOpen = true;
      this.#options.opened();
    } else if (input.type === "link_closed") {
      this.#call = undefined;
      if (!call.isOpen) this.#session?.line.step({ type: "doubt" });
      this.#options.closed();
    }
  }

  hearOn(linkId: LinkId, _from: PeerId, message: LinkWord): void {
    if (this.#state === "running" && linkId === this.#call?.linkId) this.#options.heard(message);
  }
}
