/**
 * Stores what this computer has submitted, and where the results are to go. `tasks` tells what became
 * of it.
 */

import { dirname, join, resolve } from "node:path";
import { z } from "zod";
import { errorMessage } from "../../base/error_message.ts";
import type { JobId } from "../../base/id.ts";
import { pathExistsSync } from "../../os/disk/existence.ts";
import { writeWhole } from "../../os/disk/whole_file.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import { JobRecords } from "../../results/job_records.ts";
import type { SubmissionSummary } from "../../results/record_summary.ts";
import type {
  Submission,
  SubmissionHeader,
  SubmittedTask,
} from "../../results/submission_record.ts";
import { KnownPredictions } from "./known_predictions.ts";
import { LocalTasks, type ResultTarget } from "./local_tasks.ts";
import { findRelocation, type Relocation, relocationOf } from "./moved_folders.ts";
import { SavedStudies } from "./saved_studies.ts";
import { VideoPlace } from "./video_place.ts";

const pathsSchema = z.looseObject({
  files: z.array(z.string()).optional(),
  models: z.array(z.string()).optional(),
  output: z.string().optional(),
});

/** The jobs of one installation. */
export class LocalStore {
  readonly records: JobRecords;
  readonly tasks: LocalTasks;
  readonly studies: SavedStudies;
  readonly predictions: KnownPredictions;

  constructor(folder: string) {
    this.records = new JobRecords(folder);
    this.tasks = new LocalTasks(this.records);
    this.studies = new SavedStudies(this.records);
    this.predictions = new KnownPredictions(folder, this.records);
  }

  /**
   * Adds a task to its job's record, which it creates if necessary.
   *
   * @throws {Error} If the disk fails.
   */
  addTask(header: SubmissionHeader, entry: SubmittedTask): void {
    const { job_id: id } = header;
    this.records.add([...this.hasSubmission(id) ? [] : [{ id, header }], { id: entry.id, entry }]);
  }

  /** Returns whether a job was submitted from here. */
  hasSubmission(jobId: JobId): boolean {
    return this.records.read(jobId).header?.job_id === jobId;
  }

  /**
   * Returns a job, or `undefined` if it was not submitted from here. If its study has moved, its paths
   * are the present ones.
   *
   * @throws {Error} If its record is damaged, or from a later release.
   */
  async submission(jobId: JobId): Promise<Submission | undefined> {
    const { header, entries } = this.records.read(jobId);
    if (header?.job_id !== jobId) return undefined;
    const job = { ...header, tasks: [...entries.values()] };
    const expected = job.tasks.flatMap(({ id: task, stem, is_export }) =>
      stem === undefined || is_export ? [] : { task, predictions: new VideoPlace(stem).predictions }
    );
    const relocate = await findRelocation(this.records, jobId, expected);
    return relocate ? relocated(job, relocate) : job;
  }

  /**
   * Returns all jobs, or the wanted ones, newest first.
   *
   * @param onUnreadable Called for each unreadable record.
   */
  async submissions(
    onUnreadable: (reason: string) => void,
    isWanted = (_id: JobId) => true,
  ): Promise<Submission[]> {
    const found: Submission[] = [];
    for (const [id] of this.records.readAll(onUnreadable, isWanted)) {
      const job = await this.submission(id)
        .catch((error: unknown) => onUnreadable(errorMessage(error)));
      if (job) found.push(job);
    }
    return found.sort((one, other) => other.submitted_at_ms - one.submitted_at_ms);
  }

  /** Like {@linkcode submissions}, for the jobs whose summary matches. */
  async submissionsWhere(
    matches: (summary: SubmissionSummary) => boolean,
    onUnreadable: (reason: string) => void,
  ): Promise<Submission[]> {
    const wanted = new Set<JobId>();
    for (const [id, summary] of await this.summaries(onUnreadable)) {
      if (matches(summary)) wanted.add(id);
    }
    return wanted.size === 0 ? [] : await this.submissions(onUnreadable, (id) => wanted.has(id));
  }

  /** Returns a summary of each job that was submitted from here. */
  async summaries(onUnreadable: (reason: string) => void): Promise<Map<JobId, SubmissionSummary>> {
    const summaries = new Map<JobId, SubmissionSummary>();
    for (const [id, { submission: summary }] of await this.records.summaries(onUnreadable)) {
      if (summary !== null) summaries.set(id, relocatedSummary(summary));
    }
    return summaries;
  }

  /** Returns the destination of a job or task: `output`, or else the one chosen at submission. */
  async target(id: JobId, output: string | undefined): Promise<ResultTarget> {
    if (output !== undefined) return { outputFolder: resolve(output) };
    const submission = await this.submission(parentJobId(id));
    // All parts of a split job share its destination.
    const chosen = (await this.tasks.read(id)).run ??
      submission?.tasks.find((task) => !submission.is_batch || task.id === jobOfRunId(id));
    return { outputFolder: resolve(chosen?.output_folder ?? id), layout: chosen?.layout };
  }

  /** Records the folders that a model was published from. The room does not get their labels. */
  async addPublication(id: JobId, folders: readonly string[]): Promise<void> {
    const path = this.#publicationPathOf(id);
    await Deno.mkdir(dirname(path), { recursive: true, mode: 0o700 });
    await writeWhole(path, JSON.stringify(folders.map((folder) => resolve(folder))));
  }

  /** Returns the folders of a model that was published from here, or else none. */
  async publishedFolders(id: JobId): Promise<string[]> {
    const path = this.#publicationPathOf(id);
    if (!pathExistsSync(path)) return [];
    const folders = decodeJson(await Deno.readTextFile(path), z.array(z.string()));
    return folders.ok ? folders.value : [];
  }

  #publicationPathOf(id: JobId): string {
    return join(this.records.folder, "published", `${id}.json`);
  }
}

/** Returns a summary with the folders that its study was last found in. */
export function relocatedSummary(summary: SubmissionSummary): SubmissionSummary {
  const relocate = relocationOf(summary.moves);
  if (relocate === undefined) return summary;
  return {
    ...summary,
    folders: summary.folders.map(relocate),
    singleFolder: summary.singleFolder && relocate(summary.singleFolder),
    exportedFolder: summary.exportedFolder && relocate(summary.exportedFolder),
  };
}

/** Returns a submission with the paths that its study has now. */
function relocated(job: Submission, relocate: Relocation): Submission {
  const described = pathsSchema.safeParse(job.description).data;
  const { files, models, output } = described ?? {};
  const description = {
    ...described,
    ...files && { files: files.map(relocate) },
    ...models && { models: models.map(relocate) },
    ...output && { output: relocate(output) },
  };
  return {
    ...job,
    ...described && { description },
    tasks: job.tasks.map((task) => ({
      ...task,
      name: relocate(task.name),
      package: relocate(task.package),
      output_folder: relocate(task.output_folder),
      ...task.stem !== undefined && { stem: relocate(task.stem) },
    })),
  };
}
