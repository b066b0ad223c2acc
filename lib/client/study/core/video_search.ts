/** Finds where the files that a job has read are now. Their content decides, if it is known. */

import { videoPattern } from "../../../base/video_type.ts";
import { foreignPathOf } from "../../../sleap/runner/foreign_path.ts";
import { isRenderedVideo } from "../../../sleap/runner/result_files.ts";
import { type Decision, type Inventory, remembered } from "./inventory.ts";
import type { RecordedInput } from "./job_record.ts";
import { asListed, namesByKey, spellingKey } from "./path_spelling.ts";
import type { TrackedVideo } from "./recording_groups.ts";
import { exportedAround, foldersAround, visibleIn } from "./study_folders.ts";

const VIDEO = videoPattern("movie", "foreign");
/** Such a file is a recording only if it has the content of one. */
const POSSIBLE_VIDEO = videoPattern("movie", "foreign", "tiff", "hdf5");

type WantedFile = Pick<RecordedInput, "path"> & Partial<RecordedInput>;

/** Returns whether a file of this name is a video that a camera may have recorded. */
export function isVideoName(name: string): boolean {
  return VIDEO.test(name) && !isRenderedVideo(name);
}

/**
 * Looks for a file under its recorded name. A study that was copied has its own, so the end of the path
 * is looked for near `folder` first:
 *
 *     /old/mice/day1/a.mp4          the recorded path
 *     /new/mice/day1/a.mp4          <- the answer
 *     /new/mice/day1/predictions/   <- from here
 */
export function* locate(
  inventory: Inventory,
  wanted: WantedFile,
  folder: string,
): Decision<Pick<TrackedVideo, "place" | "unreadAt" | "isReplaced">> {
  const { paths } = inventory;
  const { parts } = foreignPathOf(wanted.path);
  const near: string[] = [];
  const bases = yield* basesAround(inventory, folder);
  const keys = parts.map(spellingKey);
  for (const base of bases) {
    const names = yield* namesByKey(inventory, base);
    for (const [at, key] of keys.entries()) {
      if (names.has(key)) near.push(paths.join(base, ...parts.slice(at)));
    }
  }
  // A relative path was typed in an unknown folder, which need not be the current one.
  const own = paths.isAbsolute(wanted.path) ? [wanted.path] : [];
  const candidates = wanted.fingerprint === undefined ? [...own, ...near] : [...near, ...own];
  let unreadAt: string | undefined;
  let isReplaced = false;
  for (const path of candidates) {
    const match = yield* compareContent(inventory, path, wanted);
    if (match === "same") {
      const top = bases.findLast((base) => paths.isWithin(base, path)) ?? path;
      return { place: yield* asListed(inventory, top, path) };
    }
    if (match === "unknown") unreadAt ??= path;
    isReplaced ||= match === "other" && path === wanted.path;
  }
  return { place: undefined, unreadAt, isReplaced };
}

const basesAround = remembered(function* (inventory, folder: string): Decision<string[]> {
  const exported = yield* exportedAround(inventory, folder);
  return [...new Set([...yield* foldersAround(inventory, folder), ...exported])];
});

function* compareContent(
  inventory: Inventory,
  path: string,
  { fingerprint, modified, inode }: WantedFile,
): Decision<"same" | "other" | "absent" | "unknown"> {
  const file = yield* inventory.fact("file", path);
  if (file.state !== "present") return file.state;
  if (fingerprint === undefined) return "same";
  // A fingerprint begins with the size, which settles most candidates without a read.
  if (file.value.bytes !== parseInt(fingerprint)) return "other";
  if (inode && inode === file.value.inode && modified === file.value.modified) return "same";
  const found = yield* inventory.fact("fingerprint", path);
  if (found.state !== "present") return found.state;
  return found.value === fingerprint ? "same" : "other";
}

/**
 * Finds videos that are no longer under their names, in `folders` and where any of them was tracked.
 * Maps each that has exactly one new place to its new description.
 *
 *     mice/day1/rat11.mp4      the recorded path
 *     mice/archive/rat17.mp4   <- the answer, if it has that content
 */
export function* findMovedVideos(
  inventory: Inventory,
  videos: readonly TrackedVideo[],
  folders: readonly string[],
): Decision<Map<TrackedVideo, TrackedVideo>> {
  const { paths } = inventory;
  const moved = new Map<TrackedVideo, TrackedVideo>();
  // While a video's own place cannot be read, a file with its content may be a mere backup.
  const sought = videos.filter((video) => video.fingerprint && !video.place && !video.unreadAt);
  if (sought.length === 0) return moved;
  const sizes = new Set(sought.map(({ fingerprint = "" }) => parseInt(fingerprint)));
  const taken = new Set(videos.map(({ place }) => place));
  const origins = sought.map(({ recorded }) => recorded).filter(paths.isAbsolute).map(
    paths.dirname,
  );
  const fingerprints = new Map<string, string | undefined>();
  for (const folder of new Set([...folders, ...origins])) {
    for (const name of (yield* visibleIn(inventory, folder)).files) {
      if (!POSSIBLE_VIDEO.test(name) || name.startsWith(".")) continue;
      const path = paths.join(folder, name);
      const file = taken.has(path) ? undefined : yield* inventory.ifPresent("file", path);
      if (file === undefined || !sizes.has(file.bytes)) continue;
      fingerprints.set(path, yield* inventory.ifPresent("fingerprint", path));
    }
  }
  const places = Map.groupBy(fingerprints.keys(), (path) => fingerprints.get(path));
  for (const [content, [video, twin]] of Map.groupBy(sought, ({ fingerprint }) => fingerprint)) {
    const [place, secondPlace] = places.get(content) ?? [];
    if (video && place && !twin && !secondPlace) {
      moved.set(video, { ...video, place, isMoved: true });
    }
  }
  return moved;
}
