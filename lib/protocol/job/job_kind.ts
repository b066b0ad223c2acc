/**
 * Declares the kinds of job, and what differs between them. A kind stays a free word in messages and
 * files, because keepers store and forward the signed tasks of later releases.
 */

/** `run` is a custom command, and `model` a publication, which never runs. */
export type JobKind = "train" | "track" | "run" | "model";

export interface KindTraits {
  /** The subject of the worker's log lines, such as "Training started". */
  readonly activity: string;
  /** Whether it has epochs, resumes from checkpoints, and results in models. */
  readonly trains: boolean;
  /** Whether its result is one input's predictions, which have a quality and can be reviewed. */
  readonly predicts: boolean;
  /** Whether its program is unknown to us, and so may not be safe to repeat or to stop early. */
  readonly isCustom: boolean;
}

const UNKNOWN: KindTraits = { activity: "Job", trains: false, predicts: false, isCustom: false };
const TRAITS: Readonly<Record<JobKind, KindTraits>> = {
  train: { activity: "Training", trains: true, predicts: false, isCustom: false },
  track: { activity: "Prediction", trains: false, predicts: true, isCustom: false },
  run: { activity: "Job", trains: false, predicts: false, isCustom: true },
  model: UNKNOWN,
};
const BY_WORD: ReadonlyMap<unknown, KindTraits> = new Map(Object.entries(TRAITS));

/** Returns the traits of a kind as it was received or stored. An unknown or missing one has none. */
export function kindTraits(kind: unknown): KindTraits {
  return BY_WORD.get(kind) ?? UNKNOWN;
}
