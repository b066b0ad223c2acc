/** Keeps a download from silently recreating a folder that the user has moved. */

import { dirname } from "node:path";
import { Failure } from "../../base/failure.ts";
import type { JobId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { mayExistSync } from "../../os/disk/existence.ts";
import { mountDoubt } from "../../os/mount_point.ts";
import { shownPath } from "../../os/shown_path.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import type { LocalStore } from "../local/local_store.ts";
import { noteRefusal } from "../local/refused_downloads.ts";
import { taskNotesIn } from "../local/seen_results.ts";

/**
 * Warns if a folder that a job's results belong in has gone, and was not found elsewhere.
 *
 * @param only The tasks that are to be downloaded, if those are not all of `id`.
 * @throws {Failure} If corrections have gone with it, which a new download would lack.
 */
export async function checkVanishedFolders(
  id: JobId,
  only: readonly JobId[] | undefined,
  store: LocalStore,
  log: Log,
): Promise<void> {
  const job = parentJobId(id);
  const submission = await store.submission(job);
  if (submission === undefined) return;
  const wanted = only ?? (job === jobOfRunId(id) ? undefined : [jobOfRunId(id)]);
  const tasks = submission.tasks.filter((task) =>
    !task.is_export && task.error === undefined && (!wanted || wanted.includes(task.id))
  );
  const { outputFolder, layout } = await store.target(id, undefined);
  const notesOf = taskNotesIn(store.records);
  const isCorrected = tasks.some((task) => notesOf(task.id)?.sighting?.corrected);
  // A job's own folder is created only by its first download.
  const own = layout || isCorrected ? outputFolder : dirname(outputFolder);
  const folders = Map.groupBy(tasks, ({ stem }) => stem === undefined ? own : dirname(stem));
  const gone = [...folders].filter(([folder]) => !mayExistSync(folder));
  for (const [folder, some] of gone) {
    if (
      some.map((task) => notesOf(task.id)?.sighting?.corrected).every((one) =>
        !one || mayExistSync(one.file)
      )
    ) {
      continue;
    }
    const reason =
      `${shownPath(folder)} was moved or deleted, and its predictions had corrections. Run this ` +
      "command in the study's new folder, or add --output to download the uncorrected results.";
    noteRefusal(store.records, id, reason, log);
    throw new Failure("no_place", reason);
  }
  for (const [folder, [task]] of gone.slice(0, 1)) {
    // The download refuses such a folder, and says why.
    if (await mountDoubt({ ...task?.destination, path: folder }) !== undefined) continue;
    log.write(
      "warning",
      `${
        shownPath(folder)
      } was moved or deleted, so it is created again for the results of ${job}.`,
    );
  }
}
