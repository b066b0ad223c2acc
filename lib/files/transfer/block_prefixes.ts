/**
 * Keeps the beginning of the block that was arriving when a transfer ended. Without it, a line that
 * drops out before it has carried a whole block would never finish a file.
 *
 * Invariants:
 * 1. A prefix is not trusted. It enters a file only as part of a block that matches its digest.
 * 2. A prefix is deleted before its block is verified, so a wrong one costs a single attempt.
 * 3. Only the computer that sent a prefix can continue or replace it. No other learns its length,
 *    or can test a guess of its content.
 */

import { join } from "node:path";
import type { PeerId } from "../../base/id.ts";
import { readIfPresent } from "../../os/file_bytes.ts";
import { removeIfPresent } from "../../os/file_removal.ts";
import { namesInSync, unlessMissingSync } from "../../os/folder_content.ts";
import type { FileEntry, Manifest } from "../../protocol/job/manifest.ts";
import type { BlockRun } from "../../protocol/link/transfer_message.ts";
import { bindingIn } from "../../protocol/name/identity.ts";
import { bytesOfBlock } from "../core/block.ts";
import { type Piece, piecesAfter } from "../core/block_copies.ts";
import type { Block } from "./block_assembly.ts";
import { sha256OfText } from "./file_digest.ts";

const SUFFIX = ".prefix";
/** Hexadecimal digits that identify a sender's request. Lower: another sender can match them. */
const KEY_LENGTH = 24;

/** A file with the first bytes that were sent for a block. */
interface Prefix {
  readonly path: string;
  readonly bytes: number;
  /** The parts of the block that were requested then. */
  readonly pieces: readonly Piece[];
}

type BlockPlace = Pick<Block, "index" | "file" | "block">;

/** The prefixes of one transfer. */
export class BlockPrefixes {
  readonly #files: Manifest["files"];
  readonly #folder: string;
  readonly #sender: string;
  /** The prefixes that this transfer continues. */
  readonly #resumed = new Map<string, Prefix>();

  /** @param sender Is `undefined` if the link has closed, so that nothing will arrive. */
  constructor({ files }: Manifest, folder: string, sender: PeerId | undefined) {
    this.#files = files;
    this.#folder = folder;
    this.#sender = sender === undefined ? "" : bindingIn(sender);
  }

  /** Returns the requests without the bytes that earlier transfers have left. */
  shorten(runs: readonly BlockRun[]): BlockRun[] {
    const stored = this.#namesByDigest();
    return runs.flatMap((run) => {
      const file = this.#files[run.index];
      return file !== undefined && stored.has(file.sha256) ? this.#shortenRun(run, file) : run;
    });
  }

  /** Puts a block's prefix, if it has one, before its received bytes, and deletes it from the disk. */
  async prependTo(block: Block): Promise<Block> {
    const prefix = this.#resumed.get(placeKey(block));
    if (prefix === undefined) return block;
    this.#resumed.delete(placeKey(block));
    const bytes = new Uint8Array(prefix.bytes + block.bytes.length);
    await readIfPresent(prefix.path, 0, bytes.subarray(0, prefix.bytes));
    bytes.set(block.bytes, prefix.bytes);
    await removeIfPresent(prefix.path);
    return { ...block, bytes, pieces: prefix.pieces };
  }

  /**
   * Stores the bytes that have arrived of an unfinished block.
   *
   * @throws {Error} If the disk fails. The prefix is then deleted, since the disk may be full.
   */
  async keep(block: Block): Promise<void> {
    const earlier = this.#resumed.get(placeKey(block));
    const path = earlier?.path ?? this.#pathOf(block, block.pieces ?? wholeBlock(block));
    try {
      await Deno.writeFile(path, block.bytes, { append: earlier !== undefined });
    } catch (error) {
      await removeIfPresent(path);
      throw error;
    }
  }

  /** Deletes all prefixes of the transfer's files, from any sender. */
  async discard(): Promise<void> {
    const stored = this.#namesByDigest();
    const names = this.#files.flatMap(({ sha256 }) => stored.get(sha256) ?? []);
    for (const name of names) await removeIfPresent(join(this.#folder, name));
  }

  #namesByDigest(): Map<string | undefined, string[]> {
    const names = namesInSync(this.#folder).filter((name) => name.endsWith(SUFFIX));
    return Map.groupBy(names, (name) => name.split(".")[0]);
  }

  #shortenRun(run: BlockRun, file: FileEntry): BlockRun[] {
    const { index, first, count } = run;
    const runs: BlockRun[] = [];
    let next = first;
    for (let block = first; block < first + count; block++) {
      const place = { index, file, block };
      // A block with copies is requested whole once they have proved wrong, so that comes first.
      const prefix = this.#find(place, wholeBlock(place)) ??
        (run.pieces && this.#find(place, run.pieces));
      if (prefix === undefined) continue;
      this.#resumed.set(placeKey(place), prefix);
      if (next < block) runs.push({ index, first: next, count: block - next });
      const pieces = piecesAfter(prefix.pieces, prefix.bytes);
      runs.push({ index, first: block, count: 1, pieces });
      next = block + 1;
    }
    if (next < first + count) runs.push({ ...run, first: next, count: first + count - next });
    return runs;
  }

  #find(place: BlockPlace, pieces: readonly Piece[]): Prefix | undefined {
    const path = this.#pathOf(place, pieces);
    const info = unlessMissingSync(() => Deno.lstatSync(path));
    if (info === undefined) return undefined;
    // A file of one block ends with its last byte and has no digest message, so a byte must remain.
    const bytesMax = pieces.reduce((sum, [, bytes]) => sum + bytes, 0) - 1;
    return { path, bytes: Math.min(info.size, bytesMax), pieces };
  }

  #pathOf({ file, block }: BlockPlace, pieces: readonly Piece[]): string {
    const key = sha256OfText(JSON.stringify([this.#sender, block, pieces])).slice(0, KEY_LENGTH);
    return join(this.#folder, `${file.sha256}.${key}${SUFFIX}`);
  }
}

function placeKey({ index, block }: BlockPlace): string {
  return `${index} ${block}`;
}

function wholeBlock({ file, block }: BlockPlace): Piece[] {
  return [[0, bytesOfBlock(file.bytes, block)]];
}
