/**
 * The transport interface: one attempt to connect two peers, and the connection that it becomes.
 * Every backend implements it, and `Path` adds authentication on top.
 */

import type { LinkId, Sha256 } from "../../../base/id.ts";
import type { LinkSignal } from "../../../protocol/signal/link_signal.ts";

/** A WebRTC implementation (docs/dev/connections.md#webrtc-backends). */
export type WebRtcName = "native" | "werift";
/**
 * A transport: WebRTC, a WebSocket relayed by the server, a relay through another worker, or TLS to
 * one side's port.
 */
export type BackendName = WebRtcName | "websocket" | "worker" | "tls";

/**
 * The route of the packets, after ICE's candidate types (RFC 8445, 5.1.1.1). `host`: direct, within
 * one network. `srflx`: direct, through NAT. `relay`: through a TURN server or another relay.
 * `unknown`: not determined.
 */
export type LinkPath = "host" | "srflx" | "relay" | "unknown";

/** Statistics of an open link. */
export interface LinkInfo {
  readonly path: LinkPath;
  /** Round-trip time, if the backend measures it. */
  readonly rttMs: number | undefined;
  /** Bytes passed to {@linkcode Link.send}. */
  readonly bytesSent: number;
  readonly bytesReceived: number;
}

/** A link's events. Calls never overlap, and none follows `closed`. */
export interface LinkHandlers {
  /** A description or candidate to deliver to the peer. */
  signal(signal: LinkSignal): void;
  /** Frames can be sent from now on. Called at most once. */
  opened(): void;
  /**
   * A whole frame has arrived, in order. The receiver owns its buffer, which holds nothing else.
   */
  received(frame: Uint8Array): void;
  /** That many further bytes of an incomplete frame have arrived. WebRTC does not report them. */
  receiving?(bytes: number): void;
  /** The link has closed. Called exactly once. */
  closed(reason: string): void;
}

/** The SHA-256 digests of a transport's certificates. */
export interface Certificates {
  readonly own: Sha256;
  /** The peer's certificate. The transport has verified that the peer holds its key. */
  readonly shown: Sha256;
}

/** One connection, from its first attempt on. Frames arrive whole, once and in order. */
export interface Link {
  readonly id: LinkId;
  readonly backend: BackendName;
  /** The largest frame that {@linkcode Link.send} accepts. */
  readonly frameBytesMax: number;
  /** Bytes queued but not yet sent. */
  readonly bufferedBytes: number;
  /**
   * Returns the transport's certificates once it is open, or `undefined` if it does not
   * authenticate them, in which case frames must be sealed.
   */
  certificates(): Certificates | undefined;
  /** Applies a description or candidate from the peer. */
  accept(signal: LinkSignal): void;
  /**
   * Sends one frame of 1 to {@linkcode Link.frameBytesMax} bytes without blocking. The frame is
   * copied, so the caller may reuse it.
   *
   * @throws {Error} If the link is not open, or the frame is empty or too large.
   */
  send(frame: Uint8Array): void;
  /** Resolves as soon as at most `bytes` are buffered, or the link is closed. */
  drainedTo(bytes: number): Promise<void>;
  /** Returns the current statistics. */
  info(): LinkInfo;
  /** Closes the link and frees its resources. `closed` follows. Idempotent. */
  close(reason: string): void;
}

/** Options for creating a link. */
export interface LinkOptions {
  readonly id: LinkId;
  /** The offerer sends the first description; the other side answers it. */
  readonly role: "offerer" | "answerer";
  /**
   * The offerer's hint that the peer is on this machine, which enables larger packets. The answerer
   * reads it from the offer. If it proves wrong, the link is closed.
   */
  readonly isNear?: boolean | undefined;
  /** STUN and TURN servers. Empty unless configured, so nothing depends on the Internet. */
  readonly iceServers: readonly IceServer[];
  readonly handlers: LinkHandlers;
}

/** A STUN or TURN server. */
export interface IceServer {
  /** Such as `stun:stun.example.org:3478` or `turn:turn.example.org:3478?transport=udp`. */
  readonly url: string;
  readonly username?: string;
  readonly credential?: string;
}

/** A factory of links. */
export interface LinkBackend {
  readonly name: BackendName;
  create(options: LinkOptions): Link;
  /** Frees resources shared between links. Close the links first. */
  dispose(): Promise<void>;
}

/** Classifies a candidate pair by the less direct of its two types. */
export function pathBetween(local: string, remote: string): LinkPath {
  const types = [local, remote];
  if (types.includes("relay")) return "relay";
  // A peer-reflexive candidate is a NAT mapping discovered during connectivity checks.
  if (types.some((type) => type === "srflx" || type === "prflx")) return "srflx";
  return types.every((type) => type === "host") ? "host" : "unknown";
}

/** Preference between transports. Direct beats relayed, and TLS needs less CPU than WebRTC. */
const RANK: Readonly<Record<BackendName, number>> = {
  worker: 0,
  websocket: 0,
  werift: 1,
  native: 1,
  tls: 2,
};

/** Whether `backend` puts load on a third machine. */
export function isRelayed(backend: BackendName): boolean {
  return RANK[backend] === 0;
}

/** Whether `backend` is a WebRTC implementation. */
export function isWebRtc(backend: BackendName): backend is WebRtcName {
  return backend === "native" || backend === "werift";
}

/** Whether a link on `other` should switch to an open path on `one`. */
export function outranks(one: BackendName, other: BackendName): boolean {
  return RANK[one] > RANK[other];
}
