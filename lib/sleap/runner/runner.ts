/**
 * The interface of a runner: which jobs it accepts, what it needs, which processes it runs and what
 * they must produce. `registry.ts` lists all runners.
 */

import type { z } from "zod";
import type { JobSpec } from "../../protocol/job/job_spec.ts";
import type { StageCode } from "../../protocol/job/stage_outcome.ts";
import { decode } from "../../protocol/decoding/decode.ts";
import type { JobKind } from "../../protocol/job/job_kind.ts";
import type { BatchRetry } from "./out_of_memory.ts";
import type { Executables, RunnerCommand, RunnerPaths } from "./runner_command.ts";

/**
 * The line by which a run says that the rest of its work needs no GPU. The worker keeps it out of the
 * log. `gpu_unneeded.py` has the same text.
 */
export const GPU_UNNEEDED = "sleap-rtc: the GPU is no longer needed";

/** How a failure of an optional stage is handled. */
export interface OptionalStage {
  /** Describes the missing output, as the start of a sentence. */
  readonly loss: string;
  /** The file among the results to which that is appended. Without it, it is only logged. */
  readonly warnings?: string | undefined;
  /** Set for an export: the file to which the code of its loss is appended. */
  readonly outcomes?: string | undefined;
  /** The file or folder that holds its unfinished work. It is removed. */
  readonly scratch: string;
}

/** One process of a job. A job's stages run in order. */
export interface Stage {
  /** Describes the stage to the user. */
  readonly title: string;
  /** Accompanies the title in the job's log, if clients act on it. */
  readonly code?: StageCode;
  readonly command: RunnerCommand;
  /** The fork that it may share with a batch's other tasks. */
  readonly reuse?: { readonly role: "model" | "results" };
  /** Set on a first stage if this command can run it and all the others. */
  readonly wholeJob?: RunnerCommand;
  /** Whether it also runs after a failed or stopped stage. Unless it is optional, its failure fails the job. */
  readonly isCleanup?: boolean;
  /** Whether it never uses a GPU. A run releases its GPU once only such stages remain. */
  readonly isCpuOnly?: boolean;
  /** Set if the results are delivered even if it fails. */
  readonly optional?: OptionalStage;
  /** Which of {@linkcode RunnerJob.models} it trains. */
  readonly model?: number;
  /** Set if it may be repeated with a smaller batch. */
  readonly retry?: BatchRetry;
  /** Set if it predicts. */
  readonly records?: StageRecords;
}

/** The file in which a prediction records its frames. A later attempt continues from it. */
export interface StageRecords {
  readonly path: string;
  /** The arguments with which the stage's executable only saves the recorded frames, without a GPU. */
  readonly salvage: readonly string[];
}

/** A file or folder that a job names among its inputs. */
export interface NamedInput {
  readonly path: string;
  /** Its role in messages, such as `checkpoint`. */
  readonly what: string;
  /** Whether it may be a labels file, whose videos the worker must find. */
  readonly isLabels?: boolean;
  /** Whether PyTorch loads it, whatever its name. */
  readonly isCheckpoint?: boolean;
}

/**
 * When a prediction keeps its frames so far: after a stop and the loss of its worker, only after a
 * stop, or never. `obstacle` follows the word "because".
 */
export type KeptFrames =
  | { readonly kept: "always" }
  | { readonly kept: "on_stop" | "never"; readonly obstacle: string };

/** A runner's interpretation of one specification. */
export interface RunnerJob {
  readonly inputs: readonly NamedInput[];
  /** Text files to write for the trainer. */
  readonly texts: readonly { readonly name: string; readonly text: string }[];
  /**
   * The candidate log paths of each training stage, in order. They are relative to the job's folder
   * and have forward slashes.
   */
  readonly logs: readonly (readonly string[])[];
  /** The models that it trains in order, if there are several. `folder` is within the results. */
  readonly models?: readonly { readonly name: string; readonly folder: string }[];
  /** Maximum epochs per model; `undefined` if unset, or if the models differ. */
  epochsMax(): number | undefined;
  /** The batch size for the user to lower if the GPU runs out of memory, if there is one. */
  batchSize?(): number | undefined;
  /** Returns why a worker with these programs cannot run it, or `undefined` if it can. */
  refusal(executables: Omit<Executables, "self">): string | undefined;
  /**
   * Returns the stages in order.
   *
   * @throws {Error} If the worker lacks a program, or a path cannot be passed to it.
   */
  stages(paths: RunnerPaths, executables: Executables): readonly Stage[];
  /** Returns the type of device that a line of the trainer's output names, such as `cuda`. */
  deviceIn?(line: string): string | undefined;
  /** Set for a job that only predicts or tracks. */
  keptFrames?(executables: Omit<Executables, "self">): KeptFrames;
  /**
   * Returns a warning if the job cannot save all its progress, so that another worker would have to
   * repeat that work after this one is lost. It is added to the job's log when a run starts.
   */
  restartNotice?(executables: Omit<Executables, "self">): string | undefined;
  /** Returns a sentence if a prediction of this length would repeat minutes of work after a move. */
  repetitionNotice?(frames: number): string | undefined;
  /** Set if its results are the inputs of another task, which expects their usual names. */
  readonly isShard?: boolean;
  /** Set if a trainer that is interrupted may leave a half-written result. */
  readonly needsCleanExit?: true;
  /** Returns whether a file at the top of the output may be half-written after an unclean exit. */
  mayBeUnfinished?(name: string): boolean;
  /** Returns whether a file at the top of the output only serves the stages. It is removed. */
  isWorkFile?(name: string): boolean;
  /** Returns the required output that is missing from `files`, if any. */
  lacking(files: readonly { readonly path: string }[]): string | undefined;
}

/** A program that a worker must have for a runner. */
export interface RunnerProgram {
  readonly name: string;
  /** Programs of the same environment that may be on PATH when it is not. */
  readonly besides: readonly string[];
  /** The uv or pipx packages that provide it. */
  readonly tools: readonly string[];
  /** The advice if it is missing, as the end of a sentence. */
  readonly advice: string;
}

/** Recognises a trained model by the file names in its folder. */
export interface ModelFiles {
  /** Whether predictions need a file of that name. */
  isNeeded(name: string): boolean;
  /** Whether a folder with these needed files holds a model. */
  isModel(names: readonly string[]): boolean;
  /** Names the expected files, for the error if there is no model. */
  readonly wanted: string;
  /** Returns the prefix of each model's files among the results of a training. */
  trainedFolders(runName: string, modelTypes: readonly string[]): string[];
}

export interface Runner {
  readonly name: string;
  /** A description for `--help`. */
  readonly purpose: string;
  /** The kinds of jobs that it runs. */
  readonly kinds: readonly JobKind[];
  /** Absent if the runner uses this program or a custom command. */
  readonly program?: RunnerProgram;
  /** Free GPU memory that a job needs to start on a shared GPU. */
  readonly freeGpuMemoryMb: number;
  /** Whether its trainings take configuration files. */
  readonly hasConfigurations: boolean;
  /** Whether it reads videos. Otherwise it uses only embedded frames. */
  readonly readsVideos: boolean;
  /** Absent if it has no models. */
  readonly modelFiles?: ModelFiles;
  /** A minimal training for the self-test, which writes sample labels to its `package`. */
  readonly trial?: JobSpec;
  /**
   * Returns the self-test's prediction for a version of the trainer. Its `package` is a sample video,
   * and its model is the folder that the training writes. It tracks if `isTracked` and the version can.
   */
  readonly trialPrediction?: (isTracked: boolean) => JobSpec;
  /** Returns why `spec` is invalid, naming the first invalid field. */
  faultOf(spec: JobSpec): string | undefined;
  /**
   * Interprets `spec`. Fields from a newer version are ignored, since the job may be running
   * already.
   *
   * @throws {Error} If the specification is invalid.
   */
  jobOf(spec: JobSpec): RunnerJob;
}

/** The definition of a runner. */
interface RunnerRecord<Spec> extends Omit<Runner, "faultOf" | "jobOf"> {
  /** Validates new jobs. Unknown fields are refused: a misspelt limit must not run for a week. */
  readonly schema: z.ZodType<Spec>;
  /** The same schema, but it strips unknown fields. */
  readonly takenSchema: z.ZodType<Spec>;
  readonly job: (spec: Spec) => RunnerJob;
}

/** Builds a runner from its definition, hiding the type of its specifications. */
export function defineRunner<Spec extends { readonly kind: JobKind }>(
  record: RunnerRecord<Spec>,
): Runner {
  const { schema, takenSchema, job, ...runner } = record;
  return {
    ...runner,
    faultOf(spec) {
      const decoded = decode(spec, schema);
      return decoded.ok ? undefined : decoded.reason;
    },
    jobOf(spec) {
      const decoded = decode(spec, takenSchema);
      if (decoded.ok) return job(decoded.value);
      throw new Error(`Invalid job for the ${runner.name} runner: ${decoded.reason}`);
    },
  };
}
