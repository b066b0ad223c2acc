/**
 * Judges the record of a day. Once all faults have ended:
 *
 *  1. Every task reaches a final state, so none waits beside the idle workers, and every command exits.
 *  2. Each result is right, and is delivered once. A task runs once unless its worker had a fault.
 *  3. Nothing has failed or was cancelled without a lasting cause.
 *  4. Exit codes, `jobs`, `why`, the webhook and the API agree.
 *  5. A watch delivers each video by itself, and a published model works until it is withdrawn.
 *
 * On a day with network faults, `network_referee.ts` counts the runs, and says which commands may give up.
 */

import type { CommandRecord, DayRecord, JobRecord, TaskRecord } from "./day_record.ts";
import { NetworkReferee } from "./network_referee.ts";
import { checkResults, exportName, warningName } from "./result_check.ts";
import { isBatchJob, isTrainingJob, type PlannedJob } from "./schedule.ts";
import { modelPartsOf } from "./stand_in.ts";

const WEBHOOK_STATUS: Readonly<Record<string, string>> = {
  succeeded: "done",
  failed: "failed",
  cancelled: "cancelled",
};
/** Steps after which a worker may have lost a run, or have been replaced. */
const RUN_LOSS =
  /^worker \w+: (power off|crash|terminate|shut down.*|pause|wipe|fill disk|kick|retire)$/;
/** Steps after which no worker may know of a job. */
const RECORD_LOSS = /^worker \w+: (wipe|kick|damage journals)$/;
/** Steps after which a worker may no longer have results that were downloaded. */
const DELETION = /^worker \w+: (clean|fill disk|wipe|kick|retire)$/;
/** Those of them after which it is not there to say so. */
const DEPARTURE = /^worker \w+: (kick|retire)$/;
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
    ...day.schedule.jobs.filter(({ kind }) => kind === "watch").flatMap((plan) =>
      judgeWatch(plan, day).map((text) => `The watch ${text}`)
    ),
    ...day.network ? new NetworkReferee(day, day.network).findings() : repeatedRuns(day),
  ];
}

function judgeJob(job: JobRecord, day: DayRecord): string[] {
  const plan = day.schedule.jobs.find(({ name }) => name === job.plan);
  if (plan === undefined) return ["was submitted by nobody"];
  const { jobs: state, why = state, api = state } = job.states;
  const isKicked = happened(day, `laptop ${plan.person}: kick`);
  if (![state, ...job.tasks.map((task) => task.state)].every((one) => one in WEBHOOK_STATUS)) {
    return [`is still ${state} beside idle workers: ${job.reasons.join("; ")}`];
  }
  const { delivered, faults } = checkResults(job.folders, plan, day);
  const missing = isKicked || day.ruined.includes(plan.name) || plan.kind === "watch"
    ? []
    : dueResults(job, plan, day).flatMap((name) => [name, ...dueExport(name, plan, delivered, day)])
      .filter((name) => !delivered.has(name));
  const unexplained = job.tasks.filter((task) => !hasCause(task, job, plan, day));
  const isShort = state !== "succeeded" && !day.stranded.includes(job.id) &&
    job.tasks.every((task) => task.state === "succeeded");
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

/** All the jobs of a watch save to one folder. */
function judgeWatch(plan: PlannedJob, day: DayRecord): string[] {
  const { delivered, faults } = checkResults([day.watched], plan, day);
  const tasks = day.jobs.filter((job) => job.plan === plan.name).flatMap((job) => job.tasks);
  const hasEnded = day.commands.some((command) =>
    command.role === "watch" && command.code !== undefined &&
    isWithdrawn(command.message, plan, day)
  );
  return [
    ...faults,
    ...plan.inputs.flatMap((input) => {
      const own = tasks.filter(({ name }) => name?.endsWith(input));
      if (own.length > 1) return `has submitted ${input} ${own.length} times`;
      // The cause of a failure is judged with its job.
      const isExplained = own[0]?.state === "failed" || (hasEnded && own.length === 0);
      return delivered.has(input) || isExplained ? [] : `has not delivered ${input}`;
    }),
  ];
}

/** Whether a message rightly blames the withdrawal of the job's model. */
function isWithdrawn(message: string | undefined, plan: PlannedJob, day: DayRecord): boolean {
  return plan.isPublished === true && happened(day, "model: withdraw") &&
    message?.includes("withdrawn") === true;
}

/** An export that was stopped is missing, and one that has failed leaves a warning instead. */
function dueExport(
  input: string,
  plan: PlannedJob,
  delivered: ReadonlySet<string>,
  day: DayRecord,
): string[] {
  if (plan.heldIn !== "export" || happened(day, `job ${plan.name}: stop`)) return [];
  const hasFailed = mayFailToExport(input, plan, day) && delivered.has(warningName(input));
  return hasFailed ? [] : [exportName(input)];
}

function blamesExport(message: string, plan: PlannedJob, day: DayRecord): boolean {
  return message.includes("export is missing") &&
    plan.inputs.some((input) => mayFailToExport(input, plan, day));
}

function mayFailToExport(input: string, { heldIn }: PlannedJob, { diary }: DayRecord): boolean {
  return heldIn === "export" &&
    diary.some((line) =>
      line === `killed the stage of ${input}` || /^worker \w+: fill disk$/.test(line)
    );
}

/** Whether the predictions of the held input were written when its job was stopped, and stayed so. */
function isStoppedLate({ name, held, heldIn }: PlannedJob, { diary }: DayRecord): boolean {
  const heldAt = diary.findIndex((line) => line.startsWith(`stage ${heldIn} ${held} `));
  return !isEssential(heldIn) && heldAt >= 0 && heldAt < diary.indexOf(`job ${name}: stop`) &&
    !diary.slice(heldAt).some((line) => RUN_LOSS.test(line));
}

/** Whether there are no predictions before a stage has ended. */
function isEssential(stage: PlannedJob["heldIn"]): boolean {
  return stage === "tracking" || stage === "merge";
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
  const isFirst = firstSubmission(plan, day)?.jobId === job.id;
  const isCancelled = happened(day, `job ${plan.name}: cancel`);
  if (isFirst && concerns(plan.held) && isStoppedLate(plan, day) && !isCancelled) return false;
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
  const isKilled = concerns(plan.held) && isEssential(plan.heldIn) &&
    happened(day, `killed the stage of ${plan.held}`);
  const isGivenUp = day.stranded.includes(job.id) &&
    task.failure?.includes("could not start for 60 days") === true;
  return concerns(plan.flaw?.input) || isStoppedTooSoon || hasLostModel || isKilled || isGivenUp ||
    isWithdrawn(task.failure, plan, day) || hasDamagedInput(task, job, plan, day) ||
    (concerns(plan.inputs.at(-1)) && hasLostInput(plan, day)) ||
    (plan.after !== undefined &&
      (training.some(({ states }) => states.jobs !== "succeeded") ||
        happened(day, `job ${plan.after}: stop`) || day.ruined.includes(plan.after)));
}

/** The merge of shards fails with them. */
function hasDamagedInput(
  { id, failure }: TaskRecord,
  job: JobRecord,
  { kind }: PlannedJob,
  { damaged }: DayRecord,
): boolean {
  const isNeeded = (other: TaskRecord) =>
    kind === "shards" && other.state === "failed" && failure?.includes(other.id) === true;
  return damaged.includes(id) || job.tasks.some((one) => damaged.includes(one.id) && isNeeded(one));
}

/** Whether somebody has ended a job or a part of its submission, or the command has said why it did. */
function mayBePartial({ name }: PlannedJob, day: DayRecord): boolean {
  return happened(day, `job ${name}: cancel`) || happened(day, `job ${name}: stop`) ||
    day.commands.some(({ role, plan, wasInterrupted, message }) =>
      (role === "submit" || role === "watch") && plan === name &&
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

/** Leaves out the first post of a job that was ended without its worker, if a late result corrected it. */
function uncorrectedPosts({ posts, plan }: JobRecord, day: DayRecord): readonly string[] {
  const wasEnded = happened(day, `job ${plan}: stop`) || happened(day, `job ${plan}: cancel`);
  const mayBeLate = wasEnded && day.diary.some((line) => RUN_LOSS.test(line));
  return mayBeLate && posts[0] !== "done" && posts[1] === "done" ? posts.slice(1) : posts;
}

function webhookFaults(job: JobRecord, day: DayRecord): string[] {
  const { states, tasks } = job;
  const posts = uncorrectedPosts(job, day);
  // A stopped prediction succeeds, but has not tracked its video.
  const isPartial = states.jobs === "succeeded" &&
    job.folders.flatMap(Object.keys).some((path) => path.endsWith("partial.predictions.slp"));
  const status = isPartial ? "cancelled" : WEBHOOK_STATUS[states.jobs];
  if (posts.some((post) => post !== status)) {
    return [`is ${states.jobs}, but the webhook said ${posts.join(" and ")}`];
  }
  // A notifier that dies between a post and its note posts again, and so does its successor.
  const wasCut = day.diary.some((line) =>
    RUN_LOSS.test(line) && day.schedule.notifiers.some((name) => line.includes(` ${name}:`))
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
      if (code === 0 && role === "submit" && command.isAfterRepair && isModelGone(plan, day)) {
        return "has used a withdrawn model";
      }
      if (code === 0) {
        const isDone = state === "succeeded" || hasCompletedBatch(command, plan, day);
        return command.isDetached || isDone ? undefined : mismatch;
      }
      if (code === 1 && state !== "succeeded") return undefined;
      if (code === 1 && blamesExport(message, plan, day)) return undefined;
      if (code === 6 && day.stranded.includes(job.id)) return undefined;
      if (day.ruined.includes(plan.name) || isTakenElsewhere(command, day)) return undefined;
      if (role === "follow" && isTooEarly(command, plan, day)) return undefined;
      return hadOutage && (code !== 1 || isLocalFailure(plan, day)) ? undefined : mismatch;
    case "cancel":
      // A batch keeps the videos that had finished, and those may be all.
      if (code === 0 && state === "succeeded" && plan && !isBatchJob(plan)) return mismatch;
      if (code === 1 && state === "cancelled" && wasStoppedBefore(command, day)) return undefined;
      return code === 0 || code === 6 || hadOutage ? undefined : exit;
    case "stop":
      return code === 0 || code === 1 || code === 6 || hadOutage ? undefined : exit;
    case "review":
      if (code === 0 || isTakenElsewhere(command, day)) return undefined;
      return state !== "succeeded" || day.ruined.includes(plan?.name ?? "") ? undefined : mismatch;
    case "watch":
      return wasInterrupted || (plan && isWithdrawn(message, plan, day)) ? undefined : exit;
    case "why":
    case "withdraw":
    case "upkeep":
      return code === 0 || hadOutage ? undefined : exit;
    default:
      return role satisfies never;
  }
}

function isModelGone({ isPublished }: PlannedJob, { commands }: DayRecord): boolean {
  return isPublished === true &&
    commands.some(({ role, code }) => role === "withdraw" && code === 0);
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
    isWithdrawn(command.message, plan, day) ||
    (plan.after !== undefined &&
      (training?.states.jobs !== "succeeded" || happened(day, `job ${plan.after}: stop`)));
}

/** `stop` also cancels tasks that still wait, after which `cancel` exits with 1. */
function wasStoppedBefore(command: CommandRecord, { commands }: DayRecord): boolean {
  return commands.slice(0, commands.indexOf(command))
    .some(({ plan, role }) => plan === command.plan && role === "stop");
}

function followsOutage(command: CommandRecord, day: DayRecord): boolean {
  if (command.isAfterRepair) return false;
  return day.diary.slice(0, command.endedAt).some((line) => OUTAGE.test(line)) ||
    (day.network !== undefined && new NetworkReferee(day, day.network).excuses(command));
}

/**
 * Workers may delete results that another of the person's computers has downloaded. A worker that is
 * still there then refuses the download, and one that has left cannot be reached.
 */
function isTakenElsewhere({ plan, code }: CommandRecord, day: DayRecord): boolean {
  const hasTwoComputers = day.diary.some((line) =>
    line === `job ${plan}: follow on the desktop` || /^laptop \w+: wipe$/.test(line)
  );
  const wasDownloaded = day.commands.some((one) =>
    one.plan === plan && one.code === 0 && !one.isDetached &&
    (one.role === "submit" || one.role === "follow")
  );
  const cause = code === 7 && wasDownloaded ? DEPARTURE : code === 6 && DELETION;
  return hasTwoComputers && cause && day.diary.some((line) => cause.test(line));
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
    .filter(([task, { length }]) => length > startsMax(task, day))
    .map(([task, { length }]) => `${task} was started ${length} times without a worker's fault`);
}

/** Each job may start a task once, but the jobs of a watch share its videos. */
function startsMax(task: string, { schedule, jobs }: DayRecord): number {
  const isWatched = schedule.jobs.some(({ name, kind }) =>
    kind === "watch" && task.startsWith(name)
  );
  return isWatched ? 1 : Math.max(1, jobs.filter(({ plan }) => task.startsWith(plan)).length);
}

function firstSubmission({ name }: PlannedJob, day: DayRecord): CommandRecord | undefined {
  return day.commands.find(({ role, plan }) => role === "submit" && plan === name);
}

function happened({ diary }: DayRecord, step: string): boolean {
  return diary.includes(step);
}
