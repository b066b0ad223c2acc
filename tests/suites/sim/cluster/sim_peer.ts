/**
 * Simulates a worker in a cluster. It sends numbered messages to its neighbor, moves when asked,
 * and checks what it receives.
 */

import type { PeerId, RoomId } from "../../../../lib/base/id.ts";
import { pick } from "../../../../lib/base/random.ts";
import { MOVE_CODE } from "../../../../lib/protocol/signal/move.ts";
import type { FromServer } from "../../../../lib/protocol/signal/signal_message.ts";
import type { PeerRequest } from "../../../../signaling/rooms/room_event.ts";
import type { ClusterWorld } from "./cluster_world.ts";
import type { ClusterSocket, SimServer } from "./sim_server.ts";

const KEY = "A".repeat(43);
const CREDENTIALS = { public_key: KEY, signature: "", member_key: KEY, member_signature: "" };

export interface SimPeerFacts {
  readonly room_id: RoomId;
  readonly peer_id: PeerId;
  /** False for a release that predates clusters. */
  readonly can_move: boolean;
}

export class SimPeer {
  readonly facts: SimPeerFacts;
  neighbour: SimPeer = this;
  /** The peers that it believes are in its room. */
  others: Set<PeerId> = new Set();
  readonly #world: ClusterWorld;
  readonly #servers: readonly SimServer[];
  #socket: ClusterSocket | undefined;
  #isIn = false;
  #isGone = false;
  /** Messages buffered during a move. `undefined` at other times. */
  #held: PeerRequest[] | undefined;
  #registrations = 0;
  #said = 0;
  #term = 0;
  /** The last message received since it registered. */
  #heard: { readonly number: number; readonly registration: number } | undefined;

  constructor(info: SimPeerFacts, servers: readonly SimServer[], world: ClusterWorld) {
    this.facts = info;
    this.#servers = servers;
    this.#world = world;
    this.#connect();
  }

  /** Whether it is registered and its latest message has arrived. */
  get isHeard(): boolean {
    return this.#isIn && this.neighbour.#heard?.number === this.#said;
  }

  say(): void {
    const payload = { number: ++this.#said, registration: this.#registrations };
    this.#send({ type: "peer_message", to_peer_id: this.neighbour.facts.peer_id, payload });
  }

  claim(): void {
    this.#send({ type: "claim_admin", term: this.#term + 1 });
  }

  /**
   * Closes its socket, as after a change of network. It registers again unless `isForGood` is set.
   */
  hangUp(isForGood = false): void {
    this.#isGone ||= isForGood;
    if (this.#socket === undefined) return;
    this.#socket.close();
    this.#lose();
  }

  #send(message: PeerRequest): void {
    if (this.#held !== undefined) this.#held.push(message);
    else if (this.#isIn) this.#socket?.send(message);
  }

  #connect(): void {
    const { random, timeline } = this.#world;
    this.#socket = undefined;
    if (this.#isGone) return;
    const server = pick(this.#servers.filter(({ isReady }) => isReady), random);
    if (server === undefined) return timeline.after(200, () => this.#connect());
    const socket = this.#socket = server.connect({
      type: "register",
      ...this.facts,
      ...CREDENTIALS,
      role: "worker",
      incarnation: 1,
      protocol: 1,
      metadata: { tags: [], properties: {} },
      resumes: this.#held !== undefined,
    }, (output) => {
      if (this.#socket !== socket) return;
      if (output.kind === "frame") return this.#hear(JSON.parse(output.text));
      if (output.code === MOVE_CODE.seatKept) return this.#connect();
      if (this.#world.isGentle && this.facts.can_move) this.#violate("was disconnected by a drain");
      this.#lose();
    });
  }

  #lose(): void {
    this.#socket = this.#held = this.#heard = undefined;
    this.#isIn = false;
    this.#world.timeline.after(this.#world.between(200, 600), () => this.#connect());
  }

  #hear(message: FromServer): void {
    if (message.type === "registered_auth") {
      this.#isIn = true;
      this.#registrations++;
      this.#term = message.term;
      this.others = new Set(message.peer_list);
    } else if (message.type === "move") {
      this.#send({ type: "moving" });
      this.#held = [];
    } else if (message.type === "resumed") {
      for (const held of this.#held ?? []) this.#socket?.send(held);
      this.#held = undefined;
    } else if (message.type === "peer_joined") this.others.add(message.peer.peer_id);
    else if (message.type === "peer_left") this.others.delete(message.peer_id);
    else if (message.type === "ping") this.#send({ type: "pong" });
    else if (message.type === "peer_message") this.#count(message.payload);
    else if (message.type === "admin_changed") {
      if (message.term < this.#term) this.#violate(`saw the term fall to ${message.term}`);
      this.#term = message.term;
    } else if (message.type === "error" && message.code === "REPLACED") {
      this.#violate("was replaced by itself");
    }
  }

  #count(payload: Readonly<Record<string, unknown>>): void {
    const number = Number(payload["number"]);
    const registration = Number(payload["registration"]);
    const last = this.#heard;
    if (last?.registration === registration && number !== last.number + 1) {
      this.#violate(`heard word ${number} after ${last.number}`);
    }
    this.#heard = { number, registration };
  }

  #violate(what: string): void {
    this.#world.violate(`${this.facts.peer_id} ${what}`);
  }
}
