/**
 * Lists the external videos of a job's labels, whether the job needs each, and where it is locally.
 */

import { basename, dirname, resolve } from "node:path";
import { shownPath } from "../os/shown_path.ts";
import { isReadableVideo, videoConversion } from "../sleap/labels/conversion_advice.ts";
import { type InputBundle, type InputFile, InputRefused } from "../sleap/labels/input_bundle.ts";
import { isLabels } from "../sleap/labels/training_package/signature.ts";
import type { LocalReference, LocalSearch } from "../sleap/labels/videos/local_videos.ts";
import { describeSubstitution } from "../sleap/labels/videos/resolver.ts";
import { foreignPathOf, mappedPaths, nameOf } from "../sleap/runner/foreign_path.ts";
import type { EmbeddedFrames } from "./frame_embedding.ts";
import { combineSelections, type FrameSelection, type Need } from "./frame_selection.ts";

/** A labels file and one use that the job makes of it. A file may be listed several times. */
export interface LabelsUse {
  readonly input: InputFile;
  readonly selection: FrameSelection;
}

/** One external video of one labels file. */
export interface JobVideo extends LocalReference {
  readonly labels: InputFile;
  /** The position in the labels' list of videos. */
  readonly index: number;
  readonly need: Need;
  /**
   * The frames that a package made from `labels` needs, or `undefined` if no package can replace
   * the video.
   */
  readonly packed: EmbeddedFrames | undefined;
  /** The absolute paths of its files, if this computer has them all. */
  readonly local: readonly string[] | undefined;
}

/** The videos of a job. */
export interface JobVideos {
  readonly videos: readonly JobVideo[];
  /** Every video file on this computer that the job reads, whether or not it is uploaded. */
  readonly sources: readonly string[];
  /** Sentences about the videos that are not where the labels say. */
  readonly videoNotes: readonly string[];
}

/**
 * @throws {InputRefused} If a needed video is ambiguous, has a format that SLEAP cannot read, or is
 *   not where the user moved it.
 */
export async function findJobVideos(
  uses: readonly LabelsUse[],
  bundle: InputBundle,
  search: Pick<LocalSearch, "maps" | "moved">,
): Promise<JobVideos> {
  const listed = await listVideos(uses);
  if (listed.length === 0) return { videos: [], sources: [], videoNotes: [] };
  const { findLocalVideos } = await import("../sleap/labels/videos/local_videos.ts");
  const bundled = bundle.others.map(({ local }) => local);
  const videos: JobVideo[] = [];
  const notes = new Set<string>();
  for (const found of await findLocalVideos(listed, searchIn(bundle, search))) {
    const { match, rejected, isAmbiguous, ...video } = found;
    const isNeeded = video.isNeeded && (video.need !== "optional" || match !== undefined);
    videos.push({ ...video, isNeeded, local: match?.paths });
    if (!isNeeded || video.need === "legacy" && match === undefined) continue;
    const { files: [first = ""], labels, folder } = video;
    if (match !== undefined) {
      // A file is uploaded under its name in the labels, by which sleap-nn then chooses a reader.
      if (video.need === "frames" && ![first, match.name].some(isReadableVideo)) {
        throw new InputRefused(
          `SLEAP cannot read the format of ${match.name}, a video of ${labels.local}. ` +
            `${videoConversion(match.name)} Then replace the video in SLEAP.`,
        );
      }
      if (match.name !== resolve(folder, first)) {
        notes.add(describeSubstitution(video, { ...match, name: shownPath(match.name) }));
      }
      continue;
    }
    const subject = `The video ${first} in ${labels.local}`;
    if (isAmbiguous) {
      throw new InputRefused(
        `${subject} could be any of these different files: ` +
          `${rejected.map(({ name }) => name).join(", ")}. ` +
          (foreignPathOf(first).root === "" && rejected.some(({ name }) => name === resolve(first))
            ? "Run the command from a folder that has no such file."
            : `Choose one with --map "${first}=FILE".`),
      );
    }
    const [moved] = mappedPaths(first, search.moved ?? []);
    if (moved !== undefined) {
      throw new InputRefused(`${subject} is not at ${moved}. Check the replacement path.`);
    }
    const causes = rejected.length > 0
      ? rejected.map(({ name, reason }) => `${name} ${reason}`)
      : bundled.filter((file) => basename(file) === nameOf(first))
        .map((file) => `${file} only has the same name`);
    notes.add([`${subject} was not found on this computer`, ...causes].join("; "));
  }
  const sources = new Set(videos.flatMap(({ isNeeded, local = [] }) => isNeeded ? local : []));
  return { videos, sources: [...sources], videoNotes: [...notes] };
}

/** Adds the files of an archive to the places where videos are looked for. */
export function searchIn({ unpacked, others }: InputBundle, search: LocalSearch): LocalSearch {
  const files = others.map(({ local }) => local);
  return { ...search, archive: unpacked && { folder: unpacked.folder, files } };
}

async function listVideos(uses: readonly LabelsUse[]): Promise<Omit<JobVideo, "local">[]> {
  const listed: Omit<JobVideo, "local">[] = [];
  const folders = uses.map(({ input }) => dirname(resolve(input.local)));
  for (const group of Map.groupBy(uses, ({ input }) => input.path).values()) {
    const labels = group[0]?.input;
    // Avoid loading HDF5 for a plain video.
    if (labels === undefined || !await isLabels(labels.local)) continue;
    const { readVideoUsage } = await import("../sleap/labels/training_package/video_usage.ts");
    const videos = await readVideoUsage(labels.local);
    const selection = combineSelections(group.map(({ selection }) => selection), videos);
    const folder = dirname(resolve(labels.local));
    const shared = { labels, folder, scope: folders.indexOf(folder), packed: selection.packed };
    for (const [index, video] of videos.entries()) {
      if (video.files.length === 0) continue;
      const need = selection.need(video, index);
      listed.push({ ...video, ...shared, index, need, isNeeded: need !== "none" });
    }
  }
  return listed;
}
