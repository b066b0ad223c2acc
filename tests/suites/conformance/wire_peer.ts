/** A peer that sends and receives plain JSON, so that a test states each message's shape itself. */

import { z } from "zod";
import type { Role } from "../../../lib/protocol/name/name.ts";
import { eventually, type OpenRoom, PeerKey, registration } from "../../signaling/lab_peer.ts";

const frameSchema = z.looseObject({ type: z.string() });
type Frame = z.infer<typeof frameSchema>;

/** One WebSocket to a server. */
export class WirePeer implements AsyncDisposable {
  readonly peerId: string;
  readonly #socket: WebSocket;
  readonly #frames: Frame[] = [];
  readonly #closed = Promise.withResolvers<void>();

  private constructor(url: string, peerId: string) {
    this.peerId = peerId;
    this.#socket = new WebSocket(`${url.replace("http", "ws")}/ws`);
    this.#socket.onmessage = ({ data }) => {
      const frame = frameSchema.parse(JSON.parse(data));
      this.#frames.push(frame);
      // The server drops a peer that is silent for a minute, which one step can take on a busy machine.
      if (frame.type === "ping") this.send({ type: "pong" });
    };
    this.#socket.onclose = () => this.#closed.resolve();
  }

  /** Connects and sends a signed registration. The answer is left for {@linkcode WirePeer.next}. */
  static async register(
    url: string,
    room: OpenRoom,
    { name, role, metadata = {} }: { name: string; role: Role; metadata?: object },
  ): Promise<WirePeer> {
    const key = new PeerKey(name);
    const peer = new WirePeer(url, key.peerId);
    const { nonce } = await peer.next("challenge");
    peer.send({ ...registration(key, room, String(nonce), { role }), metadata });
    return peer;
  }

  send(frame: Readonly<Record<string, unknown>>): void {
    this.#socket.send(JSON.stringify(frame));
  }

  /** Waits for the oldest unread frame of a type. */
  async next(type: string): Promise<Frame> {
    const found = await eventually(type, () => this.#frames.find((frame) => frame.type === type));
    this.#frames.splice(this.#frames.indexOf(found), 1);
    return found;
  }

  /** Sends `discover_peers`, and returns the IDs in the answer. */
  async discoverPeers(filters: object): Promise<string[]> {
    this.send({ type: "discover_peers", from_peer_id: this.peerId, filters });
    const { peers } = await this.next("peer_list");
    return z.array(z.object({ peer_id: z.string() })).parse(peers).map(({ peer_id }) => peer_id);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#socket.close();
    await this.#closed.promise;
  }
}

/** The filter by which a client looks for a free training worker. */
export const FREE_WORKER_FILTERS = {
  role: "worker",
  tags: ["sleap-rtc", "training-worker"],
  properties: { status: "available", gpu_memory_mb: { $gte: 8192 } },
} as const;
