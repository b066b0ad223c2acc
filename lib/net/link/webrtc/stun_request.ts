/**
 * Authenticates STUN requests with the link's ICE password (RFC 8489), so that a stranger cannot
 * end a werift link by signaling a role conflict.
 */

import { Buffer } from "node:buffer";
import { createHmac, timingSafeEqual } from "node:crypto";

const HEADER_BYTES = 20;
const ATTRIBUTE_HEADER_BYTES = 4;
const MAGIC_COOKIE = 0x2112a442;
/** The class bits of a message type, which are zero in a request (section 5). */
const CLASS_BITS = 0x0110;
const MESSAGE_INTEGRITY = { type: 0x0008, bytes: 20 } as const;

export function isStunRequest(datagram: Uint8Array): boolean {
  if (datagram.length < HEADER_BYTES) return false;
  const view = viewOf(datagram);
  return (view.getUint16(0) & (CLASS_BITS | 0xc000)) === 0 && view.getUint32(4) === MAGIC_COOKIE;
}

/** Verifies the request's MESSAGE-INTEGRITY attribute with `password` (section 14.5). */
export function hasPassword(request: Uint8Array, password: string): boolean {
  const view = viewOf(request);
  let at = HEADER_BYTES;
  while (at + ATTRIBUTE_HEADER_BYTES <= request.length) {
    const type = view.getUint16(at);
    const bytes = view.getUint16(at + 2);
    const value = request.subarray(
      at + ATTRIBUTE_HEADER_BYTES,
      at + ATTRIBUTE_HEADER_BYTES + bytes,
    );
    if (type === MESSAGE_INTEGRITY.type) {
      return value.length === MESSAGE_INTEGRITY.bytes &&
        timingSafeEqual(value, digestOf(request.subarray(0, at), password));
    }
    // Attributes are aligned to four bytes.
    at += ATTRIBUTE_HEADER_BYTES + Math.ceil(bytes / 4) * 4;
  }
  return false;
}

/**
 * Computes the HMAC of the bytes before the attribute, with the length field set as if the message
 * ended with it.
 */
function digestOf(before: Uint8Array, password: string): Uint8Array {
  const signed = Buffer.from(before);
  const bytes = before.length + ATTRIBUTE_HEADER_BYTES + MESSAGE_INTEGRITY.bytes - HEADER_BYTES;
  signed.writeUInt16BE(bytes, 2);
  return createHmac("sha1", password).update(signed).digest();
}

function viewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, length);
}
