/**
 * Lays out a job's folder on a worker: its specification, submitter, inputs, outputs and events.
 * All of it survives a restart of the worker.
 */

import { join } from "node:path";
import { z } from "zod";
import type { JobId, PeerId, RoomId } from "../../base/id.ts";
import { modifiedMs, removeTree, unlessMissing } from "../../os/folder_content.ts";
import { CHECKPOINT_FOLDER } from "../../protocol/job/checkpoint.ts";
import { type JobSpec, jobSpecSchema } from "../../protocol/job/job_spec.ts";
import { type Manifest, manifestSchema } from "../../protocol/job/manifest.ts";
import { shownPassSchema } from "../../protocol/member/pass.ts";
import { peerIdSchema, roomIdSchema } from "../../protocol/name/name.ts";
import { RESOLVED_NAME } from "../../sleap/labels/resolved_labels.ts";
import { runnerJobOf } from "../../sleap/runner/registry.ts";
import type { Stage } from "../../sleap/runner/runner.ts";
import type { RunnerPaths } from "../../sleap/runner/runner_command.ts";
import { stageOrder } from "../../sleap/runner/stage_order.ts";
import type { JobOwner } from "../core/job_record.ts";
import { EventLog, EVENTS_NAME } from "./event_log.ts";
import type { ModelStopFiles } from "./model_stop_files.ts";
import { recordText, writeRecord } from "./record_file.ts";
import { type JobFiles, RunFolder } from "./run_folder.ts";

/** The stages of a job that has several, or may repeat one. */
const PLAN_NAME = "stages.json";
/** Maps the worker's paths to the client's. */
const NAMES_NAME = "names.json";
/** The file that names the submitter. */
const OWNER_NAME = "job.json";
const SPEC_NAME = "spec.json";
/** The manifest of the inputs, which identifies the uploaded files of a job that never ran. */
const MANIFEST_NAME = "inputs.json";
/** The records without which a job cannot be served. */
const RECORD_NAMES = [OWNER_NAME, SPEC_NAME, MANIFEST_NAME];
/** An empty file, written each time the owner has downloaded the results. */
const FETCHED_NAME = "fetched";
const OMITTED_NAME = "omitted";
const ownerSchema = z.object({ client_id: peerIdSchema, pass: shownPassSchema.optional() });

/** The submitter of a job, and the room that it was submitted in. Earlier releases stored no room. */
export const submitterSchema = ownerSchema.extend({ room_id: roomIdSchema.optional() });
/** The submitter of a job as stored on disk. */
export type Submitter = JobOwner & { readonly room_id?: RoomId | undefined };

/** The folder of one job. */
export class JobFolder {
  readonly path: string;
  readonly jobId: JobId;
  readonly events: EventLog;
  readonly #root: string;

  constructor(root: string, jobId: JobId) {
    this.#root = root;
    this.jobId = jobId;
    this.path = join(root, jobId);
    this.events = new EventLog(this.path, RECORD_NAMES);
  }

  /** The inputs, each at its path in the manifest. */
  get inputs(): string {
    return join(this.path, "inputs");
  }

  /** The trainer's output folder. */
  get output(): string {
    return join(this.path, "output");
  }

  /** The folder into which the trainer writes checkpoints. */
  get checkpoints(): string {
    return join(this.path, "checkpoints");
  }

  /** The folder in which the trainer reports its losses and previews. */
  get live(): string {
    return join(this.path, "live");
  }

  /** The folder in which the worker keeps the newest checkpoints, out of the trainer's reach. */
  get shelf(): string {
    return join(this.path, "shelf");
  }

  /** The checkpoints of an earlier run, if there are any. */
  get resumedCheckpoints(): string {
    return join(this.inputs, CHECKPOINT_FOLDER);
  }

  /** The files that the worker and the trainer's supervisor share. */
  get run(): RunFolder {
    return new RunFolder(join(this.path, "run"));
  }

  /**
   * Creates the folders, and writes the specification, the manifest and the submitter.
   *
   * It reuses the folder if the same client's job never ran in it, which happens when the worker
   * stopped during the upload.
   *
   * @throws {Error} If the folder exists otherwise. Clients choose job IDs, and must not reach
   *   another's job by naming it.
   */
  async create(spec: JobSpec, owner: Submitter, inputs: Manifest): Promise<void> {
    Deno.mkdirSync(this.#root, { recursive: true, mode: 0o700 });
    try {
      Deno.mkdirSync(this.path, { mode: 0o700 });
    } catch (cause) {
      if (!(cause instanceof Deno.errors.AlreadyExists)) throw cause;
      if (!await this.#isUnused(owner.client_id)) {
        throw new Error("The job ID is already in use; submit the job again", { cause });
      }
    }
    for (const folder of [this.inputs, this.output, this.checkpoints, this.live, this.#texts]) {
      Deno.mkdirSync(folder, { recursive: true, mode: 0o700 });
    }
    writeRecord(join(this.path, MANIFEST_NAME), `${JSON.stringify(inputs)}\n`);
    writeRecord(join(this.path, SPEC_NAME), `${JSON.stringify(spec, null, 2)}\n`);
    writeRecord(join(this.path, OWNER_NAME), `${JSON.stringify(owner)}\n`);
    for (const { name, text } of runnerJobOf(spec).texts) {
      Deno.writeTextFileSync(join(this.#texts, name), text);
    }
  }

  /**
   * Returns the paths for the runner's command line.
   *
   * @param copies Rewritten copies of inputs that refer to this worker's videos, by input path.
   */
  pathsWith(copies: ReadonlyMap<string, string>): RunnerPaths {
    return {
      inputOf: (path) => copies.get(path) ?? join(this.inputs, path),
      output: this.output,
      texts: this.#texts,
      names: join(this.path, NAMES_NAME),
    };
  }

  /** The files that the job's processes may see. The rest is the worker's own record. */
  get visibleFiles(): Pick<JobFiles, "inputs" | "outputs"> {
    const names = [RESOLVED_NAME, PLAN_NAME, NAMES_NAME].map((name) => join(this.path, name));
    return {
      inputs: [this.inputs, this.#texts, this.run.requestsFolder, ...names],
      outputs: [this.output, this.checkpoints, this.live],
    };
  }

  /** Whether one of the records from `create` is missing or empty. */
  get lacksRecord(): boolean {
    return RECORD_NAMES.some((name) => recordText(join(this.path, name)) === undefined);
  }

  /** Lists the possible log paths of each stage that writes a log. */
  logsFor(spec: JobSpec): readonly (readonly string[])[] {
    return runnerJobOf(spec).logs.map((
      paths,
      index,
    ) => [join(this.live, `${index + 1}.csv`), ...paths.map((path) => join(this.path, path))]);
  }

  /** The files that stop the model with that index. */
  modelStopFiles(model: number): ModelStopFiles {
    const live = (suffix: string) => join(this.live, `${model + 1}.${suffix}`);
    const request = join(this.run.requestsFolder, `stop_model_${model + 1}`);
    return { request, stop: live("stop"), started: live("started"), ended: live("ended") };
  }

  /** Writes the job's stages for the process that runs them, and returns the file's path. */
  writePlan(stages: readonly Stage[]): string {
    const path = join(this.path, PLAN_NAME);
    const plan = stages.map((stage) => ({
      ...stageOrder(stage),
      stop_files: stage.model === undefined ? undefined : this.modelStopFiles(stage.model),
    }));
    Deno.writeTextFileSync(path, `${JSON.stringify({ stages: plan }, null, 2)}\n`);
    return path;
  }

  /** Reads the job's owner. `undefined` if the job does not exist. */
  async owner(): Promise<JobOwner | undefined> {
    return await this.#read(OWNER_NAME, ownerSchema);
  }

  /** The owner, with the room. */
  async submitter(): Promise<Submitter | undefined> {
    return await this.#read(OWNER_NAME, submitterSchema);
  }

  /** Reads the specification. `undefined` if the job does not exist. */
  async spec(): Promise<JobSpec | undefined> {
    return await this.#read(SPEC_NAME, jobSpecSchema);
  }

  /** Reads the manifest of the inputs. `undefined` if the job does not exist. */
  async manifest(): Promise<Manifest | undefined> {
    return await this.#read(MANIFEST_NAME, manifestSchema);
  }

  /** Records that the owner has downloaded the results. Losing the mark only keeps them longer. */
  async markFetched(): Promise<void> {
    await Deno.writeTextFile(join(this.path, FETCHED_NAME), "", { mode: 0o600 });
  }

  /** Records that no download includes some of the trainer's files, so that they never expire. */
  async markOmitted(): Promise<void> {
    await Deno.writeTextFile(join(this.path, OMITTED_NAME), "", { mode: 0o600 });
  }

  async hasOmitted(): Promise<boolean> {
    return await modifiedMs(join(this.path, OMITTED_NAME)) !== undefined;
  }

  /** When its last event was written; `undefined` if it has none. The folder's own time does not change. */
  lastEventMs(): Promise<number | undefined> {
    return modifiedMs(join(this.path, EVENTS_NAME));
  }

  /** When the owner last downloaded the results; `undefined` if never. */
  fetchedMs(): Promise<number | undefined> {
    return modifiedMs(join(this.path, FETCHED_NAME));
  }

  /** Removes the inputs, which a finished job no longer needs. */
  async removeInputs(): Promise<void> {
    for (const folder of [this.inputs, join(this.path, RESOLVED_NAME)]) {
      await removeTree(folder);
    }
  }

  async remove(): Promise<void> {
    await Deno.remove(this.path, { recursive: true });
  }

  #read<T>(name: string, schema: z.ZodType<T>): Promise<T | undefined> {
    return Promise.try(() => this.events.readRecord(name, schema));
  }

  async #isUnused(client: PeerId): Promise<boolean> {
    if ((await this.owner())?.client_id !== client) return false;
    return await unlessMissing(Deno.stat(join(this.path, EVENTS_NAME))) === undefined;
  }

  get #texts(): string {
    return join(this.path, "config");
  }
}
