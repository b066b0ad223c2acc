/** Describes the events of `--json`. tests/scripts/json_keys_test.ts compares them with real output. */

import type { Resumption } from "../../../lib/protocol/job/run.ts";
import type { MissingFile } from "../../../lib/protocol/job/mount.ts";
import type { Keys, KeysOf, KeyTable } from "./key_table.ts";
import { ASSESSMENT_KEYS, PREDICTION_KEYS } from "./result_keys.ts";

const JOB = { job_id: ["text", "The job's ID"] } as const satisfies Keys;
const WORKER = { worker: ["text", "The worker's ID"] } as const satisfies Keys;
const VIDEO = { video: ["text", "The input, as you named it"] } as const satisfies Keys;
const PROGRESS = {
  bytes: ["number", "Bytes so far"],
  bytes_max: ["number", "Bytes in total"],
} as const satisfies Keys;
const MISSING = {
  missing: ["list", "The [videos that it cannot find](#missing-video)"],
} as const satisfies Keys;

/** The tables by event, roughly in the order in which the events occur. */
export const EVENTS = {
  reading: { about: "The command is hashing large inputs.", keys: PROGRESS },
  waiting: {
    about: "The job is queued. The event repeats whenever its status changes.",
    keys: {
      ...JOB,
      position: ["number or null", "Its place, from 1. Null until a worker has recorded the job."],
      waiting: ["number", "The number of queued jobs, apart from those that are `away`"],
      rank: ["optional text", "A reason for its place besides fair share, such as `high priority`"],
      turn_at: ["text or null", "The ID of the worker that is reserved for it"],
      cut_off: ["boolean", "The list of workers is [stale](api_reference.md#worker-lists)."],
      workers: ["list", "Each worker's [reason](#wait-reason) for not running it"],
      trouble: [
        "optional text",
        "Why no worker holds its place. The other keys are then out of date.",
      ],
    },
  },
  worker_chosen: {
    about: "The command tries a worker.",
    keys: {
      worker: ["object", "The worker, as in a [worker list](api_reference.md#worker-lists)"],
      available: ["number", "The number of workers that it was chosen from"],
    },
  },
  linking: { about: "The command is still connecting after 3 s.", keys: WORKER },
  stalled: {
    about: "The worker has not responded for 3 s. It is not repeated within 10 minutes.",
    keys: WORKER,
  },
  answering: { about: "The worker responds again.", keys: WORKER },
  linked: {
    about: "The command has connected to the worker.",
    keys: {
      rtc: [
        "text",
        "`native` or `werift` for WebRTC, `tls`, `websocket` (through the server) or `worker` (through another one)",
      ],
      path: [
        "text",
        "`machine` (the same computer), `host` (the same network), `srflx` (across the internet), `relay` or `unknown`",
      ],
      took_ms: ["number", "The time to connect"],
    },
  },
  leased: { about: "The worker has reserved a slot for the job.", keys: JOB },
  uploaded: {
    about: "The upload has progressed.",
    keys: {
      ...PROGRESS,
      bytes_had: ["number", "Bytes that the worker already had. `bytes_max` excludes them."],
    },
  },
  handed_over: {
    about: "A worker has stored the job, and will finish it without this computer.",
    keys: { ...JOB, keeper: ["text", "That worker's ID"] },
  },
  started: {
    about: "The job is running.",
    keys: {
      ...JOB,
      epochs_max: ["number or null", "The most epochs that it will train"],
      resumed: ["optional object", "The [resume point](#resume-point) of a later run"],
    },
  },
  progress: {
    about: "A running job reports how far it is. `jobs`, `status` and `why` have the same keys.",
    keys: {
      phase: ["text", "The current [phase](jobs.md#progress), such as `predicting`"],
      done: ["number or null", "How much of the phase is done. Null if it has no count."],
      total: ["number or null", "How much there is to do in the phase"],
      unit: ["text or null", "`frames`, `batches`, `steps` or `videos`"],
      left_ms: ["number or null", "The time until the phase ends. Null until its pace is known."],
      format: ["optional text", "The format that is being exported"],
      epoch_size: ["optional number", "For a training, the batches of one epoch"],
      task_id: ["optional text", "In an event, the task that reports, if it is only one"],
    },
  },
  epoch: {
    about: "A training reports its losses.",
    keys: {
      epoch: ["number", "The epoch, from 0"],
      train_loss: ["number or null", "Its training loss"],
      val_loss: ["number or null", "Its validation loss"],
      is_diverged: ["boolean", "A loss is not finite."],
      is_over: ["boolean", "The epoch has finished."],
    },
  },
  output: {
    about: "The job has logged a line.",
    keys: {
      stream: ["text", "`stdout` or `stderr`"],
      text: ["text", "The line"],
      by_worker: ["optional boolean", "True if the worker wrote it, and not the trainer"],
      job_id: ["optional text", "In the output of `logs`, the job's ID"],
      worker: ["optional text", "In the output of `logs`, the worker's ID"],
    },
  },
  worker_lost: {
    about: "The connection is lost, and the command is reconnecting.",
    keys: {
      ...WORKER,
      reason: ["text", "Why the connection ended"],
      left_ms: ["number", "How long the command will keep trying"],
    },
  },
  moving: {
    about: "The job's worker is gone, and the job will restart on another.",
    keys: {
      from: ["text", "The lost worker's ID"],
      keeper: ["text or null", "The worker that restarts the job. Null if this command does."],
    },
  },
  gathered: {
    about: "The worker is copying inputs from another worker.",
    keys: { from: ["text", "The other worker's ID"], ...PROGRESS },
  },
  shards: {
    about: "A video that is split across GPUs has progressed.",
    keys: {
      done: ["number", "Finished shards"],
      running: ["number", "GPUs that work on the others"],
      total: ["number", "All shards"],
    },
  },
  model: {
    about: "A model of a pair or sweep has changed.",
    keys: {
      index: ["number", "Its number among the job's models, from 0"],
      name: ["text", "Its type, or its setting in a sweep"],
      task_id: ["text", "The task that trains it"],
      state: ["text", "`queued`, `running`, `succeeded`, `failed` or `cancelled`"],
      worker: ["text or null", "Its worker's ID"],
      epochs: ["number", "Finished epochs. The count goes back after a restart from a checkpoint."],
      epochs_max: ["number or null", "The most epochs that it will train"],
      train_loss: ["number or null", "The training loss of the last finished epoch"],
      val_loss: ["number or null", "The validation loss of that epoch"],
    },
  },
  ranked: {
    about: "A sweep has ranked its runs.",
    keys: { runs: ["list", "The [runs](#sweep-run), best first"] },
  },
  trained: {
    about: "The trainer has succeeded.",
    keys: { duration_ms: ["number", "How long it ran"] },
  },
  downloaded: { about: "The download of the results has progressed.", keys: PROGRESS },
  saved: {
    about: "The results are in place.",
    keys: {
      folder: ["text", "Their folder"],
      files: ["list", "The results, each with `bytes`, `sha256` and a `path` within `folder`"],
    },
  },
  submitted: {
    about: "A batch has its job ID.",
    keys: { ...JOB, videos: ["optional list", "With `--watch`, the videos of this batch"] },
  },
  stored: { about: "Workers have stored all tasks of a batch that you follow.", keys: JOB },
  predicted: {
    about: "One video of a batch is finished.",
    keys: {
      ...VIDEO,
      file: ["text", "Its predictions, or the input if the job only exports it"],
      job_id: ["text or null", "The ID of its run"],
      worker: ["text or null", "The ID of the worker that ran it"],
      ...PREDICTION_KEYS,
      animals: ["number or null", PREDICTION_KEYS.animals[1]],
      frames: ["number or null", PREDICTION_KEYS.frames[1]],
      ...ASSESSMENT_KEYS,
    },
  },
  again: {
    about: "One video of a batch has lost its worker, and will run on another.",
    keys: { ...VIDEO, reason: ["text", "Why it runs again"] },
  },
  paused: {
    about: "No worker can run a batch.",
    keys: {
      ...VIDEO,
      reason: ["text", "A sentence for people"],
      for_ms: ["number", "The time after which the event repeats"],
    },
  },
  quality: {
    about: "A batch has measured its videos.",
    keys: {
      file: ["text or null", "The quality table. Null if it could not be written."],
      study_file: ["optional text", "Its copy in the common folder of several subfolders"],
      videos: ["list", "A [quality row](#quality-row) for each video"],
    },
  },
  answer: {
    about: "A worker has answered a dry run.",
    keys: {
      ...WORKER,
      fits: ["boolean", "It would run the job."],
      objection: ["text or null", "Why it would not"],
      ...MISSING,
    },
  },
  missing: {
    about: "A worker has refused the job, because it cannot find videos.",
    keys: { ...WORKER, ...MISSING },
  },
  detached: {
    about: "The job continues without the command. The keys from `tasks` on come with `--detach`.",
    keys: {
      ...JOB,
      standing: ["text", "`waiting`, `running` or `trained`"],
      tasks: ["optional number", "The number of tasks in the job"],
      safe: ["optional number", "How many of them will finish without this computer"],
      replicated: ["optional number", "How many of those are also stored on a second worker"],
      reason: ["optional text or null", "Why some tasks are not safe. Null if all are."],
      keepers: [
        "optional list",
        "The IDs of the [workers that store them](dev/jobs.md#keepers)",
      ],
      not_submitted: ["optional number", "The videos of a batch that could not be submitted"],
      log: ["optional text", "The file that receives the job's further output"],
      pid: ["optional number or null", "The background process. Null if it has stopped."],
    },
  },
  fetched: {
    about:
      "Another command has downloaded a detached job's results first. This ends the job's `log`.",
    keys: {
      ...JOB,
      folder: ["text or null", "The folder with the results"],
      stopped_early: ["boolean", "Whether `stop` ended the job"],
    },
  },
  left_queue: { about: "The job was removed from the queue.", keys: JOB },
  failed: {
    about: "A job has failed, or one video of a batch has ended without whole predictions.",
    keys: {
      job_id: ["text or null", "The job's ID. Null for a video that has not started."],
      reason: ["optional text", "For a video, why it has no predictions"],
      cancelled: [
        "optional boolean",
        "True if the video was cancelled or stopped, and did not fail",
      ],
      partial_file: ["optional text", "For a stopped video, its partial predictions"],
    },
  },
  done: {
    about: "This is the last line of a job, a batch or a dry run. A batch has the keys from " +
      "`videos` to `earlier_job_id`, and the counts of animals for all its videos.",
    keys: {
      ok: ["boolean", "True, except for a dry run whose job could neither start nor wait"],
      job: ["optional object", "For a single job, the [finished job](#finished-job)"],
      videos: ["optional number", "The number of videos"],
      ...PREDICTION_KEYS,
      warnings: ["optional list", "The warnings of all videos"],
      exports: ["optional list", "The exported files"],
      earlier_job_id: [
        "optional text",
        "If `--resume` has submitted nothing new, a job of the study that `review` accepts",
      ],
      dry_run: ["optional boolean", "True for a dry run"],
      worker: ["optional text or null", "The worker that a dry run would try first"],
      queue: [
        "optional object",
        "If a dry run's job would wait, the keys of [`waiting`](#waiting) from `position` on",
      ],
    },
  },
  error: {
    about: "This is the last line of a command that fails, except for `cancel` with " +
      "[several jobs](#ended-job).",
    keys: {
      ok: ["boolean", "False"],
      error: ["text", "The category, such as `mistake`, `no_worker` or `job_failed`"],
      message: ["text", "The problem and the next step, for people"],
      exit_code: ["number", "The command's [exit code](commands.md#exit-codes)"],
      job_id: ["optional text", "The job's ID, if it was submitted"],
      is_queued: ["optional boolean", "The room still intends to run that job."],
    },
  },
} as const satisfies Record<string, KeyTable>;

/** The objects within events, by their headings. */
export const EVENT_PARTS = {
  "Wait reason": {
    about: "This says why one worker is not running a queued job.",
    keys: {
      ...WORKER,
      name: ["text", "Its name"],
      kind: [
        "text",
        "`unfit` (cannot run the job), `away` (may return), `busy`, or `free` (takes the first job in the queue)",
      ],
      reason: ["text", "A phrase that follows its name, such as `is free`"],
      free_at_ms: ["number or null", "Its estimate of when it will be free, by its own clock"],
    },
  },
  "Resume point": {
    about: "A [`started`](#started) event has this for every run but the first.",
    keys: {
      run: ["number", "The run's number"],
      epochs: ["number", "The epochs in the checkpoint that it starts from"],
      epochs_lost: ["number", "The epochs that finished after that checkpoint, and are repeated"],
      is_exact: ["boolean", "False if nobody saw the previous run end, so more may be lost"],
      has_frames: ["optional boolean", "For a prediction, it continues from a checkpoint."],
    } satisfies KeysOf<Resumption & { run: number }>,
  },
  "Missing video": {
    about: "The `missing` of an [`answer`](#answer) or [`missing`](#missing) event lists these.",
    keys: {
      path: ["text", "The path that the worker was asked for"],
      candidates: ["list", "Up to five similar files that it has, the closest first"],
      map: ["optional object", "The `from` and `to` of the `--map` that accepts the first of them"],
    } satisfies KeysOf<MissingFile>,
  },
} as const satisfies Record<string, KeyTable>;
