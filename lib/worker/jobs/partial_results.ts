/**
 * Names the results of a prediction that was stopped or has failed, so that nobody takes them for those
 * of the whole job. A worker that restarts meanwhile may repeat each step.
 */

import { rmSync } from "node:fs";
import { join } from "node:path";
import type { JobFolder } from "../../files/jobs/job_folder.ts";
import { pathExistsSync } from "../../os/disk/existence.ts";
import { namesInSync } from "../../os/folder_content.ts";
import { renamePathSync } from "../../os/platform/renaming.ts";
import {
  FRAMES_CHECKPOINT_NAME,
  PARTIAL_MARK_NAME,
  PARTIAL_PREFIX,
  UNTRACKED_NAME,
} from "../../sleap/runner/result_files.ts";

/** The poses among the results of a training, or of a job with several predictions. */
const POSES = /^(predictions|untracked)(\.\d+)?\.slp$/;

/** Moves the trainer's mark out of the results. Returns whether the predictions lack frames. */
export function takePartialMark({ output, run }: JobFolder): boolean {
  const mark = join(output, PARTIAL_MARK_NAME);
  if (pathExistsSync(mark)) {
    run.writeMark("partial", { isFlushed: true });
    rmSync(mark);
  }
  return run.hasMark("partial");
}

/** Returns whether the output has the records of at least one frame. */
export function hasRecords({ output }: JobFolder): boolean {
  return [FRAMES_CHECKPOINT_NAME, PARTIAL_PREFIX + FRAMES_CHECKPOINT_NAME]
    .map((name) => join(output, name))
    .some((path) => pathExistsSync(path) && Deno.lstatSync(path).size > 0);
}

export function namePartialResults(
  { output }: JobFolder,
  isAffected: (name: string) => boolean = () => true,
): void {
  for (const name of namesInSync(output).filter(isAffected)) {
    if (name.startsWith(PARTIAL_PREFIX)) continue;
    renamePathSync(join(output, name), join(output, PARTIAL_PREFIX + name));
  }
}

/**
 * Names the files of a run that has failed or was lost.
 *
 * @param isResumable Whether a later job can continue from its records.
 */
export function nameUnfinishedResults(folder: JobFolder, isResumable: boolean): void {
  const lacksFrames = takePartialMark(folder);
  if (!isResumable || !hasRecords(folder)) {
    return namePartialResults(folder, (name) => lacksFrames && POSES.test(name));
  }
  // This name already says what such poses lack, and they are a sound input for another tracker.
  const isSound = (name: string) => name === UNTRACKED_NAME && !lacksFrames;
  // Without the mark, a restarted worker could take the renamed files for a whole result.
  folder.run.writeMark("unfinished", { isFlushed: true });
  namePartialResults(folder, (name) => !isSound(name));
}
