/** Tests which measurements flag a video, and how the flags are shown. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import fc from "fast-check";
import { resolve } from "node:path";
import { flaggedLines, qualityLines } from "../../../lib/cli/view/quality_text.ts";
import { shellWord } from "../../../lib/os/shell_word.ts";
import { joinCounts } from "../../../lib/sleap/labels/prediction_summary.ts";
import {
  readQualityRecord,
  type VideoMeasures,
} from "../../../lib/sleap/quality/quality_record.ts";
import { assessQuality } from "../../../lib/sleap/quality/quality_rules.ts";
import { flagsText, qualityCsv, qualityJson } from "../../../lib/sleap/quality/quality_table.ts";
import { withoutResults } from "../../../lib/sleap/quality/result_quality.ts";
import type { QualityFlagKind } from "../../../lib/sleap/quality/video_quality.ts";
import { framesFrom, measured, PICTURE } from "./sample_measures.ts";

type Case = readonly [name: string, change: Partial<VideoMeasures>, flags: string];

const counted = (animals: number, first: number, last: number) => ({
  animals,
  ...framesFrom(first, last),
});

const LONG = { frames_expected: 1e5, frames_read: 1e5 };

/** One place that covers 1,000 frames, and holds so many likely swaps. */
const swapping = (swaps: number, peak = swaps) => ({
  possible_swaps: {
    count: 1,
    frames: 1_000,
    places: [],
    likely: { ...framesFrom(1, swaps), peak },
  },
});
const UNUSABLE = "the identities are unusable: they seem to swap 20 times (frames 1-20)";

const ALONE: readonly Case[] = [
  ["a faultless video", {}, ""],
  ["a header that counts sound", { frames_expected: 1_050 }, ""],
  [
    "a cut file",
    { frames_expected: 1_050, is_file_cut: true },
    "the file is truncated: only 1000 of 1050 frames can be read (frames 1000-1049)",
  ],
  [
    "many unreadable frames",
    { frames_expected: 2_000 },
    "the file may be truncated: only 1000 of 2000 frames can be read (frames 1000-1999)",
  ],
  [
    "a few damaged frames",
    { frames_expected: 1_005, damaged: framesFrom(20, 24) },
    "the file is damaged: only 1000 of 1005 frames can be read (frames 20-24)",
  ],
  ["a black first frame", { picture: { ...PICTURE, blank: framesFrom(0, 0) } }, ""],
  [
    "a frozen picture",
    { picture: { ...PICTURE, frozen: framesFrom(10, 39) } },
    "the picture is frozen in 30 frames (frames 10-39)",
  ],
  ["an empty arena", { animals_per_frame: 0, animal_counts: [] }, "no animal was found"],
  ["a short occlusion", { animal_counts: [counted(2, 50, 999), counted(1, 0, 49)] }, ""],
  [
    "a lost animal",
    { animal_counts: [counted(0, 0, 49), counted(1, 700, 799)] },
    "fewer than 2 animals in 150 frames (worst: frames 700-799)",
  ],
  [
    "an extra animal for half a minute of a long video",
    { frames_expected: 1e5, frames_read: 1e5, animal_counts: [counted(3, 100, 999)] },
    "more than 2 animals in 900 frames (frames 100-999)",
  ],
  [
    "low scores",
    { low_scores: framesFrom(0, 199) },
    "unusually low scores in 200 frames (frames 0-199)",
  ],
  [
    "stray detections with tracks of their own",
    { tracks: 12, track_breaks: { ...framesFrom(0, 9), covered: 0.98 } },
    "",
  ],
  [
    "fragmented tracks",
    { tracks: 12, track_breaks: { ...framesFrom(0, 9), covered: 0.4 } },
    "the tracks are fragmented: 12 tracks for 2 animals (frames 0-9)",
  ],
  ["a few jumps", { jumps: { ...framesFrom(5, 10), steps: 1_998 } }, ""],
  [
    "many jumps",
    { jumps: { ...framesFrom(5, 44), steps: 1_998 } },
    "animals jump by more than their own size 40 times (frames 5-44)",
  ],
  ["a dark video", { picture: { ...PICTURE, brightness: 30 } }, ""],
  [
    "a third animal that the tracker has dropped",
    { max_tracks: 2, dropped: { detections: 1_000, detected_counts: [counted(3, 0, 999)] } },
    "more than 2 animals in 1000 frames, and the tracker dropped 1000 detections (frames 0-999)",
  ],
  [
    "a third animal that the tracker has left without a track",
    {
      max_tracks: 2,
      animals_per_frame: 3,
      animal_counts: [counted(3, 0, 999)],
      dropped: { detections: 1_000, detected_counts: [counted(3, 0, 999)] },
    },
    "more than 2 animals in 1000 frames, and the tracker dropped 1000 detections (frames 0-999)",
  ],
  [
    "one of two tracks that is mostly empty",
    {
      max_tracks: 2,
      animals_per_frame: 1,
      animal_counts: [counted(1, 300, 999), counted(2, 0, 299)],
    },
    "fewer than 2 animals in 700 frames (frames 300-999)",
  ],
  [
    "an animal that is never found",
    { max_tracks: 3 },
    "fewer than 3 animals in 1000 frames (frames 0-999)",
  ],
  ["spare tracks beside the number of animals", { max_tracks: 5, target_animals: 2 }, ""],
  ["animals that always touch, and rarely seem to swap", swapping(9), ""],
  ["many swaps in one place", swapping(20), UNUSABLE],
  ["many swaps in a short part of a long video", { ...LONG, ...swapping(20) }, UNUSABLE],
  ["scattered swaps in a long video", { ...LONG, ...swapping(20, 3) }, ""],
  [
    "a few swaps in a very short clip",
    { frames_expected: 12, frames_read: 12, ...swapping(3) },
    "",
  ],
  [
    "a short loss in a long video",
    { ...LONG, animal_counts: [{ ...counted(1, 0, 149), peak_at_most: 150 }] },
    "fewer than 2 animals in 150 frames (frames 0-149)",
  ],
  [
    "scattered losses in a long video",
    { ...LONG, animal_counts: [{ ...counted(1, 0, 149), peak_at_most: 20 }] },
    "",
  ],
  [
    "briefly low scores in a long video",
    { ...LONG, low_scores: { ...framesFrom(0, 199), peak: 200 } },
    "unusually low scores in 200 frames (frames 0-199)",
  ],
  [
    "scattered jumps in a long video",
    { ...LONG, jumps: { ...framesFrom(5, 44), steps: 2e5, peak: 4 } },
    "",
  ],
];

const UNLIKE = "unlike the rest of the batch:";
const IN_BATCH: readonly Case[] = [
  ["a slightly darker video", { picture: { ...PICTURE, brightness: 80 } }, ""],
  [
    "a dark video",
    { picture: { ...PICTURE, brightness: 30 } },
    `${UNLIKE} brightness 30 instead of 100`,
  ],
  [
    "a short video with poor predictions",
    { frames_expected: 400, frames_read: 400, score_mean: 0.5, missing_points: 0.4 },
    `${UNLIKE} frames 400 instead of 1000, mean score 0.50 instead of 0.90, missing points 40% instead of 5%`,
  ],
  [
    "one animal throughout",
    { animals_per_frame: 1, animal_counts: [counted(1, 0, 999)] },
    `${UNLIKE} animals per frame 1 instead of 2`,
  ],
  [
    "an animal that is lost for most of the video",
    { animals_per_frame: 1, animal_counts: [counted(1, 300, 999), counted(2, 0, 299)] },
    "fewer than 2 animals in 700 frames (frames 300-999)",
  ],
];

for (const [cases, others] of [[ALONE, 0], [IN_BATCH, 2]] as const) {
  for (const [name, change, flags] of cases) {
    Deno.test(`quality among ${others} other videos: ${name}`, () => {
      const rest = Array.from({ length: others }, (_, at) => measured(`${at}.mp4`));
      const rows = assessQuality([measured("a.mp4", change), ...rest]);
      deepEqual(rows.map((row) => flagsText(row.flags)), [flags, ...rest.map(() => "")]);
      equal(rows[0]?.severity === 0, flags === "");
    });
  }
}

Deno.test("no video is odd in a batch whose videos all differ", () => {
  const inputs = [200, 500, 1_000, 1_700, 3_000].map((frames, at) =>
    measured(`${at}.mp4`, {
      frames_expected: frames,
      frames_read: frames,
      animals_per_frame: at + 1,
      animal_counts: [],
    })
  );
  deepEqual(assessQuality(inputs).flatMap(({ flags }) => flags), []);
});

const NEST = { animals_per_frame: 1, animal_counts: [counted(1, 300, 999), counted(2, 0, 299)] };
const DIM = { picture: { ...PICTURE, brightness: 30 } };
const IGNORED: readonly (readonly [string, Partial<VideoMeasures>, QualityFlagKind, string])[] = [
  ["a nest", NEST, "lost_animal", ""],
  ["an empty arena", { animals_per_frame: 0, animal_counts: [] }, "no_animals", ""],
  ["a night", DIM, "unlike_batch", ""],
  ["a nest in a dim video", { ...NEST, ...DIM }, "lost_animal", "unlike_batch"],
  ["a nest in a cut file", { ...NEST, is_file_cut: true }, "lost_animal", "truncated"],
];
for (const [name, change, ignored, left] of IGNORED) {
  Deno.test(`turning off ${ignored} leaves only the other faults of ${name}`, () => {
    const inputs = [measured("a.mp4", change), measured("b.mp4"), measured("c.mp4")];
    ok(assessQuality(inputs)[0]?.flags.some(({ kind }) => kind === ignored));
    equal(assessQuality(inputs, [ignored])[0]?.flags.map(({ kind }) => kind).join(), left);
  });
}

Deno.test("the summary says if an older worker has left frames out of the figures", () => {
  const picture = { ...PICTURE, blank: framesFrom(500, 999) };
  const says = (change: Partial<VideoMeasures>) =>
    qualityLines(assessQuality([measured("a.mp4", change)], ["blank"]))
      .some((line) => line.startsWith("An older worker measured 1 video"));
  const older = { counts_all_animals: undefined };
  deepEqual([{ ...older, picture }, older, { picture }].map(says), [true, false, false]);
});

Deno.test("the table has a row for each video, and no name in it is a formula", () => {
  const rows = assessQuality([
    measured('=cmd("x").mp4', { picture: { ...PICTURE, blank: framesFrom(1, 12) } }),
    measured("mice.slp", { jumps: null, track_breaks: null }, { name: "side.mp4", index: 3 }),
    { video: "-b.mp4", taskId: undefined, ...withoutResults("failed") },
  ]);
  deepEqual(qualityCsv(rows).split("\r\n"), [
    "video,frames_expected,frames_read,animals_per_frame,missing_points,score_mean,score_p5,jumps," +
    "tracks,track_breaks,flags,worst_first,worst_last,unmeasured,flag_names,complete_frames," +
    "dropped_detections,possible_swaps,swap_frames",
    `"'=cmd(""x"").mp4",1000,1000,2,0.05,0.9,0.7,0,2,0,"the picture is blank in 12 frames (frames 1-12)",1,12,,"blank",1,,,`,
    '"mice.slp: top.mp4",1000,1000,2,0.05,0.9,0.7,,2,,,,,,,1,,,',
    '"mice.slp: side.mp4",1000,1000,2,0.05,0.9,0.7,0,2,0,,,,,,1,,,',
    `"'-b.mp4",,,,,,,,,,"it has no predictions",,,"it has failed","no_predictions",,,,`,
    "",
  ]);
  equal(rows[2]?.videoIndex, 3);
});

Deno.test("the summary names the worst video first, and says what was not measured", async () => {
  const record = await readQualityRecord({ folder: "/out", files: [{ path: "predictions.slp" }] });
  const rows = assessQuality([
    measured("lost.mp4", { animal_counts: [counted(1, 0, 299)] }),
    measured("\u001b[2Jblank.mp4", { picture: { ...PICTURE, blank: framesFrom(5, 9) } }),
    measured("good.mp4"),
    { ...measured("old.mp4"), record },
  ]);
  const [blank = "", lost = "", old = "", verdict] = qualityLines(rows, {
    file: "/out/quality.csv",
  });
  match(blank, /^Check .*blank\.mp4: the picture is blank in 5 frames \(frames 5-9\)\.$/);
  ok(!blank.includes("\u001b"));
  match(lost, /^Check lost\.mp4: fewer than 2 animals/);
  match(old, /^Quality was not measured for 1 video: the worker is older/);
  equal(verdict, "Quality: 2 of 3 videos flagged, table in /out/quality.csv");
});

Deno.test("videos with the same flag share one line", () => {
  const blank = (name: string, last: number) =>
    measured(name, { picture: { ...PICTURE, blank: framesFrom(5, last) } });
  const lines = (...inputs: ReturnType<typeof blank>[]) => flaggedLines(assessQuality(inputs));
  deepEqual(lines(...[..."abcdefg"].map((name) => blank(name, 9))), [
    "Check a, b, c, d, e and 2 more: the picture is blank in 5 frames (frames 5-9).",
  ]);
  deepEqual(lines(blank("short", 9), blank("long", 504)), [
    "Check long, short for blank. In the first, the picture is blank in 500 frames (frames 5-504).",
  ]);
});

Deno.test("a summary does not pass predictions that lack a body part", () => {
  const found = [{ ...joinCounts([]), missingParts: ["tail"] }];
  const lines = qualityLines(assessQuality([measured("a.mp4")]), { found });
  equal(lines.at(-1), "Quality: no flags, but some body parts were never found");
});

Deno.test("a summary without flags has the doubts that remain, which an older worker lacks", () => {
  const change = {
    animal_counts: [counted(2, 60, 999), counted(1, 0, 59)],
    dropped: { detections: 3, detected_counts: [counted(3, 500, 502)] },
    possible_swaps: { count: 1, places: [{ kind: "contact", range: [4, 9] }] },
  } satisfies Partial<VideoMeasures>;
  deepEqual(qualityLines(assessQuality([measured("a.mp4", change)])), [
    "94% of the frames have all animals.",
    "The tracker dropped 3 detections.",
    "Identities may have swapped at 1 place. " +
    `Fix them in SLEAP with \`sleap-rtc review ${
      shellWord(resolve("/out"))
    } --swaps --output FOLDER\`.`,
    "Quality: no flags",
  ]);
  const older = measured("b.mp4", { counts_every_frame: undefined });
  const keys = ["complete_frames", "dropped_detections", "possible_swaps", "swap_places"];
  deepEqual(
    assessQuality([measured("a.mp4", change), older]).map(qualityJson)
      .map((row) => keys.map((key) => row[key])),
    [[0.94, 3, 1, change.possible_swaps.places], [null, null, null, null]],
  );
});

Deno.test("the summary gives the share of frames in places, and the job to review", () => {
  const brief = { possible_swaps: { count: 4, frames: 40, places: [] } };
  const rows = assessQuality([measured("a.mp4", brief), measured("b.mp4", swapping(1))]);
  deepEqual(rows.map((row) => qualityJson(row)["swap_frames"]), [0.04, 1]);
  match(
    qualityLines(rows, { jobId: "job-1" })[0] ?? "",
    /at 5 places in 2 videos \(52% of the frames\)\..*review job-1 --swaps/,
  );
});

/** A video with `--max-tracks`, whose last animal is missing from the first `hidden` frames. */
function hiding(animals: number, hidden: number) {
  const counts = [counted(animals - 1, 0, hidden - 1), counted(animals, hidden, 999)];
  return measured(`${hidden}.mp4`, {
    max_tracks: animals,
    animals_per_frame: hidden > 500 ? animals - 1 : animals,
    animal_counts: counts.filter(({ frames }) => frames > 0),
  });
}

Deno.test("with the number of animals given, hiding more of one never removes lost_animal", async () => {
  const frames = fc.nat(1_000);
  await fc.assert(
    fc.property(
      fc.integer({ min: 2, max: 12 }),
      frames,
      frames,
      fc.array(frames),
      (animals, one, other, batch) => {
        const isLost = (hidden: number) => {
          const [row] = assessQuality([hidden, ...batch].map((each) => hiding(animals, each)));
          equal(row?.figures?.completeFrames, (1_000 - hidden) / 1_000);
          deepEqual(row.flags.filter(({ kind }) => kind !== "lost_animal"), []);
          return row.flags.length > 0;
        };
        ok(isLost(Math.min(one, other)) <= isLost(Math.max(one, other)));
      },
    ),
  );
});

Deno.test("the summary says how often the stated animals were found, however rarely", () => {
  const says = (animals: number, ...hidden: number[]) =>
    qualityLines(assessQuality(hidden.map((one) => hiding(animals, one)), ["lost_animal"]))[0];
  deepEqual([says(2, 950), says(3, 1_000), says(1, 0), says(2, 0, 930)], [
    "Found both animals in 5% of the frames.",
    "Found all 3 animals in 0% of the frames.",
    "Found the animal in 100% of the frames.",
    "Found both animals in 53.5% of the frames (lowest: 7% in 930.mp4).",
  ]);
});

Deno.test("a record of another format is reported, and gives no figures", async () => {
  const record = await readQualityRecord({
    folder: "/out",
    files: [{ path: "a.sleap-rtc-quality.json" }],
    readText: () => Promise.resolve('{"format": 2}'),
  });
  match("unmeasured" in record ? record.unmeasured : "", /damaged or from a later release/);
});

Deno.test("a flag's stretch of one frame is not shown as a range", () => {
  const flag = {
    kind: "blank",
    reason: "it is blank",
    frames: 2,
    ranges: [[1, 1], [7, 7]],
  } as const;
  equal(flagsText([flag]), "it is blank (worst: frame 1)");
});
