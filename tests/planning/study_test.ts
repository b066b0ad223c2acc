/** Tests the top of a study, and when `--max-tracks` is suggested. */

import { deepEqual, equal, match } from "node:assert/strict";
import { join, resolve } from "node:path";
import { namedFiles } from "../../lib/planning/named_files.ts";
import { studyOf, trackAdvice } from "../../lib/planning/study.ts";
import { joinCounts } from "../../lib/sleap/labels/prediction_summary.ts";
import { withFolder } from "../support/condition.ts";

Deno.test("the top of a study is its folder, or the parent of its folders", () => {
  const top = (...files: string[]) => studyOf({ files, recursive: true }).top;
  deepEqual(
    [top("study"), top("study/m1", "study/m2"), top("disk/a/m1", "disk/b/m2")],
    [resolve("study"), resolve("study"), undefined],
  );
});

Deno.test("a wildcard that matches the study's table does not make it a list of videos", () =>
  withFolder(async (folder) => {
    const video = join(folder, "a.mp4");
    const table = join(folder, "quality.csv");
    for (const file of [video, table]) await Deno.writeTextFile(file, "video,frames_read");
    deepEqual((await namedFiles([video, table], { recursive: true })).files, [video]);
  }));

Deno.test("--max-tracks is suggested if an unlimited tracker makes more tracks than animals", () => {
  const advice = (options: object, ...videos: [perFrame: number, tracks: number][]) =>
    trackAdvice(
      studyOf({ files: [], options }),
      videos.map(([perFrame, tracks]) => ({ ...joinCounts([]), perFrame, tracks })),
    );
  const tracking = { tracking: true };
  match(advice(tracking, [2, 4]) ?? "", /^Tracks outnumber animals, .* add --max-tracks 2\.$/);
  match(advice(tracking, [2, 2], [1, 3], [2, 2]) ?? "", /in 1 of 3 videos, .* --max-tracks 2\.$/);
  equal(advice(tracking, [2, 2], [0, 0]), undefined);
  equal(advice({ ...tracking, max_tracks: 2 }, [1, 2]), undefined);
  // A model that has learnt identities makes tracks by itself.
  equal(advice({}, [1, 2]), undefined);
});
