/** Tests the comparison of the self-test's predictions, and the search for faulty shortcuts. */

import { deepEqual, equal } from "node:assert/strict";
import { PREDICTION_SHORTCUTS, type Shortcut } from "../../../lib/sleap/runner/shortcut.ts";
import {
  type Comparison,
  differenceFrom,
  findFaultyShortcuts,
  type TrialColumns,
  withoutTracks,
  wrongPictureIn,
} from "../../../lib/worker/core/shortcut_verdict.ts";

Deno.test("shortcuts: only rounding may distinguish two predictions", () => {
  const plain = {
    "frames.frame_idx": [0, 1],
    "instances.track": [0, 0],
    "pred_points.x": [4, NaN],
    "pred_points.score": [100.5, 0],
  };
  const changes: [TrialColumns, string | undefined][] = [
    [{ "pred_points.x": [4.01, NaN], "pred_points.score": [100.49, 0] }, undefined],
    [{ "pred_points.x": [4.5, NaN] }, "pred_points.x is 4.5 instead of 4 in row 0"],
    [{ "pred_points.x": [NaN, NaN] }, "pred_points.x is NaN instead of 4 in row 0"],
    [{ "pred_points.score": [100.5, 0.1] }, "pred_points.score is 0.1 instead of 0 in row 1"],
    [{ "frames.frame_idx": [0] }, "frames has 1 rows instead of 2"],
    [withoutTracks(plain), "instances.track is -1 instead of 0 in row 0"],
  ];
  for (const [change, wanted] of changes) {
    equal(differenceFrom(plain, { ...plain, ...change }), wanted);
  }
});

type Machine = (on: readonly Shortcut[], run: number) => Comparison | false;
const FAILED = { type: "failed", reason: "a crash" } as const;
const DIFFERS = { type: "differs", reason: "a point" } as const;

function search(machine: Machine): { off: Shortcut[]; runs: number; incidents: readonly string[] } {
  const steps = findFaultyShortcuts(PREDICTION_SHORTCUTS);
  let step = steps.next();
  let runs = 0;
  while (!step.done) step = steps.next(machine(step.value, ++runs) || { type: "equal" });
  const { faults, incidents } = step.value;
  return { off: faults.map(({ shortcut }) => shortcut), runs, incidents };
}

Deno.test("shortcuts: exactly the faulty ones are turned off, in any combination", () => {
  for (let bits = 0; bits < 2 ** PREDICTION_SHORTCUTS.length; bits++) {
    const faulty: Shortcut[] = PREDICTION_SHORTCUTS.filter((_, at) => bits >> at & 1);
    deepEqual(search((on) => on.some((one) => faulty.includes(one)) && DIFFERS).off, faulty);
  }
});

const MACHINES: [
  what: string,
  Machine,
  off: readonly Shortcut[],
  runs: number,
  incidents?: string[],
][] = [
  ["a sound machine needs one run", () => false, [], 1],
  [
    "one that reports itself needs no search",
    (on) =>
      on.includes("fast_feeding") && { type: "reported", shortcut: "fast_feeding", reason: "" },
    ["fast_feeding"],
    2,
  ],
  [
    "of two that fail only together, the later is turned off",
    (on) => on.includes("warm_fork") && on.includes("fast_feeding") && FAILED,
    ["fast_feeding"],
    5,
  ],
  ["a single crash is only reported", (_, run) => run === 1 && FAILED, [], 8, ["a crash"]],
  [
    "a single crash is reported beside another fault",
    (on, run) => run === 1 ? FAILED : on.includes("warm_fork") && DIFFERS,
    ["warm_fork"],
    3,
    ["a crash"],
  ],
  ["a single difference turns all off", (_, run) => run === 1 && DIFFERS, PREDICTION_SHORTCUTS, 8],
];
for (const [what, machine, off, runs, incidents = []] of MACHINES) {
  Deno.test(`shortcuts: ${what}`, () => deepEqual(search(machine), { off, runs, incidents }));
}

Deno.test("shortcuts: a pose tells which picture the network has seen", () => {
  // Frame 70 in colour has the code 2118: cell 6 of the first map, and cell 33 of the second.
  const seen = (frame: number, secondY: number) =>
    wrongPictureIn({
      "frames.frame_idx": [frame],
      "pred_points.x": [24.2, 3.9, 12],
      "pred_points.y": [0.1, secondY, 20],
    });
  equal(seen(70, 16), undefined);
  equal(seen(90, 16), "frame 90 got the picture of frame 70");
  equal(seen(70, 0), "frame 70 got the wrong colours");
  equal(wrongPictureIn({}), "it predicted no frame");
});
