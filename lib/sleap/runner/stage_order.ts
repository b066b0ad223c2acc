/**
 * The JSON orders of a task's stages. `stage_order.py` declares the same fields.
 *
 * A program takes its order as its first argument. Any further arguments are sleap-nn's own options, to
 * which a retry appends its batch size. `stage_outcome.ts` has the codes that come back.
 */

import { z } from "zod";
import { announcement } from "../../protocol/job/stage_outcome.ts";
import { type ExportFormat, TABLE_FORMATS, type TableFormat } from "./prediction_export.ts";
import { programArgs } from "./python_entry.ts";
import type { Stage } from "./runner.ts";

/**
 * A {@linkcode Stage}, for `job-stages` and for the client of a warm process. After an upgrade,
 * `job-stages` reads the orders of earlier releases, so a new field must be optional.
 */
export const stageOrderSchema = z.object({
  title: z.string(),
  /** Printed in place of the title. */
  announcement: z.string().optional(),
  executable: z.string(),
  args: z.array(z.string()).readonly(),
  is_cleanup: z.boolean().optional(),
  is_cpu_only: z.boolean().optional(),
  reuse: z.object({ role: z.enum(["model", "results"]) }).optional(),
  optional: z.object({
    loss: z.string(),
    warnings: z.string().optional(),
    outcomes: z.string().optional(),
    scratch: z.string(),
  }).optional(),
  retry: z.object({
    step: z.string(),
    size: z.int().min(1),
    args: z.array(z.string()).readonly(),
    warnings: z.string(),
    outcomes: z.string().optional(),
    folder: z.string().optional(),
  }).optional(),
  records: z.object({ path: z.string(), salvage: z.array(z.string()).readonly() }).optional(),
});
export type StageOrder = z.infer<typeof stageOrderSchema>;

/** The order of `job-tables`. A job may outlive its worker's upgrade, so a new field must be optional. */
export const tableOrderSchema = z.object({
  format: z.enum(TABLE_FORMATS),
  /** The file to read. */
  source: z.string(),
  /** Set if `source` is an input: the path that a trainer would get for it, with the videos found. */
  relinked: z.string().optional(),
  /** The file after which the tables are named. */
  predictions: z.string(),
  names: z.string(),
  scratch: z.string(),
  warnings: z.string(),
  outcomes: z.string(),
});
export type TableOrder = z.infer<typeof tableOrderSchema>;

/** The order of each program that takes one. */
export interface ProgramOrders {
  readonly warm_client: {
    /** The folder of the server's socket. */
    readonly server: string;
    /** The task's output folder, if the server cannot write to it. */
    readonly output: string | null;
    readonly stages: readonly StageOrder[];
    /** All but `rerun` continue a stage's `loss`. In `failed`, `{end}` stands for how it ended. */
    readonly notices: Readonly<Record<"rerun" | "killed" | "failed" | "stopped", string>>;
  };
  readonly convert_legacy_config: { readonly config: string; readonly converted: string };
  readonly predict: {
    /** A video, a folder of pictures, or labels. */
    readonly source: string;
    /** Their folders. Without any, the poses in `source` are tracked. */
    readonly models: readonly string[];
    /** A file with the ranges of frames to read, which may be too many for a command line. */
    readonly frames: string | null;
    /** The files to write. */
    readonly predictions: string;
    readonly records: string;
    /** Set if it records only one range of the frames. A job's own batch size decides where those join. */
    readonly shard:
      | { readonly index: number; readonly count: number; readonly batch_size: number | null }
      | null;
    /** The folders of the shards from whose records it continues. */
    readonly merged: readonly string[];
    /** Whether it saves the recorded frames, and neither predicts nor tracks. */
    readonly only_saves: boolean;
    /** Whether no later stage needs the GPU. */
    readonly releases_gpu: boolean;
    /** The job's share of the worker's cores. */
    readonly cores: number | null;
    /** sleap-nn 0.3 has no option for it. */
    readonly precision: "fp32" | "fp16";
    /** Those of uploaded weights, by their paths, so that a kept model is recognized at once. */
    readonly digests: Readonly<Record<string, string>>;
  };
  readonly measure_accuracy: {
    /** The job's input. */
    readonly source: string;
    readonly predictions: string;
    /** The file to write, and its name until it is complete. */
    readonly record: string;
    readonly scratch: string;
    readonly video_index: number | null;
    /** The first and last frame of each selected range. */
    readonly ranges: readonly (readonly number[])[] | null;
    /** Whether the predictions have their tracks from a tracker, and not from the model. */
    readonly has_tracker: boolean;
  };
  readonly restore_videos: { readonly folder: string };
  readonly export_predictions: {
    readonly file_format: Exclude<ExportFormat, TableFormat>;
    /** The file to read. */
    readonly source: string;
    /** The file after which the exports are named. */
    readonly predictions: string;
    readonly names: string;
    readonly scratch: string;
    readonly warnings: string;
    readonly outcomes: string;
    /** How the prediction found its frames: from the video's start, or by sleap-io's seeking. */
    readonly reading: "count" | "seek";
  };
  readonly measure_quality: {
    /** The requested frames of a video file. Null if only the predictions say which were read. */
    readonly range: readonly [number, number | null] | null;
    /** The job's input. */
    readonly source: string;
    readonly predictions: string;
    readonly names: string;
    /** The file to write. */
    readonly record: string;
    readonly keeps_empty_frames: boolean;
    /** Whether the job has no model. */
    readonly tracks_labels: boolean;
    /** Whether such a job takes all frames. */
    readonly may_omit_frames: boolean;
    readonly target_animals: number | null;
    readonly max_tracks: number | null;
  };
}

/** Returns Python's arguments for running a program with its order. */
export function orderArgs<Program extends keyof ProgramOrders>(
  program: Program,
  order: ProgramOrders[Program],
): string[] {
  return [...programArgs(program), JSON.stringify(order)];
}

/** Describes a stage to the process that runs it. */
export function stageOrder(stage: Stage): StageOrder {
  const { title, code, command, reuse, optional, retry, records } = stage;
  return {
    title,
    announcement: code && announcement(title, code),
    executable: command.executable,
    args: command.args,
    is_cleanup: stage.isCleanup,
    is_cpu_only: stage.isCpuOnly,
    reuse,
    optional,
    retry,
    records,
  };
}
