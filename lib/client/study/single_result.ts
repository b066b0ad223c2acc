/** Reports the state of the predictions of a job that is no batch. */

import { join } from "node:path";
import type { ResultFiles } from "../../sleap/labels/result_text.ts";
import type { Proofreading } from "../../sleap/quality/core/proofreading.ts";
import { isPredictionsFile } from "../../sleap/runner/result_files.ts";
import type { KnownPredictions } from "../local/known_predictions.ts";
import { proofreadingOf } from "./core/recording_state.ts";
import { refinementWarning } from "./refinement_warning.ts";
import { StudyState } from "./study_state.ts";
import { updateRecords } from "./study_upkeep.ts";
import { studyWarning } from "./study_warnings.ts";

/** How far a job's predictions have been proofread, and what follows for its exports. */
export interface ResultState {
  readonly proofreading?: Proofreading;
  readonly warnings: readonly string[];
}

export async function resultState(
  { folder, files }: ResultFiles,
  known: KnownPredictions,
): Promise<ResultState> {
  const saved = files.find(({ path }) => isPredictionsFile(path));
  if (saved === undefined) return { warnings: [] };
  await using study = new StudyState(known);
  const file = join(folder, saved.path);
  const video = await study.video(file);
  const reported = { video, file, record: video.provenance };
  const warnings = [studyWarning(reported), await refinementWarning(study, [reported])];
  return {
    proofreading: proofreadingOf(video),
    warnings: [
      ...warnings.filter((one) => one !== undefined),
      ...await updateRecords(known, [video]),
    ],
  };
}
