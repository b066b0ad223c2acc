/** Tests hashing a large file on a thread. */

import { deepEqual, equal, rejects } from "node:assert/strict";
import { join } from "node:path";
import { digestFile, sha256OfBytes } from "../../../lib/files/transfer/file_digest.ts";
import { THREADED_BYTES_MIN, ThreadedDigest } from "../../../lib/files/transfer/threaded_digest.ts";
import { withFolder } from "../../support/condition.ts";
import { noise } from "./transfer_scene.ts";

Deno.test("threaded digest: reads the file once, and reports full progress to each caller", () =>
  withFolder(async (folder) => {
    const path = join(folder, "video");
    const bytes = noise(9_000_001);
    await Deno.writeFile(path, bytes);
    equal(await ThreadedDigest.ifLarge(path), undefined);
    await using digest = new ThreadedDigest(path);
    const wanted = { bytes: bytes.length, sha256: sha256OfBytes(bytes) };
    let told = 0;
    deepEqual(await digest.result((bytes) => told += bytes), wanted);
    await Deno.remove(path);
    deepEqual(await digest.result((bytes) => told += bytes), wanted);
    equal(told, 2 * bytes.length);
  }));

Deno.test("threaded digest: names a file that cannot be read", () =>
  withFolder(async (folder) => {
    await using digest = new ThreadedDigest(join(folder, "gone"));
    await rejects(digest.result(() => {}), /Cannot read .*gone: /);
  }));

Deno.test({
  name: "threaded digest: stops in the middle of a terabyte when its caller gives up",
  ignore: Deno.build.os === "windows",
  fn: () =>
    withFolder(async (folder) => {
      const path = join(folder, "hole");
      await Deno.writeTextFile(path, "");
      await Deno.truncate(path, 10_000 * THREADED_BYTES_MIN);
      const giveUp = (bytes: number) => {
        if (bytes > 0) throw new Error("Ctrl-C");
      };
      await rejects(digestFile(path, giveUp), /Ctrl-C/);
    }),
});
