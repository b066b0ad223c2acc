/**
 * Decides what a file is worth that comes from a tracking, but that no record names. A script's output
 * has the origin of its input too, so origin alone does not make a correction.
 *
 *     predictions/a.predictions.slp
 *     predictions/a.predictions copy.slp   version: beside a recorded file, and shares its poses
 *     predictions/a without tail.slp       doubtful: a new skeleton changes every pose
 *     corrected/a.slp                      doubtful: a correction, or a backup
 *     smoothed/a.slp                       derived: the same skeleton, but other predicted points
 */

import { addsPoses } from "../../../sleap/labels/core/pose_signature.ts";
import { copiesLyingIn } from "./copy_links.ts";
import type { Decision, Inventory } from "./inventory.ts";
import { isTrackerOnly } from "./job_record.ts";
import { areRelated, hasOriginOf, isPoseFile, sharesPosesWith } from "./pose_files.ts";
import { correctionOf, folderRecordOf } from "./record_lookup.ts";
import { wasExported } from "./study_tables.ts";
import { filesOf, isBeside, type Tracking } from "./tracking.ts";

/** A version competes like a recorded file, a doubtful file needs a choice, and a derived one is only named. */
export type SavedKind = "version" | "doubtful" | "derived";

export function* judgeSavedFiles(
  inventory: Inventory,
  tracking: Tracking,
): Decision<Map<string, SavedKind>> {
  const { paths } = inventory;
  const { saved, downloaded, copies } = tracking;
  const kinds = new Map<string, SavedKind>();
  // The corrections that have counted before, by the marks beside the files that they have replaced.
  const settled = new Map<string, string>();
  for (const file of saved.length > 0 ? filesOf(tracking) : []) {
    const { corrected_in, sha256 } = (yield* correctionOf(inventory, file)) ?? {};
    if (corrected_in && sha256) {
      settled.set(paths.resolve(paths.dirname(file), corrected_in), sha256);
    }
  }
  const digests = new Set([
    downloaded,
    ...copies.flatMap(({ record }) => [record.sha256, record.origin_sha256]),
    ...settled.values(),
  ]);
  for (const file of saved) {
    const digest = yield* inventory.ifPresent("sha256", file);
    // A file that cannot be read holds its recording.
    const isKnown = digest === undefined || digests.has(digest) ||
      settled.has(file) || (yield* wasChosen(inventory, file, tracking)) ||
      (yield* wasExported(inventory, file)) ||
      (yield* inventory.ifUnknown("signature", file));
    if (isKnown) kinds.set(file, "version");
  }
  const references = filesOf(tracking).filter((file) => !saved.includes(file) || kinds.has(file));
  for (const file of saved.filter((one) => !kinds.has(one))) {
    const kind = yield* compare(inventory, file, { tracking, references });
    const isIgnored = kind === "doubtful" && (yield* ignoringFolder(inventory, file)) !== undefined;
    kinds.set(file, isIgnored ? "derived" : kind);
  }
  return kinds;
}

/** A chosen file is recorded as a copy, but is not listed as one if it has replaced other predictions. */
function* wasChosen(
  inventory: Inventory,
  file: string,
  { provenance, copies: [sibling] }: Tracking,
): Decision<boolean> {
  const copy = (yield* copiesLyingIn(inventory, inventory.paths.dirname(file))).get(file);
  if (copy === undefined) return false;
  // A file that had no tracking when it was chosen is its own source.
  return inventory.paths.resolve(copy.folder, copy.record.source) === file ||
    copy.record.run === (provenance?.job_id ?? sibling?.record.run);
}

/** Returns the folder of copies around a file, if the user has decided against that folder. */
export function* ignoringFolder(inventory: Inventory, file: string): Decision<string | undefined> {
  for (const folder of inventory.paths.ancestorsOf(inventory.paths.dirname(file))) {
    if ((yield* folderRecordOf(inventory, folder)).is_ignored) return folder;
  }
  return undefined;
}

function* compare(
  inventory: Inventory,
  file: string,
  { tracking, references }: { readonly tracking: Tracking; readonly references: readonly string[] },
): Decision<SavedKind> {
  const known = { others: references, copies: tracking.copies };
  const isRelated = yield* sharesPosesWith(inventory, file, known);
  if (isRelated && isBeside(inventory, tracking, file)) {
    // Every version of a tracker's input has the poses of its result too.
    if (!isTrackerOnly(tracking.provenance)) return "version";
    if (yield* hasOriginOf(inventory, file, references)) return "version";
  }
  const skeleton = yield* skeletonOf(inventory, file);
  const videos = (yield* inventory.ifPresent("videoFiles", file)) ?? [];
  let hasSkeleton = false;
  // A package, or a project to which further videos were added, has moved on from these predictions.
  let isProject = videos.some(isPoseFile);
  for (const reference of references) {
    if (!(yield* inventory.ifPresent("signature", reference))) continue;
    hasSkeleton ||= skeleton === (yield* skeletonOf(inventory, reference));
    isProject ||=
      videos.length > ((yield* inventory.ifPresent("videoFiles", reference))?.length ?? 1);
  }
  const isScripted = hasSkeleton &&
    (!isRelated || (yield* movesPredictions(inventory, file, tracking)));
  return isProject || isScripted ? "derived" : "doubtful";
}

/** SLEAP makes a label of each pose that a proofreader moves or adds. A script that fills gaps does not. */
function* movesPredictions(
  inventory: Inventory,
  file: string,
  { predictions = "", downloaded }: Tracking,
): Decision<boolean> {
  if (!downloaded || (yield* inventory.ifPresent("sha256", predictions)) !== downloaded) {
    return false;
  }
  if (!(yield* areRelated(inventory, file, predictions))) return false;
  const own = yield* inventory.ifPresent("signature", file);
  const original = yield* inventory.ifPresent("signature", predictions);
  return own !== undefined && original !== undefined && addsPoses(own.sample, original.sample) &&
    (yield* inventory.ifPresent("outline", file))?.hasLabels === false;
}

function* skeletonOf(inventory: Inventory, file: string): Decision<string> {
  return JSON.stringify((yield* inventory.ifPresent("outline", file))?.bodyParts ?? []);
}
