/** Compares `.slp` files by their content. */

import { sharePoses } from "../../../sleap/labels/core/pose_signature.ts";
import { nameOf } from "../../../sleap/runner/foreign_path.ts";
import { type Decision, type Inventory, PAIR_SEPARATOR } from "./inventory.ts";
import type { CopyRecord } from "./study_records.ts";

export function isPoseFile(path: string): boolean {
  return /\.slp$/i.test(path);
}

/** Returns `cage1` for the path of `cage1.mp4` or of `cage1.predictions.slp`, from any system. */
export function recordingName(path: string): string {
  return nameOf(path).replace(/\.predictions\.slp$|\.[^.]+$/i, "").normalize();
}

/** Returns the name of a file's first video. Its folder and format may differ between computers. */
export function* videoNameIn(inventory: Inventory, file: string): Decision<string | undefined> {
  const [first] = (yield* inventory.ifPresent("videoFiles", file)) ?? [];
  return first && recordingName(first);
}

/** Returns the run that has made a file. Without a provenance, only its video tells it from others. */
export function* originOf(inventory: Inventory, file: string): Decision<string | undefined> {
  return (yield* inventory.ifPresent("outline", file))?.origin ??
    (yield* videoNameIn(inventory, file));
}

/** Returns whether a file has the same origin as one of the others, or lacks one as that does. */
export function* hasOriginOf(
  inventory: Inventory,
  file: string,
  others: readonly string[],
): Decision<boolean> {
  const origin = (yield* inventory.ifPresent("outline", file))?.origin;
  for (const other of others) {
    if ((yield* inventory.ifPresent("outline", other))?.origin === origin) return true;
  }
  return false;
}

/** Returns a digest of a file's poses, or of its bytes if those cannot be compared. */
export function* poseDigest(inventory: Inventory, file: string): Decision<string | undefined> {
  return (yield* inventory.ifPresent("signature", file))?.digest ??
    (yield* inventory.ifPresent("sha256", file));
}

/** Returns the number of frames in which two files differ, if both can be read. */
export function* framesApart(
  inventory: Inventory,
  one: string,
  other: string,
): Decision<number | undefined> {
  return (yield* inventory.ifPresent("difference", one + PAIR_SEPARATOR + other))?.frames;
}

/** Returns whether two files come from the same predictions, if both can be read. */
export function* areRelated(
  inventory: Inventory,
  one: string,
  other: string,
): Decision<boolean | undefined> {
  const first = yield* inventory.ifPresent("signature", one);
  const second = first && (yield* inventory.ifPresent("signature", other));
  if (first === undefined || second === undefined) return undefined;
  if (first.sample.length > 0 && second.sample.length > 0) {
    return sharePoses(first.sample, second.sample);
  }
  return (yield* videoNameIn(inventory, one)) === (yield* videoNameIn(inventory, other));
}

/**
 * Returns whether a file has poses of one of `others`, or of the file that a copy was made from.
 * Returns `undefined` if there is nothing to compare.
 */
export function* sharesPosesWith(
  inventory: Inventory,
  file: string,
  { others, copies }: {
    readonly others: readonly string[];
    readonly copies: readonly { readonly record: CopyRecord }[];
  },
): Decision<boolean | undefined> {
  const signature = yield* inventory.ifPresent("signature", file);
  if (signature === undefined) return undefined;
  const answers = copies.flatMap(({ record: { base } }) =>
    base?.sample.length ? sharePoses(base.sample, signature.sample) : []
  );
  for (const other of others) {
    const isRelated = yield* areRelated(inventory, file, other);
    if (isRelated !== undefined) answers.push(isRelated);
  }
  return answers.length === 0 ? undefined : answers.includes(true);
}

/** Returns the body parts of the first of `files` that can be read. */
export function* bodyPartsIn(
  inventory: Inventory,
  files: readonly string[],
): Decision<readonly string[]> {
  for (const file of files) {
    const outline = yield* inventory.ifPresent("outline", file);
    if (outline !== undefined) return outline.bodyParts;
  }
  return [];
}

/** Returns whether two files are known to have no body part in common. */
export function* haveOtherParts(
  inventory: Inventory,
  one: string,
  other: string,
): Decision<boolean> {
  const first = yield* bodyPartsIn(inventory, [one]);
  const second = first.length > 0 ? yield* bodyPartsIn(inventory, [other]) : [];
  return second.length > 0 && !first.some((part) => second.includes(part));
}
