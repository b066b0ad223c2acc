/**
 * Lists the external videos of a job's labels, whether the job needs each, and where it is locally.
 */

import { basename, dirname, resolve } from "node:path";
import { shownPath } from "../os/shown_path.ts";
import { MAPS_MAX, type PathMap } from "../protocol/job/mount.ts";
import { isReadableVideo, videoConversion } from "../sleap/labels/conversion_advice.ts";
import { type InputBundle, type InputFile, InputRefused } from "../sleap/labels/input_bundle.ts";
import { isLabels } from "../sleap/labels/slp/signature.ts";
import { acceptingMaps, isGuessed } from "../sleap/labels/videos/accepting_maps.ts";
import type { LocalReference, LocalSearch } from "../sleap/labels/videos/local_videos.ts";
import { mapOptions } from "../sleap/labels/videos/map_options.ts";
import { describeSubstitution, type Resolution } from "../sleap/labels/videos/resolver.ts";
import { foreignPathOf, mappedPaths, nameOf } from "../sleap/runner/foreign_path.ts";
import type { EmbeddedFrames } from "./frame_embedding.ts";
import { combineSelections, type FrameSelection, type Need } from "./frame_selection.ts";
import { UnconfirmedVideos } from "./unconfirmed_videos.ts";

/** A labels file and one use that the job makes of it. A file may be listed several times. */
export interface UsedLabels {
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
  /** Every video file on this computer that the job reads or records, whether or not it is uploaded. */
  readonly sources: readonly string[];
  /** Sentences about the videos that are not where the labels say. */
  readonly videoNotes: readonly string[];
}

/** A video of a job, and what the search on this computer has found. */
export type SoughtVideo = Omit<JobVideo, "local"> & Resolution;

/**
 * @throws {InputRefused} If a needed video is ambiguous, has a format that SLEAP cannot read, or is
 *   not where the user moved it.
 * @throws {UnconfirmedVideos} If only the user can tell whether some files are the missing videos.
 */
export async function findJobVideos(
  uses: readonly UsedLabels[],
  bundle: InputBundle,
  search: Pick<LocalSearch, "maps" | "moved">,
): Promise<JobVideos> {
  const sought = await seekVideos(uses, searchIn(bundle, search));
  const bundled = bundle.others.map(({ local }) => local);
  const videos: JobVideo[] = [];
  const sources = new Set<string>();
  const notes = new Set<string>();
  for (const { match, rejected, unconfirmed, ...video } of sought) {
    const isDispensable = video.need === "optional" || video.need === "recorded";
    const isUsed = video.isNeeded && (!isDispensable || match !== undefined);
    videos.push({ ...video, isNeeded: isUsed && video.need !== "recorded", local: match?.paths });
    if (!isUsed) continue;
    for (const path of match?.paths ?? []) sources.add(path);
    const { files: [first = ""], labels, labelsPath } = video;
    if (match !== undefined) {
      const [name = ""] = match.names;
      // A file is uploaded under its name in the labels, by which sleap-nn then chooses a reader.
      if (video.need === "frames" && ![first, name].some(isReadableVideo)) {
        throw new InputRefused(
          `SLEAP cannot read the format of ${name}, a video of ${labels.local}. ` +
            `${videoConversion(name)} Then replace the video in SLEAP.`,
        );
      }
      if (match.paths[0] !== resolve(dirname(labelsPath), first)) {
        notes.add(describeSubstitution(video, { ...match, names: [shownPath(name)] }));
      }
      continue;
    }
    const subject = `The video ${first} in ${labels.local}`;
    if (unconfirmed.length > 1) {
      const names = unconfirmed.flatMap(({ names }) => names.slice(0, 1));
      throw new InputRefused(
        `${subject} could be any of these different files: ${names.join(", ")}. ` +
          (foreignPathOf(first).root === "" && names.includes(resolve(first))
            ? "Run the command from a folder that has no such file."
            : `Choose one with ${mapOptions([{ from: first, to: "FILE" }])}.`),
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
  requireConfirmed(sought, bundle.unpacked?.archive);
  return { videos, sources: [...sources], videoNotes: [...notes] };
}

/** Looks for the videos of one job on this computer. */
export async function seekVideos(
  uses: readonly UsedLabels[],
  search: LocalSearch,
): Promise<SoughtVideo[]> {
  const listed = await listVideos(uses);
  if (listed.length === 0) return [];
  const { findLocalVideos } = await import("../sleap/labels/videos/local_videos.ts");
  return await findLocalVideos(listed, search);
}

/**
 * Checks all videos of a command together, because a map applies to them all.
 *
 * @param archive Names the labels, if they came in one.
 * @throws {UnconfirmedVideos} If a video that a job cannot do without has only a guess.
 * @throws {InputRefused} If no map can accept that guess.
 */
export function requireConfirmed(sought: readonly SoughtVideo[], archive?: string): void {
  const videos = sought.map((video) => ({
    ...video,
    isNeeded: video.need === "frames" || video.need === "opened",
  }));
  if (!videos.some(isGuessed)) return;
  const maps = acceptingMaps(videos);
  const guesses = videos.filter(isGuessed).map((guessed) => {
    const [video = ""] = guessed.files;
    const labels = archive ?? guessed.labels.local;
    const found = shownPath(guessed.unconfirmed[0]?.names[0] ?? "");
    const map = maps.get(guessed);
    if (map !== undefined) return { video, labels, found, map };
    throw new InputRefused(
      `The video ${video} in ${labels} is missing, and ${found} may be another recording. ` +
        "Restore the video, or replace it in SLEAP. No --map can accept this file without " +
        "changing another.",
    );
  });
  throw new UnconfirmedVideos(guesses);
}

/** Returns the maps that a job carries. If there are too many, those for local files stay behind. */
export function sentMaps(
  maps: readonly PathMap[],
  videos: readonly JobVideo[],
): readonly PathMap[] | undefined {
  const absent = videos.filter(({ local }) => local === undefined).flatMap(({ files }) => files);
  const sent = maps.length <= MAPS_MAX
    ? maps
    : maps.filter((map) => absent.some((file) => mappedPaths(file, [map]).length > 0));
  return sent.length === 0 ? undefined : sent;
}

/** Adds the files of an archive to the places where videos are looked for. */
export function searchIn({ unpacked, others }: InputBundle, search: LocalSearch): LocalSearch {
  const files = others.map(({ local }) => local);
  return { ...search, archive: unpacked && { ...unpacked, files } };
}

async function listVideos(uses: readonly UsedLabels[]): Promise<Omit<JobVideo, "local">[]> {
  const listed: Omit<JobVideo, "local">[] = [];
  const folders = uses.map(({ input }) => dirname(resolve(input.local)));
  for (const group of Map.groupBy(uses, ({ input }) => input.path).values()) {
    const labels = group[0]?.input;
    // Avoid loading HDF5 for a plain video.
    if (labels === undefined || !await isLabels(labels.local)) continue;
    const { readVideoUsage } = await import("../sleap/labels/slp/video_usage.ts");
    const videos = await readVideoUsage(labels.local);
    const selection = combineSelections(group.map(({ selection }) => selection), videos);
    const labelsPath = resolve(labels.local);
    const scope = folders.indexOf(dirname(labelsPath));
    const shared = { labels, labelsPath, scope, packed: selection.packed };
    for (const [index, video] of videos.entries()) {
      if (video.files.length === 0) continue;
      const need = selection.need(video, index);
      listed.push({ ...video, ...shared, index, need, isNeeded: need !== "none" });
    }
  }
  return listed;
}
