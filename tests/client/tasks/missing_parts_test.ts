/** Tests the warnings about body parts that downloaded predictions never found. */

import { deepEqual, equal, match } from "node:assert/strict";
import { join } from "node:path";
import { KnownPredictions } from "../../../lib/client/local/known_predictions.ts";
import { missingPartWarnings } from "../../../lib/client/tasks/missing_parts.ts";
import type { VideoQuality } from "../../../lib/sleap/quality/video_quality.ts";
import { writeTables } from "../../sleap/labels/label_tables.ts";
import { withFolder } from "../../support/condition.ts";

const PARTS = ["head", "wing", "tail"];

function rowOf(predictions: string | undefined, missingPoints: number): VideoQuality {
  return {
    video: "cage.mp4",
    taskId: "job-a",
    predictions,
    videoIndex: 0,
    unmeasured: undefined,
    flags: [],
    severity: 0,
    figures: {
      framesExpected: 1,
      framesRead: 1,
      animalsPerFrame: 1,
      missingPoints,
      scoreMean: 0.9,
      scoreP5: 0.8,
      jumps: 0,
      tracks: 0,
      trackBreaks: 0,
    },
  };
}

/** Writes one animal, with a 1 in `visible` for each body part that it has. */
async function writeAnimal(path: string, visible: number[]): Promise<void> {
  const instances = { instance_type: [1], skeleton: [0], frame_id: [0], point_id_start: [0] };
  await writeTables(path, {
    videos: [],
    metadata: {
      nodes: PARTS.map((name) => ({ name })),
      skeletons: [{ nodes: PARTS.map((_, id) => ({ id })) }],
    },
    tables: { instances, pred_points: { x: visible, visible } },
    layouts: { instances: "columns", pred_points: "columns" },
  });
}

Deno.test("predictions without flags are still warned of if they lack a body part", () =>
  withFolder(async (folder) => {
    const at = (name: string) => join(folder, `${name}.slp`);
    await writeAnimal(at("partial"), [1, 0, 0]);
    await writeAnimal(at("whole"), [1, 1, 1]);
    await Deno.writeTextFile(at("broken"), "no predictions");
    const rows = [at("partial"), at("whole"), at("broken"), undefined].map((file) =>
      rowOf(file, 0.5)
    );
    const warnings = await missingPartWarnings(rows, new KnownPredictions(folder));
    deepEqual([...warnings.keys()], [at("partial"), at("broken")]);
    equal(warnings.get(at("partial")), "never found: wing, tail");
    match(warnings.get(at("broken")) ?? "", /^body parts not checked: /);
  }));
