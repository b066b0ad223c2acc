/**
 * Runs one WebSocket from challenge to close, enforcing registration and rate limits. Messages from
 * a registered peer go to the socket's host.
 */

import { Buffer } from "node:buffer";
import { SIGNAL_FRAME_BYTES_MAX } from "../../lib/base/limits.ts";
import type { Log } from "../../lib/base/log.ts";
import { addMs, type Clock, type Instant } from "../../lib/base/time.ts";
import type { LegacyRelay } from "../../lib/protocol/signal/legacy_relay.ts";
import type { FromServer, ToServer } from "../../lib/protocol/signal/signal_message.ts";
import type { Admission } from "../guard/admission.ts";
import { Bucket } from "../../lib/base/bucket.ts";
import type { Caller } from "../guard/caller.ts";
import type { SignalingLimits } from "../guard/limits.ts";
import type { Meter } from "../metrics/metric_event.ts";
import {
  type AdmittedRoom,
  CLOSE_CODE,
  echoRequestId,
  type PeerRequest,
  type Refusal,
  refusal,
  type Registration,
  type SocketId,
} from "../rooms/room_event.ts";
import { readFrame } from "./frame.ts";

/** A socket's transport. Its methods never throw, even after it has closed. */
export interface Wire {
  send(text: string): void;
  close(code: number, reason: string): void;
  /** Bytes queued but not yet written. */
  bufferedBytes(): number;
}

export interface Traffic {
  readonly frames: number;
  readonly bytes: number;
}

/** The services that a socket needs from the hub. */
export interface SocketHost {
  readonly clock: Clock;
  readonly log: Log;
  readonly meter: Meter;
  readonly limits: SignalingLimits;
  /** Serializes `message` as JSON. */
  serialize(message: FromServer | LegacyRelay): string;
  admit(registration: Registration, nonce: string, address: string): Promise<Admission>;
  registered(socket: Socket, room: AdmittedRoom, registration: Registration): void;
  /** Handles `message`, and returns the traffic that it caused on all sockets. */
  requested(socket: SocketId, message: PeerRequest): Traffic;
  /** Serves the Python original. Its sockets stay in the `challenged` stage. */
  readonly legacy?: LegacySockets | undefined;
  /** Called exactly once, when the socket closes. */
  ended(socket: Socket): void;
}

/** The adapter for sockets that speak the Python original's protocol. */
export interface LegacySockets {
  /** Handles the frame and returns true, if the socket speaks that protocol. */
  receive(socket: Socket, text: string): boolean;
  isRegistered(socket: Socket): boolean;
}

type Stage = "challenged" | "verifying" | "registered" | "over";

/** The original's requests, counted to show when support for them can be removed. */
const LEGACY_TYPES: ReadonlySet<string> = new Set(["offer", "answer", "candidate"]);

export class Socket {
  readonly id: SocketId;
  readonly caller: Caller;
  /** The peer's signed-in user, if it registered with an ID token. */
  username: string | undefined;
  /** When the last frame of any kind arrived. */
  heardAt: Instant;
  readonly #wire: Wire;
  readonly #host: SocketHost;
  readonly #nonce: string;
  readonly #registerBy: Instant;
  readonly #frames: Bucket;
  readonly #bytes: Bucket;
  #stage: Stage = "challenged";

  constructor(
    id: SocketId,
    wire: Wire,
    host: SocketHost,
    options: { readonly caller: Caller; readonly nonce: string },
  ) {
    const now = host.clock.now();
    this.id = id;
    this.caller = options.caller;
    this.heardAt = now;
    this.#wire = wire;
    this.#host = host;
    this.#nonce = options.nonce;
    this.#registerBy = addMs(now, host.limits.registerMs);
    this.#frames = new Bucket(host.limits.frames, now);
    this.#bytes = new Bucket(host.limits.bytes, now);
  }

  /** Sends the challenge that the registration must answer. */
  challenge(): void {
    this.send({ type: "challenge", nonce: this.#nonce });
  }

  /**
   * Sends `message` and returns its length. Closes the socket instead if the peer reads too slowly.
   */
  send(message: FromServer | LegacyRelay): number {
    const code = message.type === "error" ? message.code : undefined;
    return this.write({ type: message.type, text: this.#host.serialize(message), code });
  }

  /** Like `send`, for a serialized message. `code` is set for errors. */
  write({ type, text, code }: { type: string; text: string; code?: string | undefined }): number {
    if (this.#stage === "over") return 0;
    const { limits, meter } = this.#host;
    if (this.#wire.bufferedBytes() > limits.bufferedBytesMax) {
      this.closeAsSlow();
      return 0;
    }
    this.#wire.send(text);
    // The text is nearly all ASCII, so its length is close enough to its size for a counter.
    meter.count({ kind: "frame_sent", type, bytes: text.length });
    if (code !== undefined) meter.count({ kind: "refused", by: "socket", code });
    return text.length;
  }

  /** Closes the socket because the peer reads too slowly. */
  closeAsSlow(): void {
    if (this.#stage === "over") return;
    this.#host.meter.count({ kind: "refused", by: "socket", code: "SLOW_READER" });
    this.end(CLOSE_CODE.policy, "The peer is receiving data too slowly");
  }

  get bufferedBytes(): number {
    return this.#wire.bufferedBytes();
  }

  /** Closes the socket, unless it is already closed. */
  end(code: number, reason: string): void {
    if (this.#stage === "over") return;
    this.#stage = "over";
    this.#wire.close(code, reason);
    this.#host.ended(this);
  }

  /** Reports that the transport has closed. */
  closed(): void {
    if (this.#stage === "over") return;
    this.#stage = "over";
    this.#host.ended(this);
  }

  /** Closes the socket if it has not registered in time. */
  tick(now: Instant): void {
    if (this.#stage === "registered" || now < this.#registerBy) return;
    if (this.#host.legacy?.isRegistered(this)) return;
    this.#refuse(refusal("NOT_REGISTERED", "Timed out waiting for registration"));
  }

  /** Charges a control frame to the rate limits, like any other frame. Never throws. */
  chargeControlFrame(bytes: number): void {
    if (this.#stage !== "over") this.#chargeRateLimits({ frames: 1, bytes });
  }

  /** Handles one frame. Never throws. */
  received(data: unknown): void {
    if (this.#stage === "over") return;
    try {
      this.#receive(data);
    } catch (error) {
      this.#fail("A frame could not be handled", error);
    }
  }

  #receive(data: unknown): void {
    if (typeof data !== "string") {
      this.end(CLOSE_CODE.notText, "Only text frames are allowed");
      return;
    }
    const bytes = Buffer.byteLength(data);
    if (bytes > SIGNAL_FRAME_BYTES_MAX) {
      this.end(CLOSE_CODE.tooBig, `The frame is larger than ${SIGNAL_FRAME_BYTES_MAX} bytes`);
      return;
    }
    if (!this.#chargeRateLimits({ frames: 1, bytes })) return;
    if (this.#stage === "challenged" && this.#host.legacy?.receive(this, data)) return;
    const frame = readFrame(data);
    const type = frame.ok ? frame.message.type : "invalid";
    this.#host.meter.count({ kind: "frame_received", type, bytes });
    if (LEGACY_TYPES.has(type)) {
      const { program: client } = this.caller;
      this.#host.meter.count({ kind: "legacy_used", feature: `socket ${type}`, client });
    }
    if (this.#stage !== "registered") {
      // An unregistered peer gets one attempt: any frame but a registration closes the socket.
      if (!frame.ok) this.#refuse(frame.refusal);
      else if (frame.message.type === "register" && this.#stage === "challenged") {
        this.#register(frame.message);
      } else {
        const text = `Register before sending ${frame.message.type}`;
        this.#refuse(refusal("NOT_REGISTERED", text, requestIdField(frame.message)));
      }
    } else if (!frame.ok) this.send(frame.refusal);
    else if (frame.message.type === "register") {
      const text = "This socket is already registered; open a new socket";
      this.send(refusal("ALREADY_REGISTERED", text, requestIdField(frame.message)));
    } else {
      const sent = this.#host.requested(this.id, frame.message);
      // Charge the sender for amplification, such as a long answer or a broadcast to the room.
      const more = { frames: Math.max(0, sent.frames - 1), bytes: Math.max(0, sent.bytes - bytes) };
      this.#chargeRateLimits(more);
    }
  }

  /**
   * Charges traffic to the rate limits. If it exceeds them, closes the socket and returns false.
   */
  #chargeRateLimits({ frames, bytes }: Traffic): boolean {
    const { clock, limits } = this.#host;
    const now = clock.now();
    this.heardAt = now;
    if (this.#frames.take(frames, now) && this.#bytes.take(bytes, now)) return true;
    const text = `Too many frames (maximum ${limits.frames.perSecond} per second on average)`;
    this.#refuse(refusal("RATE_LIMITED", text));
    return false;
  }

  #register(registration: Registration): void {
    this.#stage = "verifying";
    const { address } = this.caller;
    this.#host.admit(registration, this.#nonce, address).then((admission) => {
      // The socket may have closed during the store lookup.
      if (this.#stage !== "verifying") return;
      if (!admission.ok) {
        const { room_id, peer_id } = registration;
        const fields = { room_id, peer_id, code: admission.code, address };
        this.#host.log.write("info", "A registration was refused", fields);
        const { retryAfterMs: retry_after_ms } = admission;
        // Peers of every release take their retry delay from this message.
        if (retry_after_ms !== undefined) this.send({ type: "server_draining", retry_after_ms });
        const about = requestIdField(registration);
        this.#refuse(refusal(admission.code, admission.reason, about));
        return;
      }
      this.#stage = "registered";
      this.username = admission.username;
      this.#host.registered(this, admission.room, registration);
    }).catch((error: unknown) => {
      this.#fail("A registration could not be checked", error);
    });
  }

  #refuse(message: Refusal): void {
    this.send(message);
    const code = message.code === "SERVER_BUSY" ? CLOSE_CODE.tryLater : CLOSE_CODE.policy;
    this.end(code, message.code);
  }

  #fail(what: string, error: unknown): void {
    const fields = { socket: this.id, error: String(error) };
    this.#host.log.write("error", what, fields);
    this.#refuse(refusal("SERVER_BUSY", "The server could not handle this; try again later"));
  }
}

function requestIdField(message: ToServer): ReturnType<typeof echoRequestId> {
  return "request_id" in message ? echoRequestId(message.request_id) : {};
}
