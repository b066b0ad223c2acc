/**
 * Describes the `--json` output of commands that print one object. The compiler checks each table
 * that names a type, and tests/scripts/json_keys_test.ts compares the others with real output.
 */

import type { Review, ReviewCopy } from "../../../lib/client/review/review_types.ts";
import type { ExportReport } from "../../../lib/client/tables/export_contract.ts";
import type { OriginStep, TableOrigin } from "../../../lib/client/tables/table_origin.ts";
import type { KeysOf, KeyTable } from "./key_table.ts";
import { MISSING_MODEL_KEYS } from "./result_keys.ts";

/** The tables by their headings. */
export const COMMAND_OUTPUT = {
  "Task keys": {
    about: "`jobs` and `why` both describe a job with these keys.",
    keys: {
      state: ["text", "`queued`, `running`, `succeeded`, `failed`, `cancelled` or `unknown`"],
      standing: [
        "text",
        "`waiting`, `away`, `reserved`, `running`, `done`, `failed`, `lost`, `cancelled` or `ended`. " +
        "These are its [states](jobs.md#job-states), with `waiting` for `queued` and `ended` for `unknown`.",
      ],
      kind: ["text or null", "The kind of job, such as `train` or `track`"],
      input: ["text or null", "Its input, as its owner named it"],
      submitted_at_ms: ["number or null", "When it was submitted"],
      tasks: [
        "object or null",
        "With several tasks, their `total`, and their number in each state",
      ],
      keepers: ["list", "The workers that can run it or serve its results without your computer"],
      downloaded: ["boolean or null", "Its results were downloaded."],
      expires_at_ms: [
        "number or null",
        "Always null, because results stay until they are downloaded",
      ],
      failure: ["text or null", "Why it has failed"],
      start_error: ["text or null", "Why the last attempt to start it failed"],
      waits_for: ["list", "The tasks whose results it needs and cannot get yet"],
      progress: ["object or null", "While it runs, its [progress](#progress)"],
      partial: ["boolean", "It was stopped, and has [partial results](jobs.md#partial-results)."],
      ...MISSING_MODEL_KEYS,
    },
  },
  "Listed job": {
    about: "`jobs` and `status` print a list called `jobs`. Each job has the " +
      "[task keys](#task-keys), and these.",
    keys: {
      job_id: ["text", "Its ID"],
      worker: ["text or null", "The worker that runs it or ran it"],
      position: ["number or null", "Its place in the queue, from 1"],
      workers: ["list", "While it is queued, each worker's [reason](#wait-reason)"],
      ours: ["boolean", "It belongs to you."],
      owner: [
        "text or null",
        "Its invite and computer, as in `ann@laptop`. Null if only this computer remembers the job.",
      ],
      run_name: ["text or null", "Its run name"],
      since_ms: ["number or null", "The time since it started or was queued"],
      epochs: ["number or null", "Its finished epochs, as far as this computer has followed them"],
      download_error: ["text or null", "Why this computer could not save its results"],
      flag_names: ["list or null", "The quality flags of its predictions, most serious first"],
      flagged_tasks: ["number or null", "For a batch, the number of tasks that have a flag"],
    },
  },
  "Explanation": {
    about: "`why` prints the [task keys](#task-keys), and these. For a queued job, it adds the " +
      "keys of [`waiting`](#waiting).",
    keys: {
      job_id: ["text", "The job's ID, or that of its newest run"],
      worker: ["optional text or null", "Its worker, unless it is waiting"],
      present: ["optional boolean", "For a waiting job, a computer that has its inputs is online."],
      tasks_ahead: ["number", "For a queued task of a batch, how many others come before it"],
      task_states: ["list", "The [state of each task](#task-state)"],
      failures: ["list", "The first three [failed tasks](#failed-task)"],
    },
  },
  "Table origin": {
    about: "`why TABLE` prints these keys.",
    keys: {
      table: ["text", "The table"],
      video: ["text", "Its video, or the path that it was tracked at"],
      file: ["text", "The `.slp` file that it shows"],
      corrected: ["boolean", "Whether that file differs from the predictions"],
      model: ["text or null", "The model's name, as in the index"],
      steps: ["list", "The [jobs](#origin-step) that have made its poses and tracks, in order"],
    } satisfies KeysOf<TableOrigin>,
  },
  "Origin step": {
    about: "The `steps` of `why TABLE` have these keys.",
    keys: {
      job_id: ["text", "The job's run"],
      submitted_at: ["text", "When it was submitted"],
      sleap_nn_version: ["text or null", "The version that has run it"],
      model_files: ["list", "The `path` and `sha256` of each file of its models"],
      options: ["list", "Its options, as flags of `track`"],
      command: ["list or null", "The words of the command that repeats it, without `--output`"],
      obstacle: ["text or null", "Why there is no such command"],
    } satisfies KeysOf<OriginStep>,
  },
  "Task state": {
    about: "The `task_states` of `why` have these keys.",
    keys: {
      job_id: ["text", "The task's ID"],
      input: ["text or null", "Its input, or the name of its part of the job"],
      state: ["text", "As in the [task keys](#task-keys)"],
      worker: ["text or null", "The worker that runs it or ran it"],
      waits_for: ["list", "The tasks whose results it needs and cannot get yet"],
      reason: ["text", "Its state, as a phrase for people"],
      progress: ["optional object", "While it runs, its [progress](#progress)"],
      setback: [
        "optional text",
        "While it is unfinished, why its GPU failed or its last run was lost",
      ],
    },
  },
  "Failed task": {
    about: "The `failures` of `why` have these keys.",
    keys: {
      job_id: ["text", "The task's ID"],
      input: ["text or null", "Its input"],
      reason: ["text or null", "Why it has failed"],
      log: ["list", "The last ten lines of its log"],
      log_error: ["text or null", "Why its log cannot be read"],
    },
  },
  "Listed model": {
    about: "`models` prints a list called `models`, and its actions print one `model`.",
    keys: {
      name: ["text", "Its published name, or else that of its folder or run"],
      id: ["text or null", "The ID of its training or publication"],
      run_name: ["text or null", "The run name of its training"],
      type: ["text", "Its pipeline, such as `topdown`"],
      trained_at_ms: ["number", "When its training was submitted, or 0 if that is not recorded"],
      labelled_frames: ["number or null", "The frames that it was trained on"],
      error_median_px: ["number or null", "Its median error on all validation frames"],
      validation_frames: ["number or null", "The frames that this error was measured on"],
      validation_files: ["list", "Those frames' labels files. A published model has none."],
      test_error_median_px: ["optional number", "Its median error on its test labels"],
      warnings: ["list", "Why its error is missing or incomplete"],
      folders: ["list", "Its folders on this computer. A published model has none."],
      problem: ["text or null", "Why it cannot be used by name, such as a failed training"],
      published: ["object or null", "Its [publication](#publication)"],
    },
  },
  "Publication": {
    about: "A [published model](tracking.md#share-a-model) has these keys in `published`.",
    keys: {
      by: ["text", "Who published it"],
      at_ms: ["number", "When it was published"],
      copies: ["number", "The online workers that have it"],
      state: [
        "text",
        "`available`, `offline`, `withdrawn`, or `ambiguous` if two models have the name",
      ],
    },
  },
  "Review": {
    about: "`review` prints these keys, and the `job_id`, which is null for a folder.",
    keys: {
      file: ["text", "The file to label, or with `--swaps` the folder of the copies"],
      frames: ["list", "The suggested frames, each with `video`, `frame` (from 0) and `reason`"],
      warnings: ["list", "Videos that were left out, or are not on this computer"],
      copies: ["optional list", "With `--swaps`, the [proofreading copies](#proofreading-copy)"],
      unconfirmed: [
        "optional boolean",
        "With `--swaps`, set if `export` needs `--use` for the copies",
      ],
      animals: ["optional number", "With `--swaps`, the `--max-tracks` that all videos had"],
    } satisfies KeysOf<Review>,
  },
  "Proofreading copy": {
    about: "`review --swaps` lists one copy for each predictions file.",
    keys: {
      file: ["text", "Its absolute path"],
      predictions: ["text", "The absolute path of the original"],
      kept: ["boolean", "It already existed, and is unchanged."],
      suggested: ["number", "The places that this review has suggested in it"],
      places: ["number", "The possible swaps in the original"],
    } satisfies KeysOf<ReviewCopy>,
  },
  "Exported study": {
    about: "`export` prints these keys. If a table is missing, an [`error`](#error) line follows.",
    keys: {
      folder: ["text", "The folder with the tables"],
      index: ["text", "The [index](tables.md#the-index)"],
      combined: ["text or null", "The combined table"],
      recordings: ["list", "The [recordings](#exported-recording), in the order of their names"],
      written: ["list", "The tables that this export has written"],
      removed: ["list", "The tables that it has removed and not replaced"],
      warnings: ["list", "Warnings about the tables"],
      files: [
        "list",
        "[Each video and pose file](tables.md#what-became-of-each-file), with `file`, `state`, `reason` and `recording`",
      ],
    } satisfies KeysOf<Omit<ExportReport, "problems" | "jobError" | "hasCombined">>,
  },
  "Exported recording": {
    about: "The `recordings` of `export` have these keys.",
    keys: {
      name: ["text", "The name of its tables, such as `day1/cage1`"],
      video: ["text", "Its video, or the path that it was tracked at"],
      tables: ["object", "The path of its table in each format"],
      file: ["text or null", "The `.slp` file that they were made from"],
      corrected: ["boolean", "That file differs from the predictions."],
      model: ["text or null", "The model's name, as `models` lists it, or its training job"],
      job: ["text or null", "The task that has tracked it"],
      fps: ["number or null", "The video's frames per second"],
      flags: ["list or null", "The file's quality flags. Null if it was not measured."],
      warnings: ["list", "Differences between its tables and the file"],
      frames: ["object", "The `tracked` and `total` numbers of frames, each null if unknown"],
      times: [
        "text or null",
        "`video` if `time_s` has the video's timestamps, or null if it is empty",
      ],
      problem: [
        "text or null",
        "Why it has no current table, as in the [index](tables.md#the-index)",
      ],
    } satisfies KeysOf<ExportReport["recordings"][number]>,
  },
} as const satisfies Record<string, KeyTable>;
