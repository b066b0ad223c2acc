/** Reads from a prediction's description how its quality is reported. */

import { dirname, resolve } from "node:path";
import { z } from "zod";
import { count } from "../text/amount.ts";
import { commonFolder } from "../os/platform/paths.ts";
import { type PredictionCount, weightedMedian } from "../sleap/labels/prediction_summary.ts";
import { QUALITY_FLAG_KINDS, type QualityFlagKind } from "../sleap/quality/video_quality.ts";

/** The videos of one command, with the options that concern their quality. */
export interface Study {
  /** The rules that are turned off. */
  readonly ignoredFlags: readonly QualityFlagKind[];
  /** The folder that holds all results, if they keep the structure of subfolders. */
  readonly top: string | undefined;
  /** Whether it tracks without `--max-tracks`. */
  readonly hasUnlimitedTracks: boolean;
}

const studySchema = z.object({
  files: z.array(z.string()),
  output: z.string().optional(),
  recursive: z.boolean().optional(),
  ignoreFlags: z.array(z.string()).optional(),
  options: z.record(z.string(), z.unknown()).optional(),
});

/** @param description Absent for a job from another computer, which therefore has all rules on. */
export function studyOf(description: unknown): Study {
  const { files = [], output, recursive, ignoreFlags = [], options = {} } =
    studySchema.safeParse(description).data ?? {};
  const top = output === undefined ? topFolder(files) : resolve(output);
  return {
    ignoredFlags: QUALITY_FLAG_KINDS.filter((kind) => ignoreFlags.includes(kind)),
    top: recursive ? top : undefined,
    hasUnlimitedTracks: options["tracking"] === true && options["max_tracks"] === undefined,
  };
}

/** Folders that lie far apart are no study, and their common parent is not ours to write to. */
function topFolder(files: readonly string[]): string | undefined {
  const paths = files.map((file) => resolve(file));
  const top = commonFolder(paths);
  return paths.some((path) => path === top || dirname(path) === top) ? top : undefined;
}

/** Suggests `--max-tracks` if tracks outnumber animals. `found` has one entry for each video. */
export function trackAdvice(study: Study, found: readonly PredictionCount[]): string | undefined {
  const split = found.filter(({ tracks, perFrame }) => tracks > perFrame);
  if (!study.hasUnlimitedTracks || split.length === 0) return undefined;
  // An animal that is mostly hidden in one video must not lower the suggestion.
  const animals = Math.max(
    ...[found, split].map((some) => weightedMedian(some.map(({ perFrame }) => [perFrame, 1]))),
  );
  const where = found.length > 1 ? ` in ${split.length} of ${found.length} videos` : "";
  return `Tracks outnumber animals${where}, so an animal may have several identities. ` +
    `If a video has at most ${count(animals, "animal")}, add --max-tracks ${animals}.`;
}
