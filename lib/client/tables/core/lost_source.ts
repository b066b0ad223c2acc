/** Notices that the file behind a table has gone, before another version takes its place. */

import { isJobId } from "../../../base/id.ts";
import { parentJobId } from "../../../protocol/job/task.ts";
import { EXPORT_FORMATS } from "../../../sleap/runner/prediction_export.ts";
import { REPLACED_FOLDER } from "../../../sleap/runner/result_files.ts";
import type { Decision, Inventory } from "../../study/core/inventory.ts";
import type { PoseFile } from "../../study/core/recording_state.ts";
import { tableName, type TablesRecord } from "../../study/core/study_records.ts";
import { digestsIn, type EarlierRecording, isEditOf } from "./known_recordings.ts";
import type { TableProblem } from "./table_problem.ts";

interface Succession {
  readonly earlier: EarlierRecording;
  readonly tables: TablesRecord["tables"];
  /** The absolute path of the file that has counted last. */
  readonly source: string;
  readonly files: readonly PoseFile[];
  /** The file that would count now. */
  readonly next: string;
  /** The files and folders that the user has just chosen. */
  readonly chosen: readonly string[];
}

/** Predictions may be tracked again in their place. Corrections give way only to the choice of a file. */
export function* lostSource(
  inventory: Inventory,
  { earlier: { name, known }, tables, source, files, next, chosen }: Succession,
): Decision<TableProblem | undefined> {
  const { paths } = inventory;
  const kept = digestsIn(files);
  const isKept = EXPORT_FORMATS.flatMap((format) => tables[tableName(name, format)] ?? [])
    .every(({ input, poses }) => kept.has(input) || kept.has(poses));
  if (isKept || files.some(({ path }) => chosen.includes(path))) return undefined;
  const inPlace = files.find(({ path }) => path === source);
  if (known.corrected ?? known.source !== undefined) {
    const isEdited = inPlace !== undefined && isEditOf(inPlace, known);
    return isEdited ? undefined : { type: "lost_version", file: source, left: next };
  }
  if (inPlace || chosen.some((folder) => paths.isWithin(folder, next))) return undefined;
  if (yield* isSetAside(inventory, source, known.run)) return undefined;
  return { type: "lost_predictions", predictions: source, left: paths.dirname(next) };
}

/** Returns whether `track --replace` has moved the predictions of a run. */
function* isSetAside(inventory: Inventory, predictions: string, run = ""): Decision<boolean> {
  if (!isJobId(run)) return false;
  const { basename, dirname, join } = inventory.paths;
  const path = join(dirname(predictions), REPLACED_FOLDER, parentJobId(run), basename(predictions));
  return (yield* inventory.ifPresent("file", path)) !== undefined;
}
