/**
 * Judges the record of a day. Once all faults have ended:
 *
 *  1. Every task reaches a final state, so none waits beside the idle workers, and every command exits.
 *  2. Each result is right, and is delivered once. A task runs once unless its worker had a fault.
 *  3. Nothing has failed or was cancelled without a lasting cause.
 *  4. Exit codes, `jobs`, `why`, the webhook and the API agree.
 */

import type { CommandRecord, DayRecord, JobRecord, TaskRecord } from "./day_record.ts";
import { checkResults } from "./result_check.ts";
import { isBatchJob, isTrainingJob, type PlannedJob } from "./schedule.ts";
import { modelPartsOf } from "./stand_in.ts";

const WEBHOOK_STATUS: Readonly<Record<string, string>> = {
  succeeded: "done",
  failed: "failed",
  cancelled: "cancelled",
};
/** Steps after which a worker may have lost a run, or have been replaced. */
const RUN_LOSS = /^worker \w+: (power off|crash|terminate|pause|wipe|fill disk|kick)$/;
/** Steps after which a worker may have refused to keep a task. */
export const FULL_WORKER = /^worker \w+: fill (disk|quota)$/;
/** Steps after which no worker may know of a job. */
const RECORD_LOSS = /^worker \w+: (wipe|kick|damage journals)$/;
/** Steps after which a worker may no longer have results that were downloaded. */
const DELETION = /^worker \w+: (clean|fill disk|wipe|kick)$/;
/** Steps that can make a command give up. Its user then runs `follow`, or submits again. */
const OUTAGE =
  /^(worker \w+: (?!clean|damage inputs)|share: |laptop \w+: (pause|fill disk|wipe|kick))/;
/** The exit codes for a protocol error and a bug. */
const NEVER_CODES = [8, 70];

/** Returns every broken rule, each as one line. */
export function judgeDay(day: DayRecord): string[] {
  return [
    ...day.faults,
    ...day.jobs.flatMap((job) =>
      judgeJob(job, day).map((text) => `${job.plan} (${job.id}) ${text}`)
    ),
    ...day.commands.flatMap((command) => {
      const fault = commandFault(command, day);
      return fault === undefined ? [] : `${command.text} ${fault}`;
    }),
    ...repeatedRuns(day),
  ];
}

function judgeJob(job: JobRecord, day: DayRecord): string[] {
  const plan = day.schedule.jobs.find(({ name }) => name === job.plan);
  if (plan === undefined) return ["was submitted by nobody"];
  const { jobs: state, why = state, api = state } = job.states;
  const isKicked = happened(day, `laptop ${plan.person}: kick`);
  if (isStranded(job, plan, day)) return [];
  if (![state, ...job.tasks.map((task) => task.state)].every((one) => one in WEBHOOK_STATUS)) {
    return [`is still ${state} beside idle workers: ${job.reasons.join("; ")}`];
  }
  const { delivered, faults } = checkResults(job, plan, day);
  const missing = isKicked || day.ruined.includes(plan.name)
    ? []
    : dueResults(job, plan, day).filter((name) => !delivered.has(name));
  const unexplained = job.tasks.filter((task) => !hasCause(task, job, plan, day));
  const isShort = state !== "succeeded" && job.tasks.every((task) => task.state === "succeeded");
  return [
    ...why === state && api === state
      ? []
      : [`is ${state} in jobs, ${why} in why, ${api} in the API`],
    ...faults,
    ...missing.map((name) => `has succeeded, but the result of ${name} was not delivered`),
    ...unexplained.map(({ name, state, failure }) =>
      `has no lasting cause for ${name} being ${state}: ${failure ?? "no reason"}`
    ),
    ...isShort && !isKicked && !mayBePartial(plan, day) && plan.flaw === undefined
      ? [`is ${state}, although all its tasks have succeeded`]
      : [],
    ...isKicked ? [] : webhookFaults(job, day),
  ];
}

/** The room cannot tell a wiped laptop from one that is off, so tasks that no worker took keep waiting. */
function isStranded({ states, reasons }: JobRecord, plan: PlannedJob, day: DayRecord): boolean {
  const waiting = reasons.filter((reason) => !/: done on \w+$/.test(reason));
  return Object.values(states).every((state) => state === "queued") && waiting.length > 0 &&
    waiting.every((reason) => reason.endsWith(": waits for a computer that has its inputs")) &&
    day.diary.some((line) => FULL_WORKER.test(line)) &&
    happened(day, `laptop ${plan.person}: wipe`);
}

/** The results that the states of a job's tasks promise. */
function dueResults({ id, states, tasks }: JobRecord, plan: PlannedJob, day: DayRecord): string[] {
  if (isBatchJob(plan)) {
    // Only a repeated batch may leave videos out.
    const isWhole = states.jobs === "succeeded" && firstSubmission(plan, day)?.jobId === id;
    return plan.inputs.filter((input) =>
      isWhole || tasks.some(({ name, state }) => name?.endsWith(input) && state === "succeeded")
    );
  }
  if (states.jobs !== "succeeded") return [];
  // A stopped command succeeds with the files that it has written so far.
  if (plan.kind === "run" && happened(day, `job ${plan.name}: stop`)) return [];
  if (!isTrainingJob(plan)) return [...plan.inputs];
  // `stop` leaves out the models that have not started.
  const parts = modelPartsOf(plan);
  return happened(day, `job ${plan.name}: stop`) && parts.length > 1 ? [] : parts;
}

function hasCause(task: TaskRecord, job: JobRecord, plan: PlannedJob, day: DayRecord): boolean {
  if (task.state === "succeeded") return true;
  const concerns = (input: string | undefined) =>
    input !== undefined && (!isBatchJob(plan) || task.name?.endsWith(input) === true);
  if (task.state === "cancelled") {
    // The parts of one job are withdrawn when another of them fails.
    const hasFailedPart = !isBatchJob(plan) && job.tasks.some(({ state }) => state === "failed");
    return hasFailedPart || mayBePartial(plan, day);
  }
  const training = day.jobs.filter((other) => other.plan === plan.after);
  const isStoppedTooSoon = happened(day, `job ${plan.name}: stop`) &&
    task.failure?.includes("was stopped before it wrote") === true;
  // A keeper does not copy a model that its owner has downloaded, so a wipe may take the last copy.
  const hasLostModel = plan.after !== undefined &&
    task.failure?.includes("which have expired or were lost") === true &&
    day.diary.some((line) => /^worker \w+: wipe$/.test(line));
  return concerns(plan.flaw?.input) || isStoppedTooSoon || hasLostModel ||
    (concerns(plan.inputs.at(-1)) && hasLostInput(plan, day)) ||
    day.diary.some((line) => line.endsWith(": damage inputs")) ||
    (plan.after !== undefined &&
      (training.some(({ states }) => states.jobs !== "succeeded") ||
        happened(day, `job ${plan.after}: stop`) || day.ruined.includes(plan.after)));
}

/** Whether somebody has ended a job or a part of its submission, or the command has said why it did. */
function mayBePartial({ name }: PlannedJob, day: DayRecord): boolean {
  return happened(day, `job ${name}: cancel`) || happened(day, `job ${name}: stop`) ||
    day.commands.some(({ role, plan, wasInterrupted, message }) =>
      role === "submit" && plan === name &&
      (wasInterrupted || /No worker can keep the parts.*No space/.test(message))
    );
}

/** A new version of an input may prevent a run, but must not end one that has read the old version. */
function hasLostInput(plan: PlannedJob, { diary }: DayRecord): boolean {
  const savedAt = diary.indexOf(`job ${plan.name}: save again`);
  const startedAt = diary.findIndex((line) =>
    line.startsWith(`trainer started ${plan.inputs.at(-1)}`)
  );
  const isOneRun = ["train", "track", "batch", "after", "run"].includes(plan.kind) &&
    !diary.includes(`job ${plan.name}: rerun`);
  const isHealthy = startedAt >= 0 && startedAt < savedAt &&
    !diary.slice(startedAt).some((line) => RUN_LOSS.test(line));
  return savedAt >= 0 && !(isOneRun && isHealthy);
}

function webhookFaults({ posts, states, tasks }: JobRecord, day: DayRecord): string[] {
  const status = WEBHOOK_STATUS[states.jobs];
  if (posts.some((post) => post !== status)) {
    return [`is ${states.jobs}, but the webhook said ${posts.join(" and ")}`];
  }
  // A notifier that dies between a post and its note posts again.
  const wasCut = day.diary.some((line) =>
    RUN_LOSS.test(line) && line.includes(` ${day.schedule.notifier}:`)
  );
  if (posts.length > 1 && !wasCut) return [`was posted to the webhook ${posts.length} times`];
  const isKept = tasks.some(({ state }) => state === "succeeded") &&
    !day.diary.some((line) => RECORD_LOSS.test(line));
  return posts.length === 0 && isKept ? ["was not posted to the webhook"] : [];
}

function commandFault(command: CommandRecord, day: DayRecord): string | undefined {
  const { role, code, message, jobId, wasInterrupted } = command;
  if (code === undefined) return "has not exited";
  const exit = `exited with ${code ?? "a signal"}${message && ` (${message})`}`;
  if (code !== null && NEVER_CODES.includes(code)) return exit;
  if (wasInterrupted && code !== 0) return undefined;
  const plan = day.schedule.jobs.find(({ name }) => name === command.plan);
  if (plan !== undefined && happened(day, `laptop ${plan.person}: kick`)) return undefined;
  const hadOutage = followsOutage(command, day);
  const job = day.jobs.find(({ id }) => id === jobId);
  const state = job?.states.jobs;
  const mismatch = `${exit}, but the job is ${state ?? "not listed"}`;
  switch (role) {
    case "submit":
    case "follow":
      if (plan === undefined) return exit;
      if (job === undefined) return isMissingRightly(command, plan, day) ? undefined : mismatch;
      if (code === 0) {
        const isDone = state === "succeeded" || hasCompletedBatch(command, plan, day);
        return command.isDetached || isDone ? undefined : mismatch;
      }
      if (code === 1 && state !== "succeeded") return undefined;
      if (code === 6 && isStranded(job, plan, day)) return undefined;
      if (day.ruined.includes(plan.name) || isTakenElsewhere(command, day)) return undefined;
      if (role === "follow" && isTooEarly(command, plan, day)) return undefined;
      return hadOutage && (code !== 1 || isLocalFailure(plan, day)) ? undefined : mismatch;
    case "cancel":
      // A batch keeps the videos that had finished, and those may be all.
      if (code === 0 && state === "succeeded" && plan && !isBatchJob(plan)) return mismatch;
      return code === 0 || code === 6 || hadOutage ? undefined : exit;
    case "stop":
      return code === 0 || code === 1 || code === 6 || hadOutage ? undefined : exit;
    case "why":
    case "upkeep":
      return code === 0 || hadOutage ? undefined : exit;
    default:
      return role satisfies never;
  }
}

/** `--resume` may continue the tasks of several jobs, of which an interrupted one counts as cancelled. */
function hasCompletedBatch(command: CommandRecord, plan: PlannedJob, day: DayRecord): boolean {
  const tasks = day.jobs.filter((job) => job.plan === plan.name).flatMap((job) => job.tasks);
  return isBatchJob(plan) && command.role === "submit" && command !== firstSubmission(plan, day) &&
    plan.inputs.every((input) =>
      tasks.some(({ name, state }) => name?.endsWith(input) && state === "succeeded")
    );
}

/** Whether a command had a reason to submit no job, or the job has a reason to be gone. */
function isMissingRightly(command: CommandRecord, plan: PlannedJob, day: DayRecord): boolean {
  if (command.jobId !== undefined) {
    const wasCutShort = day.commands.some(({ role, jobId, wasInterrupted, isPlaced }) =>
      role === "submit" && jobId === command.jobId && wasInterrupted && !isPlaced
    );
    return wasCutShort || happened(day, `laptop ${plan.person}: wipe`);
  }
  const isRepeat = firstSubmission(plan, day) !== command;
  if (command.code === 0) return isRepeat;
  const training = day.jobs.find((other) => other.plan === plan.after);
  return (isRepeat && command.code === 2) || followsOutage(command, day) ||
    (plan.after !== undefined &&
      (training?.states.jobs !== "succeeded" || happened(day, `job ${plan.after}: stop`)));
}

function followsOutage({ isAfterRepair, endedAt }: CommandRecord, { diary }: DayRecord): boolean {
  return !isAfterRepair && diary.slice(0, endedAt).some((line) => OUTAGE.test(line));
}

/** Workers may delete results that another of the person's computers has downloaded. */
function isTakenElsewhere({ plan, code }: CommandRecord, day: DayRecord): boolean {
  const hasTwoComputers = day.diary.some((line) =>
    line === `job ${plan}: follow on the desktop` || /^laptop \w+: wipe$/.test(line)
  );
  return code === 6 && hasTwoComputers && day.diary.some((line) => DELETION.test(line));
}

/** A second computer does not wait for the videos of a batch that no worker in reach has yet. */
function isTooEarly(command: CommandRecord, plan: PlannedJob, day: DayRecord): boolean {
  const mayLack = followsOutage(command, day) || firstSubmission(plan, day)?.wasInterrupted;
  return !command.isAfterRepair && mayLack === true && /video \d of \d/.test(command.message);
}

function isLocalFailure({ person }: PlannedJob, day: DayRecord): boolean {
  return happened(day, `laptop ${person}: fill disk`);
}

function repeatedRuns(day: DayRecord): string[] {
  if (day.diary.some((line) => RUN_LOSS.test(line) || line.startsWith("share: hang"))) return [];
  const starts = day.diary.filter((line) => line.startsWith("trainer started"));
  return [...Map.groupBy(starts, (line) => line.slice("trainer started ".length))]
    .filter(([task, { length }]) =>
      length > Math.max(1, day.jobs.filter(({ plan }) => task.startsWith(plan)).length)
    )
    .map(([task, { length }]) => `${task} was started ${length} times without a worker's fault`);
}

function firstSubmission({ name }: PlannedJob, day: DayRecord): CommandRecord | undefined {
  return day.commands.find(({ role, plan }) => role === "submit" && plan === name);
}

function happened({ diary }: DayRecord, step: string): boolean {
  return diary.includes(step);
}
