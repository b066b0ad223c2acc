/** Tests which track of a table each pose gets. */

import { deepEqual } from "node:assert/strict";
import { TrackSurvey } from "../../../../lib/sleap/labels/tables/core/track_layout.ts";

/** The file's tracks, each frame's stored tracks, the table's tracks, and each pose's place in them. */
const CASES: Record<string, [string, number[][], string, number[][]]> = {
  "unused tracks are left out": ["a b c", [[2, 0], [2]], "a c", [[1, 0], [1]]],
  "without tracks, poses keep their order": ["a", [[-1], [-1, -1]], "track_0 track_1", [[0], [
    0,
    1,
  ]]],
  "untracked poses follow": ["a", [[-1, 0, -1], [-1]], "a untracked untracked_2", [[2, 0, 1], [1]]],
  "the last pose keeps its track": [
    "a b",
    [[0, 0, 1, 0]],
    "a b a_duplicate a_duplicate_2",
    [[3, 2, 1, 0]],
  ],
  "no name is taken twice, even that of an unused track": [
    "untracked a a_duplicate untracked_2",
    [[0, -1, 1, 1]],
    "untracked a untracked_3 a_duplicate_2",
    [[0, 2, 3, 1]],
  ],
  "namesakes that meet are told apart": ["a a a", [[1, 0], [2]], "a a_2 a", [[1, 0], [2]]],
};

for (const [what, [names, frames, tracks, slots]] of Object.entries(CASES)) {
  Deno.test(`track layout: ${what}`, () => {
    const survey = new TrackSurvey(names.split(" "));
    for (const frame of frames) survey.add(frame);
    const layout = survey.layout();
    deepEqual(layout.tracks.map(({ name }) => name), tracks.split(" "));
    deepEqual(frames.map(layout.slotsOf), slots);
  });
}
