/** Hashes the bytes of a file as they pass, on another thread if the file is large. */

import { createHash } from "node:crypto";
import { crc32 } from "node:zlib";
import { setNewest } from "../../base/bounded_map.ts";
import { isSha256, type Sha256 } from "../../base/id.ts";
import type { StreamPart, StreamReply } from "./digest_thread.ts";
import { startDigestThread, THREADED_BYTES_MIN } from "./threaded_digest.ts";

/** Parts that may wait for the thread. Higher: more memory; lower: the thread runs out of work. */
const PARTS_MAX = 4;
const PART_BYTES = 1024 * 1024;
/** Files whose CRC-32 is remembered. Lower: copies of older files are hashed again. */
const REMEMBERED_MAX = 4_096;

/** The CRC-32 of each content that this process has hashed, oldest first. */
const crcs = new Map<Sha256, number>();

/** Returns the CRC-32 of the content with that SHA-256, if a {@linkcode StreamDigest} has seen it. */
export function knownCrc32(sha256: Sha256): number | undefined {
  return crcs.get(sha256);
}

/** The SHA-256 of one file. Await each call before the next. Disposing of it ends the thread. */
export class StreamDigest implements Disposable {
  readonly #isThreaded: boolean;
  readonly #hash = createHash("sha256");
  readonly #spare: ArrayBuffer[] = [];
  #crc = 0;
  /** Started by the first part, because a transfer holds a digest for each of its files. */
  #thread: Worker | undefined;
  #partsWaiting = 0;
  #hex: string | undefined;
  #failure: Error | undefined;
  #wake: () => void = () => {};

  /** @param bytes The expected size of the file. */
  constructor(bytes: number) {
    this.#isThreaded = bytes >= THREADED_BYTES_MIN;
  }

  /**
   * Adds the next part. The caller may reuse `bytes` once this resolves.
   *
   * @throws {Error} If the thread has ended.
   */
  async update(bytes: Uint8Array): Promise<void> {
    this.#crc = crc32(bytes, this.#crc);
    if (!this.#isThreaded) return void this.#hash.update(bytes);
    for (let at = 0; at < bytes.length; at += PART_BYTES) {
      await this.#until(() => this.#partsWaiting < PARTS_MAX);
      const part = bytes.subarray(at, at + PART_BYTES);
      const buffer = this.#spare.pop() ?? new ArrayBuffer(PART_BYTES);
      new Uint8Array(buffer).set(part);
      this.#partsWaiting++;
      this.#thread ??= this.#start();
      this.#thread.postMessage({ buffer, bytes: part.length } satisfies StreamPart, [buffer]);
    }
  }

  /**
   * Returns the digest of all parts.
   *
   * @throws {Error} If the thread has ended.
   */
  async end(): Promise<Sha256> {
    if (this.#thread === undefined) this.#hex = this.#hash.digest("hex");
    else this.#thread.postMessage(null satisfies StreamPart);
    await this.#until(() => this.#hex !== undefined);
    const sha256 = this.#hex ?? "";
    if (!isSha256(sha256)) throw new Error(`The digest ${sha256} is not 64 hexadecimal digits`);
    setNewest(crcs, sha256, this.#crc, REMEMBERED_MAX);
    return sha256;
  }

  [Symbol.dispose](): void {
    this.#thread?.terminate();
    this.#fail(new Error("The digest is no longer needed"));
  }

  #start(): Worker {
    return startDigestThread((reply: StreamReply) => {
      if (typeof reply === "string") this.#hex = reply;
      else {
        this.#spare.push(reply);
        this.#partsWaiting--;
      }
      this.#wake();
    }, (reason) => this.#fail(new Error(`Cannot hash the file: ${reason}`)));
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    this.#wake();
  }

  async #until(isReady: () => boolean): Promise<void> {
    while (this.#failure === undefined && !isReady()) {
      await new Promise<void>((resolve) => this.#wake = resolve);
    }
    if (this.#failure !== undefined) throw this.#failure;
  }
}
