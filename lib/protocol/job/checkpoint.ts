/**
 * What checkpoints are called. A trainer writes one file for each model, `MODEL.EPOCHS.ckpt`, or
 * `MODEL.EPOCHS.done.ckpt` once that model is trained. Knows nothing of what is in them.
 */

import type { Manifest } from "./manifest.ts";

/** The folder among a run's inputs with the checkpoints that it resumes from. */
export const CHECKPOINT_FOLDER = "sleap-rtc-checkpoints";
/** The variable that names the folder into which a trainer renames each whole checkpoint. */
export const CHECKPOINTS_VARIABLE = "SLEAP_RTC_CHECKPOINTS";
/** The variable that names the folder with the checkpoints to resume from. It need not exist. */
export const RESUME_VARIABLE = "SLEAP_RTC_RESUME";
/** Checkpoints of one job: as many as it can train models. */
export const CHECKPOINTS_MAX = 8;
/** Bytes of one. Higher: a job fills its keeper's disk; lower: large networks start over. */
export const CHECKPOINT_BYTES_MAX = 8e9;
/** The name of a checkpoint. */
export const CHECKPOINT_NAME = /^([a-z0-9]{1,16})\.(\d{1,6})(\.done)?\.ckpt$/;

/** The newest checkpoint of each model among the file names `names`, sorted. */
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

/** Epochs that these checkpoints hold together. */
export function epochsSaved(names: readonly string[]): number {
  return names.reduce((sum, name) => sum + Number(CHECKPOINT_NAME.exec(name)?.[2] ?? 0), 0);
}

/** The inputs as the job's owner sent them. */
export function withoutCheckpoints(inputs: Manifest): Manifest {
  const prefix = `${CHECKPOINT_FOLDER}/`;
  const files = inputs.files.filter(({ path }) =>
    !(path.startsWith(prefix) && CHECKPOINT_NAME.test(path.slice(prefix.length)))
  );
  return { ...inputs, files };
}
