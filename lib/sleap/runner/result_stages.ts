/**
 * The stages that post-process sleap-nn's results. This program writes the tables. The others run in
 * sleap-nn's Python, whose sleap-io supports every SLEAP format.
 */

import { kindTraits } from "../../protocol/job/job_kind.ts";
import { type ExportFormat, exportLoss, isRendered, isTableFormat } from "./prediction_export.ts";
import { OUTCOMES_NAME, WARNINGS_NAME } from "./result_files.ts";
import type { Stage } from "./runner.ts";
import {
  type Executables,
  ownCommand,
  pythonCommand,
  type RunnerCommand,
  type RunnerPaths,
} from "./runner_command.ts";
import { trainerPythonOf } from "./sleap_nn_program.ts";
import { orderArgs, type TableOrder } from "./stage_order.ts";
import { exportTitle, RESTORING_TITLE } from "./stage_title.ts";
import { PREDICTIONS_NAME } from "./training_field.ts";

/** A job's post-processing options. */
interface ResultOptions {
  readonly kind?: string | undefined;
  readonly predict?: boolean | undefined;
  readonly package?: string;
  readonly video_index?: number | undefined;
  readonly frame_filter?: string | undefined;
  readonly restore_source_videos?: boolean | "if_possible" | undefined;
  readonly export?: readonly ExportFormat[] | undefined;
}

/**
 * Returns the stages that follow a prediction or training. If an export fails, the results are still
 * delivered.
 *
 * @param input The manifest path of the file to export in place of the job's predictions.
 */
export function resultStages(
  { restore_source_videos: restored = false, export: formats = [], ...spec }: ResultOptions,
  { inputOf, output, names }: RunnerPaths,
  executables: Executables,
  input?: string,
): Stage[] {
  const python = trainerPythonOf(executables);
  if (python === undefined) return [];
  const predictions = `${output}/${PREDICTIONS_NAME}`;
  const warnings = `${output}/${WARNINGS_NAME}`;
  const scratch = `${output}/.unfinished`;
  const outcomes = `${output}/${OUTCOMES_NAME}`;
  const common = { code: { code: "results" }, isCpuOnly: true } as const;
  const restoring: Stage = {
    ...common,
    title: RESTORING_TITLE,
    command: pythonCommand(python, orderArgs("restore_videos", { folder: output })),
    isCleanup: true,
    // A model is useful with any paths, but predictions would name a package that gets deleted.
    ...!kindTraits(spec.kind).predicts && spec.predict !== true && {
      optional: {
        loss: "The model's labels refer to the extracted frames instead of the videos",
        scratch: predictions.replace(/slp$/, "restored.slp"),
      },
    },
  };
  // Pictures and times are those of the frames that the prediction has read; see `Settings.follows_labels`.
  const isCounted = !spec.package?.endsWith(".slp") ||
    (spec.video_index !== undefined && spec.frame_filter === undefined);
  const reading = isCounted ? "count" : "seek";
  const source = input === undefined ? predictions : inputOf(input);
  const files = { source, predictions, names, scratch, warnings, outcomes };
  const uploaded = input !== undefined && { source: `${inputOf(".")}/${input}`, relinked: source };
  const programOf = (format: ExportFormat): Pick<Stage, "command" | "reuse"> => {
    if (isTableFormat(format)) {
      return { command: tablesCommand(executables, { format, ...files, ...uploaded }) };
    }
    const args = orderArgs("export_predictions", { file_format: format, ...files, reading });
    return { command: pythonCommand(python, args), reuse: { role: "results" } };
  };
  // Each format is a stage of its own, so that one that runs out of memory does not cost the others.
  const exporting = (format: ExportFormat): Stage => ({
    ...common,
    title: exportTitle(format),
    ...programOf(format),
    optional: { loss: exportLoss(format), warnings, outcomes, scratch },
  });
  return [
    // Rendering reads the extracted frames, which the restored predictions no longer name.
    ...[...new Set(formats)].filter(isRendered).map(exporting),
    ...restored === false ? [] : [restoring],
    ...formats.filter((format) => !isRendered(format)).map(exporting),
  ];
}

/** A job's stages share their variables, so this one sets none that would change the trainer's output. */
function tablesCommand(executables: Executables, order: TableOrder): RunnerCommand {
  const command = ownCommand(executables, ["job-tables", JSON.stringify(order)]);
  return { ...command, environment: { ...command.environment, set: {} } };
}

/** Returns a command that fails if `python` lacks what rendering a video needs. */
export function renderCheckCommand(python: string): RunnerCommand {
  const check = `import sys
sys.path = list(filter(None, sys.path))
from sleap_io import render_video
import imageio_ffmpeg, skia
imageio_ffmpeg.get_ffmpeg_exe()`;
  return pythonCommand(python, ["-c", check]);
}

/** Returns what these options need our Python programs for, as `plainRefusal` takes it. */
export function resultNeeds(
  { restore_source_videos: restored, export: formats = [] }: ResultOptions,
): Record<string, boolean> {
  return { "predict on extracted frames": restored === true, "run --export": formats.length > 0 };
}
