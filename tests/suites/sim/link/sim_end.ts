/**
 * Wraps a real `PeerLink` as one end of a simulated link, and checks that it receives exactly what
 * the other end sent.
 */

import { Buffer } from "node:buffer";
import type { HelloSelf } from "../../../../lib/net/link/hello.ts";
import type { LinkBackend, LinkOptions } from "../../../../lib/net/link/lifecycle/link.ts";
import { PeerLink, type PeerLinkOptions } from "../../../../lib/net/link/peer_link.ts";
import type { LinkSignal } from "../../../../lib/protocol/signal/link_signal.ts";
import { linkOf } from "../../../net/link/hello_self.ts";
import type { SimTime, Timeline } from "../base/timeline.ts";

/**
 * How many bytes a file's sender keeps buffered in the link. `FileSender` does the same with a
 * higher limit.
 */
export const FILE_BUFFER_BYTES = 32 * 1024;
const LINK = linkOf("ada.bob.1");

/** The circumstances in which a message was sent. */
export interface Sending {
  readonly at: SimTime;
  /** The size of the earlier messages that had not arrived by then. */
  readonly backlogBytes: number;
}

/** One item that was sent: a message, or a piece of a file. */
type Word =
  | { readonly is: "message"; readonly text: string } & Sending
  | { readonly is: "piece"; readonly offset: number; readonly bytes: number };

/** Creates one end of a link: the real one, or one with a planted fault. */
export type LinkFactory = (backend: LinkBackend, options: PeerLinkOptions) => PeerLink;

/** The events that an end reports. */
export interface EndWatcher {
  /** Called with a signal to deliver to the other end. */
  signal(signal: LinkSignal): void;
  /** Called when no path has opened. Returns whether another may be found. */
  pathless(asked: number): boolean;
  /** Called when the link opens, moves or closes. */
  note(what: string): void;
  /** Called when a message arrives. */
  heard(sending: Sending): void;
  /** Called when an invariant is violated. */
  violated(what: string): void;
}

export class SimEnd {
  readonly link: PeerLink;
  readonly #timeline: Timeline;
  readonly #watcher: EndWatcher;
  readonly #said: Word[] = [];
  /** How many of the other end's items have arrived. */
  #heard = 0;
  #pieceBytes = 0;
  #fileBytes = 0;
  #timers = 0;
  closedBecause: string | undefined;
  other: SimEnd | undefined;

  constructor(
    create: LinkFactory,
    backend: LinkBackend,
    self: HelloSelf,
    { role, renewAfterBytes, stalls, timeline, watcher }: {
      readonly role: LinkOptions["role"];
      readonly renewAfterBytes: number;
      readonly stalls?: PeerLinkOptions["stalls"];
      readonly timeline: Timeline;
      readonly watcher: EndWatcher;
    },
  ) {
    this.#timeline = timeline;
    this.#watcher = watcher;
    this.link = create(backend, {
      id: LINK,
      role,
      iceServers: [],
      self,
      expectedPeerId: undefined,
      renewAfterBytes,
      stalls,
      timers: { set: (delayMs, callback) => this.#set(delayMs, callback) },
      handlers: {
        signal: (signal) => watcher.signal(signal),
        opened: () => watcher.note(`open by ${this.link.backend}`),
        message: (text) => this.#hear(text),
        data: (_stream, offset, bytes) => this.#take(offset, bytes),
        moved: () => watcher.note(`moved to ${this.link.backend}`),
        pathless: (asked) => watcher.pathless(asked),
        closed: (reason) => {
          if (this.closedBecause !== undefined) watcher.violated("was told twice of its end");
          this.closedBecause = reason;
          watcher.note(`closed: ${reason}`);
        },
      },
    });
  }

  /** The number of pending timers. */
  get timers(): number {
    return this.#timers;
  }

  get isOpen(): boolean {
    return this.link.hello !== undefined;
  }

  /** Describes the first item that the other end has not received yet. */
  get unheard(): string | undefined {
    const next = this.#said[this.other?.heardWords ?? 0];
    return next === undefined ? undefined : textOf(next);
  }

  /** How many of the other end's items have arrived completely. */
  get heardWords(): number {
    return this.#heard;
  }

  /** Sends a message of about `length` characters. */
  say(length: number): void {
    const text = `${this.#said.length} ${"x".repeat(length)}`;
    const backlogBytes = this.#said.slice(this.other?.heardWords)
      .reduce((sum, word) => sum + (word.is === "message" ? word.text.length : 0), 0);
    const word = { is: "message", text, at: this.#timeline.now, backlogBytes } as const;
    this.#send(word, () => this.link.sendMessage(text));
  }

  /** Sends `bytes` with backpressure, as a file's sender does. */
  async sendFile(bytes: number): Promise<void> {
    for (const end = this.#fileBytes + bytes; this.#fileBytes < end && this.isOpen;) {
      const piece = new Uint8Array(Math.min(this.link.pieceBytes, end - this.#fileBytes));
      const offset = this.#fileBytes;
      piece.fill(offset & 0xff);
      this.#fileBytes += piece.length;
      const word = { is: "piece", offset, bytes: piece.length } as const;
      this.#send(word, () => this.link.sendData(1, offset, piece));
      await this.link.drainedTo(FILE_BUFFER_BYTES);
    }
  }

  #send(word: Word, send: () => void): void {
    if (!this.isOpen) return;
    this.#said.push(word);
    try {
      send();
    } catch {
      // Sending may throw only if the path has just ended, in which case the link must close next.
      this.#timeline.after(0, () => {
        if (this.isOpen) this.#watcher.violated("refused a word and goes on");
      });
    }
  }

  #hear(text: string): void {
    const word = this.#next();
    if (word?.is !== "message" || word.text !== text) return this.#object(text.slice(0, 20), word);
    this.#heard++;
    this.#watcher.heard(word);
  }

  #take(offset: number, bytes: Uint8Array): void {
    const word = this.#next();
    const isNext = word?.is === "piece" && offset === word.offset + this.#pieceBytes;
    const isWhole = isNext && isFilledWith(bytes, word.offset & 0xff);
    if (!isWhole) return this.#object(`${bytes.length} bytes at ${offset}`, word);
    this.#pieceBytes += bytes.length;
    if (this.#pieceBytes < word.bytes) return;
    this.#pieceBytes = 0;
    this.#heard++;
  }

  #next(): Word | undefined {
    return this.other?.said(this.#heard);
  }

  /** Returns the sent item at index `number`. */
  said(number: number): Word | undefined {
    return this.#said[number];
  }

  #object(heard: string, wanted: Word | undefined): void {
    const expected = wanted === undefined ? "nothing" : textOf(wanted);
    this.#watcher.violated(`heard ${heard} where ${expected} was said`);
  }

  #set(delayMs: number, callback: () => void): () => void {
    let isOver = false;
    const end = () => {
      if (!isOver) this.#timers--;
      isOver = true;
    };
    this.#timers++;
    this.#timeline.after(delayMs, () => {
      if (isOver) return;
      end();
      callback();
    });
    return end;
  }
}

function textOf(word: Word): string {
  if (word.is === "message") return `message ${word.text.slice(0, 20)}`;
  return `a piece at ${word.offset}`;
}

/** Compares the bytes with themselves shifted by one, which is much faster than a loop. */
function isFilledWith(bytes: Uint8Array, byte: number): boolean {
  return (bytes[0] ?? byte) === byte &&
    Buffer.compare(bytes.subarray(1), bytes.subarray(0, -1)) === 0;
}
