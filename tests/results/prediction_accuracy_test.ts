/** Tests what the accuracy of a prediction says about the animals that it has missed. */

import { deepEqual, match, ok } from "node:assert/strict";
import { join } from "node:path";
import { accuracyLines } from "../../lib/cli/view/metrics_text.ts";
import { readFindings } from "../../lib/results/prediction_accuracy.ts";
import {
  foundWarnings,
  joinCounts,
  sharedWarnings,
} from "../../lib/sleap/labels/prediction_summary.ts";
import { ACCURACY_NAME } from "../../lib/sleap/runner/result_files.ts";
import { withFolder } from "../support/condition.ts";

const PARTS = { visibility_metrics: { precision: 1, recall: 0.8 } };
const PARTS_LINE = "Body parts found: precision 1.000, recall 0.800";
const HALF = { labelled: 40, predicted: 25, matched: 20 };
const HALF_LINE = "Animals found: precision 0.800, recall 0.500";

const REQUEST = {
  submitted_at: "",
  sleap_rtc_version: "",
  inputs: { files: [] },
  models: { files: [] },
  videos: { files: [] },
  worker_videos: [],
  options: {},
  seen_frames: { learnt: 0, validated: 0, is_complete: true },
};

const CASES: [name: string, saved: object, lines: string[], matched: number | null][] = [
  ["missed animals show beside the body parts", { ...PARTS, animals: HALF }, [
    HALF_LINE,
    PARTS_LINE,
  ], 20],
  ["a file without counts says nothing of animals", PARTS, [PARTS_LINE], null],
  [
    "a model that finds nothing has a recall of 0",
    { animals: { labelled: 40, predicted: 0, matched: 0 } },
    ["Animals found: precision -, recall 0.000"],
    0,
  ],
  [
    "a model of one point has the line once",
    { detection_metrics: { precision: 0.8, recall: 0.5 }, animals: HALF },
    [HALF_LINE],
    20,
  ],
];

async function accuracyOf(folder: string, saved: object) {
  const record = { body_parts: [], labelled_frames: 20, ...saved };
  await Deno.writeTextFile(join(folder, ACCURACY_NAME), JSON.stringify(record));
  const provenance = { format: 1, job_id: "j", worker: { id: "w" }, results: [], request: REQUEST };
  await Deno.writeTextFile(join(folder, "provenance.json"), JSON.stringify(provenance));
  const files = [{ path: "predictions.slp" }, { path: ACCURACY_NAME }];
  const { accuracy } = await readFindings({ folder, files });
  ok(accuracy);
  return accuracy;
}

for (const [name, saved, lines, matched] of CASES) {
  Deno.test(`accuracy: ${name}`, () =>
    withFolder(async (folder) => {
      const accuracy = await accuracyOf(folder, saved);
      const found = accuracyLines(accuracy, String).filter((line) => line.includes(" found: "));
      deepEqual([found.map((line) => line.trim()), accuracy.matched_animals], [lines, matched]);
    }));
}

Deno.test("accuracy: a measurement gets no advice to track, but keeps its other warnings", () =>
  withFolder(async (folder) => {
    const accuracy = await accuracyOf(folder, PARTS);
    const found = { ...joinCounts([]), animals: 40, untrackedMax: 2, missingParts: ["tail"] };
    match(foundWarnings(found).join("|"), /Add --tracking.*\|Body parts never found/);
    match(foundWarnings(found, accuracy).join("|"), /^Body parts never found[^|]*$/);
    deepEqual(
      sharedWarnings([{ found, accuracy }]).map(({ text }) => text),
      foundWarnings(found, accuracy),
    );
  }));
