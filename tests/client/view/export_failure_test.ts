/** Tests which warnings about exports fail a job, for one video and for a batch. */

import { doesNotThrow, throws } from "node:assert/strict";
import { requireBatchExports, requireExports } from "../../../lib/client/view/export_failure.ts";
import { exportLoss } from "../../../lib/sleap/runner/prediction_export.ts";
import { lossNotice, stoppedNotice } from "../../../lib/sleap/runner/stage_title.ts";

const HARMLESS = [
  "No nwb file was written, because no animal was found.",
  "No h5 file was written for a.mp4, because the predictions have no frames to export.",
  "The nwb file's times for a.h5 are frame numbers, because the video has no frame rate.",
  stoppedNotice(exportLoss("csv")),
  lossNotice("The accuracy was not measured"),
];
const FAILED = [
  "No csv file was written for b.mp4, because writing it failed with OSError: No space left.",
  "No nwb file was written, because several animals in one frame have no identities. Add --tracking.",
  lossNotice(exportLoss("mp4"), "SIGKILL"),
];
const batchWith = (warnings: string[]) => [
  { name: "b.mp4", bytes: 1, predictions: "b.slp", state: "succeeded", warnings } as const,
];

Deno.test("an export that is empty, inexact or stopped fails no job", () => {
  doesNotThrow(() => requireExports("out", HARMLESS));
  doesNotThrow(() => requireBatchExports(batchWith(HARMLESS)));
});

Deno.test("a failed export is named, with the place of the predictions", () => {
  for (const warning of FAILED) {
    throws(() => requireExports("out", [...HARMLESS, warning]), {
      kind: "job_failed",
      message: `The predictions are in out, but 1 export failed. ${warning}`,
    });
  }
  throws(() => requireBatchExports(batchWith(FAILED)), /3 exports failed. b.mp4: No csv file/);
});
