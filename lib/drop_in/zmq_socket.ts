/**
 * A minimal ZeroMQ PUB or SUB client for short texts on loopback (ZMTP 3.0, NULL mechanism). The
 * `zeromq` package would add a native addon to every binary.
 */

import { Buffer } from "node:buffer";
import { connect, type Socket } from "node:net";

const GREETING_BYTES = 64;
const LONG = 0b010;
const COMMAND = 0b100;
const SUBSCRIBE_TO_ALL = "\x01";
/** Buffer limit in each direction, which bounds the memory that a stuck peer can cost. */
const BUFFER_BYTES_MAX = 1024 ** 2;

/** The callbacks of a socket. */
export interface ZmqListener {
  message?(text: string): void;
  /** Called when the connection has failed for good. */
  failed(error: Error): void;
}

/** A single connection, without reconnects. */
export class ZmqSocket implements Disposable {
  readonly #socket: Socket;
  #unread = Buffer.alloc(0);
  #isGreeted = false;
  /** Messages queued until the peer's READY, because libzmq disconnects on earlier ones. */
  #early: Buffer | undefined = Buffer.alloc(0);

  constructor(type: "PUB" | "SUB", port: number, listener: ZmqListener) {
    this.#socket = connect(port, "127.0.0.1")
      .on("error", listener.failed)
      .on("data", (bytes: Buffer) => this.#read(bytes, listener));
    const greeting = Buffer.alloc(GREETING_BYTES);
    greeting.write("\xff\0\0\0\0\0\0\0\0\x7f\x03\0NULL", "latin1");
    this.#socket.write(greeting);
    this.#socket.write(frameOf(COMMAND, `\x05READY\x0bSocket-Type\0\0\0\x03${type}`));
    if (type === "SUB") this.send(SUBSCRIBE_TO_ALL);
  }

  /** Sends `text`. As in ZeroMQ, it is dropped if the peer is gone or too slow. */
  send(text: string): void {
    const waiting = this.#early?.length ?? this.#socket.writableLength;
    if (!this.#socket.writable || waiting > BUFFER_BYTES_MAX) return;
    if (this.#early === undefined) this.#socket.write(frameOf(0, text));
    else this.#early = Buffer.concat([this.#early, frameOf(0, text)]);
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }

  #read(bytes: Buffer, listener: ZmqListener): void {
    this.#unread = Buffer.concat([this.#unread, bytes]);
    if (!this.#isGreeted) {
      if (this.#unread.length < GREETING_BYTES) return;
      this.#unread = this.#unread.subarray(GREETING_BYTES);
      this.#isGreeted = true;
    }
    for (let frame; (frame = firstFrame(this.#unread)) !== undefined;) {
      this.#unread = this.#unread.subarray(frame.end);
      if (this.#early !== undefined) this.#socket.write(this.#early);
      this.#early = undefined;
      if (!frame.isCommand) listener.message?.(frame.text);
    }
    if (this.#unread.length > BUFFER_BYTES_MAX) {
      this.#socket.destroy(new Error(`A ZeroMQ message is larger than ${BUFFER_BYTES_MAX} bytes`));
    }
  }
}

function frameOf(flags: number, text: string): Buffer {
  const body = Buffer.from(text);
  const head = Buffer.alloc(9, flags | LONG);
  head.writeBigUInt64BE(BigInt(body.length), 1);
  return Buffer.concat([head, body]);
}

/** Parses the first frame, or returns undefined if it is incomplete. */
function firstFrame(bytes: Buffer) {
  const [flags = 0, shortLength = 0] = bytes;
  const start = flags & LONG ? 9 : 2;
  if (bytes.length < start) return undefined;
  const end = start + (flags & LONG ? Number(bytes.readBigUInt64BE(1)) : shortLength);
  if (bytes.length < end) return undefined;
  return { isCommand: (flags & COMMAND) !== 0, text: bytes.toString("utf8", start, end), end };
}
