/**
 * Tests that malicious or damaged labels files are read or refused with a message, and crash
 * nothing.
 */

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { join } from "node:path";
import { Dataset, File, Group, ready } from "h5wasm/node";
import { below, SeededRandom } from "../../../lib/base/random.ts";
import { ForeignLabels } from "../../../lib/sleap/labels/foreign_labels.ts";
import { inspectPackage } from "../../../lib/sleap/labels/training_package.ts";
import { LabelsRefused } from "../../../lib/sleap/labels/slp/refusal.ts";
import { withFolder } from "../../support/condition.ts";
import { posesOf, writeTables } from "./label_tables.ts";
import { labelsLeadingOut, WAYS_OUT } from "./leading_out.ts";

const VIDEO = { backend: { filename: "/home/ann/fly.mp4" } };

/** Runs `body` with a reader and a valid labels file to modify. */
async function withLabels(
  body: (reader: ForeignLabels, path: string) => Promise<void>,
  readMs?: number,
): Promise<void> {
  await withFolder(async (folder) => {
    const path = join(folder, "labels.slp");
    await writeTables(path, { videos: [VIDEO], tables: posesOf(["u", "pp"]) });
    await using reader = new ForeignLabels(readMs);
    await body(reader, path);
  });
}

for (const way of WAYS_OUT) {
  Deno.test(`labels with data in other files are refused by every reader: ${way}`, () =>
    withLabels(async (reader, path) => {
      await Deno.writeFile(path, labelsLeadingOut(way));
      const refusal =
        /The labels file .* at (video0\/video|\/), which is not supported; save it again in SLEAP/;
      await rejects(reader.requireSelfContained([path]), refusal);
      await rejects(reader.listVideos([path]), refusal);
      await rejects(reader.countPredictions(path), refusal);
      await rejects(reader.translatePaths([path], []), refusal);
      // The client also refuses them, before the upload.
      if (!way.includes("behind")) await rejects(inspectPackage(path), refusal);
    }));
}

Deno.test("an external reference is found at any depth, and under a group with many names", () =>
  withLabels(async (reader, path) => {
    const file = new File(path, "a");
    file.create_group("a");
    file.create_group("a/b");
    file.create_hard_link("/a", "a/b/up");
    await reader.requireSelfContained([path]);
    file.create_external_link("/etc/other.h5", "/x", "a/b/out");
    file.close();
    await rejects(
      reader.requireSelfContained([path]),
      /has a link to another file at a\/b\/(up\/b\/)*out/,
    );
  }));

Deno.test("a refusal does not affect the next labels", () =>
  withLabels(async (reader, path) => {
    const hostile = `${path}.hostile`;
    await Deno.writeFile(hostile, labelsLeadingOut("a virtual dataset"));
    await rejects(reader.listVideos([path, hostile]), LabelsRefused);
    deepEqual(await reader.listVideos([path]), [[{ index: 0, files: ["/home/ann/fly.mp4"] }]]);
  }));

/** Small files that expand to huge sizes, and the error for each. */
const bombs: [string, RegExp, (file: File) => void][] = [
  [
    "texts that unpack to gigabytes",
    /The text in .* is too large: .*\(maximum 268435456\)/,
    (file) => {
      const options = { shape: [1], maxshape: [null], chunks: [1], dtype: "S1000000" };
      const name = "provenance_json";
      file.create_dataset({ name, data: ["{}"], ...options });
      grow(file.get(name), [4_000]);
    },
  ],
  ["more texts than videos", /at most 5000 strings/, (file) => {
    const options = { shape: [1], maxshape: [null], chunks: [1], dtype: "S2" };
    const name = "provenance_json";
    file.create_dataset({ name, data: ["{}"], ...options });
    grow(file.get(name), [4_000_000_000]);
  }],
];
for (const [what, refusal, plant] of bombs) {
  Deno.test(`data that only claims to be huge is refused before it is read: ${what}`, () =>
    withLabels(async (reader, path) => {
      const file = new File(path, "a");
      plant(file);
      file.close();
      ok((await Deno.stat(path)).size < 2_000_000);
      await rejects(reader.translatePaths([path], []), refusal);
    }));
}

Deno.test("rows that are wider than their fields do not overflow the buffer", () =>
  withLabels(async (reader, path) => {
    await ready;
    const file = new File(path, "w");
    const table = file.create_group("instances");
    ok(table instanceof Group);
    for (const name of ["instance_type", "frame_id"]) {
      table.create_dataset({ name, data: new Int32Array(2_000_000), shape: [2, 1_000_000] });
    }
    file.close();
    await rejects(reader.countPredictions(path), /no numeric column instance_type/);
  }));

Deno.test("labels that send HDF5 into a loop are refused in time", () =>
  withLabels(async (reader, path) => {
    const bytes = await Deno.readFile(path);
    const heap = new TextDecoder("latin1").decode(bytes).indexOf("GCOL");
    const view = new DataView(bytes.buffer);
    // Corrupt the length of the second string in the global heap.
    const second = heap + 32 + 8 * Math.ceil(view.getUint32(heap + 24, true) / 8);
    equal(view.getUint16(second, true), 2);
    view.setUint32(second + 8, 246, true);
    await Deno.writeFile(path, bytes);
    await rejects(reader.listVideos([path]), /reading timed out/);
  }, 4_000));

Deno.test("labels with corrupted bytes are read or refused with a reason", () =>
  withLabels(async (reader, path) => {
    const good = await Deno.readFile(path);
    const random = new SeededRandom(7);
    let answers = 0;
    for (let round = 0; round < 12; round++) {
      const bytes = good.slice();
      for (let change = 0; change < 3; change++) {
        bytes[below(bytes.length, random)] = below(256, random);
      }
      await Deno.writeFile(path, bytes);
      try {
        await reader.listVideos([path]);
        answers++;
      } catch (error) {
        ok(error instanceof LabelsRefused, String(error));
        match(error.message, /^[^\n]*(labels|HDF5)[^\n]+$/);
      }
    }
    ok(answers > 0 && answers < 12, `${answers} answers`);
  }, 10_000));

function grow(dataset: ReturnType<File["get"]>, shape: number[]): void {
  ok(dataset instanceof Dataset);
  dataset.resize(shape);
}

Deno.test("concurrent requests each get their own answer, also after a refusal", () =>
  withLabels(async (reader, path) => {
    const other = `${path}.other`;
    await writeTables(other, { videos: [], tables: posesOf(["u"]) });
    const files = [path, `${path}.missing`, other];
    const answers = await Promise.allSettled(files.map((file) => reader.listVideos([file])));
    deepEqual(answers.map((answer) => answer.status === "fulfilled" && answer.value), [
      [[{ index: 0, files: ["/home/ann/fly.mp4"] }]],
      false,
      [[]],
    ]);
  }));
