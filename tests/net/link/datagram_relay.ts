/** Provides a UDP relay that forwards and inspects the datagrams of one link. */

import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import type { LinkSignal } from "../../../lib/protocol/signal/link_signal.ts";

/**
 * The DTLS 1.2 content type of a handshake, the offset of its message type, and the type of a
 * ClientHello.
 */
const HANDSHAKE = { type: 22, headerBytes: 13, clientHello: 1 } as const;

interface Place {
  readonly address: string;
  readonly port: number;
}

/** Each end sees the other at an address of the relay. */
export class DatagramRelay implements AsyncDisposable {
  readonly #address: string;
  /** The socket that represents each end to the other. */
  readonly #faces: readonly [Socket, Socket];
  readonly #ends: [Place | undefined, Place | undefined] = [undefined, undefined];
  /** The size in bytes of the largest datagram that each end has sent. */
  readonly largest: [number, number] = [0, 0];
  /** How many DTLS handshakes each end has started. */
  readonly hellos: [number, number] = [0, 0];
  /**
   * The end behind a stateful firewall, which drops incoming datagrams until that end has sent one.
   */
  readonly #walled: 0 | 1 | undefined;
  /** Decides for each datagram whether it is lost. */
  drops: () => boolean = () => false;

  private constructor(
    address: string,
    faces: readonly [Socket, Socket],
    walled: 0 | 1 | undefined,
  ) {
    this.#address = address;
    this.#faces = faces;
    this.#walled = walled;
    this.#carry(0, 1);
    this.#carry(1, 0);
  }

  /**
   * @param address The IPv4 address at which the ends see each other.
   * @param walled The end that is behind a firewall.
   */
  static async begin(address: string, walled?: 0 | 1): Promise<DatagramRelay> {
    const faces = [createSocket("udp4"), createSocket("udp4")] as const;
    for (const face of faces) {
      face.bind(0, address);
      await once(face, "listening");
    }
    return new DatagramRelay(address, faces, walled);
  }

  /**
   * Rewrites the first IPv4 candidate of `end` to point at the relay, and drops its other
   * candidates.
   */
  signalOf(end: 0 | 1, signal: LinkSignal): LinkSignal | undefined {
    if (signal.kind !== "candidate") return signal;
    const words = signal.candidate.split(" ");
    const [address = "", port = ""] = words.slice(4);
    if (!address.includes(".") || this.#ends[end] !== undefined) return undefined;
    this.#ends[end] = { address, port: Number(port) };
    words.splice(4, 2, this.#address, String(this.#faces[end].address().port));
    return { ...signal, candidate: words.join(" ") };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const face of this.#faces) {
      const closed = once(face, "close");
      face.close();
      await closed;
    }
  }

  /**
   * Forwards datagrams that arrive at `to`'s socket. They leave by `from`'s socket, so that their
   * source address matches its candidate.
   */
  #carry(from: 0 | 1, to: 0 | 1): void {
    this.#faces[to].on("message", (datagram) => {
      if (this.drops()) return;
      if (to === this.#walled && this.largest[to] === 0) return;
      this.largest[from] = Math.max(this.largest[from], datagram.length);
      const { type, headerBytes, clientHello } = HANDSHAKE;
      if (datagram[0] === type && datagram[headerBytes] === clientHello) this.hellos[from]++;
      const place = this.#ends[to];
      if (place !== undefined) this.#faces[from].send(datagram, place.port, place.address);
    });
  }
}
