/**
 * A peer's WebSocket to the signaling server. It registers, answers keepalives and reconnects with
 * backoff.
 *
 * The socket stays open even if the mesh is complete and the peer is not the admin. It delivers
 * newcomers, signaling and the server's tie-break when there is no link, lets clients reach any
 * worker, and saves a reconnection during elections. It costs one ping every 20 s.
 */

import { fullJitterMs } from "../../base/backoff.ts";
import type { Log } from "../../base/log.ts";
import { addMs, SECOND_MS } from "../../base/time.ts";
import { systemClock } from "../../os/clock.ts";
import { systemRandom } from "../../os/random_ids.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import { MOVE_CODE, MOVE_MS } from "../../protocol/signal/move.ts";
import type { RefusalCode } from "../../protocol/signal/refusal_code.ts";
import {
  type FromServer,
  fromServerSchema,
  type ToServer,
} from "../../protocol/signal/signal_message.ts";
import { openServerSocket, type ServerSocket } from "../paths/server_socket.ts";
import {
  type ConnectionProblem,
  explainConnectionError,
  NEW_ADDRESS_ADVICE,
} from "../paths/connection_error.ts";
import { isFinal, type Registrant, SignedRegistration } from "./registration.ts";
import { SilenceTimer } from "./silence_timer.ts";

/** The registration timeout. Higher: a dead server is noticed later. */
const REGISTER_MS = 8 * SECOND_MS;
/** The timeout for a ping that checks a suspect connection. */
const PROBE_MS = 3 * SECOND_MS;
/** The timeout for the WebSocket closing handshake. */
const CLOSE_MS = SECOND_MS;
/**
 * The reconnection backoff. It has jitter because a whole lab reconnects at once after a server
 * restart.
 */
const RECONNECT = { baseMs: 1_000, capMs: 10 * SECOND_MS, floorMs: 500 } as const;
/** The cap on the retry delay that a stopping or overloaded server requests. */
const RETRY_AFTER_MS_MAX = 60 * SECOND_MS;
/** The largest frame that the server may send: a full room's peers with maximum metadata. */
const FRAME_BYTES_MAX = 2 * 1024 * 1024;
/** Maximum bytes buffered before the socket is abandoned. */
const BUFFERED_BYTES_MAX = 1024 * 1024;

/** The advice for an unreachable server. */
const NEXT_STEP =
  "check the address, and that the lab's computer is on and running `sleap-rtc up` or " +
  "`sleap-rtc signal`; " + NEW_ADDRESS_ADVICE;

const REGISTRY_IGNORED =
  "ENABLE_ROOM_REGISTRY=false has no effect with this server's version. Upgrade the server, or set " +
  "the variable there.";

/** The backoff of a move. A load balancer may still route to the stopping server. */
const MOVE_RETRY = { baseMs: 50, capMs: 1_000, floorMs: 10 } as const;

/** A registration and the handlers of its events. */
export interface SignalClientOptions extends Registrant {
  /** An additional certificate authority to trust, as PEM. */
  readonly authority?: string | undefined;
  readonly handlers: SignalHandlers;
  readonly log: Log;
}

/** A signal client's events. */
export interface SignalHandlers {
  /** A message from the server. `registered_auth` comes first. */
  received(message: FromServer): void;
  /**
   * The socket was lost; `next` is advice for the user. The client reconnects by itself.
   *
   * @param isMissing Whether the server answered that it lacks the room or our invite. `reason` is
   *   its message.
   */
  lost(reason: string, next: string, isMissing: boolean): void;
  /** The server has refused us permanently. No event follows. */
  refused(code: RefusalCode, message: string): void;
}

export class SignalClient {
  readonly #options: SignalClientOptions;
  readonly #registration: SignedRegistration;
  #socket: ServerSocket | undefined;
  #registered = false;
  /** Set while moving between servers. The owner is notified only if the move fails. */
  #move: ServerMove | undefined;
  /** Whether a registration has ever succeeded. */
  #wasRegistered = false;
  #attempts = 0;
  /** The delay that a stopping or overloaded server requested before we reconnect. */
  #retryAfterMs = 0;
  #frames = 0;
  #silenceMs: number = REGISTER_MS;
  /** Abandons a silent socket, since a half-open TCP connection reports no error. */
  readonly #silence = new SilenceTimer((silenceMs) => {
    const reason = `the server did not respond for ${silenceMs} ms`;
    if (this.#socket !== undefined) this.#lose(this.#socket, reason);
  });
  #reconnectTimer: ReturnType<typeof setTimeout> | undefined;
  #stopped = false;
  readonly #leaving = new AbortController();
  #ended: Promise<void> | undefined;
  /** Why the server is about to close the socket. Its close frame carries only the code. */
  #busyReason: string | undefined;
  #closed: () => void = () => {};

  constructor(options: SignalClientOptions) {
    this.#options = options;
    this.#registration = new SignedRegistration(options);
    this.#open();
  }

  /** The number of frames sent and received. */
  get frames(): number {
    return this.#frames;
  }

  /** Whether the server has admitted us, and the socket is not known to be lost. */
  get isRegistered(): boolean {
    return this.#registered;
  }

  /** Sends a message if registered. Returns whether it could. */
  send(message: ToServer): boolean {
    const socket = this.#socket;
    const move = this.#move;
    if (!this.#registered || socket === undefined) return false;
    if (move === undefined && socket.readyState !== socket.OPEN) return false;
    if ((move?.heldBytes ?? socket.bufferedAmount) > BUFFERED_BYTES_MAX) {
      this.#lose(socket, "The server is receiving data too slowly");
      return false;
    }
    this.#frames++;
    if (move === undefined) socket.send(JSON.stringify(message));
    else move.hold(JSON.stringify(message));
    return true;
  }

  /**
   * Checks the connection after a possible network change, and reconnects if the server does not
   * answer.
   */
  doubt(): void {
    if (this.#move !== undefined) return;
    if (this.send({ type: "ping" })) this.#silence.restart(PROBE_MS);
  }

  /** Disconnects permanently. Resolves when the socket is closed. */
  stop(): Promise<void> {
    return this.#ended ??= this.#end();
  }

  #end(): Promise<void> {
    this.#stopped = true;
    this.#leaving.abort();
    this.#stopTimers();
    const socket = this.#socket;
    if (socket === undefined || socket.readyState === socket.CLOSED) return Promise.resolve();
    return new Promise((resolve) => {
      const deadline = setTimeout(() => socket.terminate(), CLOSE_MS);
      this.#closed = () => {
        clearTimeout(deadline);
        resolve();
      };
      socket.close(1000);
    });
  }

  #open(): void {
    const { authority, server, roomId } = this.#options;
    const at = { server, authority, roomId, path: "/ws" } as const;
    const socket = openServerSocket({ ...at, frameBytesMax: FRAME_BYTES_MAX });
    this.#socket = socket;
    this.#busyReason = undefined;
    this.#silence.restart(REGISTER_MS);
    socket.onmessage = (event) => {
      if (this.#socket === socket && !this.#stopped) this.#receive(socket, event.data);
    };
    let failure: { readonly message: string; readonly error: unknown } | undefined;
    let wasOpen = false;
    socket.onopen = () => void (wasOpen = true);
    const end = ({ reason, next }: ConnectionProblem) => {
      this.#lose(socket, reason, next);
      if (this.#stopped) this.#closed();
    };
    socket.onclose = (event) => {
      const isOurs = this.#socket === socket && !this.#stopped;
      const retryMs = isOurs ? this.#move?.retryMs(event.code) : undefined;
      if (retryMs !== undefined) return this.#openIn(retryMs);
      if (this.#busyReason !== undefined) return end({ reason: this.#busyReason, next: "" });
      const reason = event.reason || failure?.message ||
        `the socket closed with code ${event.code}`;
      const closed = { reason, next: NEXT_STEP };
      if (wasOpen || this.#stopped) return end(closed);
      void explainConnectionError(failure?.error, at, this.#leaving.signal)
        .then((fault) => end(fault ?? closed));
    };
    // A failed socket also closes, and is handled there.
    socket.onerror = (event) => {
      failure = event;
      this.#options.log.write("debug", `WebSocket failed: ${event.message}`);
    };
  }

  #receive(socket: ServerSocket, data: unknown): void {
    this.#frames++;
    const decoded = decodeJson(typeof data === "string" ? data : "", fromServerSchema);
    if (!decoded.ok) {
      this.#options.log.write("warning", `The server sent an invalid message: ${decoded.reason}`);
      return;
    }
    const message = decoded.value;
    switch (message.type) {
      case "challenge": {
        const registration = this.#registration.answer(message.nonce, this.#move !== undefined);
        return socket.send(JSON.stringify(registration));
      }
      case "move":
        this.send({ type: "moving" });
        this.#move ??= new ServerMove();
        return this.#silence.restart(REGISTER_MS);
      case "resumed":
        for (const frame of this.#move?.held ?? []) socket.send(frame);
        this.#move = undefined;
        return this.#silence.restart(this.#silenceMs);
      case "registered_auth":
        if (this.#move !== undefined) {
          return this.#lose(socket, "the next server is not part of a cluster");
        }
        this.#registered = true;
        this.#wasRegistered = true;
        this.#attempts = 0;
        this.#retryAfterMs = 0;
        this.#silenceMs = message.ping_interval_ms * 3;
        if (this.#options.registry === false && message.registry !== false) {
          this.#options.log.write("warning", REGISTRY_IGNORED);
        }
        break;
      case "ping":
        this.send({ type: "pong" });
        break;
      case "server_draining":
        this.#retryAfterMs = Math.min(message.retry_after_ms, RETRY_AFTER_MS_MAX);
        break;
      case "error":
        if (this.#isSignInRefused(message.code)) return this.#retryAnonymously(socket);
        if (message.code === "ROOM_MISSING") return this.#lose(socket, message.message, "", true);
        if (message.code === "SERVER_BUSY" && !this.#registered) this.#busyReason = message.message;
        if (isFinal(message.code, this.#registered, this.#wasRegistered)) {
          return this.#refuse(socket, message);
        }
        break;
      default:
        break;
    }
    this.#silence.restart(this.#registered && !this.#move ? this.#silenceMs : REGISTER_MS);
    this.#options.handlers.received(message);
  }

  /**
   * The ID token may be signed with a key that the server has lost. The invite admits us without
   * it.
   */
  #isSignInRefused(code: RefusalCode): boolean {
    const isRegistering = !this.#registered || this.#move !== undefined;
    return code === "IDENTITY_REFUSED" && isRegistering && this.#registration.isSignedIn;
  }

  /** Registers again immediately, without the ID token. */
  #retryAnonymously(socket: ServerSocket): void {
    const text = "The server no longer accepts this computer's sign-in; continuing without it";
    this.#options.log.write("warning", text);
    this.#registration.withdrawSignIn();
    this.#socket = undefined;
    this.#stopTimers();
    socket.terminate();
    this.#open();
  }

  #refuse(socket: ServerSocket, refusal: Extract<FromServer, { type: "error" }>): void {
    this.#stopped = true;
    this.#stopTimers();
    socket.close(1000);
    this.#options.handlers.refused(refusal.code, refusal.message);
  }

  #lose(socket: ServerSocket, reason: string, next = NEXT_STEP, isMissing = false): void {
    if (this.#socket !== socket) return;
    this.#socket = undefined;
    this.#registered = false;
    this.#move = undefined;
    this.#stopTimers();
    // Skip the closing handshake: the server may be unresponsive.
    socket.terminate();
    if (this.#stopped) return;
    this.#options.handlers.lost(reason, next, isMissing);
    const waitMs = this.#retryAfterMs + fullJitterMs(this.#attempts++, RECONNECT, systemRandom);
    this.#retryAfterMs = 0;
    this.#openIn(waitMs);
  }

  #openIn(waitMs: number): void {
    this.#stopTimers();
    this.#reconnectTimer = setTimeout(() => this.#open(), waitMs);
  }

  #stopTimers(): void {
    this.#silence.stop();
    clearTimeout(this.#reconnectTimer);
  }
}

/** A move to another server of a cluster, and the frames that are buffered meanwhile. */
class ServerMove {
  /** Frames for the next server. */
  readonly held: string[] = [];
  readonly #endsAt = addMs(systemClock.now(), MOVE_MS);
  #heldBytes = 0;
  #closes = 0;

  get heldBytes(): number {
    return this.#heldBytes;
  }

  hold(frame: string): void {
    this.held.push(frame);
    this.#heldBytes += frame.length;
  }

  /**
   * Returns the delay before reconnecting after a socket closed with `code`, or `undefined` if the
   * move has failed.
   */
  retryMs(code: number): number | undefined {
    if (this.#closes++ === 0) return code === MOVE_CODE.seatKept ? 0 : undefined;
    if (code === MOVE_CODE.seatLost || systemClock.now() >= this.#endsAt) return undefined;
    return fullJitterMs(this.#closes - 2, MOVE_RETRY, systemRandom);
  }
}
