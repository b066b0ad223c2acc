/** Recognizes the downloaded results of a stopped prediction, and says how to complete them. */

import { join } from "node:path";
import { Failure } from "../../base/failure.ts";
import type { FinishedRun } from "../../remote/run/following.ts";
import { shownPath } from "../../os/shown_path.ts";
import { isPartialPredictions } from "../../sleap/runner/result_files.ts";

/** Returns the path of the predictions among the results, if they lack frames. */
export function partialPredictionsIn(
  { folder, files, isStoppedEarly }: Pick<FinishedRun, "folder" | "files" | "isStoppedEarly">,
): string | undefined {
  const found = isStoppedEarly ? files.find(({ path }) => isPartialPredictions(path)) : undefined;
  return found && join(folder, found.path);
}

/** Ends one video of a batch that was stopped. Like a cancelled one, it has no whole predictions. */
export class StoppedVideo extends Failure {
  /** The path of its partial predictions. */
  readonly file: string;

  constructor(file: string) {
    super("job_cancelled", `It was stopped early. Its frames so far are in ${shownPath(file)}`);
    this.file = file;
  }
}
