/**
 * Filters the datagrams of an open werift link, so that unauthenticated alerts, handshakes and STUN
 * requests never reach werift, and a stranger's data costs no decryption. This file parses DTLS 1.2
 * records (RFC 6347, 4.1) and uses werift's fields without importing it. It would drop DTLS 1.3
 * records, so that version must stay turned off.
 */

import type { Buffer } from "node:buffer";
import { exceedsReassemblyLimit } from "./reassembly_queue.ts";
import { hasPassword, isStunRequest } from "./stun_request.ts";

const HEADER = { bytes: 13, epochAt: 3, lengthAt: 11 } as const;
const APPLICATION_DATA = 23;
/** The range of first bytes that marks DTLS on a multiplexed port (RFC 7983, 7). */
const DTLS = { first: 20, last: 63 } as const;

type Address = [host: string, port: number];

/** A socket that receives datagrams. */
interface Source {
  onData(datagram: Buffer, from: Address, ...context: unknown[]): void;
}

/** An ICE candidate pair that has been checked. */
interface Pair {
  readonly remoteAddr: Readonly<Address>;
  /** Only a peer with the link's ICE password can respond. */
  readonly responsesReceived: number;
}

/** The fields of werift's `RTCPeerConnection` that are used here. */
export interface Connection {
  readonly dtlsTransports: readonly {
    readonly dtls?: { readonly transport: { readonly socket: Source } };
    readonly iceTransport: {
      readonly connection: { readonly checkList: readonly Pair[]; readonly localPassword: string };
    };
  }[];
  readonly sctpTransport?: { readonly sctp: object } | undefined;
}

/**
 * Restricts an open link to application data from its peer. Both sides have exchanged data by now,
 * so no handshake record is outstanding.
 *
 * @param overrun Called if the peer sends too many incomplete messages.
 */
export function takeDataOnly(peer: Connection, overrun: () => void): void {
  for (const { dtls, iceTransport: { connection } } of peer.dtlsTransports) {
    // Accept any checked pair: each side nominates one, and they may differ.
    const isPeer = ([host, port]: Address) =>
      connection.checkList.some(({ remoteAddr, responsesReceived }) =>
        responsesReceived > 0 && remoteAddr[0] === host && remoteAddr[1] === port
      );
    for (const socket of socketsOf(connection)) {
      filter(
        socket,
        (datagram, from) =>
          isForDtls(datagram)
            ? isPeer(from)
            : !isStunRequest(datagram) || hasPassword(datagram, connection.localPassword),
      );
    }
    if (dtls === undefined) continue;
    filter(dtls.transport.socket, (datagram) => {
      const sctp = peer.sctpTransport?.sctp;
      const isOverrun = sctp !== undefined && exceedsReassemblyLimit(sctp);
      if (isOverrun) overrun();
      return !isOverrun && carriesData(datagram);
    });
  }
}

/**
 * Whether every record of a datagram is marked as encrypted application data, which werift
 * authenticates.
 */
export function carriesData(datagram: Uint8Array): boolean {
  const view = new DataView(datagram.buffer, datagram.byteOffset, datagram.length);
  let start = 0;
  while (start + HEADER.bytes <= datagram.length) {
    const isEncrypted = view.getUint16(start + HEADER.epochAt) > 0;
    if (view.getUint8(start) !== APPLICATION_DATA || !isEncrypted) return false;
    start += HEADER.bytes + view.getUint16(start + HEADER.lengthAt);
  }
  return start > 0 && start === datagram.length;
}

function filter(source: Source, passes: (datagram: Uint8Array, from: Address) => boolean): void {
  const deliver = source.onData;
  source.onData = (datagram, from, ...context) => {
    if (passes(datagram, from)) deliver(datagram, from, ...context);
  };
}

function isForDtls([first = 0]: Uint8Array): boolean {
  return first >= DTLS.first && first <= DTLS.last;
}

/**
 * Returns a link's UDP sockets. TURN needs no filter, since it admits only addresses that we
 * contacted.
 */
function socketsOf(connection: object): readonly Source[] {
  const protocols: readonly { readonly type: string; readonly transport: Source }[] = Reflect.get(
    connection,
    "protocols",
  );
  return protocols.flatMap(({ type, transport }) => type === "stun" ? [transport] : []);
}
