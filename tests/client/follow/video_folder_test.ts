/** Tests moving one video's downloaded results into a batch's output folder. */

import assert from "node:assert/strict";
import { join } from "node:path";
import { VideoFolder } from "../../../lib/client/follow/video_folder.ts";
import { VideoPlace } from "../../../lib/client/local/video_place.ts";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import { namesIn } from "../../../lib/os/folder_content.ts";
import type { FileEntry, Manifest } from "../../../lib/protocol/job/manifest.ts";
import { INFO } from "../../keeper/core/tasks.ts";
import { withFolder } from "../../support/condition.ts";

const RESULTS = { "predictions.csv": "table", "predictions.slp": "points" };

async function write(folder: string): Promise<Manifest> {
  await Deno.mkdir(folder, { recursive: true });
  const files: FileEntry[] = [];
  for (const [path, text] of Object.entries(RESULTS)) {
    await Deno.writeTextFile(join(folder, path), text);
    files.push({ path, ...await digestFile(join(folder, path)) });
  }
  return { files };
}

function test(name: string, body: (place: VideoPlace, folder: string) => Promise<void>): void {
  Deno.test(`video folder: ${name}`, () =>
    withFolder((folder) => body(new VideoPlace(join(folder, "a")), folder)));
}

test("a second command finds what the first has placed", async (place, folder) => {
  const first = new VideoFolder(place, INFO.id);
  const results = await write(first.files);
  assert.equal(await first.find(results), undefined);
  const home = await first.complete(results);
  await first.finish();
  assert.deepEqual(await new VideoFolder(place, INFO.id).find(results), home);
  assert.deepEqual((await namesIn(folder)).toSorted(), ["a.predictions.csv", "a.predictions.slp"]);
});

test("an edited table is not replaced", async (place) => {
  await Deno.writeTextFile(place.pathOf("predictions.csv"), "corrected");
  const video = new VideoFolder(place, INFO.id);
  const home = await video.complete(await write(video.files));
  place.requirePredictions(home);
  assert.deepEqual(home.files.map(({ path }) => path), [
    `a.predictions.${INFO.id}.csv`,
    "a.predictions.slp",
  ]);
  assert.equal(await Deno.readTextFile(place.pathOf("predictions.csv")), "corrected");
});

test("other predictions are not replaced, and the error says where the new ones are", async (place) => {
  await Deno.writeTextFile(place.predictions, "proofread");
  const video = new VideoFolder(place, INFO.id);
  const home = await video.complete(await write(video.files));
  assert.throws(
    () => place.requirePredictions(home),
    /was not replaced.*a\.predictions\.job-a+\.slp/,
  );
  assert.equal(await Deno.readTextFile(place.predictions), "proofread");
});

test(
  "results that were downloaded by themselves are moved to their place",
  async (place, folder) => {
    assert.ok(await new VideoFolder(place, INFO.id).find(await write(place.folder)));
    assert.deepEqual((await namesIn(folder)).toSorted(), [
      "a.predictions.csv",
      "a.predictions.slp",
    ]);
  },
);
