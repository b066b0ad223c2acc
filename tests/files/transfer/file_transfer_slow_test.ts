/** Tests file transfers over an in-memory link, with real files at both ends. */

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { join } from "node:path";
import { BLOCK_BYTES } from "../../../lib/files/core/block.ts";
import { describeFolder } from "../../../lib/files/transfer/file_digest.ts";
import { withFolder } from "../../support/condition.ts";
import { begin, MIB, names, noise, outcome, repeatTransfer, write } from "./transfer_scene.ts";

const cases: [string, Record<string, Uint8Array>][] = [
  ["no bytes", { "empty.txt": noise(0) }],
  ["one byte", { one: noise(1) }],
  ["3 MiB", { "big.bin": noise(3 * MIB) }],
  ["one block", { "block.bin": noise(BLOCK_BYTES) }],
  ["three blocks, and a byte more", { "big.bin": noise(3 * BLOCK_BYTES + 1) }],
  ["several files, in folders, with spaces and other letters", {
    "a/b/c.bin": noise(5_000),
    "fly labels é ü 蠅.pkg.slp": noise(70_000, 2),
    "z.csv": noise(0),
    "same 1": noise(1_000),
    "same 2": noise(1_000),
  }],
];
for (const [what, files] of cases) {
  Deno.test(`transfer: ${what} arrive as they are, and nothing else is left`, () =>
    withFolder(async (folder) => {
      const from = join(folder, "from");
      const to = join(folder, "to");
      await write(from, files);
      const manifest = await describeFolder(from);
      const told: [number, number][] = [];
      const receive = { progress: (...progress: [number, number]) => void told.push(progress) };
      const transfer = await begin(manifest, { from, to, receive });
      deepEqual(await outcome(transfer), ["done", "done"]);
      deepEqual(await describeFolder(join(to, "files")), manifest);
      deepEqual(await names(join(to, "parts")), []);
      const bytesMax = manifest.files.reduce((sum, { bytes }) => sum + bytes, 0);
      deepEqual(told.at(-1), [bytesMax, bytesMax]);
      const sizes = new Map(manifest.files.map(({ sha256, bytes }) => [sha256, bytes]));
      equal(transfer.arrived(), sizes.values().reduce((sum, bytes) => sum + bytes, 0));
    }));
}

Deno.test("transfer: a link that closes in the middle costs nothing that has arrived", () =>
  withFolder(async (folder) => {
    const from = join(folder, "from");
    const to = join(folder, "to");
    const bytes = 3 * BLOCK_BYTES;
    await write(from, { "a.bin": noise(100_000), "big.bin": noise(bytes) });
    const manifest = await describeFolder(from);
    const cut = await begin(manifest, { from, to, carriedBytes: 1.5 * BLOCK_BYTES });
    deepEqual(await outcome(cut), ["The connection closed", "The connection closed"]);
    deepEqual(await names(join(to, "files")), ["a.bin"]);
    const digest = manifest.files[1]?.sha256;
    const parts = (await names(join(to, "parts"))).map((name) => name.replace(/\..*\./, "."));
    deepEqual(parts.toSorted(), ["blocks", "part", "prefix"].map((kind) => `${digest}.${kind}`));

    const resumed = await begin(manifest, { from, to });
    deepEqual(await outcome(resumed), ["done", "done"]);
    equal(cut.arrived() + resumed.arrived(), bytes + 100_000);
    deepEqual(await describeFolder(join(to, "files")), manifest);
    deepEqual(await names(join(to, "parts")), []);
  }));

Deno.test("transfer: a block whose digest is lost with the link costs one byte", () =>
  withFolder(async (folder) => {
    const from = join(folder, "from");
    const to = join(folder, "to");
    await write(from, { "big.bin": noise(BLOCK_BYTES + 9) });
    const manifest = await describeFolder(from);
    const start = () => begin(manifest, { from, to, carriedBytes: BLOCK_BYTES });
    equal(await repeatTransfer(start), BLOCK_BYTES + 10);
    deepEqual(await describeFolder(join(to, "files")), manifest);
  }));

Deno.test("transfer: content that does not match the manifest is refused and removed", () =>
  withFolder(async (folder) => {
    const from = join(folder, "from");
    const to = join(folder, "to");
    await write(from, { "a.bin": noise(2_000) });
    const manifest = await describeFolder(from);
    await write(from, { "a.bin": noise(2_000, 9) });
    const transfer = await begin(manifest, { from, to });
    const [sent, received] = await outcome(transfer);
    match(sent, /The receiver stopped the transfer: a.bin changed or was corrupted/);
    match(
      received,
      /^a.bin changed .*\(checksum [0-9a-f]{64} instead of [0-9a-f]{64}\); make sure that no program/,
    );
    deepEqual([await names(join(to, "files")), await names(join(to, "parts"))], [[], []]);
    await rejects(transfer.receiver.done, { kind: "corrupt" });
  }));

Deno.test("transfer: a corrupted byte causes only its block to be resent", () =>
  withFolder(async (folder) => {
    const from = join(folder, "from");
    const to = join(folder, "to");
    const bytes = 3 * BLOCK_BYTES;
    await write(from, { "big.bin": noise(bytes), "small.bin": noise(2_000, 2) });
    const manifest = await describeFolder(from);
    const bad = new Set(["0 " + (BLOCK_BYTES + 7 * 1_011), "1 0"]);
    let flipped = 0;
    const transfer = await begin(manifest, {
      from,
      to,
      onData: (index, offset, data) => {
        const isBad = [...bad].some((name) => {
          const [file, at] = name.split(" ").map(Number);
          return file === index && at !== undefined && offset <= at && at < offset + data.length &&
            bad.delete(name);
        });
        if (!isBad) return data;
        flipped++;
        return data.map((byte, at) => at === 0 ? byte ^ 1 : byte);
      },
    });
    deepEqual(await outcome(transfer), ["done", "done"]);
    equal(flipped, 2);
    equal(transfer.arrived(), bytes + 2_000 + BLOCK_BYTES + 2_000);
    deepEqual(await describeFolder(join(to, "files")), manifest);
  }));

Deno.test("transfer: a block that is always corrupt fails the transfer, and good blocks are kept", () =>
  withFolder(async (folder) => {
    const from = join(folder, "from");
    const to = join(folder, "to");
    await write(from, { "big.bin": noise(2 * BLOCK_BYTES) });
    const manifest = await describeFolder(from);
    const transfer = await begin(manifest, {
      from,
      to,
      onData: (_index, offset, data) => offset === 0 ? data.map((byte) => byte ^ 1) : data,
    });
    match(
      (await outcome(transfer))[0],
      /stopped the transfer: block 0 of big.bin changed or was corrupted/,
    );
    equal(transfer.arrived(), 4 * BLOCK_BYTES, "three times the one, once the other");
    const resumed = await begin(manifest, { from, to });
    deepEqual(await outcome(resumed), ["done", "done"]);
    equal(resumed.arrived(), BLOCK_BYTES);
  }));

Deno.test("transfer: files that are in their place already are not sent", () =>
  withFolder(async (folder) => {
    const from = join(folder, "from");
    const to = join(folder, "to");
    await write(from, { "a/same.bin": noise(5_000), "other.bin": noise(5_000, 2) });
    const manifest = await describeFolder(from);
    await write(join(to, "files"), { "a/same.bin": noise(5_000), "other.bin": noise(5_000, 3) });
    const transfer = await begin(manifest, { from, to });
    deepEqual(await outcome(transfer), ["done", "done"]);
    equal(transfer.arrived(), 5_000);
    deepEqual(await describeFolder(join(to, "files")), manifest);
  }));

Deno.test("transfer: two thousand small files need one request and no per-file replies", () =>
  withFolder(async (folder) => {
    const from = join(folder, "from");
    const to = join(folder, "to");
    const files = Array.from(
      { length: 2_000 },
      (_, at) => [`${at % 10}/${at}.bin`, noise(100, at + 1)] as const,
    );
    await write(from, Object.fromEntries(files));
    const manifest = await describeFolder(from);
    const startedAt = performance.now();
    const transfer = await begin(manifest, { from, to });
    deepEqual(await outcome(transfer), ["done", "done"]);
    // Arrivals are reported every 25 ms, and about 25 times more while the sender's window grows.
    const reportsMax = 30 + (performance.now() - startedAt) / 25;
    deepEqual(await describeFolder(join(to, "files")), manifest);
    const asked = transfer.ends.client.types.filter((type) => type === "transfer_want");
    equal(asked.length, 1);
    const { types } = transfer.ends.client;
    deepEqual(types.filter((type) => type !== "transfer_credit"), [
      "transfer_want",
      "transfer_done",
    ]);
    ok(types.length < reportsMax, `${types.length} answers`);
    deepEqual(transfer.ends.worker.types, ["transfer_offer"]);
  }));

Deno.test("transfer: concurrent transfers of the same file use separate part files", () =>
  withFolder(async (folder) => {
    const from = join(folder, "from");
    const to = join(folder, "to");
    await write(from, { "big.bin": noise(2 * BLOCK_BYTES) });
    const manifest = await describeFolder(from);
    const other = { folder: join(to, "other"), partsFolder: join(to, "parts") };
    const both = await Promise.all([
      begin(manifest, { from, to }),
      begin(manifest, { from, to, receive: other }),
    ]);
    deepEqual(await Promise.all(both.map(outcome)), [["done", "done"], ["done", "done"]]);
    for (const place of ["files", "other"]) {
      deepEqual(await describeFolder(join(to, place)), manifest);
    }
    deepEqual(await names(join(to, "parts")), []);
  }));

for (const which of ["sender", "receiver"] as const) {
  Deno.test(`transfer: the ${which} closes the link when the transfer stalls`, () =>
    withFolder(async (folder) => {
      const from = join(folder, "from");
      const to = join(folder, "to");
      await write(from, { "big.bin": noise(2 * BLOCK_BYTES) });
      const transfer = await begin(await describeFolder(from), {
        from,
        to,
        onData: (_index, offset, data) => offset < MIB ? data : undefined,
        [which === "sender" ? "send" : "receive"]: { checkIntervalMs: 10 },
      });
      deepEqual(await outcome(transfer), ["The connection closed", "The connection closed"]);
      const end = which === "sender" ? transfer.ends.client : transfer.ends.worker;
      equal(end.closedBecause, "The transfer made no progress for 0.03 s");
    }));
}

Deno.test("transfer: a truncated file is reported at both ends", () =>
  withFolder(async (folder) => {
    const from = join(folder, "from");
    const to = join(folder, "to");
    await write(from, { "a.bin": noise(2_000) });
    const manifest = await describeFolder(from);
    await write(from, { "a.bin": noise(1_000) });
    const [sent, received] = await outcome(await begin(manifest, { from, to }));
    match(sent, /a.bin became shorter during the transfer/);
    match(received, /The sender stopped the transfer: a.bin became shorter/);
  }));

Deno.test("transfer: a deleted file is reported at both ends", () =>
  withFolder(async (folder) => {
    const from = join(folder, "from");
    const to = join(folder, "to");
    await write(from, { "a.bin": noise(2_000) });
    const manifest = await describeFolder(from);
    await Deno.remove(join(from, "a.bin"));
    const [sent, received] = await outcome(await begin(manifest, { from, to }));
    match(sent, /Cannot send the files: No such file/);
    match(received, /The sender stopped the transfer: No such file/);
  }));

Deno.test("transfer: an unwritable folder is reported at both ends", () =>
  withFolder(async (folder) => {
    const from = join(folder, "from");
    const to = join(folder, "to");
    await write(from, { "a.bin": noise(2_000) });
    await write(folder, { to: noise(1) });
    const [sent, received] = await outcome(await begin(await describeFolder(from), { from, to }));
    match(sent, /The receiver stopped the transfer: /);
    match(received, /Cannot receive the files: /);
  }));
