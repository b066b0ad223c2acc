/** Encodes a server's WebSocket text frames (RFC 6455, section 5.2). */

import { Buffer } from "node:buffer";

/** The first byte: FIN, and the opcode for text. */
const FINAL_TEXT = 0x81;
/** Values of the second byte that announce a length of two bytes, or of eight. */
const LENGTH_16 = 126;
const LENGTH_64 = 127;

/**
 * Returns the frame for `text` with one character per byte, to be written as `latin1`. `ws` writes
 * the header and the payload as two chunks, which takes nearly twice the CPU time of one string.
 */
export function textFrame(text: string): string {
  const isAscii = Buffer.byteLength(text) === text.length;
  const payload = isAscii ? text : Buffer.from(text).toString("latin1");
  const { length } = payload;
  if (length < LENGTH_16) return String.fromCharCode(FINAL_TEXT, length) + payload;
  const low = String.fromCharCode(length >>> 8 & 0xff, length & 0xff);
  if (length <= 0xffff) return String.fromCharCode(FINAL_TEXT, LENGTH_16) + low + payload;
  const high = String.fromCharCode(0, 0, 0, 0, length >>> 24, length >>> 16 & 0xff);
  return String.fromCharCode(FINAL_TEXT, LENGTH_64) + high + low + payload;
}
