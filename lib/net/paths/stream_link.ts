/**
 * A path over an encrypted byte stream. Each frame is prefixed with its length, as 4 big-endian
 * bytes.
 */

import { errorMessage } from "../../base/error_message.ts";
import type { LinkId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import { readFully, writeFully } from "../../os/file_bytes.ts";
import { pause } from "../../os/pause.ts";
import type {
  Certificates,
  Link,
  LinkBackend,
  LinkInfo,
  LinkOptions,
  LinkPath,
} from "../link/lifecycle/link.ts";
import { LinkLifecycle } from "../link/lifecycle/link_lifecycle.ts";
import { isLocalAddress } from "../link/webrtc/host_address.ts";
import { FrameBuffers } from "./frame_buffers.ts";
import { readAhead } from "./read_ahead.ts";

/** Maximum frame size. Higher: more head-of-line blocking; lower: more calls per byte. */
const FRAME_BYTES_MAX = 256 * 1024;
const LENGTH_BYTES = 4;
/** How long a closing connection may take to flush. */
const LINGER_MS = SECOND_MS;

/** An established connection, with its certificates and route. */
export interface Stream {
  readonly connection: Pick<Deno.Conn, "read" | "write" | "close">;
  readonly certificates: Certificates;
  readonly path: LinkPath;
}

/** Closes a connection that may be closed already. */
export function closeConnection(connection: Pick<Deno.Conn, "close">): void {
  try {
    connection.close();
  } catch (error) {
    if (!(error instanceof Deno.errors.BadResource)) throw error;
  }
}

/** Wraps an open `stream` as a path, and takes ownership of it. */
export function backendOf(stream: Stream): LinkBackend {
  let isTaken = false;
  return {
    name: "tls",
    create: (options) => {
      isTaken = true;
      return new StreamLink(options, stream);
    },
    dispose: () => {
      if (!isTaken) closeConnection(stream.connection);
      return Promise.resolve();
    },
  };
}

/**
 * Classifies the route to a peer. A public address proves nothing, since whole universities use
 * them internally.
 */
export function routeTo(hostname: string): LinkPath {
  // A dual-stack port reports IPv4 addresses in mapped form.
  const address = hostname.replace(/^::ffff:(?=\d+\.)/i, "");
  const isPrivate = /^(10\.|192\.168\.|172\.(1[6-9]|2\d|3[01])\.|f[cd])/i.test(address);
  return isPrivate || isLocalAddress(address) ? "host" : "unknown";
}

class StreamLink implements Link {
  readonly backend = "tls";
  readonly frameBytesMax = FRAME_BYTES_MAX;
  readonly id: LinkId;
  readonly #stream: Stream;
  readonly #life: LinkLifecycle;
  #waiting: Uint8Array<ArrayBuffer>[] = [];
  readonly #buffers = new FrameBuffers(LENGTH_BYTES + FRAME_BYTES_MAX);
  readonly #readEnded = new AbortController();
  #bufferedBytes = 0;
  #isWriting = false;
  #linger: ReturnType<typeof setTimeout> | undefined;

  constructor({ id, handlers }: LinkOptions, stream: Stream) {
    this.id = id;
    this.#stream = stream;
    this.#life = new LinkLifecycle(handlers, {
      frameBytesMax: FRAME_BYTES_MAX,
      bufferedBytes: () => this.#bufferedBytes,
      free: () => this.#shutDown(),
    });
    // Deferred, because the owner cannot handle events before the constructor returns.
    queueMicrotask(() => {
      this.#life.opened();
      void this.#read().finally(() => this.#readEnded.abort());
    });
  }

  get bufferedBytes(): number {
    return this.#life.phase === "open" ? this.#bufferedBytes : 0;
  }

  certificates(): Certificates {
    return this.#stream.certificates;
  }

  accept(): void {}

  send(frame: Uint8Array): void {
    this.#life.sending(frame);
    const bytes = this.#buffers.take(LENGTH_BYTES + frame.length);
    new DataView(bytes.buffer).setUint32(0, frame.length);
    bytes.set(frame, LENGTH_BYTES);
    this.#waiting.push(bytes);
    this.#bufferedBytes += frame.length;
    if (!this.#isWriting) void this.#write();
  }

  drainedTo(bytes: number): Promise<void> {
    return this.#life.drainedTo(bytes);
  }

  info(): LinkInfo {
    return this.#life.info(this.#stream.path);
  }

  close(reason: string): void {
    this.#life.end(reason);
  }

  async #write(): Promise<void> {
    this.#isWriting = true;
    try {
      for (let next = this.#waiting.shift(); next !== undefined; next = this.#waiting.shift()) {
        await writeFully(this.#stream.connection, next);
        this.#bufferedBytes -= next.length - LENGTH_BYTES;
        this.#buffers.release(next);
        this.#life.drained();
      }
    } catch (error) {
      // The peer's last frame may say why it has closed the connection.
      await pause(LINGER_MS, this.#readEnded.signal);
      this.#life.end(`The connection was lost: ${errorMessage(error)}`);
      this.#close();
    }
    this.#isWriting = false;
    if (this.#life.phase === "closed") this.#close();
  }

  async #read(): Promise<void> {
    const connection = readAhead(this.#stream.connection);
    const length = new Uint8Array(LENGTH_BYTES);
    try {
      while (await readFully(connection, length) === LENGTH_BYTES) {
        const bytes = new DataView(length.buffer).getUint32(0);
        if (bytes === 0 || bytes > FRAME_BYTES_MAX) {
          return this.#life.end(
            `Invalid frame size: ${bytes} bytes (allowed: 1 to ${FRAME_BYTES_MAX})`,
          );
        }
        const frame = new Uint8Array(bytes);
        if (!await this.#fill(frame, connection)) break;
        this.#life.received(frame);
      }
      this.#life.end("The peer closed the connection");
    } catch (error) {
      this.#life.end(`The connection was lost: ${errorMessage(error)}`);
    }
  }

  /** Reads a frame, and reports its parts on the way. Returns false if the stream ends first. */
  async #fill(frame: Uint8Array, connection: Pick<Deno.Conn, "read">): Promise<boolean> {
    for (let filled = 0; filled < frame.length;) {
      const read = await connection.read(frame.subarray(filled));
      if (read === null) return false;
      filled += read;
      if (filled < frame.length) this.#life.receiving(read);
    }
    return true;
  }

  /** Flushes pending writes, then closes the connection. */
  #shutDown(): void {
    if (!this.#isWriting) return this.#close();
    this.#linger = setTimeout(() => this.#close(), LINGER_MS);
  }

  #close(): void {
    clearTimeout(this.#linger);
    closeConnection(this.#stream.connection);
  }
}
