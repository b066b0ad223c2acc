/**
 * Paths relayed by the signaling server, for peers that cannot reach each other. The server issues
 * a ticket to each end and forwards sealed frames, which it cannot read.
 */

import { Buffer } from "node:buffer";
import type { LinkId, PeerId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import type { ToServer } from "../../protocol/signal/signal_message.ts";
import type { RoomAccess } from "../../settings/config.ts";
import type { Link, LinkBackend, LinkInfo, LinkOptions } from "../link/lifecycle/link.ts";
import { LinkLifecycle } from "../link/lifecycle/link_lifecycle.ts";
import { FrameBuffers } from "./frame_buffers.ts";
import {
  onPartOfMessage,
  openServerSocket,
  type ServerSocket,
  type SocketOptions,
} from "./server_socket.ts";

/** Maximum frame size. Higher: the server refuses it; lower: more overhead. */
const FRAME_BYTES_MAX = 64 * 1024;
/** The timeout for flushing and for the WebSocket closing handshake. */
const CLOSE_MS = SECOND_MS;

class RelayedLink implements Link {
  readonly backend = "websocket";
  readonly frameBytesMax = FRAME_BYTES_MAX;
  readonly id: LinkId;
  readonly #life: LinkLifecycle;
  readonly #socket: ServerSocket;
  readonly #buffers = new FrameBuffers(FRAME_BYTES_MAX);

  constructor({ id, handlers }: LinkOptions, socket: ServerSocket) {
    this.id = id;
    this.#socket = socket;
    this.#life = new LinkLifecycle(handlers, {
      frameBytesMax: FRAME_BYTES_MAX,
      bufferedBytes: () => this.bufferedBytes,
      free: () => {
        if (socket.readyState === socket.CLOSED) return;
        const deadline = setTimeout(() => socket.terminate(), CLOSE_MS);
        socket.once("close", () => clearTimeout(deadline));
        socket.close();
      },
    });
    let failure = "";
    // A failed socket also closes, and is handled there.
    socket.on("error", ({ message }) => failure = message);
    socket.on("message", (data, isBinary) => {
      // The server's only text frame, which means that the peer has connected too.
      if (!isBinary) this.#life.opened();
      else if (Buffer.isBuffer(data)) this.#life.received(data);
    });
    onPartOfMessage(socket, (bytes) => this.#life.receiving(bytes));
    socket.on("close", (code, reason) => {
      this.#life.end(reason.toString() || `The server closed the connection: ${failure || code}`);
    });
  }

  get bufferedBytes(): number {
    return this.#life.phase === "open" ? this.#socket.bufferedAmount : 0;
  }

  /** The server terminates the transport, so it proves nothing about the peer. */
  certificates(): undefined {}

  accept(): void {}

  send(frame: Uint8Array): void {
    this.#life.sending(frame);
    // `ws` does not copy an unmasked frame, so copy it here.
    const copy = this.#buffers.take(frame.length);
    copy.set(frame);
    this.#socket.send(copy, (error) => {
      // After an error the buffer may still be in use.
      if (!(error instanceof Error)) this.#buffers.release(copy);
      this.#life.drained();
    });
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
}

/** Creates this process's paths through the signaling server. */
export class ServerRelay {
  readonly #at: Pick<SocketOptions, "server" | "authority" | "path" | "frameBytesMax">;
  readonly #send: (message: ToServer) => boolean;
  readonly #closing = new Set<Promise<void>>();

  /** @param send Sends a message to the server, and returns whether it could. */
  constructor(
    { server, authority }: Pick<RoomAccess, "server" | "authority">,
    send: (message: ToServer) => boolean,
  ) {
    this.#at = { server, authority, path: "/relay", frameBytesMax: FRAME_BYTES_MAX };
    this.#send = send;
  }

  /** Requests a ticket for both ends of a link. Returns whether the request was sent. */
  ask(link_id: LinkId, target_peer_id: PeerId): boolean {
    return this.#send({ type: "relay_link", link_id, target_peer_id });
  }

  /** Returns the path that `ticket` opens. */
  by(ticket: string): LinkBackend {
    return {
      name: "websocket",
      create: (link) => {
        const socket = openServerSocket({ ...this.#at, ticket });
        const closed = new Promise<void>((resolve) => socket.on("close", () => resolve()))
          .finally(() => this.#closing.delete(closed));
        this.#closing.add(closed);
        return new RelayedLink(link, socket);
      },
      dispose: () => this.dispose(),
    };
  }

  /** Resolves once every socket is closed. Close the links first. */
  async dispose(): Promise<void> {
    await Promise.all(this.#closing);
  }
}
