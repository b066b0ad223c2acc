/** Finds the jobs that a watch leaves behind when it ends for good. */

import { resolve } from "node:path";
import type { JobId } from "../../base/id.ts";
import { UsageError } from "../../base/usage_error.ts";
import { isClosedTask, type Task, taskState } from "../../keeper/core/task_record.ts";
import { TaskStore } from "../../keeper/task_store.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { LocalStore } from "../connection/local_store.ts";
import { hasUnfinishedDownload } from "../follow/unfinished_download.ts";
import { VideoPlace } from "../requests/video_place.ts";
import type { Records } from "./video_history.ts";

/** Adds to the error that has ended a watch the commands that save what it had submitted. */
export async function withUnsavedJobs(
  error: UsageError,
  folders: readonly string[],
  records: Records,
): Promise<UsageError> {
  const commands = (await unsavedJobs(folders, records)).map((id) => `\`sleap-rtc follow ${id}\``);
  if (commands.length === 0) return error;
  const advice = `To save the videos that were already submitted, run ${commands.join(" and ")}.`;
  return new UsageError(`${error.message} ${advice}`, { kind: error.kind, cause: error.cause });
}

async function unsavedJobs(folders: readonly string[], records: Records): Promise<JobId[]> {
  const { jobsFolder, log, room: { roomId } } = records;
  const journals = new TaskStore(jobsFolder, log);
  const submissions = await new LocalStore(jobsFolder).submissions((note) =>
    log.write("warning", note)
  );
  const isWatched = (file: string) => folders.some((folder) => isWithin(resolve(folder), file));
  const isUnsaved = (task: Task, stem: string | undefined) =>
    stem !== undefined && (hasUnfinishedDownload(task, new VideoPlace(stem), journals) ||
      !isClosedTask(task) && taskState(task) !== "failed" && taskState(task) !== "cancelled");
  return submissions.filter(({ job_id, room_id, tasks }) => {
    const watched = room_id === roomId ? tasks.filter((entry) => isWatched(entry.package)) : [];
    const stems = new Map(watched.map(({ id, stem }) => [id, stem]));
    return stems.size > 0 &&
      journals.read(job_id).some((task) => isUnsaved(task, stems.get(task.info.id)));
  }).map(({ job_id }) => job_id);
}
