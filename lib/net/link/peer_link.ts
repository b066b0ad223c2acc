/** An authenticated link to a peer, which carries messages and data over whichever path is best. */

import { errorMessage } from "../../base/error_message.ts";
import type { LinkId, PeerId } from "../../base/id.ts";
import { LINK_MESSAGE_BYTES_MAX } from "../../base/limits.ts";
import { SECOND_MS } from "../../base/time.ts";
import { type CloseCode, INVITE_REVOKED } from "../../protocol/compat/sentences.ts";
import type { Hello } from "../../protocol/link/hello.ts";
import type { LinkSignal } from "../../protocol/signal/link_signal.ts";
import { dataBytesIn, encodeData, encodeMessage, FrameReader } from "./framing.ts";
import type { HelloSelf } from "./hello.ts";
import type {
  BackendName,
  IceServer,
  LinkBackend,
  LinkInfo,
  LinkOptions,
} from "./lifecycle/link.ts";
import type { Timers } from "./lifecycle/timers.ts";
import { PacedQueue, type SendAllowance } from "./paced_queue.ts";
import { PathSet } from "./path_set.ts";
import type { LinkStalls } from "./stall_history.ts";

/** The timeout for a path to open. Higher: dead attempts linger; lower: slow paths fail. */
const OPEN_TIMEOUT_MS = 10 * SECOND_MS;

/**
 * The largest frame of a message. WebRTC notices only whole frames, and the slowest line delivers this
 * one in two seconds.
 */
const PROMPT_FRAME_BYTES = 8 * 1024;

/** A peer link's events. Calls never overlap, and none follows `closed`. */
export interface PeerLinkHandlers {
  /** A description or candidate to deliver to the peer. */
  signal(signal: LinkSignal): void;
  /** The peer is authenticated. Called at most once, before any message. */
  opened(hello: Hello): void;
  message(text: string): void;
  /**
   * Bytes have arrived at `offset` of `stream`. The receiver may keep them or detach their buffer,
   * which no other frame shares.
   */
  data(stream: number, offset: number, bytes: Uint8Array): void;
  /** The link has closed. Called exactly once. A reason from the peer is quoted, and may have a `code`. */
  closed(reason: string, code?: CloseCode): void;
  /** The link has switched to another transport. */
  moved?(): void;
  /**
   * No path has opened yet, so the owner should request a relay and {@linkcode PeerLink.addPath}
   * it. Returns whether one may arrive. Without this handler, the link has no fallback.
   *
   * @param attempts The number of earlier requests that failed. The owner must eventually return
   *   false.
   */
  pathless?(attempts: number): boolean;
}

/** Options for creating a peer link. */
export interface PeerLinkOptions {
  readonly id: LinkId;
  readonly role: LinkOptions["role"];
  readonly isNear?: LinkOptions["isNear"];
  readonly iceServers: readonly IceServer[];
  readonly self: HelloSelf;
  /** The peer that must be at the other end, if known. */
  readonly expectedPeerId: PeerId | undefined;
  readonly handlers: PeerLinkHandlers;
  readonly timers: Timers;
  /** Returns what may be sent to that peer. Without an allowance, no message is held. */
  readonly allowanceAt?: (peer: Hello, self: HelloSelf) => SendAllowance | undefined;
  readonly openTimeoutMs?: number;
  /** As in `PathSetOptions`. */
  readonly renewAfterBytes?: number;
  readonly relayAfterMs?: number | undefined;
  readonly stalls?: LinkStalls | undefined;
}

/** One link to one peer, from its first attempt on. */
export class PeerLink {
  readonly id: LinkId;
  readonly #handlers: PeerLinkHandlers;
  readonly #paths: PathSet;
  readonly #reader = new FrameReader(LINK_MESSAGE_BYTES_MAX);
  /** The buffer for data frames, allocated on first use since most links carry no data. */
  #dataBuffer: Uint8Array | undefined;
  #hello: Hello | undefined;
  #paced: PacedQueue | undefined;
  #receivedBytes = 0;
  /** The bytes of the frame that is arriving. */
  #partBytes = 0;
  readonly #partListeners = new Set<() => void>();
  #isInvited = false;
  #isClosed = false;

  constructor(backend: LinkBackend, options: PeerLinkOptions) {
    const { handlers, openTimeoutMs = OPEN_TIMEOUT_MS } = options;
    this.id = options.id;
    this.#handlers = handlers;
    this.#paths = new PathSet(backend, {
      ...options,
      openTimeoutMs,
      handlers: {
        signal: (signal) => handlers.signal(signal),
        opened: (hello) => {
          // The offerer may select a path well after its hello, so check for a revocation in
          // between.
          if (options.self.membership.isRevoked(hello)) return this.close(INVITE_REVOKED);
          this.#hello = hello;
          const allowance = options.allowanceAt?.(hello, options.self);
          this.#paced = allowance &&
            new PacedQueue(allowance, options.timers, (text) => this.#sendOrClose(text));
          handlers.opened(hello);
        },
        received: (frame) => this.#receive(frame),
        receiving: (bytes) => {
          this.#partBytes += bytes;
          this.#reportPart();
        },
        closed: (reason, code) => {
          this.#isClosed = true;
          this.#paced?.close();
          handlers.closed(reason, code);
        },
        moved: () => handlers.moved?.(),
        pathless: (attempts) => handlers.pathless?.(attempts) ?? false,
      },
    });
  }

  /** The transport in use, or the first one tried. */
  get backend(): BackendName {
    return this.#paths.backend;
  }

  /** The peer's hello, from `opened` until the link closes. */
  get hello(): Hello | undefined {
    return this.#isClosed ? undefined : this.#hello;
  }

  /** Bytes queued but not yet sent. */
  get bufferedBytes(): number {
    return this.#paths.bufferedBytes + (this.#paced?.heldLength ?? 0);
  }

  /** Bytes received so far, on any path, including those of an incomplete frame. */
  get receivedBytes(): number {
    return this.#receivedBytes + this.#partBytes;
  }

  /** The payload of one data frame. Sending multiples of it avoids partly filled frames. */
  get pieceBytes(): number {
    return dataBytesIn(this.#paths.frameBytesMax);
  }

  /** Calls `listener` whenever a part of a frame or of a message arrives, until it is disposed of. */
  onPart(listener: () => void): Disposable {
    this.#partListeners.add(listener);
    return { [Symbol.dispose]: () => void this.#partListeners.delete(listener) };
  }

  /**
   * Tries another path, and takes ownership of it. The link switches to it if it opens and is
   * better.
   */
  addPath(backend: LinkBackend): void {
    this.#paths.add(backend);
  }

  /** Makes a relay path that is added next replace WebRTC, or returns to WebRTC. For the offerer. */
  preferRelay(isPreferred: boolean): void {
    this.#paths.preferRelay(isPreferred);
  }

  /**
   * Handles the peer's announcement of its port, to which `dial` opens a path. Only one is allowed,
   * or the peer could make us connect anywhere, any number of times.
   */
  async dialOfferedPort(dial: () => Promise<LinkBackend | undefined>): Promise<void> {
    if (this.#isInvited) return this.close("The peer announced more than one port");
    this.#isInvited = true;
    const path = await dial();
    if (path !== undefined) this.addPath(path);
  }

  /** Applies a description or candidate from the peer. */
  accept(signal: LinkSignal): void {
    this.#paths.accept(signal);
  }

  /**
   * Sends one message without blocking.
   *
   * @throws {Error} If the link is not open.
   * @throws {RangeError} If the message is larger than `LINK_MESSAGE_BYTES_MAX`.
   */
  sendMessage(text: string): void {
    this.#sendAll(encodeMessage(text, Math.min(PROMPT_FRAME_BYTES, this.#paths.frameBytesMax)));
  }

  /**
   * Sends one message when the peer's allowance covers `cost`, after those that already wait for it. A
   * message without cost overtakes them.
   * Never waits or throws: a message that cannot be sent closes the link.
   */
  sendPaced(text: string, cost: number): void {
    if (this.#paced === undefined || cost === 0 || this.#isClosed) this.#sendOrClose(text);
    else this.#paced.push(text, cost);
  }

  /**
   * Sends up to 1 MiB at `offset` of `stream` without blocking; use `drainedTo` for backpressure.
   * The peer may receive it in several parts.
   *
   * @throws {Error} If the link is not open.
   * @throws {RangeError} If the stream, the offset or the length is out of range.
   */
  sendData(stream: number, offset: number, bytes: Uint8Array): void {
    const { frameBytesMax } = this.#paths;
    if (this.#dataBuffer?.length !== frameBytesMax) {
      this.#dataBuffer = new Uint8Array(frameBytesMax);
    }
    this.#sendAll(encodeData(stream, offset, bytes, this.#dataBuffer));
  }

  /** Resolves once at most `bytes` are buffered, or the link is closed. */
  drainedTo(bytes: number): Promise<void> {
    return this.#paths.drainedTo(bytes);
  }

  /** Returns the link's statistics. */
  info(): LinkInfo {
    return this.#paths.info();
  }

  /**
   * Closes the link. The peer gets the first 200 bytes of the reason if it is still reachable.
   * `closed` follows. Idempotent.
   */
  close(reason: string): void {
    this.#paced?.close();
    this.#isClosed = true;
    this.#paths.close(reason);
  }

  #receive(bytes: Uint8Array): void {
    if (this.#isClosed) return;
    this.#receivedBytes += Math.max(bytes.length, this.#partBytes);
    this.#partBytes = 0;
    const frame = this.#reader.read(bytes);
    switch (frame?.kind) {
      case undefined:
        return this.#reportPart();
      case "message":
        return this.#handlers.message(frame.text);
      case "data":
        return this.#handlers.data(frame.stream, frame.offset, frame.bytes);
      default:
        frame satisfies never;
    }
  }

  #reportPart(): void {
    if (!this.#isClosed) this.#partListeners.forEach((listener) => listener());
  }

  #sendOrClose(text: string): void {
    if (this.#isClosed) return;
    try {
      this.sendMessage(text);
    } catch (error) {
      this.close(`A message could not be sent: ${errorMessage(error)}`);
    }
  }

  #sendAll(frames: Iterable<Uint8Array>): void {
    if (this.#isClosed) throw new Error("Cannot send: the connection is closed");
    for (const frame of frames) this.#paths.send(frame);
  }
}
