/**
 * Encodes and decodes link frames. The first byte of a frame is its kind:
 *
 * 1. Message: one byte, which is 1 in the last fragment and 0 otherwise, then UTF-8 text.
 * 2. Data: a u32 stream and a u64 offset, both big-endian, then at least one byte.
 * 3. Sealed: another frame, encrypted (`sealed_frames.ts`).
 * 4. Bye: the sender's reason for closing, in UTF-8.
 * 5. Handshake: the key exchange that precedes all other frames (`handshake.ts`).
 * 6. Turn: one step of a path switch: 0 here, 1 last, 2 on (`path_set.ts`).
 * 7. Signal: a JSON description or candidate for a new WebRTC path (`path_renewal.ts`).
 */

import { LINK_MESSAGE_BYTES_MAX } from "../../base/limits.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import { type LinkSignal, linkSignalSchema } from "../../protocol/signal/link_signal.ts";

const MESSAGE = 1;
const DATA = 2;
const BYE = 4;
const TURN = 6;
const SIGNAL = 7;
/** The steps of a path switch, indexed by a turn frame's second byte. */
const TURNS = ["here", "last", "on"] as const;

const MESSAGE_HEADER_BYTES = 2;
const DATA_HEADER_BYTES = 13;
const BYE_HEADER_BYTES = 1;

/**
 * Maximum size of a close reason. Higher: a peer can fill our logs; lower: reasons are truncated.
 */
export const BYE_REASON_BYTES_MAX = 200;
/** Maximum size of one `sendData`. Higher: more is buffered at once; lower: more calls. */
export const DATA_BYTES_MAX = 1024 * 1024;

/** A reassembled message, or a piece of a data stream. */
export type Frame =
  | { readonly kind: "message"; readonly text: string }
  | {
    readonly kind: "data";
    readonly stream: number;
    readonly offset: number;
    /** A view into the received frame, not a copy. */
    readonly bytes: Uint8Array;
  };

/** A frame, or a sequence of frames, that violates the protocol. */
export class FrameError extends Error {
  override readonly name = "FrameError";
}

/**
 * Splits a message into frames.
 *
 * @throws {RangeError} If the message is larger than `LINK_MESSAGE_BYTES_MAX`.
 */
export function encodeMessage(text: string, frameBytesMax: number): Uint8Array[] {
  const bytes = new TextEncoder().encode(text);
  if (bytes.length > LINK_MESSAGE_BYTES_MAX) {
    throw new RangeError(
      `The message is too large: ${bytes.length} bytes (maximum ${LINK_MESSAGE_BYTES_MAX})`,
    );
  }
  const partBytes = payloadBytes(frameBytesMax, MESSAGE_HEADER_BYTES);
  const frames: Uint8Array[] = [];
  let start = 0;
  do {
    const part = bytes.subarray(start, start + partBytes);
    start += partBytes;
    const frame = new Uint8Array(MESSAGE_HEADER_BYTES + part.length);
    frame[0] = MESSAGE;
    frame[1] = start >= bytes.length ? 1 : 0;
    frame.set(part, MESSAGE_HEADER_BYTES);
    frames.push(frame);
  } while (start < bytes.length);
  return frames;
}

/**
 * Yields the frames that carry `bytes` at `offset` of `stream`, or none for no bytes. Each is a
 * view of `buffer`, valid until the next is requested: a large file has millions of frames, and
 * allocating each costs more than hashing it.
 *
 * @param stream An integer below 2^32.
 * @param offset In bytes. The end of the data must be a safe integer too.
 * @param buffer As long as the link's largest frame.
 * @throws {RangeError} If a number is out of range, or the data exceeds `DATA_BYTES_MAX`.
 */
export function encodeData(
  stream: number,
  offset: number,
  bytes: Uint8Array,
  buffer: Uint8Array,
): Iterable<Uint8Array> {
  if (!Number.isInteger(stream) || stream < 0 || stream > 0xffff_ffff) {
    throw new RangeError(`The stream number must be 0 to 2^32 - 1, not ${stream}`);
  }
  if (offset < 0 || !Number.isSafeInteger(offset) || !Number.isSafeInteger(offset + bytes.length)) {
    throw new RangeError(`The offset must be 0 to 2^53 - 1, not ${offset}`);
  }
  if (bytes.length > DATA_BYTES_MAX) {
    throw new RangeError(
      `The data is too large: ${bytes.length} bytes (maximum ${DATA_BYTES_MAX})`,
    );
  }
  const partBytes = dataBytesIn(buffer.length);
  return dataFrames(stream, offset, bytes, { buffer, partBytes });
}

function* dataFrames(
  stream: number,
  offset: number,
  bytes: Uint8Array,
  { buffer, partBytes }: { readonly buffer: Uint8Array; readonly partBytes: number },
): Generator<Uint8Array> {
  const view = new DataView(buffer.buffer, buffer.byteOffset);
  for (let start = 0; start < bytes.length; start += partBytes) {
    const part = bytes.subarray(start, start + partBytes);
    view.setUint8(0, DATA);
    view.setUint32(1, stream);
    view.setBigUint64(5, BigInt(offset + start));
    buffer.set(part, DATA_HEADER_BYTES);
    yield buffer.subarray(0, DATA_HEADER_BYTES + part.length);
  }
}

/** Returns the payload size of a full data frame. */
export function dataBytesIn(frameBytesMax: number): number {
  return payloadBytes(frameBytesMax, DATA_HEADER_BYTES);
}

/** Encodes the frame that closes a link, truncating a long reason. */
export function encodeBye(reason: string): Uint8Array {
  const frame = new Uint8Array(BYE_HEADER_BYTES + BYE_REASON_BYTES_MAX);
  frame[0] = BYE;
  // `encodeInto` stops before a character that does not fit.
  const { written } = new TextEncoder().encodeInto(reason, frame.subarray(BYE_HEADER_BYTES));
  return frame.subarray(0, BYE_HEADER_BYTES + written);
}

/** One step of switching a link to another path. */
export type Turn = typeof TURNS[number];

export function encodeTurn(turn: Turn): Uint8Array {
  return Uint8Array.of(TURN, TURNS.indexOf(turn));
}

/**
 * Decodes a turn frame. Returns `undefined` for any other kind.
 *
 * @throws {FrameError} If the step is unknown.
 */
export function decodeTurn(frame: Uint8Array): Turn | undefined {
  if (frame[0] !== TURN) return undefined;
  const turn = TURNS[frame[1] ?? TURNS.length];
  if (turn === undefined) throw new FrameError(`The turn must be 0 to 2, not ${frame[1]}`);
  return turn;
}

/** Encodes a WebRTC signal to send over an open link. */
export function encodeSignal(signal: LinkSignal): Uint8Array {
  const text = new TextEncoder().encode(JSON.stringify(signal));
  const frame = new Uint8Array(1 + text.length);
  frame[0] = SIGNAL;
  frame.set(text, 1);
  return frame;
}

/**
 * Decodes a signal frame. Returns `undefined` for any other kind.
 *
 * @throws {FrameError} If the signal is invalid.
 */
export function decodeSignal(frame: Uint8Array): LinkSignal | undefined {
  if (frame[0] !== SIGNAL) return undefined;
  const signal = decodeJson(decodeUtf8(frame.subarray(1)), linkSignalSchema);
  if (!signal.ok) throw new FrameError(`Invalid WebRTC signal: ${signal.reason}`);
  return signal.value;
}

/** Whether these bytes are the frame that closes a link. */
export function isBye(bytes: Uint8Array): boolean {
  return bytes[0] === BYE;
}

/**
 * Reassembles the frames of one link, in arrival order. After a {@linkcode FrameError} the link
 * must be closed.
 */
export class FrameReader {
  readonly #messageBytesMax: number;
  /** The incomplete message, in one buffer, since each fragment may be a single byte. */
  #partial = new Uint8Array(0);
  #partialBytes = 0;

  /** @param messageBytesMax The largest message to accept. */
  constructor(messageBytesMax: number = LINK_MESSAGE_BYTES_MAX) {
    this.#messageBytesMax = messageBytesMax;
  }

  /**
   * Decodes one frame. Returns `undefined` if more fragments must follow.
   *
   * @throws {FrameError} If the frame is malformed or its message is too large.
   */
  read(bytes: Uint8Array): Frame | undefined {
    switch (bytes[0]) {
      case MESSAGE:
        return this.#readFragment(bytes);
      case DATA:
        return readData(bytes);
      default:
        throw new FrameError(
          bytes.length === 0 ? "The frame is empty" : `Unknown frame kind ${bytes[0]}`,
        );
    }
  }

  #readFragment(bytes: Uint8Array): Frame | undefined {
    const mark = bytes[1];
    if (mark !== 0 && mark !== 1) {
      throw new FrameError(`Invalid fragment marker: ${mark ?? "missing"}`);
    }
    const part = bytes.subarray(MESSAGE_HEADER_BYTES);
    if (mark === 0 && part.length === 0) {
      throw new FrameError("The fragment is empty");
    }
    const length = this.#partialBytes + part.length;
    if (length > this.#messageBytesMax) {
      throw new FrameError(`The message is larger than ${this.#messageBytesMax} bytes`);
    }
    if (mark === 1 && this.#partialBytes === 0) return { kind: "message", text: decodeUtf8(part) };
    if (length > this.#partial.length) {
      const larger = new Uint8Array(Math.min(2 * length, this.#messageBytesMax));
      larger.set(this.#partial);
      this.#partial = larger;
    }
    this.#partial.set(part, this.#partialBytes);
    this.#partialBytes = length;
    if (mark === 0) return undefined;
    const text = decodeUtf8(this.#partial.subarray(0, length));
    this.#partial = new Uint8Array(0);
    this.#partialBytes = 0;
    return { kind: "message", text };
  }
}

function readData(bytes: Uint8Array): Frame {
  if (bytes.length <= DATA_HEADER_BYTES) {
    throw new FrameError(
      `The data frame is too short: ${bytes.length} bytes with a ${DATA_HEADER_BYTES}-byte header`,
    );
  }
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const offset = Number(view.getBigUint64(5));
  const data = bytes.subarray(DATA_HEADER_BYTES);
  if (!Number.isSafeInteger(offset) || !Number.isSafeInteger(offset + data.length)) {
    throw new FrameError("The offset must be below 2^53");
  }
  return { kind: "data", stream: view.getUint32(1), offset, bytes: data };
}

/**
 * Decodes the peer's reason for closing the link.
 *
 * @throws {FrameError} If the reason is too long or not UTF-8.
 */
export function decodeBye(bytes: Uint8Array): string {
  if (bytes.length > BYE_HEADER_BYTES + BYE_REASON_BYTES_MAX) {
    throw new FrameError(`The close reason is longer than ${BYE_REASON_BYTES_MAX} bytes`);
  }
  // Control characters would let a peer forge lines in our log.
  return decodeUtf8(bytes.subarray(BYE_HEADER_BYTES)).replace(/\p{C}+/gu, " ");
}

const UTF8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

function decodeUtf8(bytes: Uint8Array): string {
  try {
    return UTF8.decode(bytes);
  } catch (cause) {
    throw new FrameError("The text is not valid UTF-8", { cause });
  }
}

function payloadBytes(frameBytesMax: number, headerBytes: number): number {
  if (!Number.isInteger(frameBytesMax) || frameBytesMax <= headerBytes) {
    throw new RangeError(
      `The frame size must be more than ${headerBytes} bytes, not ${frameBytesMax}`,
    );
  }
  return frameBytesMax - headerBytes;
}
