/** Tests which trackings belong to one recording. */

import { deepEqual } from "node:assert/strict";
import { groupByRecording } from "../../../../lib/client/study/core/recording_groups.ts";

/** The job, the video's content, its recorded path, and where it is now. */
type Row = [job: string, fingerprint: string | undefined, recorded: string, place?: string];

const CASES: [string, Row[], number[][]][] = [
  ["a video tracked twice", [["a", "1", "/v", "/v"], ["b", "1", "/v", "/v"]], [[0, 1]]],
  ["a reused path", [["a", "1", "/v"], ["b", "2", "/v", "/v"]], [[0], [1]]],
  ["a renamed video", [["a", "1", "/old"], ["b", "1", "/new", "/new"]], [[1, 0]]],
  ["two copies that exist", [["a", "1", "/v", "/v"], ["b", "1", "/w", "/w"]], [[0], [1]]],
  [
    "two archived copies, each tracked twice",
    [["a", "1", "/x/v"], ["a", "1", "/x/w"], ["b", "1", "/y/w"], ["b", "1", "/y/v"]],
    [[0, 3], [1, 2]],
  ],
  [
    "one of a job's two copies, renamed and tracked again",
    [["a", "1", "/v", "/v"], ["a", "1", "/x/v", "/v"], ["b", "1", "/w", "/w"]],
    [[0], [2, 1]],
  ],
  ["poses tracked without their video", [["a", "1", "/v"], ["b", undefined, "/v"]], [[0, 1]]],
  ["poses of two videos", [["a", undefined, "/v"], ["b", undefined, "/w"]], [[0], [1]]],
];

for (const [title, rows, groups] of CASES) {
  Deno.test(`recordings: ${title}`, () => {
    const trackings = rows.map(([job, fingerprint, recorded, place], at) => (
      { at, job, task: `${job}${at}`, video: { fingerprint, recorded, place } }
    ));
    deepEqual(groupByRecording(trackings).map((group) => group.map(({ at }) => at)), groups);
  });
}
