/**
 * Parses HDF5 object headers (HDF5 File Format Specification, IV.A) to detect data in other files.
 * `h5wasm` does not report that, and reads whichever file is named.
 */

import { readAtSync } from "../../../os/file_bytes.ts";
import { damaged, numberAt, startsWith } from "./hdf5_number.ts";
import { countNames } from "./name_index.ts";
import { hdf5Start, SIGNATURE_BYTES } from "./signature.ts";

/** Header message types. */
const DATA_LAYOUT = 0x08;
const EXTERNAL_DATA_FILES = 0x07;
const CONTINUATION = 0x10;
/**
 * New-style groups have link info, and a link message per name while they are small. Old-style
 * groups have a symbol table.
 */
const LINK_INFO = 0x02;
const LINK = 0x06;
const SYMBOL_TABLE = 0x11;
/**
 * The layout class of virtual datasets, whose data is in other datasets, possibly in other files.
 */
const VIRTUAL = 3;
/** Maximum size of a header's prefix, before its first message. */
const PREFIX_BYTES = 64;
const CHECKSUM_BYTES = 4;
/**
 * Maximum size of a message block. SLEAP's have about 60 kB. Higher: untrusted labels use more
 * memory.
 */
const BLOCK_BYTES_MAX = 16 * 1024 ** 2;
const V2_SIGNATURE = "OHDR";
const V2_CONTINUATION_SIGNATURE = "OCHK";

export interface ObjectInfo {
  readonly isGroup: boolean;
  /** The number of names in a new-style group, the only kind that can hide some. */
  readonly names: number | undefined;
  /** How it refers to data in other files, if it does. */
  readonly foreignData: "external storage" | "a virtual dataset" | undefined;
}

/** A block of messages at the file address `at`. */
interface Block {
  readonly at: number;
  readonly bytes: number;
}

/** The format of one header's messages. */
interface MessageFormat {
  readonly isV2: boolean;
  /** The size of each message's header. */
  readonly headBytes: number;
}

export class ObjectHeaders implements Disposable {
  readonly #file: Deno.FsFile;
  readonly #size: number;
  /** The base address. */
  readonly #start: number;
  /** The sizes of an address and of a length. */
  readonly #offsetBytes: number;
  readonly #lengthBytes: number;
  /** A read budget. Valid headers do not overlap, so exceeding the file's size means a cycle. */
  #bytesLeft: number;

  /** @throws {Error} If the file at `path` is not HDF5. */
  constructor(path: string) {
    this.#file = Deno.openSync(path);
    try {
      const start = hdf5Start(this.#file);
      if (start === undefined) throw new Error(`${path} is not an HDF5 file`);
      const superblock = readAtSync(this.#file, start, SIGNATURE_BYTES);
      const sizesAt = numberAt(superblock, 8, 1) < 2 ? 13 : 9;
      this.#start = start;
      this.#offsetBytes = numberAt(superblock, sizesAt, 1);
      this.#lengthBytes = numberAt(superblock, sizesAt + 1, 1);
      this.#bytesLeft = this.#size = this.#file.statSync().size;
    } catch (error) {
      this.#file.close();
      throw error;
    }
  }

  [Symbol.dispose](): void {
    this.#file.close();
  }

  /**
   * Parses the object header at `address`.
   *
   * @throws {Error} If the header is invalid.
   */
  inspect(address: number): ObjectInfo {
    const { manner: format, first } = this.#begin(address);
    const blocks = [first];
    let isOldGroup = false;
    let indexed: number | undefined;
    let links = 0;
    let foreignData: ObjectInfo["foreignData"];
    for (let block = blocks.pop(); block !== undefined; block = blocks.pop()) {
      const bytes = this.#read(block);
      for (let at = 0; at + format.headBytes <= bytes.length;) {
        const type = numberAt(bytes, at, format.isV2 ? 1 : 2);
        const body = at + format.headBytes;
        if (type === SYMBOL_TABLE) isOldGroup = true;
        // Sum over all such messages, since HDF5 uses only one of them.
        if (type === LINK_INFO) indexed = (indexed ?? 0) + this.#countIndexed(bytes, body);
        if (type === LINK) links++;
        if (type === EXTERNAL_DATA_FILES) foreignData = "external storage";
        if (type === DATA_LAYOUT && isVirtual(bytes, body)) foreignData = "a virtual dataset";
        if (type === CONTINUATION) blocks.push(this.#continued(bytes, body, format));
        at = body + numberAt(bytes, at + (format.isV2 ? 1 : 2), 2);
      }
    }
    const names = indexed === undefined ? undefined : indexed + links;
    return { isGroup: isOldGroup || names !== undefined, names, foreignData };
  }

  /** Counts the names in the index of the link info message at `at`. */
  #countIndexed(bytes: Uint8Array, at: number): number {
    const offsetBytes = this.#offsetBytes;
    const tracksOrder = (numberAt(bytes, at + 1, 1) & 1) === 1;
    const indexAt = at + 2 + (tracksOrder ? 8 : 0) + offsetBytes;
    const isNowhere = bytes.subarray(indexAt, indexAt + offsetBytes).every((byte) => byte === 0xff);
    if (isNowhere) return 0;
    const sizes = { offsetBytes, lengthBytes: this.#lengthBytes };
    return countNames((place) => this.#read(place), numberAt(bytes, indexAt, offsetBytes), sizes);
  }

  #begin(address: number): { readonly manner: MessageFormat; readonly first: Block } {
    const prefix = readAtSync(this.#file, this.#start + address, PREFIX_BYTES, this.#size);
    if (startsWith(prefix, V2_SIGNATURE)) {
      const flags = numberAt(prefix, 5, 1);
      const sizeAt = 6 + (flags & 0x20 ? 16 : 0) + (flags & 0x10 ? 4 : 0);
      const sizeBytes = 1 << (flags & 3);
      const bytes = numberAt(prefix, sizeAt, sizeBytes);
      return {
        // Each message may carry its creation order.
        manner: { isV2: true, headBytes: flags & 0x04 ? 6 : 4 },
        first: { at: address + sizeAt + sizeBytes, bytes },
      };
    }
    if (numberAt(prefix, 0, 1) !== 1) throw damaged("missing object header");
    return {
      manner: { isV2: false, headBytes: 8 },
      first: { at: address + 16, bytes: numberAt(prefix, 8, 4) },
    };
  }

  /** Returns the block that the continuation message at `at` points to. */
  #continued(bytes: Uint8Array, at: number, { isV2 }: MessageFormat): Block {
    const address = numberAt(bytes, at, this.#offsetBytes);
    const length = numberAt(bytes, at + this.#offsetBytes, this.#lengthBytes);
    if (!isV2) return { at: address, bytes: length };
    const signature = readAtSync(
      this.#file,
      this.#start + address,
      V2_CONTINUATION_SIGNATURE.length,
      this.#size,
    );
    if (!startsWith(signature, V2_CONTINUATION_SIGNATURE)) {
      throw damaged("incomplete header");
    }
    const around = signature.length + CHECKSUM_BYTES;
    return { at: address + signature.length, bytes: Math.max(0, length - around) };
  }

  #read({ at, bytes }: Block): Uint8Array {
    this.#bytesLeft -= bytes;
    if (this.#bytesLeft < 0 || bytes > BLOCK_BYTES_MAX) throw damaged("header too long");
    const read = readAtSync(this.#file, this.#start + at, bytes, this.#size);
    if (read.length === bytes) return read;
    throw damaged("header extends past the end of the file");
  }
}

/** Whether the layout message at `at` is that of a virtual dataset, which version 4 introduced. */
function isVirtual(bytes: Uint8Array, at: number): boolean {
  return numberAt(bytes, at, 1) >= 3 && numberAt(bytes, at + 1, 1) === VIRTUAL;
}
