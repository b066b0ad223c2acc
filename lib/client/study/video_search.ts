/** Finds where the files that jobs have read are now. Their content decides, if it is known. */

import { dirname, extname, isAbsolute, join } from "node:path";
import { videoPattern } from "../../base/video_type.ts";
import { STAMP_TICK_MS } from "../../os/disk/file_stamp.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { foreignPathOf } from "../../sleap/runner/foreign_path.ts";
import { isVideoName, recordingName, spellingKey } from "./core/file_names.ts";
import type { RecordedInput } from "./core/job_record.ts";
import { ifPresent, type StudyDisk } from "./study_disk.ts";
import { foldersAround, type FolderTree, markedHome } from "./study_folders.ts";

/** Such a file is a recording only if it has the content of one. */
const POSSIBLE_VIDEO = videoPattern("movie", "foreign", "tiff", "hdf5");

export type WantedFile = Pick<RecordedInput, "path" | "modified" | "inode"> & {
  readonly fingerprint?: string | undefined;
  /** When the record was made. A file whose status has not changed since then need not be read. */
  readonly submittedAt?: string | undefined;
};

/** A video that a record names. */
export interface WantedVideo extends WantedFile {
  readonly fingerprint: string;
  /** The folder of its results. */
  readonly near: string;
  /** The name of its tables, if it has some. */
  readonly name?: string;
}

/**
 * Looks for a file under its recorded name. A study that was copied has its own, so the end of the path
 * is looked for near `folder` first:
 *
 *     /old/mice/day1/a.mp4          the recorded path
 *     /new/mice/day1/a.mp4          <- the answer
 *     /new/mice/day1/predictions/   <- from here
 */
export async function locate(
  disk: StudyDisk,
  wanted: WantedFile,
  folder: string,
): Promise<string | undefined> {
  const { parts } = foreignPathOf(wanted.path);
  const marked = await markedHome(disk, folder);
  const bases = [...new Set([...await foldersAround(disk, folder), ...marked ? [marked] : []])];
  const near: string[] = [];
  for (const base of bases) {
    const names = await disk.namesByKey(base);
    for (const [at, part] of parts.entries()) {
      if (names.has(spellingKey(part))) near.push(join(base, ...parts.slice(at)));
    }
  }
  // A relative path was typed in an unknown folder, which need not be the current one.
  const own = isAbsolute(wanted.path) ? [wanted.path] : [];
  for (const path of wanted.fingerprint === undefined ? [...own, ...near] : [...near, ...own]) {
    if (!await hasContent(disk, path, wanted)) continue;
    return await disk.spelled(bases.findLast((base) => isWithin(base, path)) ?? path, path);
  }
  return undefined;
}

async function hasContent(disk: StudyDisk, path: string, wanted: WantedFile): Promise<boolean> {
  const { fingerprint, modified, inode, submittedAt = "" } = wanted;
  const info = await ifPresent(disk.file(path));
  if (info === undefined || fingerprint === undefined) return info !== undefined;
  // A fingerprint begins with the size, which settles most candidates without a read.
  if (info.size !== parseInt(fingerprint)) return false;
  // `cp -p` over a file keeps its inode, and may keep its date.
  const isUntouched = inode === info.ino && modified === info.mtime?.toISOString() &&
    (info.ctime?.getTime() ?? Infinity) + STAMP_TICK_MS < Date.parse(submittedAt);
  return isUntouched || await ifPresent(disk.fingerprint(path)) === fingerprint;
}

/**
 * Returns the videos of a study with their fingerprints. It reads only those that have the size or the
 * name of a wanted one, because a file in a cloud folder may have to be downloaded first.
 */
export async function findStudyVideos(
  disk: StudyDisk,
  { top, folders }: FolderTree,
  wanted: readonly WantedVideo[],
): Promise<Map<string, string | undefined>> {
  const videos = new Map<string, string | undefined>();
  const found = new Set<string | undefined>();
  const add = (path: string, fingerprint: string | undefined) => {
    videos.set(path, fingerprint);
    found.add(fingerprint);
  };
  const byInode = Map.groupBy(wanted, ({ inode }) => inode);
  const sizes = new Set(wanted.map(({ fingerprint }) => parseInt(fingerprint)));
  const names = new Set(
    wanted.flatMap(({ path, name = "" }) => [path, `${name}.`]).map(recordingName),
  );
  const identify = async (path: string) => {
    const info = wanted.length > 0 ? await ifPresent(disk.file(path)) : undefined;
    if (info === undefined || !sizes.has(info.size) && !names.has(recordingName(path))) {
      return undefined;
    }
    const [recorded] = byInode.get(info.ino ?? NaN) ?? [];
    const isRecorded = recorded !== undefined && await hasContent(disk, path, recorded);
    return isRecorded ? recorded.fingerprint : await ifPresent(disk.fingerprint(path));
  };
  for await (const path of filesIn(disk, folders, isVideoName)) add(path, await identify(path));
  // Results outside the folders may have their own copy of a video that is here too.
  const elsewhere = wanted.filter((one) => !found.has(one.fingerprint) || !isWithin(top, one.near));
  for (const video of elsewhere) {
    const place = await locate(disk, video, video.near);
    if (place !== undefined) add(place, video.fingerprint);
    // Another video may have its name in a folder that the walk leaves out, such as another study.
    const { path, name } = video;
    const usual = join(top, ...foreignPathOf(path).parts.slice(-2));
    for (const other of [path, usual, ...name ? [join(top, name + extname(path))] : []]) {
      const isNew = isVideoName(other) && isAbsolute(other) && isWithin(top, other) &&
        !videos.has(other);
      if (isNew && await ifPresent(disk.file(other))) add(other, await identify(other));
    }
  }
  const moved = elsewhere.filter(({ fingerprint }) => !found.has(fingerprint));
  const contents = new Set<string | undefined>(moved.map(({ fingerprint }) => fingerprint));
  const origins = moved.map(({ path }) => path).filter((path) => isAbsolute(path)).map(dirname);
  const searched = moved.length > 0 ? new Set([...folders, ...origins]) : [];
  for await (const path of filesIn(disk, searched, (name) => POSSIBLE_VIDEO.test(name))) {
    const fingerprint = videos.has(path) ? undefined : await identify(path);
    if (contents.has(fingerprint)) add(path, fingerprint);
  }
  return videos;
}

async function* filesIn(
  disk: StudyDisk,
  folders: Iterable<string>,
  isWanted: (name: string) => boolean,
): AsyncGenerator<string, void> {
  for (const folder of folders) {
    const names = [...(await disk.names(folder)).files].filter(isWanted).sort();
    yield* names.filter((name) => !name.startsWith(".")).map((name) => join(folder, name));
  }
}
