/**
 * One authenticated path of a link: a transport connection, its handshake, and then frames, which
 * are sealed if the transport is not verified to be end-to-end.
 */

import { freeBuffer } from "../../base/buffer.ts";
import { errorMessage } from "../../base/error_message.ts";
import type { PeerId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import { type CloseCode, closeCodeOf } from "../../protocol/compat/sentences.ts";
import type { Hello } from "../../protocol/link/hello.ts";
import type { LinkSignal } from "../../protocol/signal/link_signal.ts";
import { decodeBye, encodeBye, FrameError, isBye } from "./framing.ts";
import { Handshake, type ProvenPeer } from "./handshake.ts";
import { HelloError, type HelloSelf } from "./hello.ts";
import type { BackendName, Link, LinkBackend, LinkInfo, LinkOptions } from "./lifecycle/link.ts";
import type { Timers } from "./lifecycle/timers.ts";
import { NoiseError } from "./noise.ts";
import { isSealedFrame, SEALED_OVERHEAD_BYTES } from "./sealed_frames.ts";

/**
 * The timeout for the key exchange, and again for the hellos. Higher: a silent stranger stays
 * longer; lower: peers starved of CPU fail.
 */
const HELLO_TIMEOUT_MS = 5 * SECOND_MS;

/** A path's events. Calls never overlap, and none follows `closed`. */
export interface PathHandlers {
  /** A description or candidate to deliver to the peer. */
  signal(signal: LinkSignal): void;
  /** The peer is authenticated. Called at most once, before any frame. */
  authenticated(hello: Hello): void;
  /**
   * A frame has arrived and been decrypted. The receiver owns its buffer.
   *
   * @throws {FrameError} If it is malformed. The path then closes and tells the peer why.
   */
  received(frame: Uint8Array): void;
  /** As in `LinkHandlers`, once the peer is authenticated. */
  receiving?(bytes: number): void;
  /** The first open timeout has expired. Returns a further one, or `undefined` to close the path. */
  overdue?(reason: string): number | undefined;
  /**
   * The path has closed. Called exactly once.
   *
   * @param isDeliberate Whether either side sent a goodbye, rather than losing the connection.
   * @param code The code of the peer's goodbye, if it has one.
   */
  closed(reason: string, isDeliberate: boolean, code?: CloseCode): void;
}

/** Options for creating a path. */
export interface PathOptions extends Omit<LinkOptions, "handlers"> {
  readonly self: HelloSelf;
  /** The peer that must be at the other end, if known. */
  readonly expectedPeerId: PeerId | undefined;
  /** The timeout for the transport to open. */
  readonly openTimeoutMs: number;
  readonly handlers: PathHandlers;
  readonly timers: Timers;
}

type Phase =
  | { readonly name: "opening" }
  | { readonly name: "greeting"; readonly handshake: Handshake }
  | ProvenPeer & { readonly name: "open" }
  | { readonly name: "closed" };

export class Path {
  readonly #options: PathOptions;
  readonly #link: Link;
  #phase: Phase = { name: "opening" };
  /** A reusable buffer for sealing. The transport copies each frame. */
  #sealed = new Uint8Array(0);
  #isDeliberate = false;
  #closeCode: CloseCode | undefined;
  #cancelDeadline: () => void;

  constructor(backend: LinkBackend, options: PathOptions) {
    this.#options = options;
    this.#link = backend.create({
      ...options,
      handlers: {
        signal: (signal) => options.handlers.signal(signal),
        opened: () => this.#startHandshake(),
        received: (frame) => this.#receive(frame),
        receiving: (bytes) => {
          if (this.#phase.name === "open") options.handlers.receiving?.(bytes);
        },
        closed: (reason) => this.#end(reason),
      },
    });
    this.#cancelDeadline = this.#deadline(options.openTimeoutMs, "open", options.handlers.overdue);
  }

  get backend(): BackendName {
    return this.#link.backend;
  }

  /** Whether the handshake has yet to complete. */
  get isOpening(): boolean {
    return this.#phase.name === "opening" || this.#phase.name === "greeting";
  }

  /** Bytes queued but not yet sent. */
  get bufferedBytes(): number {
    return this.#link.bufferedBytes;
  }

  /** The largest frame, allowing for the overhead of sealing. */
  get frameBytesMax(): number {
    const isBare = this.#phase.name === "open" && !this.#phase.isSealed;
    return this.#link.frameBytesMax - (isBare ? 0 : SEALED_OVERHEAD_BYTES);
  }

  /** Applies a description or candidate from the peer. */
  accept(signal: LinkSignal): void {
    this.#link.accept(signal);
  }

  /**
   * Sends one frame without blocking. The caller may reuse it.
   *
   * @throws {Error} If the peer is not authenticated yet, or the path is closed.
   */
  send(frame: Uint8Array): void {
    const phase = this.#phase;
    if (phase.name !== "open") {
      throw new Error(`Cannot send: the connection is ${phase.name}`);
    }
    if (!phase.isSealed) return this.#link.send(frame);
    const bytes = frame.length + SEALED_OVERHEAD_BYTES;
    if (this.#sealed.length < bytes) this.#sealed = new Uint8Array(bytes);
    this.#link.send(phase.sealed.seal(frame, this.#sealed));
  }

  /** Like `send`, but returns false instead of throwing. `closed` then follows. */
  trySend(frame: Uint8Array): boolean {
    try {
      this.send(frame);
      return true;
    } catch {
      return false;
    }
  }

  /** Resolves once at most `bytes` are buffered, or the path is closed. */
  drainedTo(bytes: number): Promise<void> {
    return this.#link.drainedTo(bytes);
  }

  /** Returns the transport's statistics. */
  info(): LinkInfo {
    return this.#link.info();
  }

  /**
   * Closes the path with a goodbye, which ends the whole link. The peer gets the first 200 bytes of
   * the reason if it is still reachable. `closed` follows. Idempotent.
   */
  close(reason: string): void {
    const bye = this.#byeFrame(reason);
    if (this.#phase.name === "closed") return;
    this.#phase = { name: "closed" };
    if (bye === undefined) return this.#link.close(reason);
    this.#isDeliberate = true;
    try {
      this.#link.send(bye);
    } catch (error) {
      this.#link.close(`${reason} (could not notify the peer: ${errorMessage(error)})`);
      return;
    }
    this.#link.close(reason);
  }

  /** Restarts the open timeout, if the transport is still opening. */
  resetOpenTimeout(openTimeoutMs: number): void {
    if (this.#phase.name !== "opening") return;
    this.#cancelDeadline();
    this.#cancelDeadline = this.#deadline(openTimeoutMs, "open");
  }

  /**
   * Closes the path after `delayMs`, unless {@linkcode Path.keep} is called first.
   *
   * @param overdue Called at that time. It may return one further delay.
   */
  expect(what: string, delayMs: number, overdue: () => number | undefined): void {
    this.#cancelDeadline = this.#deadline(delayMs, what, overdue);
  }

  /** Cancels the deadline set by {@linkcode Path.expect}. */
  keep(): void {
    this.#cancelDeadline();
  }

  /** Closes this path without a goodbye, so the link continues on another. */
  leave(): void {
    this.#phase = { name: "closed" };
    this.#link.close("The connection moved to another path");
  }

  #byeFrame(reason: string): Uint8Array | undefined {
    const phase = this.#phase;
    switch (phase.name) {
      case "greeting":
        return phase.handshake.sealed?.seal(encodeBye(reason)) ?? encodeBye(reason);
      case "open":
        return phase.isSealed ? phase.sealed.seal(encodeBye(reason)) : encodeBye(reason);
      case "opening":
      case "closed":
        return undefined;
      default:
        return phase satisfies never;
    }
  }

  #startHandshake(): void {
    if (this.#phase.name !== "opening") return;
    const { id: linkId, role, self, expectedPeerId } = this.#options;
    const certificates = this.#link.certificates();
    const { frameBytesMax } = this.#link;
    const place = { linkId, role, certificates, frameBytesMax };
    const handshake = new Handshake({ self, expectedPeerId, ...place });
    this.#phase = { name: "greeting", handshake };
    this.#awaitHandshake();
    for (const frame of handshake.begin()) this.#link.send(frame);
  }

  #awaitHandshake(): void {
    this.#cancelDeadline();
    this.#cancelDeadline = this.#deadline(HELLO_TIMEOUT_MS, "complete the handshake");
  }

  #receive(bytes: Uint8Array): void {
    const phase = this.#phase;
    try {
      if (phase.name === "greeting") this.#onHandshakeFrame(phase.handshake, bytes);
      else if (phase.name === "open") this.#onFrame(phase, bytes);
    } catch (error) {
      const isPeerFault = error instanceof HelloError || error instanceof FrameError ||
        error instanceof NoiseError;
      if (!isPeerFault) throw error;
      this.close(error.message);
    }
  }

  #onHandshakeFrame(handshake: Handshake, bytes: Uint8Array): void {
    if (isBye(bytes)) return this.#onBye(bytes);
    const hadKeys = handshake.sealed !== undefined;
    const { frames, peer } = handshake.read(bytes);
    for (const frame of frames) this.#link.send(frame);
    // Only a member gets this far, and on a slow line the hellos take the longest.
    if (!hadKeys) this.#awaitHandshake();
    if (peer === undefined) return;
    this.#cancelDeadline();
    this.#phase = { name: "open", ...peer };
    this.#options.handlers.authenticated(peer.hello);
  }

  #onFrame({ sealed, isSealed }: ProvenPeer, bytes: Uint8Array): void {
    // A peer that rejects our hello seals its goodbye.
    const frame = isSealed || isSealedFrame(bytes) ? sealed.open(bytes) : bytes;
    if (frame !== bytes) freeBuffer(bytes);
    if (isBye(frame)) this.#onBye(frame);
    else this.#options.handlers.received(frame);
  }

  #onBye(bytes: Uint8Array): void {
    const reason = decodeBye(bytes);
    this.#closeCode = closeCodeOf(reason);
    this.#phase = { name: "closed" };
    this.#isDeliberate = true;
    this.#link.close(`The peer closed the connection: ${JSON.stringify(reason)}`);
  }

  #end(reason: string): void {
    this.#phase = { name: "closed" };
    this.#cancelDeadline();
    this.#options.handlers.closed(reason, this.#isDeliberate, this.#closeCode);
  }

  #deadline(delayMs: number, what: string, overdue?: PathHandlers["overdue"]): () => void {
    return this.#options.timers.set(delayMs, () => {
      const reason = `The peer did not ${what} within ${delayMs} ms`;
      const furtherMs = overdue?.(reason);
      if (furtherMs === undefined) this.close(reason);
      else this.#cancelDeadline = this.#deadline(furtherMs, what);
    });
  }
}
