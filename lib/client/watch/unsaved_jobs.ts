/** Finds the videos that a watch has submitted and not saved, from this computer's journals alone. */

import { resolve } from "node:path";
import { UsageError } from "../../base/usage_error.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import type { RoomOptions } from "../connection/job_context.ts";
import { LocalStore } from "../local/local_store.ts";
import type { SubmittedTask } from "../../results/submission_record.ts";
import type { RecordsPlace } from "./video_history.ts";

type Records = RecordsPlace & Pick<RoomOptions, "log">;

/**
 * Returns the tasks whose results are still to be saved, for videos that were in these folders. It reads
 * neither the videos nor the results, so it also finds those that were archived or are on a hung share.
 */
export async function unsavedVideos(
  folders: readonly string[],
  { jobsFolder, log, room: { roomId } }: Records,
): Promise<SubmittedTask[]> {
  const store = new LocalStore(jobsFolder);
  const submissions = await store.submissions((note) => log.write("warning", note));
  const isWatched = ({ package: file, stem }: SubmittedTask) =>
    stem !== undefined && folders.some((folder) => isWithin(resolve(folder), file));
  const unsaved: SubmittedTask[] = [];
  for (const { tasks } of submissions.filter(({ room_id }) => room_id === roomId)) {
    for (const entry of tasks.filter(isWatched)) {
      if ((await store.tasks.read(entry.id)).isOwed) unsaved.push(entry);
    }
  }
  return unsaved;
}

/** Adds to the error that has ended a watch the commands that save what it had submitted. */
export async function withUnsavedJobs(
  error: UsageError,
  folders: readonly string[],
  records: Records,
): Promise<UsageError> {
  const jobIds = new Set((await unsavedVideos(folders, records)).map(({ id }) => parentJobId(id)));
  if (jobIds.size === 0) return error;
  const commands = [...jobIds].map((id) => `\`sleap-rtc follow ${id}\``);
  const advice = `To save the videos that were already submitted, run ${commands.join(" and ")}.`;
  return new UsageError(`${error.message} ${advice}`, { kind: error.kind, cause: error.cause });
}
