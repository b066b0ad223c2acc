/**
 * The lifecycle shared by all link backends: opening, open and closed. It serializes events to the
 * owner, and tracks callers that wait for the buffer to drain.
 */

import { errorMessage } from "../../../base/error_message.ts";
import type { LinkSignal } from "../../../protocol/signal/link_signal.ts";
import type { LinkHandlers, LinkInfo } from "./link.ts";

/** What a {@linkcode LinkLifecycle} needs from its backend. */
export interface LifecycleBackend {
  readonly frameBytesMax: number;
  /** Bytes queued but not yet sent. */
  bufferedBytes(): number;
  /** Frees the link's resources. Called once. */
  free(): void;
}

interface DrainWaiter {
  readonly bytes: number;
  readonly resolve: () => void;
}

/**
 * Enforces the guarantees of `LinkHandlers`:
 *
 * 1. Handlers never overlap, even if one of them closes the link.
 * 2. `opened` is called at most once and before any frame; `closed` exactly once and last.
 * 3. A handler that throws closes only its own link. The exception must not reach a WebRTC library,
 *    which would not survive it.
 */
export class LinkLifecycle {
  readonly #handlers: LinkHandlers;
  readonly #body: LifecycleBackend;
  #phase: "opening" | "open" | "closed" = "opening";
  #events: (() => void)[] = [];
  #delivering = false;
  #waiters: DrainWaiter[] = [];
  #bytesSent = 0;
  #bytesReceived = 0;

  constructor(handlers: LinkHandlers, body: LifecycleBackend) {
    this.#handlers = handlers;
    this.#body = body;
  }

  get phase(): "opening" | "open" | "closed" {
    return this.#phase;
  }

  get bytesSent(): number {
    return this.#bytesSent;
  }

  get bytesReceived(): number {
    return this.#bytesReceived;
  }

  /** Describes a link that takes `route` while it is open, and measures no round trip. */
  info(route: LinkInfo["path"]): LinkInfo {
    const path = this.#phase === "open" ? route : "unknown";
    return { path, rttMs: undefined, bytesSent: this.bytesSent, bytesReceived: this.bytesReceived };
  }

  /** Emits a signal for the peer. */
  signal(signal: LinkSignal): void {
    this.#post(() => this.#handlers.signal(signal));
  }

  /** Marks the link as open. Idempotent. */
  opened(): void {
    if (this.#phase !== "opening") return;
    this.#phase = "open";
    this.#post(() => this.#handlers.opened());
  }

  /**
   * Delivers a frame, first opening the link if the backend has not reported that yet (guarantee
   * 2).
   */
  received(frame: Uint8Array): void {
    this.opened();
    this.#bytesReceived += frame.length;
    // A library may pass a view into a packet or a shared buffer.
    const own = frame.length === frame.buffer.byteLength ? frame : new Uint8Array(frame);
    this.#post(() => this.#handlers.received(own));
  }

  /** Reports further bytes of an incomplete frame. */
  receiving(bytes: number): void {
    if (this.#phase === "open") this.#post(() => this.#handlers.receiving?.(bytes));
  }

  /**
   * Validates and counts a frame that is about to be sent.
   *
   * @throws {Error} If the link is not open, or the frame is empty or too large.
   */
  sending(frame: Uint8Array): void {
    if (this.#phase !== "open") {
      throw new Error(`Cannot send: the connection is ${this.#phase}`);
    }
    const bytesMax = this.#body.frameBytesMax;
    if (frame.length === 0 || frame.length > bytesMax) {
      throw new RangeError(`Invalid frame size: ${frame.length} bytes (allowed: 1 to ${bytesMax})`);
    }
    this.#bytesSent += frame.length;
  }

  /** Resolves once at most `bytes` are buffered, or the link is closed. */
  drainedTo(bytes: number): Promise<void> {
    if (this.#phase === "closed" || this.#body.bufferedBytes() <= bytes) return Promise.resolve();
    return new Promise((resolve) => this.#waiters.push({ bytes, resolve }));
  }

  /** The buffer level at which the next waiter resumes, or `undefined` if none is waiting. */
  get drainLevel(): number | undefined {
    if (this.#waiters.length === 0) return undefined;
    return Math.max(...this.#waiters.map((waiter) => waiter.bytes));
  }

  /** Resumes the waiters whose level has been reached. */
  drained(): void {
    const buffered = this.#phase === "closed" ? 0 : this.#body.bufferedBytes();
    const done = this.#waiters.filter((waiter) => buffered <= waiter.bytes);
    this.#waiters = this.#waiters.filter((waiter) => buffered > waiter.bytes);
    for (const waiter of done) waiter.resolve();
  }

  /** Closes the link because no packets get through. */
  lost(): void {
    const wasOpen = this.#phase === "open";
    this.end(wasOpen ? "The peer stopped responding" : "No network route to the peer was found");
  }

  /** Closes the link and discards undelivered events. Idempotent. */
  end(reason: string): void {
    if (this.#phase === "closed") return;
    this.#phase = "closed";
    this.#events = [() => this.#handlers.closed(reason)];
    this.#body.free();
    this.drained();
    // Deferred, so that the caller of `close` is not re-entered.
    queueMicrotask(() => this.#deliver());
  }

  #post(event: () => void): void {
    if (this.#phase === "closed") return;
    this.#events.push(event);
    this.#deliver();
  }

  #deliver(): void {
    if (this.#delivering) return;
    this.#delivering = true;
    for (let event = this.#events.shift(); event !== undefined; event = this.#events.shift()) {
      try {
        event();
      } catch (error) {
        // `closed` itself threw and no handler is left, so report it to the process.
        if (this.#phase === "closed") reportError(error);
        else this.end(`Connection handler failed: ${errorMessage(error)}`);
      }
    }
    this.#delivering = false;
  }
}
