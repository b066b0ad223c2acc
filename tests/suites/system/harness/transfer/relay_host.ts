/** An in-process signaling server that relays links for two processes that are in no room. */

import type { LinkId } from "../../../../../lib/base/id.ts";
import { SILENT_LOG } from "../../../../../lib/base/log.ts";
import { createRoom } from "../../../../../lib/remote/room/room_api.ts";
import { SignalClient } from "../../../../../lib/net/room/signal_client.ts";
import type { FromServer } from "../../../../../lib/protocol/signal/signal_message.ts";
import { temporaryIdentity } from "../../../../../lib/settings/credentials.ts";
import { type SignalingServer, startSignaling } from "../../../../../signaling/server.ts";
import type { PathPlace } from "./only_path.ts";

/** The server, with two placeholder peers that obtain the relay tickets. */
export class RelayHost implements AsyncDisposable {
  readonly #server: SignalingServer;
  readonly #peers: readonly [Peer, Peer];

  private constructor(server: SignalingServer, peers: readonly [Peer, Peer]) {
    this.#server = server;
    this.#peers = peers;
  }

  /** @param folder The folder for the server's store. */
  static async open(folder: string): Promise<RelayHost> {
    const at = { hostname: "127.0.0.1", port: 0, dataFolder: folder, store: "sqlite" } as const;
    const server = await startSignaling(at, SILENT_LOG);
    const room = { server: server.url, ...await createRoom(server.url, {}) };
    const host = new RelayHost(server, [new Peer("one", room), new Peer("other", room)]);
    await Promise.all(host.#peers.map((peer) => peer.entered));
    return host;
  }

  /** Returns the relay endpoints for the two ends of a link. */
  async places(linkId: LinkId): Promise<readonly PathPlace[]> {
    const [one, other] = this.#peers;
    const tickets = Promise.all(this.#peers.map((peer) => peer.ticketFor(linkId)));
    one.client.send({ type: "relay_link", link_id: linkId, target_peer_id: other.peerId });
    return (await tickets).map((ticket) => ({ at: "server", server: this.#server.url, ticket }));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#peers.map(({ client }) => client.stop()));
    await this.#server.stop();
  }
}

class Peer {
  readonly client: SignalClient;
  readonly peerId;
  readonly entered: Promise<void>;
  readonly #tickets = new Map<LinkId, (ticket: string) => void>();

  constructor(
    name: string,
    room: Pick<ConstructorParameters<typeof SignalClient>[0], "server" | "roomId" | "token">,
  ) {
    const identity = temporaryIdentity();
    const entered = Promise.withResolvers<void>();
    this.entered = entered.promise;
    this.peerId = identity.peerIdOf(name);
    this.client = new SignalClient({
      ...room,
      identity,
      peerId: this.peerId,
      role: "client",
      incarnation: 1,
      metadata: () => ({ tags: [], properties: {} }),
      log: SILENT_LOG,
      handlers: {
        received: (message: FromServer) => {
          if (message.type === "registered_auth") entered.resolve();
          if (message.type === "link_relayed") {
            this.#tickets.get(message.link_id)?.(message.ticket);
          }
        },
        lost: (reason) => entered.reject(new Error(reason)),
        refused: (_code, message) => entered.reject(new Error(message)),
      },
    });
  }

  /** Waits for the relay ticket of a link. */
  ticketFor(linkId: LinkId): Promise<string> {
    return new Promise((resolve) => this.#tickets.set(linkId, resolve));
  }
}
