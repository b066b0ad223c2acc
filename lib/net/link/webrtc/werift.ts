/** The werift backend: WebRTC in pure TypeScript. The link handshake seals every frame on it. */

import { Buffer } from "node:buffer";
import { errorMessage } from "../../../base/error_message.ts";
import type { LinkId } from "../../../base/id.ts";
import { type Log, SILENT_LOG } from "../../../base/log.ts";
import { SECOND_MS } from "../../../base/time.ts";
import { withinOr } from "../../../os/deadline.ts";
import type { LinkSignal } from "../../../protocol/signal/link_signal.ts";
import {
  type Link,
  type LinkBackend,
  type LinkInfo,
  type LinkOptions,
  pathBetween,
} from "../lifecycle/link.ts";
import { LinkLifecycle } from "../lifecycle/link_lifecycle.ts";
import { pairFilter, rankedAddresses } from "./address_rank.ts";
import { takeDataOnly } from "./datagram_filter.ts";
import { hostAddresses } from "./host_address.ts";
import { type BackendLinkOptions, type IceEndpoint, IceServerFilter } from "./ice_endpoint.ts";
import { RemoteSignals } from "./remote_signals.ts";

type Library = typeof import("./werift_library.ts");
type PeerConnection = InstanceType<Library["RTCPeerConnection"]>;
type DataChannel = ReturnType<PeerConnection["createDataChannel"]>;

/** The data channel's label. */
const LABEL = "sleap-rtc";
/** Maximum frame size. Higher: no faster, and a loss costs more; lower: more overhead. */
const FRAME_BYTES_MAX = 16 * 1024;
/** How long a closing link waits for the peer to confirm. Higher: dead peers cost more memory. */
const LINGER_MS = 1_000;

function serverOf({ kind, host, port, transport, username, credential }: IceEndpoint) {
  const address = `${host.includes(":") ? `[${host}]` : host}:${port}`;
  if (kind === "stun") return { urls: `stun:${address}` };
  const urls = transport === "tls" ? `turns:${address}` : `turn:${address}?transport=${transport}`;
  return { urls, username, credential };
}

class WeriftLink implements Link {
  readonly backend = "werift";
  readonly frameBytesMax = FRAME_BYTES_MAX;
  readonly id: LinkId;
  readonly #life: LinkLifecycle;
  readonly #remote: RemoteSignals;
  readonly #peer: PeerConnection;
  readonly #ended: (freed: Promise<void>) => void;
  #channel: DataChannel | undefined;
  /** Serializes signals, since each takes several turns of the event loop. */
  #work: Promise<void> = Promise.resolve();

  constructor(
    library: Library,
    options: BackendLinkOptions,
    ended: (freed: Promise<void>) => void,
  ) {
    this.id = options.id;
    this.#ended = ended;
    this.#remote = new RemoteSignals(options.role);
    this.#life = new LinkLifecycle(options.handlers, {
      frameBytesMax: FRAME_BYTES_MAX,
      bufferedBytes: () => this.bufferedBytes,
      free: () => this.#ended(this.#shutDown()),
    });
    const isChecked = pairFilter(rankedAddresses());
    this.#peer = new library.RTCPeerConnection({
      iceServers: options.iceServers.map(serverOf),
      // Given no STUN server, werift would substitute Google's.
      iceUseDefaultStunServer: false,
      // By default werift omits loopback, veth and tun interfaces.
      iceAdditionalHostAddresses: [...hostAddresses()],
      // Otherwise the peer's signals queue behind every silent STUN or TURN server.
      iceGatheringCompletion: "standard",
      // Otherwise STUN gets a socket of its own, whose backup checks double an idle link's cost.
      iceInterfaceAddresses: { udp4: "0.0.0.0", udp6: "::" },
      iceFilterCandidatePair: ({ localCandidate, remoteCandidate }) =>
        isChecked(localCandidate.host, remoteCandidate.host),
      // Saves a key pair for each link. Frames are sealed, so nothing relies on the certificate.
      certificateScope: "process",
    });
    this.#peer.onIceCandidate.subscribe((candidate) => {
      if (candidate === undefined || candidate.candidate === "") return;
      this.#life.signal({
        kind: "candidate",
        candidate: candidate.candidate,
        sdpMid: candidate.sdpMid ?? "0",
        sdpMLineIndex: candidate.sdpMLineIndex ?? 0,
      });
    });
    // The state is not enough: it stays `connected` for 30 s after the peer has closed.
    this.#peer.connectionStateChange.subscribe((state) => {
      // werift reports `disconnected` after 5 s of silence, and recovers from it.
      if (state === "failed") this.#life.lost();
      if (state === "closed") this.#life.end("The peer closed the connection");
    });
    this.#peer.onDataChannel.subscribe((channel) => {
      if (options.role === "answerer" && this.#channel === undefined) this.#use(channel);
      else channel.close();
    });
    if (options.role === "offerer") {
      this.#use(this.#peer.createDataChannel(LABEL));
      this.#then(() => this.#offer());
    }
  }

  get bufferedBytes(): number {
    return this.#life.phase === "open" ? this.#channel?.bufferedAmount ?? 0 : 0;
  }

  /** None, so frames are sealed. In earlier releases, werift does not authenticate certificates. */
  certificates(): undefined {}

  accept(signal: LinkSignal): void {
    if (this.#life.phase === "closed") return;
    this.#then(async () => {
      for (const ready of this.#remote.take(signal)) await this.#apply(ready);
    });
  }

  send(frame: Uint8Array): void {
    this.#life.sending(frame);
    // Copy it, because werift keeps slices until they are acknowledged.
    this.#channel?.send(Buffer.from(frame));
  }

  drainedTo(bytes: number): Promise<void> {
    const drained = this.#life.drainedTo(bytes);
    this.#watchBuffer();
    return drained;
  }

  info(): LinkInfo {
    const pair = this.#life.phase === "open"
      ? this.#peer.iceTransports[0]?.connection.nominated
      : undefined;
    const typeOf = ({ type, host: address }: { readonly type: string; readonly host: string }) =>
      this.#remote.typeOf({ type, address });
    return {
      path: pair === undefined
        ? "unknown"
        : pathBetween(pair.localCandidate.type, typeOf(pair.remoteCandidate)),
      rttMs: pair?.rtt === undefined ? undefined : pair.rtt * SECOND_MS,
      bytesSent: this.#life.bytesSent,
      bytesReceived: this.#life.bytesReceived,
    };
  }

  close(reason: string): void {
    this.#life.end(reason);
  }

  #use(channel: DataChannel): void {
    this.#channel = channel;
    channel.onMessage.subscribe((data) => {
      if (typeof data === "string") {
        this.#life.end("Received a text frame instead of a binary frame");
      } else {
        this.#opened();
        this.#life.received(data);
      }
    });
    channel.bufferedAmountLow.subscribe(() => {
      this.#life.drained();
      this.#watchBuffer();
    });
    channel.stateChanged.subscribe((state) => {
      if (state === "open") this.#opened();
      if (state === "closed") this.#life.end("The peer closed the connection");
    });
    if (channel.readyState === "open") this.#opened();
  }

  #opened(): void {
    if (this.#life.phase !== "opening") return;
    takeDataOnly(
      this.#peer,
      () => this.#life.end("The peer sent too many incomplete messages"),
    );
    this.#life.opened();
  }

  async #offer(): Promise<void> {
    const offer = await this.#peer.createOffer();
    // The offer must precede its candidates, because it starts the link at the peer.
    this.#life.signal({ kind: "offer", sdp: offer.sdp });
    await this.#peer.setLocalDescription(offer);
  }

  async #apply(signal: LinkSignal): Promise<void> {
    switch (signal.kind) {
      case "offer": {
        await this.#peer.setRemoteDescription({ type: "offer", sdp: signal.sdp });
        const answer = await this.#peer.createAnswer();
        this.#life.signal({ kind: "answer", sdp: answer.sdp });
        await this.#peer.setLocalDescription(answer);
        return;
      }
      case "answer":
        await this.#peer.setRemoteDescription({ type: "answer", sdp: signal.sdp });
        return;
      case "candidate":
        await this.#peer.addIceCandidate({
          ...signal,
          // libdatachannel sends the whole SDP line, which werift refuses.
          candidate: signal.candidate.replace(/^a=/, ""),
        });
        return;
      default:
        signal satisfies never;
    }
  }

  #then(step: () => Promise<void>): void {
    this.#work = this.#work.then(async () => {
      if (this.#life.phase === "closed") return;
      try {
        await step();
      } catch (error) {
        this.#life.end(`Invalid signal from the peer: ${errorMessage(error)}`);
      }
    });
  }

  #watchBuffer(): void {
    const level = this.#life.drainLevel;
    if (level !== undefined && this.#channel !== undefined) {
      this.#channel.bufferedAmountLowThreshold = level;
    }
  }

  /**
   * Flushes, notifies the peer and frees the sockets. werift closes sockets without sending pending
   * datagrams, so first close the channel and wait for that.
   */
  async #shutDown(): Promise<void> {
    const channel = this.#channel;
    if (channel?.readyState === "open") {
      const closed = new Promise<void>((resolve) => {
        channel.stateChanged.subscribe((state) => {
          if (state === "closed") resolve();
        });
      });
      channel.close();
      await withinOr(closed, LINGER_MS, undefined);
    }
    await this.#peer.close();
  }
}

class WeriftBackend implements LinkBackend {
  readonly name = "werift";
  readonly #library: Library;
  readonly #servers: IceServerFilter;
  readonly #closing = new Set<Promise<void>>();

  constructor(library: Library, log: Log) {
    this.#servers = new IceServerFilter(this.name, log);
    this.#library = library;
  }

  create(options: LinkOptions): Link {
    const iceServers = this.#servers.usable(options.iceServers);
    return new WeriftLink(this.#library, { ...options, iceServers }, (freed) => {
      const closing = freed.finally(() => this.#closing.delete(closing));
      this.#closing.add(closing);
    });
  }

  async dispose(): Promise<void> {
    await Promise.all(this.#closing);
  }
}

/** Loads the werift backend, which works on every supported platform. */
export async function loadWerift(log: Log = SILENT_LOG): Promise<LinkBackend> {
  return new WeriftBackend(await import("./werift_library.ts"), log);
}
