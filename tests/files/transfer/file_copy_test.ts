/** Tests the checksums that guard local file copies. */

import { deepEqual, equal } from "node:assert/strict";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { FileCache } from "../../../lib/files/transfer/file_cache.ts";
import { copyChecked, copyVerified } from "../../../lib/files/transfer/file_copy.ts";
import { sha256OfBytes } from "../../../lib/files/transfer/file_digest.ts";
import { withFolder } from "../../support/condition.ts";
import { noise } from "./transfer_scene.ts";

/** Returns 1,000 bytes that end with their own CRC-32, so that all have the same CRC-32. */
function withFixedCrc(seed: number): Uint8Array {
  const bytes = noise(1_000, seed);
  new DataView(bytes.buffer).setUint32(996, crc32(bytes.subarray(0, 996)), true);
  return bytes;
}

Deno.test("copy: hashed content is checked by CRC-32, but the cache lends only by SHA-256", () =>
  withFolder(async (folder) => {
    const right = withFixedCrc(71);
    const collision = withFixedCrc(72);
    const entry = { path: "a", bytes: right.length, sha256: sha256OfBytes(right) };
    const copy = { from: join(folder, "from"), to: join(folder, "to"), each: () => {} };
    const accepts = async (check: typeof copyChecked, bytes: Uint8Array) => {
      await Deno.writeFile(copy.from, bytes);
      return await check(entry, copy);
    };
    equal(await accepts(copyChecked, collision), false, "not hashed yet");
    equal(await accepts(copyVerified, right), true);
    equal(await accepts(copyChecked, right), true);
    deepEqual(await Deno.readFile(copy.to), right);
    equal(await accepts(copyChecked, noise(1_000)), false);
    equal(await accepts(copyChecked, right.subarray(1)), false);
    equal(await accepts(copyVerified, collision), false);
    const cache = new FileCache(join(folder, "cache"), 10_000);
    await cache.add(entry, copy.from, 0);
    equal(await cache.has(entry), true);
    equal(await cache.copyTo(entry, copy.to, () => {}), false);
    equal(await cache.has(entry), false);
  }));
