/**
 * Finds the files that were renamed, or saved under a new name, beside a recorded file.
 *
 * Names only select the files to compare, so that one stray file does not make a command read every
 * file of a large study. Their poses decide. A file that cannot be read may be a version of the file
 * that it is named after, and is listed as one.
 */

import { sharePoses } from "../../../sleap/labels/core/pose_signature.ts";
import { provenancePathOf } from "../../../sleap/runner/result_files.ts";
import { copiesLyingIn, copiesOf, sourceOf } from "./copy_links.ts";
import { type Decision, type Inventory, remembered, type Unreadable } from "./inventory.ts";
import { downloadedDigest, inputOf } from "./job_record.ts";
import { areRelated, isPoseFile, recordingName, videoNameIn } from "./pose_files.ts";
import { provenanceOf, recordedIn } from "./record_lookup.ts";
import { isListed, visibleIn } from "./study_folders.ts";

/** The record of results that were moved aside, so that their video could be tracked again. */
const EARLIER_RECORD = /(^|\.)provenance\.(job-[\w-]+|earlier)(\.\w+)*\.json$/;
/** What SLEAP's Save As adds to a name. */
const SAVE_AS_ENDING = /( copy)+(?=\.slp$)/i;

/** Which unrecorded files of a folder are versions of which other files. */
interface FolderVersions {
  readonly originals: ReadonlyMap<string, string>;
  readonly versions: ReadonlyMap<string, readonly string[]>;
  /** The files that may be versions of any of the recorded ones. */
  readonly unreadable: readonly Unreadable[];
}

export const versionsIn = remembered(
  function* (inventory, folder: string): Decision<FolderVersions> {
    const originals = new Map<string, string>();
    const versions = new Map<string, string[]>();
    const unreadable: Unreadable[] = [];
    const { files } = yield* visibleIn(inventory, folder);
    const names = [...files].filter((name) =>
      isPoseFile(name) && !name.startsWith(".") && !files.has(provenancePathOf(name))
    );
    for (const name of names.sort()) {
      const file = inventory.paths.join(folder, name);
      const recorded = yield* recordedFiles(inventory, folder);
      if (recorded.has(file)) continue;
      for (const original of yield* originalsOf(inventory, file)) {
        if (!originals.has(file)) originals.set(file, original);
        versions.set(original, [...versions.get(original) ?? [], file]);
      }
      if (originals.has(file) || recorded.size === 0) continue;
      const fault = yield* inventory.ifUnknown("videoFiles", file);
      if (fault !== undefined) unreadable.push(fault);
    }
    return { originals, versions, unreadable };
  },
);

function* originalsOf(inventory: Inventory, file: string): Decision<string[]> {
  const folder = inventory.paths.dirname(file);
  const usual = file.replace(SAVE_AS_ENDING, "");
  if (usual !== file && (yield* mayBeVersionOf(inventory, file, usual))) {
    const isRecorded = (yield* recordedFiles(inventory, folder)).has(usual);
    const further = isRecorded ? [] : yield* originalsOf(inventory, usual);
    return further.length > 0 ? further : [usual];
  }
  const byName = yield* recordedByName(inventory, folder);
  if (byName.size === 0) return [];
  const name = inventory.paths.basename(file).normalize();
  for (let end = name.length; end > 0; end--) {
    const found = yield* originalsAmong(inventory, file, byName.get(name.slice(0, end)));
    if (found.length > 0) return found;
  }
  return yield* originalsAmong(inventory, file, yield* recordedWithVideoOf(inventory, file));
}

function* originalsAmong(
  inventory: Inventory,
  file: string,
  candidates: readonly string[] = [],
): Decision<string[]> {
  const found: string[] = [];
  for (const one of candidates) if (yield* mayBeVersionOf(inventory, file, one)) found.push(one);
  return found;
}

function* mayBeVersionOf(inventory: Inventory, file: string, original: string): Decision<boolean> {
  const { paths } = inventory;
  const folder = paths.dirname(file);
  const digest = yield* inventory.fact("sha256", file);
  if (digest.state !== "present") return digest.state === "unknown";
  const provenance = yield* provenanceOf(inventory, original);
  if (digest.value === downloadedDigest(provenance, paths.basename(original))) return true;
  // The input of a tracker, and the result of another one, have the same poses but no corrections.
  const isInput = provenance?.request.inputs.files.some((input) =>
    input.sha256 === digest.value || paths.basename(input.path) === paths.basename(file)
  );
  if (isInput || (yield* earlierResults(inventory, folder)).has(digest.value)) return false;
  const signature = yield* inventory.fact("signature", file);
  if (signature.state !== "present") return signature.state === "unknown";
  if (signature.value.isSelection) return false;
  const isRelated = yield* areRelated(inventory, file, original);
  if (isRelated !== undefined) return isRelated;
  const samples = yield* samplesInPlaceOf(inventory, original);
  if (samples.length > 0) return samples.some((one) => sharePoses(signature.value.sample, one));
  // Nothing is left of its poses, so only the video can be compared.
  return (yield* recordedWithVideoOf(inventory, file)).includes(original);
}

/** If a recorded file was renamed, the video's other files and records have to stand in for it. */
function* samplesInPlaceOf(inventory: Inventory, original: string): Decision<number[][]> {
  const copy = (yield* copiesLyingIn(inventory, inventory.paths.dirname(original))).get(original);
  const copies = copy ? [copy] : yield* copiesOf(inventory, original);
  const source = copy && (yield* sourceOf(inventory, copy));
  const signature = source ? yield* inventory.ifPresent("signature", source) : undefined;
  return [signature, ...copies.map(({ record }) => record.base)]
    .flatMap((one) => one ? [one.sample] : []);
}

/** Returns the predictions and copies that have a record, whether or not they still exist. */
const recordedFiles = remembered(function* (inventory, folder: string): Decision<Set<string>> {
  const copies = yield* copiesLyingIn(inventory, folder);
  return new Set([...yield* recordedIn(inventory, folder), ...copies.keys()]);
});

const recordedByName = remembered(
  function* (inventory, folder: string): Decision<Map<string, string[]>> {
    return Map.groupBy(yield* recordedFiles(inventory, folder), recordingName);
  },
);

/** Returns the recorded files beside `file` whose video has the same name as its own. */
function* recordedWithVideoOf(inventory: Inventory, file: string): Decision<readonly string[]> {
  const byVideo = yield* recordedByVideo(inventory, inventory.paths.dirname(file));
  return byVideo.get(yield* videoNameIn(inventory, file)) ?? [];
}

const recordedByVideo = remembered(
  function* (inventory, folder: string): Decision<Map<string | undefined, string[]>> {
    const names = new Map<string, string | undefined>();
    for (const file of yield* recordedFiles(inventory, folder)) {
      const copy = (yield* copiesLyingIn(inventory, folder)).get(file);
      const source = (copy && (yield* sourceOf(inventory, copy))) ?? file;
      const input = inputOf(yield* provenanceOf(inventory, source));
      const name = input !== undefined && !isPoseFile(input.path)
        ? recordingName(input.path)
        : (yield* videoNameIn(inventory, file)) ?? (yield* videoNameIn(inventory, source));
      names.set(file, (yield* isListed(inventory, file)) ? name : name ?? recordingName(file));
    }
    return Map.groupBy(names.keys(), (file) => names.get(file));
  },
);

const earlierResults = remembered(function* (inventory, folder: string): Decision<Set<string>> {
  const digests = new Set<string>();
  for (const name of (yield* visibleIn(inventory, folder)).files) {
    if (!EARLIER_RECORD.test(name)) continue;
    const record = yield* inventory.ifPresent("provenance", inventory.paths.join(folder, name));
    for (const { sha256 } of record?.results ?? []) digests.add(sha256);
  }
  return digests;
});
