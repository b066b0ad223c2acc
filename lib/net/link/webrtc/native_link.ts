/** One link over a libdatachannel peer connection. */

import { errorMessage } from "../../../base/error_message.ts";
import { isSha256, type LinkId } from "../../../base/id.ts";
import type { LinkSignal } from "../../../protocol/signal/link_signal.ts";
import { type Certificates, type Link, type LinkInfo, pathBetween } from "../lifecycle/link.ts";
import { LinkLifecycle } from "../lifecycle/link_lifecycle.ts";
import { candidateType, hostAddresses, isLocalAddress, isOffline } from "./host_address.ts";
import type { BackendLinkOptions, IceEndpoint } from "./ice_endpoint.ts";
import type { NativeLibrary } from "./native_library.ts";
import { type CandidateSignal, RemoteSignals } from "./remote_signals.ts";
import { hasSameHostAttribute, withSameHostAttribute } from "./same_host.ts";

type PeerConnection = InstanceType<NativeLibrary["PeerConnection"]>;
type NativeIceServer = ConstructorParameters<
  NativeLibrary["PeerConnection"]
>[1]["iceServers"][number];
type DataChannel = ReturnType<PeerConnection["createDataChannel"]>;

/** The data channel's label. */
const LABEL = "sleap-rtc";
/** Maximum frame size. Higher: werift cannot receive it; lower: more calls per byte. */
const FRAME_BYTES_MAX = 64 * 1024;
/**
 * The packet size within one machine, instead of the 1,280 bytes that are safe everywhere. Cost is
 * per packet, so two thirds fewer packets double the rate. libjuice and libdatachannel truncate
 * packets above 4,096 bytes. Never use it on a network: they forbid fragmentation and do no path
 * MTU discovery, so nothing would arrive.
 */
const NEAR_PACKET_BYTES_MAX = 4_000;

/**
 * How long a closed connection lingers so that the peer can read our last messages. libdatachannel
 * delivers messages and the close on different threads, and without this delay 1 to 2% of links
 * lost their last messages, such as `leave`. Higher: processes exit more slowly; lower: a busy
 * machine loses them again.
 */
const LINGER_MS = 200;

/**
 * The offerer's head start on connectivity checks. Higher: a firewalled answerer connects later;
 * lower: an offerer with many addresses, tried one per 50 ms, loses the race.
 */
const LEAD_MS = 200;

/** The addon's own URL parser fails on IPv6 addresses, so it gets the parts. */
export function serverOf(
  { kind, host: hostname, port, username, credential: password }: IceEndpoint,
): NativeIceServer {
  return kind === "stun"
    ? { hostname, port }
    : { hostname, port, username, password, relayType: "TurnUdp" as const };
}

/** Converts a fingerprint (RFC 8122, section 5) to plain hexadecimal. */
function digestIn(fingerprint = ""): string {
  return fingerprint.replaceAll(":", "").toLowerCase();
}

/**
 * A link over the `node-datachannel` addon. `ended` is called after the addon's last callback for
 * it.
 */
export class NativeLink implements Link {
  readonly backend = "native";
  readonly frameBytesMax = FRAME_BYTES_MAX;
  readonly id: LinkId;
  readonly #library: NativeLibrary;
  readonly #options: BackendLinkOptions;
  readonly #ended: () => void;
  readonly #life: LinkLifecycle;
  readonly #remote: RemoteSignals;
  /**
   * The offerer's candidates, withheld until the answer is applied. libdatachannel passes the
   * answer to ICE just before it records the fingerprint, and an answerer that connects in between
   * is rejected with "certificate verify failed" (3 in 100 dials on a busy machine).
   */
  #unsent: LinkSignal[] | undefined;
  /**
   * The offerer's candidates, which the answerer does not try until `LEAD_MS` has passed. The
   * answerer starts DTLS as soon as its own ICE connects. If the offerer is not ready by then, it
   * either loses the first flight, which is resent after a second, or fails and leaves the answerer
   * waiting for half a minute (docs/dev/connections.md#webrtc-backends).
   */
  #untried: CandidateSignal[] | undefined;
  #lead: ReturnType<typeof setTimeout> | undefined;
  #isNear: boolean;
  /** The answerer creates it only on the offer, which sets the packet size. */
  #peer: PeerConnection | undefined;
  #channel: DataChannel | undefined;
  #linger: ReturnType<typeof setTimeout> | undefined;
  #isTornDown = false;

  constructor(library: NativeLibrary, options: BackendLinkOptions, ended: () => void) {
    this.id = options.id;
    this.#library = library;
    this.#options = options;
    this.#ended = ended;
    this.#isNear = options.isNear === true;
    this.#remote = new RemoteSignals(options.role);
    this.#life = new LinkLifecycle(options.handlers, {
      frameBytesMax: FRAME_BYTES_MAX,
      bufferedBytes: () => this.bufferedBytes,
      free: () => this.#free(),
    });
    if (options.role === "answerer") {
      this.#untried = [];
      return;
    }
    this.#unsent = [];
    this.#use(this.#connect().createDataChannel(LABEL));
  }

  get bufferedBytes(): number {
    return this.#life.phase === "open" ? this.#channel?.bufferedAmount() ?? 0 : 0;
  }

  certificates(): Certificates | undefined {
    const sdp = this.#peer?.localDescription()?.sdp ?? "";
    const own = digestIn(/^a=fingerprint:sha-256 (\S+)/im.exec(sdp)?.[1]);
    const shown = digestIn(this.#peer?.remoteFingerprint().value);
    return isSha256(own) && isSha256(shown) ? { own, shown } : undefined;
  }

  accept(signal: LinkSignal): void {
    if (this.#life.phase === "closed") return;
    this.#applyAll(() => this.#remote.take(signal));
  }

  send(frame: Uint8Array): void {
    this.#life.sending(frame);
    // The peer may have closed the channel while this thread was busy, with its last messages still
    // undelivered. Throwing would make the caller close the link and lose them.
    if (this.#channel?.isOpen() === true) this.#channel.sendMessageBinary(frame);
  }

  drainedTo(bytes: number): Promise<void> {
    const drained = this.#life.drainedTo(bytes);
    this.#watchBuffer();
    return drained;
  }

  info(): LinkInfo {
    const open = this.#life.phase === "open";
    const pair = open ? this.#peer?.getSelectedCandidatePair() ?? null : null;
    const rttMs = open ? this.#peer?.rtt() ?? -1 : -1;
    return {
      path: pair === null
        ? "unknown"
        : pathBetween(candidateType(pair.local), this.#remote.typeOf(pair.remote)),
      rttMs: rttMs >= 0 ? rttMs : undefined,
      bytesSent: this.#life.bytesSent,
      bytesReceived: this.#life.bytesReceived,
    };
  }

  close(reason: string): void {
    this.#life.end(reason);
  }

  #connect(): PeerConnection {
    const { id, role, iceServers } = this.#options;
    const isAlone = isOffline(hostAddresses());
    const peer = new this.#library.PeerConnection(id, {
      iceServers: iceServers.map(serverOf),
      // libjuice omits the loopback interface unless it is bound to it.
      ...(isAlone ? { bindAddress: "127.0.0.1" } : {}),
      ...(isAlone || this.#isNear ? { mtu: NEAR_PACKET_BYTES_MAX } : {}),
    });
    this.#peer = peer;
    peer.onLocalDescription((sdp, type) => {
      if (type === "offer") {
        this.#life.signal({ kind: type, sdp: this.#isNear ? withSameHostAttribute(sdp) : sdp });
      } else if (type === "answer") this.#life.signal({ kind: type, sdp });
    });
    peer.onLocalCandidate((candidate, sdpMid) => {
      // The addon does not give the media section's index, but there is only one.
      const signal = { kind: "candidate", candidate, sdpMid, sdpMLineIndex: 0 } as const;
      if (this.#unsent === undefined) this.#life.signal(signal);
      else this.#unsent.push(signal);
    });
    peer.onStateChange((state) => {
      // On an open link, `disconnected` means that the peer has closed. It can overtake that close.
      if (state === "failed" || (state === "disconnected" && this.#life.phase !== "open")) {
        this.#life.lost();
        this.#tearDown();
      } else if (state === "closed") {
        this.#onPeerClosed();
        this.#ended();
      }
    });
    peer.onDataChannel((channel) => {
      if (role === "answerer" && this.#channel === undefined) this.#use(channel);
      else channel.close();
    });
    return peer;
  }

  #use(channel: DataChannel): void {
    this.#channel = channel;
    channel.onMessage((data) => {
      if (typeof data === "string") {
        this.#life.end("Received a text frame instead of a binary frame");
      } else this.#life.received(data instanceof Uint8Array ? data : new Uint8Array(data));
    });
    channel.onBufferedAmountLow(() => {
      this.#life.drained();
      this.#watchBuffer();
    });
    channel.onError((error) => this.#life.end(`Channel failed: ${error}`));
    channel.onClosed(() => this.#onPeerClosed());
    channel.onOpen(() => this.#opened());
    if (channel.isOpen()) this.#opened();
  }

  /**
   * Verifies the same-machine hint, which cloned virtual machines get wrong. The next attempt omits
   * it.
   */
  #opened(): void {
    const remoteAddress = this.#isNear
      ? this.#peer?.getSelectedCandidatePair()?.remote.address
      : undefined;
    if (remoteAddress === undefined || isLocalAddress(remoteAddress)) return this.#life.opened();
    this.#life.end(`The peer is at ${remoteAddress}, not on this computer`);
  }

  /** Applies the peer's signals, and closes the link if one is invalid. */
  #applyAll(signals: () => readonly LinkSignal[]): void {
    try {
      for (const signal of signals()) this.#apply(signal);
    } catch (error) {
      this.#life.end(`Invalid signal from the peer: ${errorMessage(error)}`);
    }
  }

  #apply(signal: LinkSignal): void {
    if (signal.kind === "candidate") {
      if (this.#untried === undefined) {
        this.#peer?.addRemoteCandidate(signal.candidate, signal.sdpMid);
        return;
      }
      this.#untried.push(signal);
      this.#lead ??= setTimeout(() => this.#tryAddresses(), LEAD_MS);
      return;
    }
    if (signal.kind === "offer") this.#isNear = hasSameHostAttribute(signal.sdp);
    const peer = this.#peer ?? this.#connect();
    peer.setRemoteDescription(signal.sdp, signal.kind);
    const unsent = this.#unsent ?? [];
    this.#unsent = undefined;
    for (const candidate of unsent) this.#life.signal(candidate);
  }

  /** Tries the offerer's candidates if it has not reached us yet. */
  #tryAddresses(): void {
    const untried = this.#untried ?? [];
    this.#untried = undefined;
    if (this.#life.phase === "opening") this.#applyAll(() => untried);
  }

  /**
   * Sets the low-water mark for the next waiter, then checks again in case the buffer is already
   * below it.
   */
  #watchBuffer(): void {
    const level = this.#life.drainLevel;
    if (level === undefined || this.#life.phase !== "open") return;
    this.#channel?.setBufferedAmountLowThreshold(level);
    this.#life.drained();
  }

  /** The peer has closed, so there is no need to linger. */
  #onPeerClosed(): void {
    this.#life.end("The peer closed the connection");
    this.#tearDown();
  }

  #free(): void {
    if (this.#channel?.isOpen() !== true) return this.#tearDown();
    this.#linger = setTimeout(() => this.#tearDown(), LINGER_MS);
  }

  /** Runs only once, since a second time would be a use-after-free. */
  #tearDown(): void {
    if (this.#isTornDown) return;
    this.#isTornDown = true;
    clearTimeout(this.#linger);
    clearTimeout(this.#lead);
    this.#channel?.close();
    if (this.#peer === undefined) this.#ended();
    else this.#peer.close();
  }
}
