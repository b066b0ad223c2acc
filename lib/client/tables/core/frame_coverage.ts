/** Works out how many of a video's frames a job has tracked. */

import { isPoseFile } from "../../study/core/file_names.ts";
import { inputOf, type StudyJob } from "../../study/core/job_record.ts";
import type { RecordingFacts } from "../../study/core/ledger.ts";

export function frameCoverage(
  job: StudyJob | undefined,
  measures: {
    readonly frames_read: number;
    readonly frames_expected: number;
    readonly is_file_cut: boolean;
  } | undefined,
  { counted, stated }: {
    /** The frames that have a timestamp. A video's header may also count those that were dropped. */
    readonly counted: number | undefined;
    /** The length that the pose file records. */
    readonly stated: number | null;
  },
): NonNullable<RecordingFacts["frames"]> {
  const { options = {}, models, model_job } = job?.request ?? {};
  const isOfPoses = isPoseFile(inputOf(job)?.path ?? "");
  // Existing poses omit the frames without animals, and do not show which were searched.
  const isUncounted = isOfPoses && !models?.files.length && !model_job && !asksForPart(job);
  if (measures === undefined || isUncounted) return { tracked: null, total: counted ?? stated };
  const isWhole = job && !asksForPart(job) && (!isOfPoses || options["video_index"] !== undefined);
  const tracked = measures.frames_read;
  if (!isWhole) return { tracked, total: counted ?? stated };
  const expected = measures.frames_expected;
  return { tracked, total: measures.is_file_cut ? expected : counted ?? expected };
}

/** Returns whether a job was limited with `--frames`. */
export function asksForPart(job: StudyJob | undefined): boolean {
  return job?.request.options["frames"] !== undefined;
}
