/** Connects to the signaling server with the Python original's protocol. */

import { z } from "zod";
import { Failure } from "../base/failure.ts";
import { SECOND_MS } from "../base/time.ts";
import type { IceServer } from "../net/link/lifecycle/link.ts";
import { iceServersOf } from "../net/paths/ice_servers.ts";
import { openServerSocket, type ServerSocket } from "../net/paths/server_socket.ts";
import { decodeJson } from "../protocol/decoding/decode.ts";
import { peerIdSchema } from "../protocol/name/name.ts";
import { linkHelpSchema } from "../protocol/signal/ice_server.ts";
import type { RoomAccess } from "../settings/config.ts";

const FRAME_BYTES_MAX = 64 * 1024;
/** The ping interval, and the time that the server has to register us or answer a ping. */
const PING_MS = 20 * SECOND_MS;

const descriptionSchema = z.object({
  type: z.enum(["offer", "answer"]),
  sender: peerIdSchema,
  sdp: z.string(),
});
const frameSchema = z.discriminatedUnion("type", [
  descriptionSchema,
  z.object({ type: z.literal("registered_auth"), link_help: linkHelpSchema.optional() }),
  z.object({
    type: z.literal("error"),
    reason: z.string().max(1_000).optional(),
    message: z.string().max(1_000).optional(),
  }),
]);

/** A session description, or an error from the server or a peer. */
export type Signal =
  | z.infer<typeof descriptionSchema>
  | { readonly type: "error"; readonly reason: string };

/** A registered socket. */
export class SignalSocket implements Disposable {
  /** Resolves when the socket has closed. */
  readonly closed: Promise<void>;
  /** The STUN and TURN servers that the server named. */
  iceServers: readonly IceServer[] = [];
  onSignal: (signal: Signal) => void = () => {};
  readonly #socket: ServerSocket;
  readonly #registered = Promise.withResolvers<void>();

  /**
   * Connects and registers. The socket closes when `signal` is aborted.
   *
   * @throws {Failure} If the server is unreachable or refuses.
   */
  static async open(
    room: RoomAccess,
    registration: Readonly<Record<string, unknown>>,
    signal: AbortSignal,
  ): Promise<SignalSocket> {
    signal.throwIfAborted();
    const opened = new SignalSocket(room, registration, signal);
    await opened.#registered.promise;
    return opened;
  }

  private constructor(
    { server, authority, roomId, token }: RoomAccess,
    registration: Readonly<Record<string, unknown>>,
    signal: AbortSignal,
  ) {
    const socket = this.#socket = openServerSocket({
      server,
      authority,
      path: "/ws",
      frameBytesMax: FRAME_BYTES_MAX,
    });
    const end = () => socket.terminate();
    const unreachable = (cause?: unknown) => {
      const message = `Cannot reach the signaling server at ${server}. Check your network.`;
      this.#registered.reject(new Failure("server_unreachable", message, { cause }));
    };
    let isAlive = false;
    const pings = setInterval(() => {
      if (!isAlive) return end();
      isAlive = false;
      socket.ping();
    }, PING_MS);
    signal.addEventListener("abort", end);
    socket.on(
      "open",
      () => this.send({ type: "register", room_id: roomId, token, ...registration }),
    );
    socket.on("pong", () => isAlive = true);
    socket.on("error", unreachable);
    socket.on("message", (data) => {
      const decoded = decodeJson(String(data), frameSchema);
      if (!decoded.ok) return;
      const frame = decoded.value;
      if (frame.type === "registered_auth") {
        isAlive = true;
        this.iceServers = iceServersOf(server, frame.link_help);
        this.#registered.resolve();
      } else if (frame.type === "error") {
        const reason = frame.reason ?? frame.message ?? "The server gave no reason";
        this.#registered.reject(new Failure("room_refused", reason));
        this.onSignal({ type: "error", reason });
      } else this.onSignal(frame);
    });
    this.closed = new Promise((resolve) =>
      socket.on("close", () => {
        clearInterval(pings);
        signal.removeEventListener("abort", end);
        unreachable();
        resolve();
      })
    );
  }

  /** Does nothing if the socket has closed. */
  send(frame: Readonly<Record<string, unknown>>): void {
    if (this.#socket.readyState === this.#socket.OPEN) this.#socket.send(JSON.stringify(frame));
  }

  [Symbol.dispose](): void {
    this.#socket.terminate();
  }
}
