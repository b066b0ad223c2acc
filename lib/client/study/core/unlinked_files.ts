/** Finds the pose files of a study that belong to no recording, although they may be results. */

import { ownedFilesIn } from "./file_owners.ts";
import type { Decision, Inventory } from "./inventory.ts";
import { isPoseFile } from "./pose_files.ts";
import type { RecordChange } from "./record_upkeep.ts";
import { planAdoption } from "./selection_plan.ts";
import { wholeTree } from "./study_reach.ts";
import type { SurveyedStudy } from "./study_survey.ts";
import { trackingAt } from "./tracking.ts";

/** Returns those that come from a tracking without being a version, or have predictions for one video. */
export function* unlinkedFiles(inventory: Inventory, study: SurveyedStudy): Decision<Set<string>> {
  const { files, ownerOf } = yield* ownedFilesIn(
    inventory,
    yield* wholeTree(inventory, study.home),
  );
  const linked = new Set(study.recordings.flatMap(({ state }) => state.judge.members));
  const unlinked = new Set<string>();
  for (const file of files) {
    if (linked.has(file) || study.leftOut.has(file)) continue;
    const isResult = ownerOf.has(file) || (yield* predictsOneVideo(inventory, file));
    if (isResult && inventory.paths.isWithin(study.home, file)) unlinked.add(file);
  }
  return unlinked;
}

function* predictsOneVideo(inventory: Inventory, file: string): Decision<boolean> {
  const outline = yield* inventory.ifPresent("outline", file);
  // A labels project has predictions too, once its owner has used them for labelling.
  if (!outline?.hasPredictions || outline.isSparse) return false;
  const [video, other] = (yield* inventory.ifPresent("videoFiles", file)) ?? [];
  if (video === undefined || other !== undefined || isPoseFile(video)) return false;
  return !(yield* inventory.ifPresent("signature", file))?.isSelection;
}

/** Records unlinked files as versions. */
export function* planAcceptance(
  inventory: Inventory,
  study: SurveyedStudy,
  files: ReadonlySet<string>,
): Decision<RecordChange[]> {
  const { ownerOf } = yield* ownedFilesIn(inventory, yield* wholeTree(inventory, study.home));
  const changes: RecordChange[] = [];
  for (const file of files) {
    const tracking = ownerOf.get(file) ?? (yield* trackingAt(inventory, file));
    changes.push(...yield* planAdoption(inventory, file, tracking));
  }
  return changes;
}
