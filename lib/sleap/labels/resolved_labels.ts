/** Writes the labels that a trainer opens: the uploaded ones, with this worker's paths of the videos. */

import { basename, dirname, join } from "node:path";
import { padPathFor, type PathPair } from "../../text/path_translation.ts";
import { nameOf, parentOf } from "../runner/foreign_path.ts";
import type { ForeignLabels, IndexedVideo, LabelsCopy } from "./foreign_labels.ts";

/** The folder within a job's own that holds one numbered folder for each rewritten labels file. */
export const RESOLVED_NAME = "resolved";

/** A video on this worker. `files` are the paths that results should use for it. */
export interface PlacedVideo extends IndexedVideo {
  /** Absolute; `undefined` if the job does not read the video. */
  readonly paths: readonly string[] | undefined;
}

/**
 * Writes `target`, which shows the labels at `source` with the given videos. Returns how to translate
 * the paths in it back for results.
 */
export async function writeResolved(
  copy: LabelsCopy,
  videos: readonly PlacedVideo[],
  reader: ForeignLabels,
): Promise<PathPair[]> {
  const { target } = copy;
  await Deno.mkdir(dirname(target), { recursive: true, mode: 0o700 });
  const replacements = new Map<number, readonly string[]>();
  const names = new Map<string, string>();
  const unused = new Map<string, number>();
  // The trainer must not open whatever the labels name on this machine.
  const placeholder = (file: string) => {
    const number = unused.getOrInsert(parentOf(file), unused.size);
    return join(dirname(target), "unused", String(number), nameOf(file));
  };
  for (const { index, files, paths } of videos) {
    const pairs = files.map((there, at) => ({ there, here: paths?.[at] ?? placeholder(there) }));
    for (const { here, there } of pairs) {
      // One entry stands for a whole folder of images.
      const folder = names.get(dirname(here)) ?? parentOf(there);
      const isInFolder = files.length > 1 && parentOf(there) === folder && folder !== "" &&
        nameOf(there) === basename(here);
      if (isInFolder) names.set(dirname(here), folder);
      else names.set(here, there);
    }
    replacements.set(index, pairs.map(({ here, there }) => padPathFor(here, there)));
  }
  await reader.relinkVideos(copy, replacements);
  return [...names].map(([here, there]) => ({ here, there }));
}
