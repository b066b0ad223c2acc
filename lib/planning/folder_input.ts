/** Interprets a folder given to `track`, and lists the recordings in it that are skipped. */

import { basename, win32 } from "node:path";
import { count } from "../text/amount.ts";
import { badInput } from "../base/usage_error.ts";
import { MISNAMED_ADVICE } from "../os/misnamed_file.ts";
import { pathKey } from "../os/platform/paths.ts";
import { isReadableVideo, videoConversion } from "../sleap/labels/conversion_advice.ts";
import { LabelsRefused, PackageRefused } from "../sleap/labels/slp/refusal.ts";
import { readTiffLayout } from "../sleap/labels/videos/tiff_layout.ts";
import { isPredictionsFile } from "../sleap/runner/result_files.ts";
import { FOLDER_VIDEO, type FolderContents, readFolderContents } from "./folder_contents.ts";

/** Maximum number of paths in a note. */
const NAMED_MAX = 3;
/** Labels in subfolders that are opened to find a project. Higher: a refusal takes longer. */
const OPENED_MAX = 8;

/** How a folder is read. */
export interface FolderOptions {
  /** Whether the command's options only work on labels, such as `--only suggested`. */
  readonly needsLabels?: boolean;
  /** Whether the videos in subfolders are inputs too. */
  readonly recursive?: boolean;
}

/** Paths of one kind that are not tracked. */
export interface LeftOut {
  readonly folder: string;
  readonly kind: keyof typeof LEFT_OUT;
  readonly paths: readonly string[];
}

/** The interpretation of a folder. */
export interface FolderInput {
  /** `undefined` if the folder is one input: a project or a sequence of images. */
  readonly videos: readonly string[] | undefined;
  readonly leftOut: readonly LeftOut[];
  readonly notes: readonly string[];
}

const LEFT_OUT = {
  below: ["video", "Add --recursive to track the videos in subfolders."],
  others: ["possible recording", "To track such a file, name it or put it in a list."],
  unconverted: ["recording", unconvertedAdvice],
  sequences: ["image sequence", "To track one, name its folder."],
  unreadable: ["unreadable path", "Check their permissions and links."],
  misnamed: ["path", MISNAMED_ADVICE],
} as const;

/** @throws {UsageError} If the folder's recordings would all be left out. */
export async function readFolderInput(
  folder: string,
  { needsLabels = false, recursive = false }: FolderOptions,
): Promise<FolderInput> {
  const contents = await readFolderContents(folder, recursive ? "recursive" : "survey");
  const { top, below, isComplete } = contents;
  if (recursive && !isComplete) throw badInput(`${folder} has too many subfolders. Name fewer.`);
  const deeper = below.flatMap(({ videos }) => videos);
  const videos = recursive ? [...top.videos, ...deeper] : top.videos;
  if (!recursive && await isProject(contents, needsLabels)) {
    const unlisted = needsLabels ? [] : await unlistedIn(top.slpFiles, deeper);
    const leftOut = top.slpFiles.some(isLabelsName) ? unlisted : [];
    return { videos: undefined, leftOut: [{ folder, kind: "below", paths: leftOut }], notes: [] };
  }
  const [tiff] = top.images.filter((path) => /\.tiff?$/i.test(path));
  const hasStacks = videos.length === 0 && tiff !== undefined && await isTiffStack(tiff);
  const isImages = videos.length === 0 && top.images.length > 0 && !hasStacks;
  const levels = [top, ...below];
  const leftOut = leftOutOf(folder, contents, { recursive, isImages });
  const notes = [
    ...videos.length > 0 && top.slpFiles.length > 0
      ? [`Tracking the videos in ${folder}. To track a .slp file there, name that file.`]
      : [],
    ...videos.length > 0 && top.isSequence
      ? [
        `Not tracking the ${
          count(top.images.length, "image")
        } in ${folder}. To track them as one video, move them to a folder of their own.`,
      ]
      : [],
    ...isComplete
      ? []
      : [`${folder} has too many subfolders to check for videos. Add --recursive to track those.`],
  ];
  if (videos.length > 0) return { videos, leftOut, notes };

  // Do not take a few images or earlier predictions as the input while recordings are skipped.
  const recordings =
    leftOut.flatMap(({ kind, paths }) => kind === "unreadable" ? [] : paths).length;
  const hasOwnInput = isImages
    ? recordings === 0 || top.isSequence && top.images.length > recordings
    : !recursive &&
      (recordings === 0 ||
        deeper.length === 0 && !hasStacks && levels.some(({ slpFiles }) => slpFiles.length > 0));
  if (hasOwnInput) return { videos: undefined, leftOut, notes };
  const problem = `${folder} has no video to track${recursive ? "" : " at its top level"}.`;
  throw badInput([problem, ...leftOutNotes(leftOut, new Set())].join(" "));
}

/**
 * Returns what is left out when the folder's videos are tracked, or, with `isImages`, its own images.
 */
export function leftOutOf(
  folder: string,
  { top, below, unreadable, misnamed }: FolderContents,
  { recursive, isImages = false }: { readonly recursive: boolean; readonly isImages?: boolean },
): LeftOut[] {
  const levels = [top, ...below];
  const frames = new Set(
    levels.flatMap((level) => (level === top ? isImages : level.isSequence) ? level.images : []),
  );
  const others = levels.flatMap((level) => level.others).filter((path) => !frames.has(path));
  return [
    { folder, kind: "below", paths: recursive ? [] : below.flatMap(({ videos }) => videos) },
    { folder, kind: "others", paths: others.filter(isReadableVideo) },
    { folder, kind: "unconverted", paths: others.filter((path) => !isReadableVideo(path)) },
    {
      folder,
      kind: "sequences",
      paths: below.flatMap((level) => level.isSequence ? level.folder : []),
    },
    { folder, kind: "unreadable", paths: unreadable },
    { folder, kind: "misnamed", paths: misnamed },
  ];
}

/** Returns a note for each kind of path that is left out. `tracked` holds the inputs' path keys. */
export function leftOutNotes(leftOut: readonly LeftOut[], tracked: ReadonlySet<string>): string[] {
  return leftOut.flatMap(({ folder, kind, paths: all }) => {
    const paths = all.filter((path) => !tracked.has(pathKey(path)));
    if (paths.length === 0) return [];
    const [noun, advice] = LEFT_OUT[kind];
    const more = paths.length > NAMED_MAX ? ` and ${paths.length - NAMED_MAX} more` : "";
    return `Not tracking ${count(paths.length, noun)} in ${folder}: ` +
      `${paths.slice(0, NAMED_MAX).join(", ")}${more}. ` +
      (typeof advice === "string" ? advice : advice(paths));
  });
}

function unconvertedAdvice([first = "", ...others]: readonly string[]): string {
  return `SLEAP cannot read the format of ${others.length === 0 ? "this file" : first}. ` +
    videoConversion(first) + (others.length === 0 ? "" : " Then convert the others.");
}

/** Whether a file is a `.slp` that is not named like sleap-nn's output. */
export function isLabelsName(path: string): boolean {
  const name = basename(path);
  const stem = name.replace(/\.slp$/i, "");
  return stem !== name && !FOLDER_VIDEO.test(stem) && !isPredictionsFile(name.toLowerCase());
}

/** Returns whether the folder's input is its labels rather than its videos. */
async function isProject({ top, below }: FolderContents, needsLabels: boolean): Promise<boolean> {
  if (top.videos.length > 0) {
    if (needsLabels && top.slpFiles.length > 0) return true;
    return (await unlistedIn(top.slpFiles, top.videos)).length === 0;
  }
  if (top.slpFiles.some(isLabelsName)) return true;
  const slpFiles = [top, ...below].flatMap((level) => level.slpFiles);
  if (needsLabels && slpFiles.length > 0) return true;
  const labels = slpFiles.filter(isLabelsName).slice(0, OPENED_MAX);
  const videos = below.flatMap((level) => level.videos);
  return labels.length > 0 && (await unlistedIn(labels, videos)).length === 0;
}

/** Returns the videos that the best-matching labelled project among `slpFiles` does not list. */
async function unlistedIn(
  slpFiles: readonly string[],
  videos: readonly string[],
): Promise<readonly string[]> {
  let fewest = videos;
  for (const labels of slpFiles.filter(isLabelsName)) {
    if (fewest.length === 0) break;
    const { inspectPackage } = await import("../sleap/labels/training_package.ts");
    try {
      const info = await inspectPackage(labels, { frames: "anywhere" });
      const listed = Map.groupBy(info.videos, ({ files: [file = ""] }) => nameOf(file));
      // One entry must not match the `top.mp4` of every subfolder.
      const unlisted = [...Map.groupBy(videos, nameOf)]
        .flatMap(([name, paths]) => paths.length > (listed.get(name)?.length ?? 0) ? paths : []);
      if (unlisted.length < fewest.length) fewest = unlisted;
    } catch (error) {
      if (!(error instanceof LabelsRefused)) throw error;
      // Unreadable labels may be the project, so its job reports them.
      if (!(error instanceof PackageRefused && error.reason === "no_labels")) return [];
    }
  }
  return fewest;
}

function nameOf(path: string): string {
  return win32.basename(path).normalize();
}

async function isTiffStack(path: string): Promise<boolean> {
  const layout = await readTiffLayout(path, 1);
  return layout !== undefined && layout.pages !== 1;
}
