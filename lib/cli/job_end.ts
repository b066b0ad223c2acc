/**
 * The `cancel` and `stop` commands: end a job and discard or keep its results so far. A queued job
 * can also be cancelled, and `cancel` takes several jobs.
 */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { multiple, optional } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import { string } from "@optique/core/valueparser";
import type { Job } from "../api/job.ts";
import type { Ending, EndReport } from "../client/follow/end_request.ts";
import type { EndedBatch } from "../client/tasks/job_ending.ts";
import { type MissingModels, missingText } from "../client/view/job_models.ts";
import type { JobId, PeerId } from "../base/id.ts";
import { onTimeout } from "../os/deadline.ts";
import { mapInGroups } from "../os/in_groups.ts";
import { count } from "../text/amount.ts";
import type { EndRequest } from "../protocol/job/run.ts";
import { workerName } from "../protocol/name/peer_name.ts";
import { cleanText, jsonText } from "../text/terminal_text.ts";
import { defineCommand, printFailure } from "./command/command.ts";
import { withRoomFlags } from "./command/room_hint.ts";
import { jobArgument, resolveJobId, resolveJobIds } from "./job/job_option.ts";
import { withRoom } from "./job/job_session.ts";
import { clientOptions, reportOptions } from "./option/client_option.ts";
import type { LinkFlags } from "./setup/link_setting.ts";
import { EXIT, type ExitName, WORKER_EXITS } from "./terminal/exit_code.ts";
import type { Io } from "./terminal/io.ts";
import { missingJson } from "./view/job_report.ts";

type EndFlags = LinkFlags & { readonly json: boolean; readonly model?: string | undefined };

const modelOption = optional(option("--model", string({ metavar: "NAME" }), {
  description:
    message`Stop only this model of a pair or sweep, by name or number, and continue with the others`,
}));

const EXITS: readonly ExitName[] = ["jobFailed", ...WORKER_EXITS];

const WAITING_NOTE_MS = 2_000;
const WAITING: Readonly<Record<EndRequest, string>> = {
  stop: "Waiting for the trainer to save its results and exit. This can take a few minutes.",
  cancel: "Waiting for the worker to end the job.",
};
const BETWEEN_RUNS =
  "The job is moving to another worker, and will stop there as soon as it has continued.";

export const cancelCommand = defineCommand({
  examples: [
    "sleap-rtc cancel job-abcdefghijkl",
    "sleap-rtc cancel first second",
    "sleap-rtc cancel job-abcdefghijkl --json",
  ],
  exits: EXITS,
  parser: merge(
    object("Job", { jobs: multiple(jobArgument, { min: 1 }), ...reportOptions }),
    clientOptions,
  ),
  async run(flags, io) {
    const ids = await resolveJobIds(flags, io);
    return await withRoom(flags, io, async (room) => {
      using _note = waitingNote("cancel", io);
      // An unreachable room is one error, and not one for each job.
      await room.enter();
      // One at a time, each cancelled job would free its GPU for the next one on the list.
      const codes = await mapInGroups(ids, async (id) => {
        try {
          return await end("cancel", room.jobWithId(id), flags, io);
        } catch (error) {
          const endsAll = io.interruption().aborted || error instanceof Deno.errors.BrokenPipe;
          if (endsAll || flags.jobs.length === 1) throw error;
          return await printFailure(error, flags, io, id);
        }
      });
      return codes.find((code) => code !== EXIT.ok) ?? EXIT.ok;
    });
  },
});

export const stopCommand = defineCommand({
  examples: [
    "sleap-rtc stop job-abcdefghijkl",
    "sleap-rtc stop job-abcdefghijkl --model centroid",
    "sleap-rtc stop job-abcdefghijkl --json",
  ],
  exits: EXITS,
  parser: merge(
    object("Job", { job: jobArgument, ...reportOptions, model: modelOption }),
    clientOptions,
  ),
  async run(flags, io) {
    const id = await resolveJobId(flags, io);
    return await withRoom(flags, io, async (room) => {
      using _note = waitingNote("stop", io);
      return await end("stop", room.jobWithId(id), flags, io);
    });
  },
});

/** Tells a terminal what the command waits for, unless it is disposed of soon. */
function waitingNote(how: EndRequest, io: Io): Disposable {
  return onTimeout(WAITING_NOTE_MS, () => io.isErrTerminal && io.err(WAITING[how]));
}

/** Ends one job, and prints how it has ended. */
async function end(how: EndRequest, job: Job, flags: EndFlags, io: Io): Promise<number> {
  const ended = await job.end(how, { model: flags.model, waits: () => io.err(BETWEEN_RUNS) });
  const report = ended.type === "job"
    ? endingReport({ jobId: job.id, ...ended }, flags.json)
    : ended.type === "batch"
    ? batchEndingReport(job.id, ended.tasks, flags.json)
    : modelEndingReport(job.id, ended, flags.json);
  io.out(flags.json ? report : withRoomFlags(report, flags));
  if (ended.type === "job" && ended.missing && !flags.json) {
    io.err(withRoomFlags(cleanText(missingText(ended.missing)), flags));
  }
  return EXIT.ok;
}

/** Describes a model that was stopped on its own, and the next step. */
export function modelEndingReport(
  jobId: JobId,
  { name, worker, isLast }: Extract<EndReport, { type: "model" }>,
  isJson: boolean,
): string {
  if (isJson) return jsonText({ ok: true, job: { id: jobId, worker, stopped_model: name } });
  const next = isLast
    ? `No other model is left to train. To download the results: sleap-rtc follow ${jobId}`
    : `The rest of ${jobId} continues.`;
  return cleanText(`Stopped ${name} on ${workerName(worker)}, which is kept. ${next}`);
}

/** Describes how a stopped or cancelled job ended, and the next step. */
export function endingReport(
  { jobId, worker, ending, missing }: {
    readonly jobId: JobId;
    readonly worker: PeerId;
    readonly ending: Ending;
    readonly missing?: MissingModels | undefined;
  },
  isJson: boolean,
): string {
  if (ending.type === "repeated" && !isJson) return `${jobId} was already cancelled`;
  return isJson
    ? jsonText({
      ok: true,
      job: { id: jobId, worker, ...endingJson(ending), ...missingJson(missing) },
    })
    : `${endingText(ending)}: ${jobId} ${placeOf(ending)} ${cleanText(workerName(worker))}${
      nextStep(ending, jobId)
    }`;
}

/** Describes how the tasks of a stopped or cancelled batch ended, and the next step. */
export function batchEndingReport(
  jobId: JobId,
  { cancelledBefore, missing = 0, ...tasks }: EndedBatch,
  isJson: boolean,
): string {
  const { cancelled, stopped, finished } = tasks;
  const standing = cancelled > 0 ? "cancelled" : "done";
  if (isJson) return jsonText({ ok: true, job: { id: jobId, worker: null, standing, tasks } });
  const ran = finished - cancelledBefore;
  if (cancelled + stopped + ran === 0) return `${jobId} was already cancelled`;
  const before = cancelledBefore === 0 ? "" : `, ${cancelledBefore} already cancelled`;
  const next = stopped + ran > missing
    ? `. To download the results: sleap-rtc results ${jobId}`
    : "";
  return `Ended ${jobId}: ${count(cancelled, "task")} cancelled, ${stopped} stopped early, ` +
    `${ran} already finished${before}${next}`;
}

function endingJson(ending: Ending): Readonly<Record<string, unknown>> {
  if (ending.type !== "done") return { standing: "cancelled" };
  return { standing: "done", stopped_early: ending.isStoppedEarly };
}

function endingText(ending: Ending): string {
  if (ending.type !== "done") return "Cancelled";
  return ending.isStoppedEarly ? "Stopped early" : "Done";
}

/** Returns the words before the worker's name: it either ran the job or dequeued it. */
function placeOf(ending: Ending): string {
  return ending.type === "withdrawn" ? "was removed from the queue by" : "on";
}

function nextStep(ending: Ending, jobId: string): string {
  return ending.type !== "done" ? "" : `. To download its results: sleap-rtc results ${jobId}`;
}
