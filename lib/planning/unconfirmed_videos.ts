/** The refusal of a job whose missing videos have only lookalikes, which the user may accept. */

import { UsageError } from "../base/usage_error.ts";
import type { PathMap } from "../protocol/job/mount.ts";
import { mapOptions } from "../sleap/labels/videos/map_options.ts";
import { count } from "../text/amount.ts";

/** The videos that the error names. */
const NAMED_MAX = 3;

/** A missing video, and a file that may be it. */
export interface VideoGuess {
  /** Its path in the labels. */
  readonly video: string;
  readonly labels: string;
  readonly found: string;
  /** Accepts the file. Several guesses may have the same map. */
  readonly map: PathMap;
}

/** The job can be planned again with {@linkcode UnconfirmedVideos.maps}, if the user agrees. */
export class UnconfirmedVideos extends UsageError {
  readonly guesses: readonly VideoGuess[];
  readonly maps: readonly PathMap[];

  /** @param action How the user passes options to this command. */
  constructor(guesses: readonly VideoGuess[], action = "add") {
    const maps = [...new Map(guesses.map(({ map }) => [map.from, map])).values()];
    super(`${problemText(guesses)} ${action}: ${mapOptions(maps)}`, { kind: "bad_input" });
    this.guesses = guesses;
    this.maps = maps;
  }
}

function problemText(guesses: readonly VideoGuess[]): string {
  const [only, ...others] = guesses;
  if (only !== undefined && others.length === 0) {
    return `The video ${only.video} in ${only.labels} is missing, and ${only.found} may be ` +
      "another recording. Restore the video, or if it is the same recording,";
  }
  const pairs = guesses.slice(0, NAMED_MAX).map(({ video, found }) => `${found} for ${video}`);
  const more = guesses.length > NAMED_MAX ? ` and ${guesses.length - NAMED_MAX} more` : "";
  return `${count(guesses.length, "video")} are missing, and the files with their names may be ` +
    `other recordings: ${pairs.join(", ")}${more}. Restore the videos, or if these are the same ` +
    "recordings,";
}
