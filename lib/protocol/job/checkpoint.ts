/**
 * Checkpoint file names. A trainer writes one file per model: `MODEL.EPOCHS.ckpt`, or
 * `MODEL.EPOCHS.done.ckpt` once that model has finished training. A prediction writes one for each
 * eighth of its frames: `fINDEX.THOUSANDTHS.ckpt`, with the share of that eighth that is done.
 */

import { SECOND_MS } from "../../base/time.ts";
import { kindTraits } from "./job_kind.ts";
import type { Manifest } from "./manifest.ts";

/** The folder among a run's inputs with the checkpoints that it resumes from. */
export const CHECKPOINT_FOLDER = "sleap-rtc-checkpoints";
/** The input with the batches of a stopped job that a prediction completes. */
export const STOPPED_FRAMES_PATH = `${CHECKPOINT_FOLDER}/stopped.ckpt`;
/** Environment variable naming the folder into which a trainer renames each complete checkpoint. */
export const CHECKPOINTS_VARIABLE = "SLEAP_RTC_CHECKPOINTS";
/** Environment variable naming the folder to resume from. The folder need not exist. */
export const RESUME_VARIABLE = "SLEAP_RTC_RESUME";
/** Maximum checkpoints per job: one for each model that it can train. */
export const CHECKPOINTS_MAX = 8;
/**
 * Maximum checkpoint size. Higher: a job can fill its keeper's disk; lower: large networks restart
 * from scratch.
 */
export const CHECKPOINT_BYTES_MAX = 8e9;
/** Captures the model, the epoch count and the `.done` marker. */
export const CHECKPOINT_NAME = /^([a-z0-9]{1,16})\.(\d{1,6})(\.done)?\.ckpt$/;

/**
 * Returns how long a run takes at least to write a checkpoint, or `undefined` if it writes none. Nobody
 * asks for those of the many short videos of a batch.
 */
export function firstCheckpointMs(kind: string): number | undefined {
  const { trains, predicts } = kindTraits(kind);
  return trains ? 0 : predicts ? 10 * SECOND_MS : undefined;
}

/** Picks the newest checkpoint of each model, sorted by name. */
export function newestCheckpoints(names: readonly string[]): string[] {
  const newest = new Map<string, { name: string; rank: number }>();
  for (const name of names) {
    const [, model, epochs, done] = CHECKPOINT_NAME.exec(name) ?? [];
    if (model === undefined) continue;
    const rank = 2 * Number(epochs) + Number(done !== undefined);
    if (rank > (newest.get(model)?.rank ?? -1)) newest.set(model, { name, rank });
  }
  return [...newest.values()].map(({ name }) => name).toSorted().slice(0, CHECKPOINTS_MAX);
}

/** Stands for the model in the name of a checkpoint that has all records of a lost prediction. */
const RECORDS_MODEL = "r";

/**
 * Returns the name under which a lost prediction's records join its checkpoints, or `undefined` if those
 * have as much. If no further checkpoint is allowed, the records replace the first, whose frames they have.
 *
 * @param newest The newest checkpoints, sorted by name.
 */
export function recordsCheckpoint(
  bytes: number,
  newest: readonly { readonly name: string; readonly bytes: number }[],
): string | undefined {
  const earlier = newest.find(({ name }) => name.startsWith(`${RECORDS_MODEL}.`));
  const inEighths = newest.reduce((sum, one) => one === earlier ? sum : sum + one.bytes, 0);
  if (bytes <= Math.max(inEighths, earlier?.bytes ?? 0)) return undefined;
  const replaced = earlier ?? (newest.length < CHECKPOINTS_MAX ? undefined : newest[0]);
  const [, model = RECORDS_MODEL, work = 0] = CHECKPOINT_NAME.exec(replaced?.name ?? "") ?? [];
  return `${model}.${Number(work) + 1}.ckpt`;
}

/** Sums the epochs or thousandths of these checkpoints. */
export function workSaved(names: readonly string[]): number {
  return names.reduce((sum, name) => sum + Number(CHECKPOINT_NAME.exec(name)?.[2] ?? 0), 0);
}

/** Returns the inputs as the job's owner submitted them, before any checkpoint was added. */
export function withoutCheckpoints(inputs: Manifest): Manifest {
  const prefix = `${CHECKPOINT_FOLDER}/`;
  const files = inputs.files.filter(({ path }) =>
    !(path.startsWith(prefix) && CHECKPOINT_NAME.test(path.slice(prefix.length)))
  );
  return { ...inputs, files };
}
