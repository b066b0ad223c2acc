/**
 * Connects to a peer of the Python original over a WebRTC data channel. Unlike our links, it
 * carries text messages, has all ICE candidates in the session descriptions, and has no handshake.
 */

import { createReadStream } from "node:fs";
import { Failure } from "../base/failure.ts";
import type { Log } from "../base/log.ts";
import { addMs, MINUTE_MS, SECOND_MS } from "../base/time.ts";
import { UsageError } from "../base/usage_error.ts";
import type { IceServer } from "../net/link/lifecycle/link.ts";
import { hostAddresses, isOffline } from "../net/link/webrtc/host_address.ts";
import { IceServerFilter } from "../net/link/webrtc/ice_endpoint.ts";
import { threadsOf } from "../net/link/webrtc/native.ts";
import { loadLibrary, type NativeLibrary } from "../net/link/webrtc/native_library.ts";
import { serverOf } from "../net/link/webrtc/native_link.ts";
import { lingerMs } from "../net/link/webrtc/native_threads.ts";
import { systemClock } from "../os/clock.ts";
import { withinOr } from "../os/deadline.ts";
import { pause } from "../os/pause.ts";
import { type Inbox, KEEP_ALIVE } from "./inbox.ts";

type PeerConnection = InstanceType<NativeLibrary["PeerConnection"]>;
type DataChannel = ReturnType<PeerConnection["createDataChannel"]>;

const LABEL = "my-data-channel";
const CHUNK_BYTES = 32 * 1024;
const BUFFERED_BYTES_MAX = 1024 * 1024;
/** After this long, the description is sent without the answers of slow STUN servers. */
const GATHERING_MS = 5 * SECOND_MS;
const OPENING_MS = MINUTE_MS;
const KEEP_ALIVE_MS = 15 * SECOND_MS;
/** How long a peer may go without reading any part of a file. */
const STALL_MS = 5 * MINUTE_MS;

/** The addon calls into freed memory if a connection is collected before it has closed. */
const unclosed = new Set<Channel>();

/**
 * The peer was reached, but DTLS failed. On a busy computer, libdatachannel may check the peer's
 * certificate before it has stored the answer's fingerprint, so another attempt can succeed.
 */
export class HandshakeFailure extends Failure {
  constructor(options?: ErrorOptions) {
    super("worker_lost", "The WebRTC handshake failed. Try again.", options);
  }
}

export interface ChannelOptions {
  readonly library: NativeLibrary;
  readonly iceServers: readonly IceServer[];
  readonly inbox: Inbox;
  readonly log: Log;
}

/** @throws {UsageError} If the native WebRTC library cannot be loaded. */
export async function requireNativeLibrary(): Promise<NativeLibrary> {
  try {
    return await loadLibrary();
  } catch (cause) {
    const message = "--legacy needs the native WebRTC library, which does not load on this " +
      "computer. Run `sleap-rtc doctor` for the reason.";
    throw new UsageError(message, { cause });
  }
}

/** One connection. Its messages, and its end, go to the inbox. */
export class Channel implements Disposable {
  readonly #peer: PeerConnection;
  readonly #inbox: Inbox;
  readonly #gathered = Promise.withResolvers<void>();
  readonly #opened = Promise.withResolvers<void>();
  readonly #ended = new AbortController();
  readonly #keepAlive = setInterval(() => this.send(KEEP_ALIVE), KEEP_ALIVE_MS);
  #channel: DataChannel | undefined;
  #wasReached = false;

  constructor({ library, iceServers, inbox, log }: ChannelOptions) {
    const threads = threadsOf(library, log);
    const endpoints = new IceServerFilter("native", log).usable(iceServers);
    this.#inbox = inbox;
    this.#peer = new library.PeerConnection("legacy", {
      iceServers: endpoints.map(serverOf),
      ...(isOffline(hostAddresses()) && { bindAddress: "127.0.0.1" }),
    });
    threads.acquire();
    unclosed.add(this);
    this.#peer.onGatheringStateChange((state) => {
      if (state === "complete") this.#gathered.resolve();
    });
    this.#peer.onIceStateChange((state) => {
      if (state === "connected") this.#wasReached = true;
    });
    this.#peer.onDataChannel((channel) => {
      if (this.#channel === undefined) this.#use(channel);
      else channel.close();
    });
    this.#peer.onStateChange((state) => {
      if (["failed", "disconnected", "closed"].includes(state)) this[Symbol.dispose]();
      if (state === "closed" && unclosed.delete(this)) threads.release(lingerMs(endpoints));
    });
  }

  /** Aborted when the connection has ended. */
  get ended(): AbortSignal {
    return this.#ended.signal;
  }

  /** Starts the connection, and returns the offer. */
  offer(): Promise<string> {
    this.#use(this.#peer.createDataChannel(LABEL));
    return this.#description();
  }

  /** Takes the peer's offer, and returns the answer. */
  answer(offer: string): Promise<string> {
    this.#peer.setRemoteDescription(offer, "offer");
    return this.#description();
  }

  /** Takes the peer's answer. */
  accept(answer: string): void {
    try {
      if (!this.ended.aborted) this.#peer.setRemoteDescription(preferSha256(answer), "answer");
    } catch (cause) {
      // The handshake runs on another thread, and can fail before this call returns.
      throw new HandshakeFailure({ cause });
    }
  }

  /** @throws {Failure} If the channel does not open in time. */
  async opened(): Promise<void> {
    await withinOr(this.#opened.promise, OPENING_MS, undefined);
    if (this.#isOpen) return;
    if (this.#wasReached) {
      throw new HandshakeFailure();
    }
    throw new Failure(
      "worker_lost",
      "Cannot connect to the peer. The Python sleap-rtc needs a direct UDP path, and has no relay.",
    );
  }

  /** Does nothing if the connection has ended. */
  send(message: string | Uint8Array): void {
    if (!this.#isOpen) return;
    try {
      if (typeof message === "string") this.#channel?.sendMessage(message);
      else this.#channel?.sendMessageBinary(message);
    } catch {
      // The library's own thread may close the channel at any moment.
      this[Symbol.dispose]();
    }
  }

  /** Sends a log line, unless the peer has fallen behind. */
  sendLog(line: string): void {
    if (!this.#isFull) this.send(line);
  }

  /**
   * Sends a file. `hint` is the last field of its header.
   *
   * @throws {Failure} If the connection ends or stalls.
   */
  async sendFile(path: string, name: string, hint: string): Promise<void> {
    this.send(`FILE_META::${name}:${(await Deno.stat(path)).size}:${hint}`);
    for await (const chunk of createReadStream(path, { highWaterMark: CHUNK_BYTES })) {
      await this.#until(() => !this.#isFull);
      this.send(chunk);
    }
    this.send("END_OF_FILE");
    await this.#until(() => this.#channel?.bufferedAmount() === 0);
  }

  [Symbol.dispose](): void {
    if (this.ended.aborted) return;
    this.#ended.abort();
    clearInterval(this.#keepAlive);
    this.#inbox.fail(disconnected());
    this.#gathered.resolve();
    this.#opened.resolve();
    this.#channel?.close();
    this.#peer.close();
  }

  get #isOpen(): boolean {
    return !this.ended.aborted && this.#channel?.isOpen() === true;
  }

  get #isFull(): boolean {
    return this.#isOpen && (this.#channel?.bufferedAmount() ?? 0) > BUFFERED_BYTES_MAX;
  }

  async #until(condition: () => boolean): Promise<void> {
    const deadline = addMs(systemClock.now(), STALL_MS);
    while (this.#isOpen && systemClock.now() < deadline) {
      if (condition()) return;
      await pause(10, this.ended);
    }
    throw disconnected();
  }

  async #description(): Promise<string> {
    await withinOr(this.#gathered.promise, GATHERING_MS, undefined);
    const sdp = this.ended.aborted ? undefined : this.#peer.localDescription()?.sdp;
    if (sdp === undefined) throw disconnected();
    return sdp;
  }

  #use(channel: DataChannel): void {
    this.#channel = channel;
    channel.onMessage((data) =>
      this.#inbox.push(data instanceof ArrayBuffer ? new Uint8Array(data) : data)
    );
    channel.onError(() => this[Symbol.dispose]());
    channel.onClosed(() => this[Symbol.dispose]());
    channel.onOpen(() => this.#opened.resolve());
    if (channel.isOpen()) this.#opened.resolve();
  }
}

/**
 * Removes the other fingerprints from a description that has a SHA-256 one. aiortc lists three, and
 * libdatachannel uses the last. If ICE connects before libdatachannel has stored the answer, it
 * hashes the peer's certificate with SHA-256 instead, and rejects it for not matching.
 */
function preferSha256(sdp: string): string {
  if (!/^a=fingerprint:sha-256 /im.test(sdp)) return sdp;
  return sdp.replace(/^a=fingerprint:(?!sha-256 ).*\r?\n/gim, "");
}

function disconnected(): Failure {
  return new Failure(
    "worker_lost",
    "The peer disconnected. Jobs on the Python sleap-rtc cannot be resumed; submit the job again.",
  );
}
