/** Tests how frames are rated and chosen for a review. */

import { deepEqual, equal, ok } from "node:assert/strict";
import {
  chooseFrames,
  countDistinctDoubts,
  type FrameSurroundings,
  rateFrame,
  type ReviewCandidate,
  type ReviewPose,
} from "../../../../lib/sleap/labels/review/core/frame_choice.ts";

/** An animal that is 20 pixels long. */
function animal(x: number, score = 0.95): ReviewPose {
  return { skeleton: 0, score, points: [[x, 0, score], [x + 20, 0, score]] };
}

const CALM: FrameSurroundings = { usual: 1, before: [animal(0)], flag: undefined };

Deno.test("each kind of mistake makes a frame more doubtful, and is named", () => {
  const [head = null, tail = null] = animal(0).points;
  const sound = rateFrame([animal(1)], CALM);
  equal(sound.reason, "variety");
  const cases: [string, ReviewPose[], Partial<FrameSurroundings>?][] = [
    ["too few animals", []],
    ["too few animals", [], { usual: 0 }],
    ["too many animals", [animal(0), animal(1)]],
    ["missing body parts", [{ ...animal(0), points: [head, null] }]],
    ["missing body parts", [{ ...animal(0), points: [null, null] }], { before: [] }],
    ["low scores", [animal(0, 0.3)]],
    ["a jump", [animal(90)]],
    ["a jump", [{ ...animal(0), points: [tail, head] }]],
    ["a sudden change", [animal(12)]],
    ["flagged", [animal(0)], { flag: "flagged" }],
  ];
  for (const [reason, animals, around] of cases) {
    const rating = rateFrame(animals, { ...CALM, ...around });
    equal(rating.reason, reason);
    ok(rating.doubt > sound.doubt && Number.isFinite(rating.doubt), reason);
  }
});

function chosen(wanted: number, ...rows: [video: number, frame: number, x: number, number][]) {
  const candidates = rows.map(([video, frame, x, doubt]): ReviewCandidate => (
    { video, frame, animals: [animal(x)], doubt, reason: "" }
  ));
  return chooseFrames(candidates, wanted, ({ video }) => String(video))
    .map(({ video, frame }) => `${video}:${frame}`);
}

Deno.test("the worst frame comes first, and its neighbours and look-alikes last", () => {
  deepEqual(
    chosen(3, [0, 101, 50, 1.9], [0, 100, 0, 2], [0, 900, 0, 1.9], [0, 500, 90, 1], [1, 0, 0, 0.5]),
    ["0:100", "0:500", "1:0"],
  );
});

Deno.test("a video in which nothing was found gets its share, but a hiding animal gets one frame", () => {
  const framesOf = (video: number, doubt: number, isEmpty: boolean) =>
    [0, 1, 2, 3].map((at): ReviewCandidate => ({
      video,
      frame: 100 * at + Number(isEmpty) * 1_000,
      animals: isEmpty ? [] : [animal(50 * at)],
      doubt,
      reason: "",
    }));
  const emptyFramesIn = (video: number) =>
    chooseFrames(
      [...framesOf(0, 0.5, false), ...framesOf(video, 1.6, true)],
      5,
      ({ video }) => String(video),
    ).filter(({ animals }) => animals.length === 0).length;
  deepEqual([emptyFramesIn(1), emptyFramesIn(0)], [4, 1]);
});

Deno.test("neighbouring frames are one doubt, and frames that look right are none", () => {
  const rows = [[0, 7, "a jump"], [0, 9, "low scores"], [1, 7, "a jump"], [
    0,
    50,
    "variety",
  ]] as const;
  const frames = rows.map(([video, frame, reason]) => ({
    video,
    frame,
    reason,
    animals: [],
    doubt: 1,
  }));
  equal(countDistinctDoubts(frames, ({ video }) => String(video)), 2);
});

Deno.test("a frame is chosen once, even if more are wanted than there are", () => {
  deepEqual(chosen(9, [0, 7, 0, 1], [0, 7, 50, 1], [0, 8, 0, 0]), ["0:7", "0:8"]);
});
