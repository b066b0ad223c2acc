/** Saves the quality flags of downloaded predictions, so that lists have them after the files move. */

import { errorMessage } from "../../base/error_message.ts";
import type { JobId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { studyOf } from "../../planning/study.ts";
import { assessQuality } from "../../sleap/quality/quality_rules.ts";
import { downloadedQuality } from "../../sleap/quality/result_quality.ts";
import { flagKinds, type VideoQuality } from "../../sleap/quality/video_quality.ts";
import { isQualityFile } from "../../sleap/runner/result_files.ts";
import type { LocalStore } from "../local/local_store.ts";
import { saveFlags } from "../local/saved_flags.ts";
import type { FollowResult } from "../view/follow_result.ts";

/** Saves the flags that the job's summary shows. A failure is only logged. */
export async function saveDownloadedFlags(
  id: JobId,
  end: FollowResult,
  store: LocalStore,
  log: Log,
): Promise<void> {
  try {
    const tasks = await rowsByTask(id, end, store);
    saveFlags(store.records, new Map([...tasks].map(([task, rows]) => [task, flagKinds(rows)])));
  } catch (error) {
    log.write("warning", `Cannot save the quality flags of ${id}: ${errorMessage(error)}`);
  }
}

async function rowsByTask(
  id: JobId,
  end: FollowResult,
  store: LocalStore,
): Promise<Map<JobId, readonly VideoQuality[]>> {
  const tasks = new Map<JobId, readonly VideoQuality[]>();
  if (end.type === "videos") {
    // A resumed batch also has the videos of earlier jobs.
    const files = Map.groupBy(end.quality?.rows ?? [], (row) => row.predictions);
    for (const [file, rows] of files) {
      const task = file === undefined ? undefined : end.makers?.get(file);
      if (task !== undefined) tasks.set(task, rows);
    }
  }
  // One video of a batch cannot be compared with the others.
  const isWhole = end.type === "results" && id === parentJobId(id);
  if (isWhole && end.result.files.some(({ path }) => isQualityFile(path))) {
    const { ignoredFlags } = studyOf((await store.submission(id))?.description);
    const input = { video: undefined, taskId: id, ...await downloadedQuality(end.result) };
    tasks.set(id, assessQuality([input], ignoredFlags));
  }
  return tasks;
}
