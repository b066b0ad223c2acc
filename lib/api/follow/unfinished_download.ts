/** Finds the downloads that a crash has interrupted, which the next command must finish. */

import { ResultFolder } from "../../client/job/result_folder.ts";
import { resultRuns, type Task } from "../../keeper/core/task_record.ts";
import type { TaskStore } from "../../keeper/task_store.ts";
import type { ResultTarget } from "../connection/local_store.ts";
import { VideoPlace } from "../requests/video_place.ts";

/** This outranks the record: releases up to 0.2.0 recorded a download before they saved it. */
export function hasUnfinishedDownload(
  { info, record }: Task,
  target: ResultTarget | VideoPlace,
  store: Pick<TaskStore, "runId">,
): boolean {
  const { outputFolder, layout } = target instanceof VideoPlace
    ? { outputFolder: target.folder, layout: undefined }
    : target;
  return [...resultRuns(record), ...record.runs.slice(-1)].some((run) =>
    new ResultFolder(outputFolder, store.runId(info.id, run), layout).isUnfinished
  );
}
