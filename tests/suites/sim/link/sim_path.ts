/**
 * Simulates the paths of a link. A path may never open, may stall, and may fail with frames in
 * flight. Otherwise it keeps the `Link` contract. It observes the frames that select and leave a
 * path, so that the simulation knows whether a failure may close the link.
 */

import type { LinkId } from "../../../../lib/base/id.ts";
import { decodeTurn } from "../../../../lib/net/link/framing.ts";
import type {
  BackendName,
  Certificates,
  Link,
  LinkBackend,
  LinkInfo,
  LinkOptions,
} from "../../../../lib/net/link/lifecycle/link.ts";
import { LinkLifecycle } from "../../../../lib/net/link/lifecycle/link_lifecycle.ts";
import { NO_CERTIFICATE } from "../../../../lib/os/tls/port_certificate.ts";
import type { LinkSignal } from "../../../../lib/protocol/signal/link_signal.ts";
import type { SimTime, Timeline } from "../base/timeline.ts";

/** The fixed properties of a path. */
export interface PathNature {
  readonly name: BackendName;
  readonly latencyMs: number;
  readonly bytesPerMs: number;
  readonly frameBytesMax: number;
  /** Counted from when both ends have started. `Infinity` if the path never opens. */
  readonly opensAfterMs: number;
  /** A larger frame never arrives, and blocks all that follow it. Default: no limit. */
  readonly passingBytesMax?: number;
  /** Whether the offerer starts only once it has the answer. Default: with its offer. */
  readonly needsAnswer?: boolean;
}

/** One direction of a connection. Frames are sent one at a time and arrive in order. */
class Wire {
  bufferedBytes = 0;
  readonly #way: SimPath;
  readonly #arrive: (frame: Uint8Array | undefined) => void;
  readonly #left: () => void;
  #waiting: (Uint8Array | undefined)[] = [];
  #isLeaving = false;
  #lastAt: SimTime = 0;

  constructor(way: SimPath, arrive: (frame: Uint8Array | undefined) => void, left: () => void) {
    this.#way = way;
    this.#arrive = arrive;
    this.#left = left;
  }

  /** Sends a frame. `undefined` marks the end of the stream. */
  send(frame: Uint8Array | undefined): void {
    this.#waiting.push(frame);
    this.bufferedBytes += frame?.length ?? 0;
    if (!this.#isLeaving) this.#leave();
  }

  #leave(): void {
    if (this.#waiting.length === 0) return;
    this.#isLeaving = true;
    const { nature, timeline } = this.#way;
    const frame = this.#waiting.shift();
    if ((frame?.length ?? 0) > (nature.passingBytesMax ?? Infinity)) return;
    this.#way.flow((frame?.length ?? 0) / nature.bytesPerMs, () => {
      this.#isLeaving = false;
      this.bufferedBytes -= frame?.length ?? 0;
      this.#lastAt = Math.max(this.#lastAt, timeline.now + nature.latencyMs);
      timeline.at(this.#lastAt, () => this.#arrive(frame));
      this.#leave();
      this.#left();
    });
  }
}

/** One connection, with both of its ends. */
class Connection {
  readonly #way: SimPath;
  readonly #ends: SimLink[] = [];
  isCut = false;
  /** Whether the dialling end has selected this connection for the link. */
  isChosen = false;
  /** The ends whose `last` frame has arrived. */
  readonly #quitted = new Set<SimLink>();
  #wasLeft = false;

  constructor(way: SimPath) {
    this.#way = way;
  }

  /**
   * Whether it failed while the link needed it. That includes being selected just after it failed,
   * which the ends cannot know at once.
   */
  get hasFailed(): boolean {
    return this.isCut && this.isChosen && !this.#wasLeft;
  }

  join(end: SimLink): void {
    this.#ends.push(end);
    if (this.#ends.length < 2) return;
    const { nature, timeline } = this.#way;
    if (nature.opensAfterMs === Infinity) return;
    timeline.after(nature.opensAfterMs, () => {
      if (!this.isCut) {
        for (const each of this.#ends) each.life.opened();
      }
    });
  }

  wireFrom(end: SimLink): Wire {
    const arrive = (frame: Uint8Array | undefined) => {
      const other = this.#ends.find((each) => each !== end);
      if (this.isCut || other === undefined || other.life.phase === "closed") return;
      if (frame === undefined) return other.life.end("The other end closed the link");
      if (decodeTurn(frame) === "last") this.#quitted.add(end);
      other.life.received(frame);
    };
    return new Wire(this.#way, arrive, () => end.life.drained());
  }

  /** Stops all delivery. Each end notices after the time that `delayMs` returns. */
  cut(delayMs: () => number): void {
    this.isCut = true;
    this.#wasLeft = this.#quitted.size === 2;
    for (const { life } of this.#ends) {
      this.#way.timeline.after(delayMs(), () => life.end("The connection broke"));
    }
  }
}

class SimLink implements Link {
  readonly backend: BackendName;
  readonly frameBytesMax: number;
  readonly id: LinkId;
  readonly life: LinkLifecycle;
  readonly #connectionOf: (signal: LinkSignal) => Connection;
  readonly #needsAnswer: boolean;
  #connection: Connection | undefined;
  #wire: Wire | undefined;

  constructor(
    { id, handlers }: LinkOptions,
    { name, frameBytesMax, needsAnswer = false }: PathNature,
    connectionOf: (signal: LinkSignal) => Connection,
  ) {
    this.id = id;
    this.#needsAnswer = needsAnswer;
    this.backend = name;
    this.frameBytesMax = frameBytesMax;
    this.#connectionOf = connectionOf;
    this.life = new LinkLifecycle(handlers, {
      frameBytesMax,
      bufferedBytes: () => this.#wire?.bufferedBytes ?? 0,
      free: () => this.#wire?.send(undefined),
    });
  }

  get bufferedBytes(): number {
    return this.life.phase === "open" ? this.#wire?.bufferedBytes ?? 0 : 0;
  }

  join(connection: Connection): void {
    this.#connection = connection;
    this.#wire = connection.wireFrom(this);
    connection.join(this);
  }

  certificates(): Certificates {
    return { own: NO_CERTIFICATE, shown: NO_CERTIFICATE };
  }

  accept(signal: LinkSignal): void {
    if (signal.kind === "candidate" || this.#connection !== undefined) return;
    this.join(this.#connectionOf(signal));
    if (signal.kind === "offer" && this.#needsAnswer) {
      this.life.signal({ ...signal, kind: "answer" });
    }
  }

  send(frame: Uint8Array): void {
    this.life.sending(frame);
    if (this.#connection !== undefined && decodeTurn(frame) === "here") {
      this.#connection.isChosen = true;
    }
    this.#wire?.send(frame.slice());
  }

  drainedTo(bytes: number): Promise<void> {
    return this.life.drainedTo(bytes);
  }

  info(): LinkInfo {
    const { phase, bytesSent, bytesReceived } = this.life;
    const path = phase === "open" ? "host" : "unknown";
    return { path, rttMs: undefined, bytesSent, bytesReceived };
  }

  close(reason: string): void {
    this.life.end(reason);
  }
}

/** A route between the two ends of a link, over which they may connect repeatedly. */
export class SimPath implements LinkBackend {
  readonly timeline: Timeline;
  readonly nature: PathNature;
  readonly #connections: Connection[] = [];
  #stalledUntil: SimTime = 0;

  constructor(timeline: Timeline, nature: PathNature) {
    this.timeline = timeline;
    this.nature = nature;
  }

  get name(): BackendName {
    return this.nature.name;
  }

  /** Whether it failed while the link needed it. */
  get hasFailed(): boolean {
    return this.#connections.some(({ hasFailed }) => hasFailed);
  }

  /** Whether it can still carry the link. */
  get isSound(): boolean {
    return this.nature.opensAfterMs < Infinity && this.#connections.every(({ isCut }) => !isCut);
  }

  create(options: LinkOptions): Link {
    const numberOf = (signal: LinkSignal) => signal.kind === "candidate" ? -1 : Number(signal.sdp);
    const link = new SimLink(options, this.nature, (signal) => this.#connection(numberOf(signal)));
    const isOffered = this.name === "native" || this.name === "werift";
    if (!isOffered) link.join(this.#connection(0));
    else if (options.role === "offerer") {
      const number = this.#connections.length;
      const connection = this.#connection(number);
      if (!this.nature.needsAnswer) link.join(connection);
      // Deferred, because the caller cannot handle a signal before `create` returns.
      queueMicrotask(() => options.handlers.signal({ kind: "offer", sdp: String(number) }));
    }
    return link;
  }

  /** Calls `then` after `tookMs`, or later if the path stalls. */
  flow(tookMs: number, then: () => void): void {
    const from = Math.max(this.timeline.now, this.#stalledUntil);
    this.timeline.at(from + tookMs, () => {
      if (this.timeline.now < this.#stalledUntil) this.flow(0, then);
      else then();
    });
  }

  /** Holds back all frames for `forMs`. */
  stall(forMs: number): void {
    this.#stalledUntil = Math.max(this.#stalledUntil, this.timeline.now + forMs);
  }

  /** Breaks the path, and loses the frames in flight. */
  cut(delayMs: () => number): void {
    for (const connection of this.#connections) if (!connection.isCut) connection.cut(delayMs);
  }

  dispose(): Promise<void> {
    return Promise.resolve();
  }

  #connection(number: number): Connection {
    return this.#connections[number] ??= new Connection(this);
  }
}
