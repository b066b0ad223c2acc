/**
 * The paths of one link. It races several, uses the best that opens, and switches to a better one
 * without losing, duplicating or reordering frames.
 *
 * Only the offerer selects paths, by sending HERE on the one to use. The answerer confirms the
 * first selection with ON. Every later switch is symmetric: each side sends LAST as its final frame
 * on the old path, answers the peer's LAST with ON on the new path, and buffers its own frames
 * until it receives ON. So neither side ever has to order frames from two paths. If the active path
 * fails, or the old one before the peer's LAST has arrived, the link closes.
 */

import { SECOND_MS } from "../../base/time.ts";
import type { CloseCode } from "../../protocol/compat/sentences.ts";
import type { Hello } from "../../protocol/link/hello.ts";
import type { LinkSignal } from "../../protocol/signal/link_signal.ts";
import { decodeTurn, encodeTurn, FrameError } from "./framing.ts";
import {
  type BackendName,
  isWebRtc,
  type LinkBackend,
  type LinkInfo,
  outranks,
} from "./lifecycle/link.ts";
import { Path, type PathOptions } from "./path.ts";
import { PathChoice } from "./path_choice.ts";
import { PathMove } from "./path_move.ts";
import { PathRenewal } from "./path_renewal.ts";
import { PathSearch } from "./path_search.ts";
import type { LinkStalls } from "./stall_history.ts";

/** The open timeout of the remaining paths once one is in use. Higher: dead attempts linger. */
const FURTHER_TIMEOUT_MS = 20 * SECOND_MS;
/**
 * How long the offerer has to select or close an open path. Higher: a silent peer holds it longer.
 */
const CHOICE_MS = 5 * SECOND_MS;
/**
 * How long the peer has to complete a switch. It exceeds the silence that a client tolerates, so that a
 * switch does not turn a busy computer's pause into a lost link. Higher: frames wait longer if the old
 * path has died.
 */
const MOVE_TIMEOUT_MS = 15 * SECOND_MS;
/**
 * The timeout for leaving a relay that carries files, since a slow one has a whole credit window
 * queued.
 */
const BUSY_RELAY_TIMEOUT_MS = 60 * SECOND_MS;
/** Traffic above which a link is assumed to carry files. */
const BUSY_BYTES_MIN = 500_000;
/**
 * Maximum simultaneous paths. Higher: an offerer can make us open more; lower: a link misses one
 * that opens late.
 */
const PATHS_MAX = 8;

/** The events of a path set. Calls never overlap, and none follows `closed`. */
export interface PathSetHandlers {
  signal(signal: LinkSignal): void;
  /** The peer is authenticated, and frames can be sent. Called at most once. */
  opened(hello: Hello): void;
  /** As in `PathHandlers`. */
  received(frame: Uint8Array): void;
  receiving?(bytes: number): void;
  closed(reason: string, code?: CloseCode): void;
  /** The link has switched to another transport, which {@linkcode PathSet.facts} now describes. */
  moved(): void;
  /**
   * No path has opened yet, so the owner should request a relay and {@linkcode PathSet.add} it.
   * Returns whether one may arrive. Called again after each one that fails.
   */
  pathless(attempts: number): boolean;
}

/** Options for creating a path set. */
export interface PathSetOptions
  extends Pick<PathOptions, "id" | "role" | "isNear" | "iceServers" | "self" | "expectedPeerId"> {
  /** The timeout for the first path to open. */
  readonly openTimeoutMs: number;
  /** The delay before requesting a relay. Default: 300 ms. */
  readonly relayAfterMs?: number | undefined;
  /** Bytes after which the path is renewed. Default: 150 MB. */
  readonly renewAfterBytes?: number | undefined;
  /** The stalls of earlier links to this peer, to which this link adds its own. */
  readonly stalls?: LinkStalls | undefined;
  readonly timers: PathOptions["timers"];
  readonly handlers: PathSetHandlers;
}

export class PathSet {
  readonly #options: PathSetOptions;
  /** All paths that have not closed. */
  readonly #paths = new Set<Path>();
  /** The first path, which uses the owner's signaling. */
  readonly #dialled: Path;
  /** Whether that path has missed its timeout. It may still open, but the link no longer waits for it. */
  #isDialOverdue = false;
  readonly #renewal: PathRenewal;
  /** The path that carries our frames, once one is selected. */
  #current: Path | undefined;
  #move: PathMove | undefined;
  /** The path that the latest switch leaves. The peer may use it after our side has switched. */
  #previous: Path | undefined;
  readonly #choice = new PathChoice();
  #hello: Hello | undefined;
  /** Our reason for closing, once `close` has been called. */
  #closeReason: string | undefined;
  #closeCode: CloseCode | undefined;
  #isClosed = false;
  /** Byte counts of the closed paths. */
  #past = { sent: 0, received: 0 };
  readonly #search: PathSearch;
  #prefersRelay = false;
  /**
   * Whether the first path ignores the peer's signals, so that it never opens. Its offer is still
   * sent, because that starts the link at the peer.
   */
  readonly #isDialAvoided: boolean;

  constructor(backend: LinkBackend, options: PathSetOptions) {
    this.#options = options;
    this.#isDialAvoided = this.#avoidsWebRtc;
    this.#dialled = this.#open(backend);
    this.#renewal = new PathRenewal(
      options.role,
      (signal) => {
        if (options.role === "offerer" && this.#avoidsWebRtc) return undefined;
        const path = this.#paths.size < PATHS_MAX ? this.#open(backend, signal) : undefined;
        if (this.#isOnBusyRelay) path?.resetOpenTimeout(BUSY_RELAY_TIMEOUT_MS);
        return path;
      },
      (frame) => this.#newest.send(frame),
      options.renewAfterBytes,
    );
    this.#search = new PathSearch(
      options.timers,
      (attempts) => options.handlers.pathless(attempts),
      this.#isDialAvoided ? 0 : options.relayAfterMs,
    );
    if (options.role === "offerer") this.#search.begin();
  }

  /** The transport in use, or the first one tried. */
  get backend(): BackendName {
    return this.#newest.backend;
  }

  /** The largest frame that can be sent now. */
  get frameBytesMax(): number {
    return this.#newest.frameBytesMax;
  }

  /** Bytes queued but not yet sent. */
  get bufferedBytes(): number {
    return (this.#current?.bufferedBytes ?? 0) + (this.#move?.heldBytes ?? 0);
  }

  /** Tries another path. The link switches to it if it opens and is better. */
  add(backend: LinkBackend): void {
    const isTrial = this.#isTrial(backend.name);
    const isBetter = isTrial || this.#current === undefined ||
      outranks(backend.name, this.backend);
    const isWanted = isBetter && this.#closeReason === undefined && !this.#isClosed;
    if (!isWanted || this.#paths.size >= PATHS_MAX) return void backend.dispose();
    if (isTrial) this.#renewal.allowEarlyOffer();
    this.#search.end();
    this.#open(backend);
  }

  /**
   * Sets whether the server's relay outranks WebRTC, and leaves the relay when that ends. Only for
   * the offerer.
   */
  preferRelay(isPreferred: boolean): void {
    const leaves = this.#prefersRelay && !isPreferred && this.backend === "websocket";
    this.#prefersRelay = isPreferred;
    if (leaves && this.#closeReason === undefined && !this.#isClosed) this.#renewal.renewNow();
  }

  /** Applies a description or candidate for the first path. */
  accept(signal: LinkSignal): void {
    if (this.#paths.has(this.#dialled) && !this.#isDialAvoided) this.#dialled.accept(signal);
  }

  /**
   * Sends one frame without blocking. The caller may reuse it.
   *
   * @throws {Error} If no path is open.
   */
  send(frame: Uint8Array): void {
    const move = this.#move;
    if (move === undefined) {
      if (this.#current === undefined) {
        throw new Error("Cannot send: the connection is still opening");
      }
      this.#current.send(frame);
      return this.#carried(frame.length, this.#current);
    }
    move.hold(frame);
  }

  /** Resolves once at most `bytes` are buffered, or the link is closed. */
  async drainedTo(bytes: number): Promise<void> {
    while (!this.#isClosed && this.bufferedBytes > bytes) {
      await (this.#move?.ended ?? this.#current?.drainedTo(bytes));
    }
  }

  /** Returns the current path's statistics, with byte counts over all paths. */
  info(): LinkInfo {
    const info = this.#newest.info();
    let { sent, received } = this.#past;
    for (const path of this.#paths) {
      const { bytesSent, bytesReceived } = path.info();
      sent += bytesSent;
      received += bytesReceived;
    }
    return { ...info, bytesSent: sent, bytesReceived: received };
  }

  /** Closes the link and tells the peer the reason. `closed` follows. */
  close(reason: string): void {
    this.#closeReason ??= reason;
    const used = new Set([this.#current, this.#move?.to]);
    // Before a path is selected, say goodbye on all of them, so that a rejected peer learns why.
    for (const path of [...this.#paths]) {
      if (this.#current === undefined || used.has(path)) path.close(reason);
      else path.leave();
    }
    // Deferred, so that the caller of `close` is not re-entered.
    if (this.#paths.size === 0) queueMicrotask(() => this.#end(reason));
  }

  /** The path that new frames will use. */
  get #newest(): Path {
    return this.#move?.to ?? this.#current ?? this.#dialled;
  }

  get #avoidsWebRtc(): boolean {
    return this.#options.stalls?.avoidsWebRtc() === true;
  }

  get #isBusy(): boolean {
    const { bytesSent, bytesReceived } = this.info();
    return bytesSent + bytesReceived >= BUSY_BYTES_MIN;
  }

  get #isOnBusyRelay(): boolean {
    return this.#current?.backend === "websocket" && this.#isBusy;
  }

  get #moveTimeoutMs(): number {
    return this.#isOnBusyRelay ? BUSY_RELAY_TIMEOUT_MS : MOVE_TIMEOUT_MS;
  }

  /** Whether a new path of `backend` is a relay that the offerer wants to compare with WebRTC. */
  #isTrial(backend: BackendName): boolean {
    if (backend !== "websocket" || this.#current === undefined || !isWebRtc(this.backend)) {
      return false;
    }
    // On a quiet link, a relay path is just a late answer to the initial request.
    return this.#options.role === "offerer" ? this.#prefersRelay : this.#isBusy;
  }

  #isBetter(path: Path, current: Path): boolean {
    if (this.#prefersRelay) {
      if (path.backend === "websocket") return isWebRtc(current.backend);
      if (current.backend === "websocket" && isWebRtc(path.backend)) return false;
    }
    return outranks(path.backend, current.backend) || this.#renewal.replaces(path, current);
  }

  #carried(bytes: number, current: Path): void {
    if (!(this.#prefersRelay && current.backend === "websocket")) {
      this.#renewal.count(bytes, current);
    }
  }

  /** @param signal Delivers the path's signals to the peer. Defaults to the owner's signaling. */
  #open(backend: LinkBackend, signal = this.#options.handlers.signal): Path {
    const path: Path = new Path(backend, {
      ...this.#options,
      handlers: {
        signal,
        authenticated: (hello) => this.#onAuthenticated(path, hello),
        received: (frame) => this.#receive(path, frame),
        receiving: (bytes) => this.#options.handlers.receiving?.(bytes),
        overdue: (reason) => this.#onOverdue(path, reason),
        closed: (reason, isDeliberate, code) => {
          this.#closeCode ??= code;
          this.#closed(path, reason, isDeliberate);
        },
      },
    });
    this.#paths.add(path);
    return path;
  }

  /**
   * Keeps the first path for as long as the link may open on another. On a busy computer both are late,
   * and without the first the link would stay on a relay.
   */
  #onOverdue(path: Path, reason: string): number | undefined {
    if (path !== this.#dialled) return undefined;
    this.#isDialOverdue = true;
    if (this.#awaitsPath(reason)) return FURTHER_TIMEOUT_MS;
    this.#closeReason ??= reason;
    return undefined;
  }

  /** Returns whether a path may still open in time. If none is opening, it requests one. */
  #awaitsPath(reason: string): boolean {
    return this.#paths.values().some((path) => path !== this.#dialled || !this.#isDialOverdue) ||
      this.#search.wait(this.#options.openTimeoutMs, () => this.#end(reason));
  }

  #onAuthenticated(path: Path, hello: Hello): void {
    const before = this.#hello?.peer_id ?? hello.peer_id;
    if (hello.peer_id !== before) {
      return path.close(`A path leads to ${hello.peer_id} instead of ${before}`);
    }
    this.#hello = hello;
    if (this.#options.role === "answerer") {
      // Once the link is open, the offerer may have to complete another switch before it sends HERE.
      const overdue = () => this.#current === undefined ? undefined : this.#moveTimeoutMs;
      return path.expect("choose this path", CHOICE_MS, overdue);
    }
    this.#choice.propose(path);
    this.#choose();
  }

  /**
   * Switches to the path that the peer selected, or to a better open one. Only one switch runs at a
   * time.
   */
  #choose(): void {
    if (this.#move !== undefined) return;
    const followed = this.#choice.follow();
    if (followed !== undefined) return this.#switchTo(followed);
    const current = this.#current;
    const path = this.#choice.next((one) => current === undefined || this.#isBetter(one, current));
    if (path?.trySend(encodeTurn("here"))) this.#switchTo(path);
  }

  /** Activates the first path, or starts a switch to a later one. */
  #switchTo(path: Path): void {
    const { handlers, stalls, timers } = this.#options;
    stalls?.heard();
    if (this.#current === undefined) {
      this.#search.end();
      this.#current = path;
      if (this.#options.role === "answerer") path.trySend(encodeTurn("on"));
      for (const other of this.#paths) {
        if (other !== path) other.resetOpenTimeout(FURTHER_TIMEOUT_MS);
      }
      if (this.#hello !== undefined) handlers.opened(this.#hello);
      return;
    }
    const limitMs = this.#moveTimeoutMs;
    this.#move = new PathMove(path, { timers, limitMs }, (reason) => this.close(reason));
    this.#previous = this.#current;
    this.#current.trySend(encodeTurn("last"));
  }

  #receive(path: Path, frame: Uint8Array): void {
    if (path === this.#newest) this.#options.stalls?.heard();
    const isAnswer = this.#choice.onFrame(path);
    if (isAnswer) this.#choose();
    const turn = decodeTurn(frame);
    switch (turn) {
      case undefined:
        if (this.#current === undefined) {
          throw new FrameError("Received a frame before a path was chosen");
        }
        if (this.#renewal.onFrame(frame)) return;
        // Count first: the receiver may detach the buffer, which zeroes its length.
        this.#carried(frame.length, this.#current);
        return this.#options.handlers.received(frame);
      case "here":
        this.#choice.choose(path, this.#options.role);
        path.keep();
        return this.#choose();
      case "last":
        this.#choice.markFinished(path);
        this.#newest.trySend(encodeTurn("on"));
        return this.#retire();
      case "on":
        if (isAnswer) return;
        this.#completeSwitch();
        return this.#retire();
      default:
        turn satisfies never;
    }
  }

  /** Completes a switch, since the peer has read everything that we sent on the old path. */
  #completeSwitch(): void {
    const move = this.#move;
    if (move === undefined) throw new FrameError("Unexpected request to switch paths");
    const isNewBackend = move.to.backend !== this.#current?.backend;
    [this.#current, this.#move] = [move.to, undefined];
    move.finish();
    if (isNewBackend) this.#options.handlers.moved();
    this.#choose();
  }

  /** As the offerer, closes the old path once both sides have left it. */
  #retire(): void {
    if (this.#options.role === "answerer" || this.#move !== undefined) return;
    for (const path of this.#choice.finished) if (path !== this.#current) path.leave();
  }

  #closed(path: Path, reason: string, isDeliberate: boolean): void {
    const { bytesSent, bytesReceived } = path.info();
    this.#past.sent += bytesSent;
    this.#past.received += bytesReceived;
    const isCutShort = path === this.#previous && !this.#choice.finished.has(path);
    this.#paths.delete(path);
    this.#choice.forget(path);
    if (this.#isClosed) return;
    if (this.#closeReason !== undefined) return this.#end(this.#closeReason);
    if (this.#current === undefined) {
      if (path === this.#dialled && this.#isDialOverdue && !isDeliberate) return;
      if (path !== this.#dialled && !isDeliberate) this.#search.repeat();
      if (isDeliberate || !this.#awaitsPath(reason)) this.#end(reason);
      return;
    }
    // Frames may be lost, and without LAST we never send the ON that completes the peer's switch.
    if (isCutShort) return this.#end(reason);
    // After LAST, losing the old path during a switch is not fatal: the peer may have read it all,
    // and then sends ON.
    const isOldPath = this.#move !== undefined && path === this.#current && !isDeliberate;
    if (!isOldPath && (path === this.#current || path === this.#move?.to)) return this.#end(reason);
    this.#choose();
  }

  #end(reason: string): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    if (this.#current === undefined) this.#options.stalls?.failedToOpen();
    else if (isWebRtc(this.backend)) this.#options.stalls?.closedOnWebRtc();
    this.#search.end();
    this.#move?.abandon();
    for (const path of [...this.#paths]) path.leave();
    this.#options.handlers.closed(reason, this.#closeCode);
  }
}
