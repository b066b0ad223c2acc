/**
 * Stores what this computer has submitted, and where the results are to go. `tasks` tells what became
 * of it.
 */

import { basename, dirname, join, resolve } from "node:path";
import { z } from "zod";
import { errorMessage } from "../../base/error_message.ts";
import { isJobId, type JobId } from "../../base/id.ts";
import { withSharedParts } from "../../base/shared_parts.ts";
import { cacheFormat, StampedCache } from "../../files/stamped_cache.ts";
import { indexJobFiles, jobFileStamps } from "../../files/job_file_index.ts";
import { pathExistsSync } from "../../os/disk/existence.ts";
import { writeWhole } from "../../os/disk/whole_file.ts";
import { namesInSync } from "../../os/folder_content.ts";
import { mapInGroups } from "../../os/in_groups.ts";
import { appendFlushedSync } from "../../os/platform/flushing.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { compiledForMany, decodeJson } from "../../protocol/decoding/decode.ts";
import { kindTraits } from "../../protocol/job/job_kind.ts";
import {
  type Submission,
  type SubmissionHeader,
  submissionHeaderSchema,
  type SubmittedTask,
  submittedTaskSchema,
} from "../view/submission_record.ts";
import { KnownPredictions } from "./known_predictions.ts";
import { LocalTasks, type ResultTarget } from "./local_tasks.ts";
import { MovedFolders, type Relocation } from "./moved_folders.ts";
import { RefusedDownloads } from "./refused_downloads.ts";
import { SavedFlags } from "./saved_flags.ts";
import { SavedStudies } from "./saved_studies.ts";
import { VideoPlace } from "./video_place.ts";

const nextTaskSchema = compiledForMany(submittedTaskSchema);

const summarySchema = z.object({
  runName: z.string(),
  submittedAtMs: z.number(),
  isTraining: z.boolean(),
  tasks: z.int(),
  /** The folders of a batch's predictions. */
  folders: z.array(z.string()),
  /** The folder of its first results, if that is a mount point. */
  mountPoint: z.string().nullable(),
  /** The output folder of a prediction that is no batch. */
  singleFolder: z.string().nullable(),
  isResumed: z.boolean(),
  /** The folder of the first file, if it only exports. */
  exportedFolder: z.string().nullable(),
});
/** Enough of a submission to tell whether it has to be read. */
export type SubmissionSummary = z.infer<typeof summarySchema>;

const resumedSchema = z.object({ resume: z.literal(true) });

const pathsSchema = z.looseObject({
  files: z.array(z.string()).optional(),
  models: z.array(z.string()).optional(),
  output: z.string().optional(),
});

const SUMMARIES = cacheFormat("submissions", summarySchema);

/** The jobs of one installation. A submission is a file of JSON lines: its header, then its tasks. */
export class LocalStore {
  readonly tasks: LocalTasks;
  readonly flags: SavedFlags;
  readonly refusals: RefusedDownloads;
  readonly studies: SavedStudies;
  readonly predictions: KnownPredictions;
  readonly #folder: string;
  readonly #moves: MovedFolders;
  readonly #summaries: StampedCache<SubmissionSummary>;

  constructor(folder: string) {
    this.tasks = new LocalTasks(folder);
    this.flags = new SavedFlags(folder);
    this.refusals = new RefusedDownloads(folder);
    this.studies = new SavedStudies(folder);
    this.predictions = new KnownPredictions(folder);
    this.#folder = join(folder, "submitted");
    this.#moves = new MovedFolders(folder);
    this.#summaries = new StampedCache(folder, SUMMARIES);
  }

  /**
   * Adds a task to its job's file, which it creates if necessary.
   *
   * @throws {Error} If the disk fails.
   */
  addTask(header: SubmissionHeader, task: SubmittedTask): void {
    const path = this.#pathOf(header.job_id);
    const lines = pathExistsSync(path) ? [task] : [header, task];
    Deno.mkdirSync(this.#folder, { recursive: true, mode: 0o700 });
    const text = lines.map((line) => `${JSON.stringify(line)}\n`).join("");
    appendFlushedSync(path, text);
  }

  /** Returns whether a job was submitted from here. */
  hasSubmission(jobId: JobId): boolean {
    return pathExistsSync(this.#pathOf(jobId));
  }

  /**
   * Returns a job, or `undefined` if it was not submitted from here. If its study has moved, its paths
   * are the present ones.
   *
   * @throws {Error} If its file is damaged, or from a later release.
   */
  async submission(jobId: JobId): Promise<Submission | undefined> {
    const job = await this.#asSubmitted(jobId);
    if (job === undefined) return undefined;
    const expected = job.tasks.flatMap(({ id: task, stem, is_export }) =>
      stem === undefined || is_export ? [] : { task, predictions: new VideoPlace(stem).predictions }
    );
    const relocate = await this.#moves.find(jobId, job.submitted_at_ms, expected);
    return relocate ? relocated(job, relocate) : job;
  }

  async #asSubmitted(jobId: JobId): Promise<Submission | undefined> {
    const path = this.#pathOf(jobId);
    if (!pathExistsSync(path)) return undefined;
    // Drop any incomplete last line.
    const [first, ...rest] = (await Deno.readTextFile(path)).split("\n").slice(0, -1);
    const read = <T>(text: string, schema: z.ZodType<T>): T => {
      const line = decodeJson(text, schema);
      if (line.ok) return line.value;
      throw new Error(`Cannot read ${path} (delete the file if it is damaged): ${line.reason}`);
    };
    if (first === undefined) return undefined;
    const header = read(first, submissionHeaderSchema);
    const tasks: SubmittedTask[] = [];
    for (const text of rest) {
      tasks.push(withSharedParts(read(text, nextTaskSchema()), tasks.at(-1)));
    }
    return { ...header, tasks };
  }

  /**
   * Returns all jobs, or the wanted ones, newest first.
   *
   * @param onUnreadable Called for each unreadable file.
   */
  async submissions(
    onUnreadable: (reason: string) => void,
    isWanted = (_id: JobId) => true,
  ): Promise<Submission[]> {
    const ids = namesInSync(this.#folder).map((name) => basename(name, ".jsonl"));
    const found = await mapInGroups(
      ids.filter(isJobId).filter(isWanted),
      (id) => this.submission(id).catch((error: unknown) => errorMessage(error)),
    );
    for (const reason of found.filter((one) => typeof one === "string")) onUnreadable(reason);
    return found.filter((one) => typeof one === "object")
      .toSorted((one, other) => other.submitted_at_ms - one.submitted_at_ms);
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

  /** Returns a summary of each job. Only the files that have changed are read. */
  async summaries(onUnreadable: (reason: string) => void): Promise<Map<JobId, SubmissionSummary>> {
    const summarize = async (id: JobId) => {
      const job = await this.#asSubmitted(id);
      const first = job?.tasks[0];
      const { trains, predicts } = kindTraits(first?.request_facts?.options["kind"]);
      const { path, mount_point } = first?.destination ?? {};
      return job && {
        runName: job.run_name,
        submittedAtMs: job.submitted_at_ms,
        tasks: job.tasks.length,
        isTraining: trains,
        isResumed: job.is_watched === true || resumedSchema.safeParse(job.description).success,
        exportedFolder: first?.is_export ? dirname(resolve(first.package)) : null,
        singleFolder: first && predicts && !job.is_batch ? resolve(first.output_folder) : null,
        mountPoint: path !== undefined && path === mount_point ? path : null,
        folders: [
          ...new Set(job.tasks.flatMap(({ stem }) => stem === undefined ? [] : dirname(stem))),
        ],
      };
    };
    const summaries = await indexJobFiles({
      folder: this.#folder,
      ending: ".jsonl",
      cache: this.#summaries,
      summarize,
    }, onUnreadable);
    const relocationAt = this.#moves.known();
    for (const [id, summary] of summaries) {
      const relocate = relocationAt(summary.submittedAtMs);
      if (relocate === undefined) continue;
      summaries.set(id, {
        ...summary,
        folders: summary.folders.map(relocate),
        singleFolder: summary.singleFolder && relocate(summary.singleFolder),
        exportedFolder: summary.exportedFolder && relocate(summary.exportedFolder),
      });
    }
    return summaries;
  }

  /** Returns the stamp of each submission, run record, file of flags and refused download. */
  fileStamps(): [JobId, string | undefined][] {
    return [
      ...jobFileStamps(this.#folder, ".jsonl"),
      ...this.tasks.recordStamps(),
      ...this.flags.stamps(),
      ...this.refusals.stamps(),
    ];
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
    return join(dirname(this.#folder), "published", `${id}.json`);
  }

  #pathOf(jobId: JobId): string {
    return join(this.#folder, `${jobId}.jsonl`);
  }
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
