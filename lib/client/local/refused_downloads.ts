/** Remembers why results could not be saved on this computer, so that a list of jobs can say so. */

import { join } from "node:path";
import { z } from "zod";
import { errorMessage } from "../../base/error_message.ts";
import { isJobId, type JobId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { jobFileStamps, type JobStamps } from "../../files/job_file_index.ts";
import { writeWhole } from "../../os/disk/whole_file.ts";
import { removeIfPresent } from "../../os/file_removal.ts";
import { namesInSync } from "../../os/folder_content.ts";
import { readJsonFile } from "../../os/json_file.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { parentJobId } from "../../protocol/job/task.ts";

const ENDING = ".json";

/** One file with the reason for each job or task whose last download was refused. */
export class RefusedDownloads {
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = join(folder, "refused");
  }

  stamps(): JobStamps {
    return jobFileStamps(this.#folder, ENDING);
  }

  /** Returns the reasons for the wanted jobs and their tasks. */
  async read(
    onUnreadable: (reason: string) => void,
    isWanted: (jobId: JobId) => boolean,
  ): Promise<Map<JobId, string>> {
    const reasons = new Map<JobId, string>();
    const ids = namesInSync(this.#folder).map((name) => name.slice(0, -ENDING.length));
    for (const id of ids.filter(isJobId).filter((one) => isWanted(parentJobId(one)))) {
      const path = this.#pathOf(id);
      try {
        const reason = await readJsonFile(
          path,
          z.string(),
          `${path} (delete the file if it is damaged)`,
        );
        if (reason !== undefined) reasons.set(id, reason);
      } catch (error) {
        onUnreadable(errorMessage(error));
      }
    }
    return reasons;
  }

  /** Never throws: the disk may be full, and the refusal itself is the error to report. */
  async add(id: JobId, reason: string, log: Log): Promise<void> {
    try {
      await Deno.mkdir(this.#folder, { recursive: true, mode: 0o700 });
      await writeWhole(this.#pathOf(id), JSON.stringify(reason));
    } catch (error) {
      log.write("warning", `Cannot record the refused download of ${id}: ${errorMessage(error)}`);
    }
  }

  /** Forgets the refusals of a task and of its job as a whole. */
  async remove(id: JobId): Promise<void> {
    for (const one of new Set([id, parentJobId(id)])) await removeIfPresent(this.#pathOf(one));
  }

  #pathOf(id: JobId): string {
    return join(this.#folder, jobOfRunId(id) + ENDING);
  }
}
