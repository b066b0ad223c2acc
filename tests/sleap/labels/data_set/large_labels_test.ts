/** Tests that the work on labels grows only with the videos and rows that they use. */

import { deepEqual, equal, notEqual, ok, rejects } from "node:assert/strict";
import { join } from "node:path";
import { File, Group } from "h5wasm/node";
import { chooseLabels } from "../../../../lib/sleap/labels/data_set/core/label_choice.ts";
import { labelledFrames } from "../../../../lib/sleap/labels/data_set/labelled_frames.ts";
import { videoOrigins } from "../../../../lib/sleap/labels/data_set/video_origin.ts";
import { animalSizes } from "../../../../lib/sleap/labels/slp/animal_size.ts";
import { LabelTable } from "../../../../lib/sleap/labels/slp/label_table.ts";
import { withLabelsFile } from "../../../../lib/sleap/labels/slp/labels_file.ts";
import { readVideos } from "../../../../lib/sleap/labels/slp/video_list.ts";
import { withFolder } from "../../../support/condition.ts";
import { agedFiles, filesRead, spyOn } from "../../../support/file_reads.ts";
import { posesOf, writeTables } from "../label_tables.ts";

function embedded(length: number) {
  return Array.from(
    { length },
    (_, at) => ({ backend: { filename: ".", dataset: `video${at}/video` } }),
  );
}

/** Writes 300,000 points that repeat after ten, and a frame with one animal for each range. */
function writePoses(path: string, starts: number[], ends: number[]): Promise<void> {
  const x = Array.from({ length: 300_000 }, (_, at) => at % 10);
  const zeros = starts.map(() => 0);
  return writeTables(path, {
    videos: embedded(1),
    layouts: { points: "columns" },
    tables: {
      ...posesOf(starts.map(() => "u")),
      instances: { instance_type: zeros, track: zeros, point_id_start: starts, point_id_end: ends },
      points: { x, y: x, visible: x.map(() => 1) },
    },
  });
}

Deno.test("a package is not listed again for each video, and too many videos are refused", () =>
  withFolder(async (folder) => {
    const path = join(folder, "a.pkg.slp");
    await writeTables(path, { videos: embedded(100), tables: {} });
    let listings = 0;
    using _spy = spyOn(Group.prototype, "keys", () => listings++);
    equal((await withLabelsFile(path, "r", (file) => videoOrigins(file, path))).length, 100);
    equal(listings, 4);
    await writeTables(path, { videos: embedded(5_001), tables: {} });
    await rejects(readVideos(path), /a\.pkg\.slp has 5001 videos.* at most 5000/);
  }));

Deno.test("labels are checked for links to other files again only after a change", () =>
  withFolder(async (folder) => {
    const path = join(folder, "a.slp");
    await writeTables(path, { videos: embedded(1), tables: {} });
    using _aged = agedFiles();
    deepEqual(await filesRead(/slp$/, () => readVideos(path)), [path]);
    deepEqual(await filesRead(/slp$/, () => readVideos(path)), []);
    const file = new File(path, "a");
    file.create_external_link(join(folder, "b.slp"), "/points", "points");
    file.close();
    await Deno.utime(path, 1, 1);
    await rejects(readVideos(path), /a link to another file/);
  }));

Deno.test("videos of one name are not compared in pairs", () => {
  for (
    const [files, isFound, isEmbedded] of [[1, false, false], [2, true, false], [
      2,
      false,
      true,
    ]] as const
  ) {
    let reads = 0;
    const frames = Array.from({ length: 200 }, (_, video) => ({
      file: video % files,
      video,
      frame: 0,
      poses: undefined,
      isPredicted: false,
      picture: {
        get places() {
          reads++;
          return [`session${video}/cam0.mp4`];
        },
        name: "cam0.mp4",
        shape: undefined,
        isFound,
        digest: isEmbedded ? `${video}` : undefined,
      },
    }));
    equal(chooseLabels(frames).kept.length, 200);
    ok(reads <= 400, `${reads}`);
  }
});

Deno.test("only the points of labelled frames are read, also across two pages", () =>
  withFolder(async (folder) => {
    const path = join(folder, "a.slp");
    await writePoses(path, [4, 65_534, 0], [8, 65_538, 2]);
    const ends: number[] = [];
    using _spy = spyOn(
      LabelTable.prototype,
      "slicesBetween",
      ([range]) => ends.push(Number([range].flat()[1])),
    );
    await withLabelsFile(path, "r", (file) => {
      deepEqual(animalSizes(file, path).map(({ lengthPx }) => lengthPx), [3, 3, 1]);
      const [first, same, other] = labelledFrames(file, path, false).map(({ poses }) => poses);
      equal(first, same);
      notEqual(first, other);
    });
    equal(Math.max(...ends), 65_538);
    await writePoses(path, [0], [300_000]);
    await rejects(
      withLabelsFile(path, "r", (file) => animalSizes(file, path)),
      /is damaged.*too many points/,
    );
  }));
