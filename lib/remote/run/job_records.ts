/**
 * Stores one small file for each job sent from this installation, so that later commands can find
 * the job again. The worker's state is authoritative: a record only says which worker to ask.
 */

import { join } from "node:path";
import { z } from "zod";
import { errorMessage } from "../../base/error_message.ts";
import { isJobId, type JobId, type PeerId, type RoomId } from "../../base/id.ts";
import { writeWholeSync } from "../../os/disk/whole_file.ts";
import { namesIn } from "../../os/folder_content.ts";
import { readJsonFile } from "../../os/json_file.ts";
import { manifestSchema } from "../../protocol/job/manifest.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { jobIdSchema, peerIdSchema, roomIdSchema, sha256Schema } from "../../protocol/name/name.ts";
import { recordedStatusSchema, savedProgressSchema } from "../core/job_state.ts";
import { requestFactsSchema, workerFactsSchema } from "../../results/provenance.ts";
import { resultLayoutSchema } from "../../results/result_layout.ts";

const jobRecordSchema = z.object({
  version: z.literal(1, {
    error: ({ input }) =>
      Number(input) > 1 ? "it was written by a newer version; update sleap-rtc" : undefined,
  }),
  /** The ID of the newest known run. All runs of a job share one record. */
  job_id: jobIdSchema,
  room_id: roomIdSchema,
  worker: peerIdSchema,
  run_name: z.string().max(64),
  /** The absolute local path of the package. Absent in older records. */
  package: z.string().max(4_096).exactOptional(),
  /** The absolute path of the results folder. */
  output_folder: z.string().max(4_096),
  /** The arrangement of the results in a shared folder. Absent if the folder is the job's own. */
  layout: resultLayoutSchema.exactOptional(),
  /** From `requestDigest`. Absent in older records. */
  request_sha256: sha256Schema.exactOptional(),
  /** For the provenance record of its results. Older records have neither. */
  request_facts: requestFactsSchema.exactOptional(),
  worker_facts: workerFactsSchema.exactOptional(),
  /** When it started, by this machine's clock. */
  started_at_ms: z.number(),
  standing: recordedStatusSchema,
  heard: savedProgressSchema,
  /** The manifest of the results, once they are downloaded. */
  home: manifestSchema.exactOptional(),
  /** Where `results` has put them, which need not be `output_folder`. */
  fetched_to: z.object({ folder: z.string().max(4_096), layout: resultLayoutSchema.optional() })
    .exactOptional(),
});
/** The stored record of one job. */
export type JobRecord = z.infer<typeof jobRecordSchema>;

export class JobRecords {
  readonly #folder: string;

  /** @param folder Created when the first record is saved. */
  constructor(folder: string) {
    this.#folder = folder;
  }

  /** The folder of the records and of this computer's other job data. */
  get folder(): string {
    return this.#folder;
  }

  /**
   * Saves `record`, replacing the job's previous one.
   *
   * @throws {Error} If it cannot be written.
   */
  save(record: JobRecord): void {
    Deno.mkdirSync(this.#folder, { recursive: true, mode: 0o700 });
    // The write is atomic, because two commands may follow the same job.
    writeWholeSync(this.#pathOf(record.job_id), `${JSON.stringify(record)}\n`);
  }

  /**
   * Returns the record of `jobId`, or `undefined` if there is none.
   *
   * @throws {Error} If the file is not a valid record.
   */
  async find(jobId: JobId): Promise<JobRecord | undefined> {
    const path = this.#pathOf(jobId);
    return await readJsonFile(
      path,
      jobRecordSchema,
      `the job record ${path} (delete the file if it is damaged)`,
    );
  }

  /**
   * Returns all records, or the wanted ones, newest first.
   *
   * @param onUnreadable Called for each unreadable record, such as one from a newer version.
   */
  async list(
    onUnreadable: (reason: string) => void,
    isWanted = (_id: JobId) => true,
  ): Promise<readonly JobRecord[]> {
    const records: JobRecord[] = [];
    for (const jobId of (await this.#jobIds()).filter(isWanted)) {
      try {
        const record = await this.find(jobId);
        if (record !== undefined) records.push(record);
      } catch (error) {
        onUnreadable(errorMessage(error));
      }
    }
    records.sort((one, other) => other.started_at_ms - one.started_at_ms);
    return records;
  }

  /** Returns the worker in the room that last received any version of the package at `place`. */
  async lastWorkerFor(
    { roomId, place }: { readonly roomId: RoomId; readonly place: string },
    onUnreadable: (reason: string) => void,
  ): Promise<PeerId | undefined> {
    const records = await this.list(onUnreadable);
    return records.find((job) => job.room_id === roomId && job.package === place)?.worker;
  }

  async #jobIds(): Promise<readonly JobId[]> {
    return (await namesIn(this.#folder)).map((name) => name.replace(/\.json$/, "")).filter(isJobId);
  }

  #pathOf(jobId: JobId): string {
    return join(this.#folder, `${jobOfRunId(jobId)}.json`);
  }
}

/** Returns where the results were last downloaded, or else where they will go. */
export function downloadPlace(
  { fetched_to, output_folder, layout }: JobRecord,
): NonNullable<JobRecord["fetched_to"]> {
  return fetched_to ?? { folder: output_folder, layout };
}

/** Whether the job's worker may hold results that were never downloaded here. */
export function isUnfetched({ home, standing }: JobRecord): boolean {
  return home === undefined && standing !== "cancelled";
}
