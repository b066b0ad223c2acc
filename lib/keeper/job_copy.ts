/**
 * Stores everything needed to restart a task in one folder: its specification, inputs and latest
 * checkpoints.
 */

import { dirname, join } from "node:path";
import pLimit from "p-limit";
import { z } from "zod";
import type { Sha256 } from "../base/id.ts";
import { msBetween } from "../base/time.ts";
import { pathExistsSync } from "../os/disk/existence.ts";
import type { SentInputs } from "../remote/run/worker_session.ts";
import { PROCESS_START, systemClock } from "../os/clock.ts";
import { writeWhole } from "../os/disk/whole_file.ts";
import { infoIfPresent, namesIn, namesInSync, removeTree } from "../os/folder_content.ts";
import { readJsonFile } from "../os/json_file.ts";
import { renamePath } from "../os/platform/renaming.ts";
import { CHECKPOINT_FOLDER, workSaved } from "../protocol/job/checkpoint.ts";
import { kindTraits } from "../protocol/job/job_kind.ts";
import { jobSpecSchema } from "../protocol/job/job_spec.ts";
import { type FileEntry, fileEntrySchema, manifestSchema } from "../protocol/job/manifest.ts";
import { type Mandate, type Resumption, runOrderSchema } from "../protocol/job/run.ts";
import { runRefSchema } from "../protocol/job/run_claim.ts";
import { CopyQuota } from "./copy_quota.ts";
import { linkOrCopy, syncTree } from "./file_linking.ts";

/**
 * The largest difference between the wall clock and the monotonic clock that does not imply a
 * sleep.
 */
const CLOCK_DRIFT_MS = 5_000;
/** The file that describes a copy. */
export const COPY_INFO_NAME = "copy.json";
/** The empty folder that marks a copy whose inputs were evicted. */
const EVICTED_NAME = "evicted";
/** The empty file that marks a copy whose inputs and checkpoints are no longer needed. */
const RELEASED_NAME = "released";
const copyInfoSchema = z.object({
  spec: jobSpecSchema.extend({ run: runOrderSchema }),
  inputs: manifestSchema,
  /** On the owner's machine the inputs stay where they are. */
  local_paths: z.array(z.string()).exactOptional(),
  checkpoints: z.array(fileEntrySchema),
  /** Epochs that the job was last known to have finished. */
  epochs: z.int().min(0),
  /** Set if the inputs were deleted because the task no longer needs them. */
  is_released: z.literal(true).exactOptional(),
  /** Set if workers must not take inputs from their caches. */
  is_fresh: z.literal(true).exactOptional(),
  /** These three were written by releases that kept no task records. */
  memory: z.object({ run: runRefSchema }).exactOptional(),
  is_cancelled: z.boolean().exactOptional(),
  duration_ms: z.number().optional(),
  saved_at_ms: z.number(),
});
/** The stored description of a copy. */
export type CopyInfo = z.infer<typeof copyInfoSchema>;

/** The copy of one job. It exists on disk from its first `save` on. */
export class JobCopy {
  readonly folder: string;
  readonly quota: CopyQuota;
  #info: CopyInfo;
  /** The value of {@linkcode sleptMs} when this process last saw the job's progress. */
  #sleptMs = -Infinity;
  #indexes: ReadonlyMap<Sha256, number> | undefined;
  readonly #inTurn = pLimit(1);

  constructor(
    folder: string,
    info: Pick<CopyInfo, "spec" | "inputs"> & Partial<CopyInfo>,
    quota = new CopyQuota(dirname(folder)),
  ) {
    this.folder = folder;
    this.quota = quota;
    this.#info = { checkpoints: [], epochs: 0, saved_at_ms: Date.now(), ...info };
  }

  /**
   * Reads the copy in `folder`, or returns `undefined` if there is none.
   *
   * @throws {Error} If it cannot be read.
   */
  static async load(folder: string, quota?: CopyQuota): Promise<JobCopy | undefined> {
    const path = join(folder, COPY_INFO_NAME);
    const expected = `the job backup ${path} (delete its folder if it is damaged)`;
    const info = await readJsonFile(path, copyInfoSchema, expected);
    const isReleased = pathExistsSync(join(folder, RELEASED_NAME));
    return info && new JobCopy(folder, isReleased ? released(info) : info, quota);
  }

  get info(): CopyInfo {
    return this.#info;
  }

  get mandate(): Mandate {
    return this.#info.spec.run.mandate;
  }

  /** Returns the folders for a transfer of these files. */
  placeOf(files: "inputs" | "checkpoints"): { folder: string; partsFolder: string } {
    return { folder: join(this.folder, files), partsFolder: join(this.folder, "parts") };
  }

  /** The point from which a new run would resume. */
  get resumption(): Resumption {
    const { spec, checkpoints } = this.#info;
    if (kindTraits(spec.kind).predicts) {
      return { epochs: 0, epochs_lost: 0, is_exact: false, has_frames: checkpoints.length > 0 };
    }
    const epochs = workSaved(checkpoints.map(({ path }) => path));
    const epochs_lost = Math.max(0, this.#info.epochs - epochs);
    return { epochs, epochs_lost, is_exact: sleptMs() - this.#sleptMs < CLOCK_DRIFT_MS };
  }

  /** The inputs of the next run, checkpoints included. */
  get files(): SentInputs {
    const { inputs, local_paths, checkpoints } = this.#info;
    const paths = [
      ...local_paths ?? inputs.files.map(({ path }) => join(this.placeOf("inputs").folder, path)),
      ...checkpoints.map(({ sha256 }) => join(this.folder, "held", sha256)),
    ];
    const resumed = checkpoints.map((file) => ({
      ...file,
      path: `${CHECKPOINT_FOLDER}/${file.path}`,
    }));
    const manifest = { ...inputs, files: [...inputs.files, ...resumed] };
    return { manifest, pathOf: (index) => paths[index] ?? "", isFresh: false };
  }

  /** Returns the path of an input with that content, if the task has one. */
  inputPath({ sha256 }: Pick<FileEntry, "sha256">): string | undefined {
    const { inputs, local_paths } = this.#info;
    this.#indexes ??= new Map(inputs.files.map((file, index) => [file.sha256, index]));
    const index = this.#indexes.get(sha256) ?? -1;
    const path = inputs.files[index]?.path;
    return path && (local_paths?.[index] ?? join(this.placeOf("inputs").folder, path));
  }

  /**
   * Picks up checkpoints that another process has copied. Returns whether the copy still exists.
   *
   * @throws {Error} If it cannot be read.
   */
  async reload(): Promise<boolean> {
    const saved = await JobCopy.load(this.folder);
    if (saved === undefined) return false;
    const { checkpoints, spec } = saved.info;
    this.#info = { ...this.#info, checkpoints, spec };
    return true;
  }

  /** Records the number of finished epochs. The next `save` writes it. */
  saw(epochs: number): void {
    this.#info = { ...this.#info, epochs };
    this.#sleptMs = sleptMs();
  }

  /**
   * Like {@linkcode saw}, but also tells a later process how many epochs a restart repeats.
   *
   * @throws {Error} If the disk fails.
   */
  async saveProgress(epochs: number): Promise<void> {
    const isNew = epochs !== this.#info.epochs;
    this.saw(epochs);
    if (isNew && await this.reload()) await this.save();
  }

  /**
   * Makes the received checkpoints the ones to resume from. They are stored under their digests, so
   * a crash at any point leaves the old set or the new one.
   *
   * @param trainer The version of the trainer that wrote them, if their worker has said so.
   * @throws {Error} If the disk fails.
   */
  async hold(checkpoints: CopyInfo["checkpoints"], trainer?: string): Promise<void> {
    const { folder: arrived } = this.placeOf("checkpoints");
    const held = join(this.folder, "held");
    await Deno.mkdir(held, { recursive: true, mode: 0o700 });
    for (const { path, sha256 } of checkpoints) {
      if (await this.heldPath(sha256) !== undefined) continue;
      await renamePath(join(arrived, path), join(held, sha256));
    }
    await syncTree(held);
    const { spec } = this.#info;
    const run = { ...spec.run, ...(trainer !== undefined && { chosen_trainer: trainer }) };
    await this.save({ checkpoints, spec: { ...spec, run } });
    for (const name of await namesIn(held)) {
      if (!checkpoints.some(({ sha256 }) => sha256 === name)) await Deno.remove(join(held, name));
    }
  }

  /** Returns the path of the checkpoint with that digest, if it is stored. */
  async heldPath(sha256: string): Promise<string | undefined> {
    const held = join(this.folder, "held");
    return (await namesIn(held)).includes(sha256) ? join(held, sha256) : undefined;
  }

  /**
   * Applies `changes` and writes the description to disk.
   *
   * @throws {Error} If the disk fails.
   */
  save(changes: Partial<CopyInfo> = {}): Promise<void> {
    this.#info = { ...this.#info, ...changes, saved_at_ms: Date.now() };
    return this.#inTurn(async () => {
      await Deno.mkdir(this.folder, { recursive: true, mode: 0o700 });
      await writeWhole(join(this.folder, COPY_INFO_NAME), JSON.stringify(this.#info));
    });
  }

  /** Gives the checkpoints their own names, so that the worker's operator can resume from them. */
  async exposeCheckpoints(): Promise<void> {
    for (const { path, sha256 } of this.#info.checkpoints) {
      await linkOrCopy(join(this.folder, "held", sha256), join(this.folder, "last", path));
    }
  }

  /** Returns whether its inputs were evicted, and have not arrived again. */
  async isEvicted(): Promise<boolean> {
    return await infoIfPresent(join(this.folder, EVICTED_NAME)) !== undefined;
  }

  /**
   * Deletes its inputs, and keeps its checkpoints. Renaming their folder records that, because it needs
   * no space, and a crash cannot leave inputs that look damaged. Another call finishes the deletion.
   */
  async evictInputs(): Promise<void> {
    const evicted = join(this.folder, EVICTED_NAME);
    if (!await this.isEvicted()) await renamePath(this.placeOf("inputs").folder, evicted);
    for (const name of await namesIn(evicted)) await removeTree(join(evicted, name));
  }

  /** Records that its files will be deleted. If a power cut loses the mark, they are released again. */
  markReleased(): Promise<void> {
    this.#info = released(this.#info);
    return this.#inTurn(() => Deno.writeTextFile(join(this.folder, RELEASED_NAME), ""));
  }

  /** Records that its inputs are complete again. */
  async markComplete(): Promise<void> {
    await this.#remove([EVICTED_NAME, RELEASED_NAME]);
  }

  /** Removes its inputs and the checkpoints to resume from, and keeps its facts. */
  async empty(): Promise<void> {
    await this.#remove(["inputs", "checkpoints", "held", "parts", EVICTED_NAME]);
  }

  async #remove(names: readonly string[]): Promise<void> {
    for (const name of namesInSync(this.folder)) {
      if (names.includes(name)) await removeTree(join(this.folder, name));
    }
  }
}

function released(info: CopyInfo): CopyInfo {
  return { ...info, is_released: true, checkpoints: [] };
}

/** Increases while the machine sleeps, because only the wall clock advances then. */
function sleptMs(): number {
  return systemClock.wallMs() - msBetween(PROCESS_START, systemClock.now());
}
