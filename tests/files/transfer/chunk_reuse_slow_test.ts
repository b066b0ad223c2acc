/** Tests that resending an edited file transfers only the changes, and never keeps wrong bytes. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { BLOCK_BYTES } from "../../../lib/files/core/block.ts";
import { FileCache } from "../../../lib/files/transfer/file_cache.ts";
import { describeFolder } from "../../../lib/files/transfer/file_digest.ts";
import type { Manifest } from "../../../lib/protocol/job/manifest.ts";
import type { Chunk } from "../../../lib/protocol/link/transfer_message.ts";
import { withFolder } from "../../support/condition.ts";
import {
  begin,
  type Beginning,
  names,
  noise,
  outcome,
  repeatTransfer,
  type Transfer,
  write,
} from "./transfer_scene.ts";

const BYTES = 4 * BLOCK_BYTES;
/** An upper bound on the cost of an edit: its own bytes and two chunks. */
const EDIT_BYTES = 600_000;

/** A cached package, and a revision with bytes inserted in its middle. */
interface Scene {
  readonly folder: string;
  readonly cache: FileCache;
  /** The cached file's path. */
  readonly cached: string;
  readonly manifest: Manifest;
  /** Sends the revision. */
  send(beginning?: Partial<Beginning>): Promise<Transfer>;
}

function revised(): Uint8Array {
  const bytes = noise(BYTES);
  const middle = BYTES / 2 + 12_345;
  const revised = new Uint8Array(BYTES + 5_000);
  revised.set(bytes.subarray(0, middle));
  revised.set(noise(5_000, 7), middle);
  revised.set(bytes.subarray(middle), middle + 5_000);
  return revised;
}

async function withRevision(name: string, use: (scene: Scene) => Promise<void>): Promise<void> {
  await withFolder(async (folder) => {
    const old = join(folder, "old");
    const from = join(folder, "from");
    await write(old, { [name]: noise(BYTES) });
    await write(from, { [name]: revised() });
    const cache = new FileCache(join(folder, "cache"), 1e9);
    const earlier = await describeFolder(old);
    const receive = { cache };
    const first = await begin(earlier, { from: old, to: join(folder, "first"), receive });
    deepEqual(await outcome(first), ["done", "done"]);
    equal(first.arrived(), BYTES);
    const manifest = await describeFolder(from);
    const cached = join(folder, "cache", earlier.files[0]?.sha256 ?? "");
    await use({
      folder,
      cache,
      cached,
      manifest,
      send: (beginning) => begin(manifest, { from, to: join(folder, "to"), receive, ...beginning }),
    });
  });
}

/** Asserts that the transfer succeeds and the file is intact. Returns the bytes received. */
async function arrives({ folder, manifest }: Scene, transfer: Transfer): Promise<number> {
  deepEqual(await outcome(transfer), ["done", "done"]);
  deepEqual(await describeFolder(join(folder, "to", "files")), manifest);
  deepEqual(await names(join(folder, "to", "parts")), []);
  return transfer.arrived();
}

Deno.test("reuse: only the inserted part of an edited package is sent", () =>
  withRevision("v.pkg.slp", async (scene) => {
    const told: number[][] = [];
    const send = { progress: (...progress: number[]) => void told.push(progress) };
    const arrived = await arrives(scene, await scene.send({ send }));
    ok(arrived >= 5_000 && arrived < EDIT_BYTES, `${arrived} bytes`);
    deepEqual(told.at(-1), [arrived, arrived, BYTES + 5_000 - arrived]);
  }));

const whole: [string, string, Partial<Beginning>][] = [
  ["no chunks are searched if the cache is bypassed", "v.pkg.slp", { receive: {} }],
  ["a video is sent as it is", "v.mp4", {}],
];
for (const [what, name, beginning] of whole) {
  Deno.test(`reuse: ${what}`, () =>
    withRevision(name, async (scene) => {
      const transfer = await scene.send(beginning);
      equal(await arrives(scene, transfer), BYTES + 5_000);
      ok(!transfer.ends.client.types.includes("transfer_chunks_want"));
    }));
}

const damages: [string, (path: string) => Promise<void>][] = [
  ["has a damaged list", (path) => Deno.writeFile(`${path}.chunks`, noise(1_001))],
  ["has gone", (path) => Deno.remove(path)],
  ["has become shorter", (path) => Deno.truncate(path, BLOCK_BYTES)],
  ["has other bytes", (path) => Deno.writeFile(path, noise(BYTES, 5))],
  ["has other bytes with the same CRC-32", async (path) => {
    const bytes = await Deno.readFile(path);
    const sum = crc32(bytes);
    // XORing in the CRC polynomial leaves the checksum unchanged.
    const polynomial = [0x41, 0x06, 0x71, 0xdb, 0x01];
    for (let at = 0; at < bytes.length - BLOCK_BYTES; at += BLOCK_BYTES) {
      for (const [byte, bits] of polynomial.entries()) {
        bytes[at + byte] = (bytes[at + byte] ?? 0) ^ bits;
      }
    }
    equal(crc32(bytes), sum);
    await Deno.writeFile(path, bytes);
  }],
];
for (const [what, damage] of damages) {
  Deno.test(`reuse: if the cached file ${what}, its blocks are sent instead`, () =>
    withRevision("v.pkg.slp", async (scene) => {
      await damage(scene.cached);
      const arrived = await arrives(scene, await scene.send());
      ok(arrived > BLOCK_BYTES && arrived < BYTES + EDIT_BYTES, `${arrived} bytes`);
    }));
}

/** Tampers with the sender's chunk list in transit. */
function lie(transfer: Transfer, change: (chunks: Chunk[]) => Chunk[]): void {
  const { worker } = transfer.ends;
  const hear = worker.onMessage;
  worker.onMessage = (message) => {
    const isLie = message.type === "transfer_chunks";
    hear?.(isLie ? { ...message, chunks: change(message.chunks) } : message);
  };
}

Deno.test("reuse: a wrong chunk list only increases the bytes sent", () =>
  withRevision("v.pkg.slp", async (scene) => {
    const transfer = await scene.send();
    lie(transfer, (chunks) => [...chunks.slice(0, -1).toReversed(), ...chunks.slice(-1)]);
    const arrived = await arrives(scene, transfer);
    ok(arrived > BYTES / 2 && arrived < 2 * BYTES, `${arrived} bytes`);
  }));

const nonsense: [string, (chunks: Chunk[]) => Chunk[], RegExp][] = [
  ["too many bytes", (chunks) => [...chunks, ...chunks], /minimum chunk size 32768/],
  ["tiny chunks", (chunks) => chunks.map(([crc]) => [crc, 1]), /chunk of 1 bytes ending at byte 1/],
];
for (const [what, change, message] of nonsense) {
  Deno.test(`reuse: a chunk list with ${what} is refused`, () =>
    withRevision("v.pkg.slp", async (scene) => {
      const transfer = await scene.send();
      lie(transfer, change);
      const [sent, received] = await outcome(transfer);
      match(sent, /The receiver stopped the transfer: /);
      match(received, message);
      equal(transfer.arrived(), 0);
    }));
}

Deno.test("reuse: copied blocks survive a lost link", () =>
  withRevision("v.pkg.slp", async (scene) => {
    const cut = await scene.send({
      onData: (_index, _offset, bytes) => {
        cut.ends.worker.link.close("The cable is out");
        return bytes;
      },
    });
    deepEqual(await outcome(cut), ["The connection closed", "The connection closed"]);
    const parts = await names(join(scene.folder, "to", "parts"));
    equal(parts.length, 3, "a part, its record, and the prefix of the edited block");
    const arrived = await arrives(scene, await scene.send());
    ok(arrived < EDIT_BYTES, `${arrived} bytes`);
  }));

Deno.test("reuse: dropouts within an edit cost nothing", () =>
  withRevision("v.pkg.slp", async (scene) => {
    const receive = { chunkSource: scene.cache };
    const sound = await scene.send({ to: join(scene.folder, "sound"), receive });
    await outcome(sound);
    const carriedBytes = Math.ceil(sound.arrived() / 2.5);
    equal(await repeatTransfer(() => scene.send({ carriedBytes })), sound.arrived());
    deepEqual(await describeFolder(join(scene.folder, "to", "files")), scene.manifest);
  }));

Deno.test("reuse: a block with a wrong copy at its end arrives on a line that drops out", () =>
  withRevision("v.pkg.slp", async (scene) => {
    using cached = await Deno.open(scene.cached, { write: true });
    await cached.seek(BLOCK_BYTES - 10, Deno.SeekMode.Start);
    await cached.write(noise(5, 3));
    const arrived = await repeatTransfer(() => scene.send({ carriedBytes: 1_500_000 }));
    ok(arrived > BLOCK_BYTES && arrived < BLOCK_BYTES + EDIT_BYTES, `${arrived} bytes`);
    deepEqual(await describeFolder(join(scene.folder, "to", "files")), scene.manifest);
  }));

Deno.test("reuse: cancelling while blocks are copied leaves nothing open", () =>
  withRevision("v.pkg.slp", async (scene) => {
    const transfer = await scene.send();
    const { worker } = transfer.ends;
    const hear = worker.onMessage;
    worker.onMessage = (message) => {
      hear?.(message);
      if (message.type === "transfer_block") transfer.receiver.cancel("Enough");
    };
    const [sent, received] = await outcome(transfer);
    match(sent, /The receiver stopped the transfer: Enough/);
    match(received, /Enough/);
    ok(await arrives(scene, await scene.send()) < EDIT_BYTES);
  }));

Deno.test("reuse: chunk lists are evicted with their files, and orphaned ones are removed", () =>
  withRevision("v.pkg.slp", async ({ cache, cached, folder }) => {
    const list = `${cached}.chunks`;
    ok((await Deno.stat(list)).size < BYTES / 1_000);
    await Deno.remove(join(folder, "first"), { recursive: true });
    await cache.makeRoom(1e18);
    deepEqual(await names(join(folder, "cache")), []);
    await Deno.writeTextFile(list, "[]");
    await new FileCache(join(folder, "cache"), 1e9).refresh();
    deepEqual(await names(join(folder, "cache")), []);
  }));
