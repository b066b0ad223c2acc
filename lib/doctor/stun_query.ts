/** Asks STUN servers for this computer's public address (RFC 8489). */

import { randomBytes } from "node:crypto";
import { createSocket } from "node:dgram";
import { SECOND_MS } from "../base/time.ts";
import { withinOr } from "../os/deadline.ts";

/** Retransmission interval, since datagrams can be lost. */
const RETRANSMIT_MS = 500;
/** Timeout for all responses. Higher: an offline server delays the result longer. */
const ANSWER_MS = 2 * SECOND_MS;
const HEADER_BYTES = 20;
const BINDING_REQUEST = 0x0001;
const BINDING_SUCCESS = 0x0101;
const MAGIC_COOKIE = 0x2112a442;
const XOR_MAPPED_ADDRESS = 0x0020;

/** A UDP endpoint. */
export interface UdpEndpoint {
  readonly host: string;
  readonly port: number;
}

/**
 * Sends a binding request to each server from one socket. Returns the mapped address that each
 * reports, or `undefined` if it does not respond or resolve. All servers must use the same address
 * family.
 */
export async function askStun(
  servers: readonly UdpEndpoint[],
): Promise<readonly (UdpEndpoint | undefined)[]> {
  const isVersion6 = servers.some(({ host }) => host.includes(":"));
  const socket = createSocket(isVersion6 ? "udp6" : "udp4");
  const requests = servers.map(bindingRequest);
  const answers = new Map<number, UdpEndpoint>();
  const done = Promise.withResolvers<void>();
  socket.on("message", (answer: Uint8Array) => {
    const asked = requests.findIndex((request) => isAnswer(answer, request));
    const seen = asked < 0 ? undefined : mappedAddress(answer);
    if (seen !== undefined) answers.set(asked, seen);
    if (answers.size === servers.length) done.resolve();
  });
  // A socket error, such as an unreachable network, is reported as missing responses.
  socket.on("error", () => {});
  const ask = () => {
    for (const [index, { host, port }] of servers.entries()) {
      const request = requests[index];
      if (request !== undefined && !answers.has(index)) {
        socket.send(request, port, host, () => {});
      }
    }
  };
  ask();
  const repeating = setInterval(ask, RETRANSMIT_MS);
  try {
    await withinOr(done.promise, ANSWER_MS, undefined);
    return servers.map((_server, index) => answers.get(index));
  } finally {
    clearInterval(repeating);
    socket.close();
  }
}

function bindingRequest(): Uint8Array {
  const bytes = new Uint8Array(HEADER_BYTES);
  const view = new DataView(bytes.buffer);
  view.setUint16(0, BINDING_REQUEST);
  view.setUint32(4, MAGIC_COOKIE);
  bytes.set(randomBytes(12), 8);
  return bytes;
}

/** A response echoes the request's magic cookie and transaction ID. */
function isAnswer(answer: Uint8Array, request: Uint8Array): boolean {
  return answer.length >= HEADER_BYTES && viewOf(answer).getUint16(0) === BINDING_SUCCESS &&
    request.subarray(4).every((byte, index) => answer[4 + index] === byte);
}

/**
 * Decodes XOR-MAPPED-ADDRESS (section 14.2). The XOR stops NATs from rewriting it in the payload.
 */
function mappedAddress(answer: Uint8Array): UdpEndpoint | undefined {
  const view = viewOf(answer);
  for (let at = HEADER_BYTES; at + 4 <= answer.length;) {
    const length = view.getUint16(at + 2);
    const value = answer.subarray(at + 4, at + 4 + length);
    if (view.getUint16(at) === XOR_MAPPED_ADDRESS && (length === 8 || length === 20)) {
      if (value.length < length) return undefined;
      const port = viewOf(value).getUint16(2) ^ (MAGIC_COOKIE >>> 16);
      const address = value.subarray(4).map((byte, index) => byte ^ (answer[4 + index] ?? 0));
      return { host: addressText(address), port };
    }
    // Attributes are padded to a multiple of four bytes.
    at += 4 + Math.ceil(length / 4) * 4;
  }
  return undefined;
}

function addressText(bytes: Uint8Array): string {
  if (bytes.length === 4) return bytes.join(".");
  const view = viewOf(bytes);
  const groups = Array.from({ length: 8 }, (_, group) => view.getUint16(group * 2).toString(16));
  // URL compresses zeros, as the system does for the addresses that this is compared with.
  return new URL(`http://[${groups.join(":")}]`).hostname.slice(1, -1);
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}
