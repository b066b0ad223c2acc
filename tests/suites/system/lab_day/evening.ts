/** Ends all faults, lets the jobs finish, and records what every interface says about them. */

import { setTimeout as delay } from "node:timers/promises";
import { z } from "zod";
import { DAY_MS, HOUR_MS } from "../../../../lib/base/time.ts";
import { connect } from "../../../../mod.ts";
import { HANG_MS } from "../harness/condition.ts";
import type { Command, DayLab } from "./day_lab.ts";
import type { DayRecord, JobRecord } from "./day_record.ts";
import type { Machine } from "./machines.ts";
import { follow, playSteps } from "./player.ts";
import { readResults } from "./project.ts";
import { mayStrand, type Person, type PlannedJob, type Step } from "./schedule.ts";
import { onWatch, runningWatch, watchResults } from "./watch_player.ts";

/** Without a trainer starting or ending for this long, the lab is stuck. Retries wait up to 60 s. */
const IDLE_MS = 100_000;
/** Also ends a day on which trainers start again and again. */
const WAIT_MS_MAX = 300_000;
/** For a webhook post, or the background process's exit, after the last job has ended. */
const AFTERMATH_MS = 30_000;
const POLL_MS = 200;
/** Just over the time for which a job waits. */
const STALL_MS = 61 * DAY_MS;
/** Then its keeper waits for another day. It takes one long jump for a sleep, so hours pass singly. */
const STALL_HOURS = 30;
/** For each worker to take a step after a jump. */
const JUMP_MS = 1_300;
/** For the workers to find each other again after the last jump. */
const RECOVERY_MS = 10_000;
/** Steps after which a worker may have refused to keep a task. */
const FULL_WORKER = /^worker \w+: fill (disk|quota)$/;
/** After these, workers may no longer have a job that they had accepted. */
const LOSSES: readonly string[] = [
  "wipe",
  "kick",
  "damage journals",
  "damage inputs",
  "save again",
];

const rowsSchema = z.object({
  jobs: z.array(z.object({
    // After a failover, this is the ID of the latest run.
    job_id: z.string().transform((id) => id.replace(/run\d+[a-z2-7]{6}$/, "")),
    state: z.string(),
    ours: z.boolean(),
    owner: z.string().nullable(),
    run_name: z.string().nullable(),
    input: z.string().nullable(),
  })),
});
const whySchema = z.object({
  state: z.string(),
  task_states: z.array(z.object({ input: z.string().nullable(), reason: z.string() })).default([]),
});

type Row = z.infer<typeof rowsSchema>["jobs"][number];

/** Finishes the day, and returns its record. */
export async function playEvening(lab: DayLab): Promise<DayRecord> {
  await repair(lab);
  await awaitUnattended(lab);
  for (const computer of lab.computers) computer.resume();
  const watch = lab.schedule.jobs.find(({ kind }) => kind === "watch");
  if (watch !== undefined) await finishWatch(watch, lab);
  let isDone = await collect(lab.commands.flatMap(submitted), lab);
  if (isDone) {
    await playSteps(lab.schedule.lateSteps, lab);
    isDone = await collect(lab.commands.flatMap(submitted), lab);
  }
  let jobs = await surveyAll(isDone, lab);
  if (mayStrand(lab.schedule)) lab.stranded.push(...jobs.filter(isAway).map(({ id }) => id));
  if (lab.stranded.length > 0) {
    await passMonths(lab);
    jobs = await surveyAll(isDone, lab);
  }
  if (
    isDone && !await settle(() => !lab.computers.some(({ isBusy }) => isBusy), lab, AFTERMATH_MS)
  ) {
    lab.faults.push("A background process still runs after all jobs have ended");
  }
  const isPosted = ({ id }: JobRecord) => lab.posts.some(({ job_id }) => job_id === id);
  const hasRun = ({ states }: JobRecord) => states.jobs === "succeeded" || states.jobs === "failed";
  await settle(() => jobs.filter(hasRun).every(isPosted), lab, AFTERMATH_MS);
  return {
    schedule: lab.schedule,
    diary: lab.diary.map(({ text }) => text),
    versions: lab.project.versions,
    commands: lab.commands.map(({ record }) => record),
    jobs: await Promise.all(jobs.map((job) => withDeliveries(job, lab))),
    ruined: lab.ruined,
    damaged: lab.damaged,
    stranded: lab.stranded,
    watched: watch === undefined ? {} : await readResults(lab.watchOutput(watch)),
    faults: [...lab.faults, ...workerFaults(lab)],
    network: lab.network?.record(),
  };
}

async function repair(lab: DayLab): Promise<void> {
  lab.note("repair");
  await lab.network?.awaitRecovery();
  await lab.share.restore();
  for (const computer of lab.computers) await computer.disk.free();
  for (const worker of lab.workers) await worker.free();
  await Promise.all(lab.workers.map(async (worker) => {
    // A start that began before the repair may still fail.
    await worker.boot();
    await worker.boot();
    if (!worker.isUp && !worker.isRemoved) lab.faults.push(`${worker.name} does not start`);
  }));
  for (const job of lab.schedule.jobs) await lab.project.release(job);
  lab.note("repaired");
  lab.isRepaired = true;
}

/**
 * A job that `--detach` has called safe must finish while its laptop stays as it is. So must a job that
 * Ctrl-C has left running, if its worker had the space to keep it.
 */
async function awaitUnattended(lab: DayLab): Promise<void> {
  const isLoss = (step: Step) => "action" in step && LOSSES.includes(step.action);
  if (lab.schedule.steps.some(isLoss)) return;
  const hadSpace = !lab.diary.some(({ text }) => FULL_WORKER.test(text));
  const safe = lab.commands.filter(({ program }) =>
    program.lines.some(({ event, safe, tasks }) =>
      event === "detached" && (tasks === undefined ? hadSpace : safe === tasks)
    )
  );
  const open = () => safe.filter((one) => !lab.posts.some(({ job_id }) => job_id === one.jobId));
  if (await settle(() => open().length === 0, lab)) return;
  const names = open().map(({ purpose }) => purpose.plan?.name).join(" and ");
  lab.faults.push(`${names} should finish without a laptop, but the webhook has not reported it`);
}

/** Only the watch may deliver its videos, or a `follow` that it asks for. Any other would hide a lost one. */
async function finishWatch(plan: PlannedJob, lab: DayLab): Promise<void> {
  await onWatch(plan, "start", lab);
  const watch = runningWatch(lab);
  if (watch === undefined) return;
  // A video that no worker has accepted has no job, and the watch submits it again.
  const hasFailed = (input: string) =>
    lab.commands.some(({ purpose, program }) =>
      purpose.plan === plan &&
      program.lines.some(({ event, video, job_id }) =>
        event === "failed" && job_id !== null && String(video).endsWith(input)
      )
    );
  await settle(() => {
    const paths = watchResults(plan, lab);
    const isSaved = (input: string) => paths.includes(input.replace("mp4", "predictions.slp"));
    return !watch.isRunning || (!paths.some((path) => path.includes(".incomplete")) &&
      plan.inputs.every((input) => isSaved(input) || hasFailed(input)));
  }, lab);
  watch.wasInterrupted = watch.isRunning;
  await watch.program.end();
  const advice = watch.record.message.matchAll(/`sleap-rtc follow (job-\w+)`/g);
  for (const [, jobId = ""] of advice) {
    const command = follow(lab.computer(plan.person), { plan, jobId }, lab);
    await settle(() => !command.isRunning, lab);
  }
}

/** Whether all that is left of a job waits for its owner's computer. */
function isAway({ states, reasons }: JobRecord): boolean {
  const waiting = reasons.filter((reason) =>
    !/: (done|download refused|failed|cancelled)( on \w+)?$/.test(reason)
  );
  return states.jobs === "queued" &&
    waiting.every((reason) => reason.endsWith(": waits for a computer that has its inputs"));
}

/** The room cannot tell a wiped laptop from one that is off, so only time ends the wait for it. */
async function passMonths(lab: DayLab): Promise<void> {
  lab.note("two months pass");
  lab.clocks.advance(STALL_MS);
  for (let hour = 0; hour < STALL_HOURS; hour++) {
    await delay(JUMP_MS);
    lab.clocks.advance(HOUR_MS);
  }
  lab.clocks.resetDate();
  await delay(RECOVERY_MS);
}

function submitted({ purpose: { role, plan }, jobId }: Command) {
  return role === "submit" && plan !== undefined && jobId !== undefined ? [{ plan, jobId }] : [];
}

/** Follows each job on its laptop, unless a command there sees it to its end. */
async function collect(
  jobs: readonly { plan: PlannedJob; jobId: string }[],
  lab: DayLab,
): Promise<boolean> {
  const followUp = () => {
    for (const job of jobs.filter(({ plan }) => !lab.kicked.has(plan.person))) {
      const laptop = lab.computer(job.plan.person);
      const isCovered = lab.commands.some(({ machine, jobId, record }) =>
        machine === laptop && jobId === job.jobId && !record.isDetached &&
        (record.role === "submit" || record.role === "follow") &&
        (record.code === undefined || record.isAfterRepair ||
          (record.code === 0 && !record.wasInterrupted))
      );
      if (!isCovered) follow(laptop, job, lab);
    }
    return !lab.commands.some(({ isRunning }) => isRunning);
  };
  return await settle(followUp, lab);
}

async function surveyAll(isDone: boolean, lab: DayLab): Promise<JobRecord[]> {
  const jobs: JobRecord[] = [];
  for (const person of new Set(lab.schedule.jobs.map(({ person }) => person))) {
    jobs.push(...await survey(person, isDone, lab));
  }
  return jobs;
}

async function survey(person: Person, isDone: boolean, lab: DayLab): Promise<JobRecord[]> {
  const planOf = (row: Row) =>
    lab.commands.flatMap(submitted).find(({ jobId }) => jobId === row.job_id)?.plan ??
      lab.schedule.jobs.find(({ name }) => row.run_name?.startsWith(name));
  const recordOf = (row: Row): JobRecord => ({
    id: row.job_id,
    plan: planOf(row)?.name ?? "",
    states: { jobs: row.state },
    tasks: [],
    reasons: [],
    posts: [],
    folders: [],
  });
  if (lab.kicked.has(person)) return (await kickedRows(person, lab)).map(recordOf);

  const laptop = lab.computer(person);
  const list = async () => rowsSchema.parse(await ask(laptop, "jobs", "--mine")).jobs;
  let rows = await list();
  // A command that was killed may have submitted a job without printing its ID.
  const unfollowed = rows.flatMap((row) => {
    const plan = planOf(row);
    const isKnown = lab.commands.some(({ jobId, record }) =>
      jobId === row.job_id && !record.isDetached && (record.code === 0 || record.isAfterRepair)
    );
    return isKnown || plan === undefined || plan.kind === "watch"
      ? []
      : [{ plan, jobId: row.job_id }];
  });
  if (isDone && unfollowed.length > 0) {
    await collect(unfollowed, lab);
    rows = await list();
  }

  Deno.env.set("SLEAP_RTC_HOME", laptop.home);
  const signal = AbortSignal.timeout(HANG_MS);
  const whys = [];
  for (const { job_id } of rows) whys.push(whySchema.parse(await ask(laptop, "why", job_id)));
  await using room = await connect({ invite: laptop.invite, signal });
  const records: JobRecord[] = [];
  for (const [index, row] of rows.entries()) {
    const { state = "", task_states: reasons = [] } = whys[index] ?? {};
    const job = await room.job(row.job_id);
    records.push({
      ...recordOf(row),
      states: { jobs: row.state, why: state, api: (await job.status()).state },
      tasks: (await job.tasks()).map(({ id, name, state, failure }) => ({
        id,
        name,
        state,
        failure,
      })),
      reasons: reasons.map(({ input, reason }) => `${input}: ${reason}`),
    });
  }
  return records;
}

/** The room's owner looks for jobs that a kick has left behind. */
async function kickedRows(person: Person, lab: DayLab): Promise<Row[]> {
  const deadline = performance.now() + AFTERMATH_MS;
  for (;; await delay(5_000)) {
    const rows = rowsSchema.parse(await lab.asOwner("jobs")).jobs
      .filter(({ owner }) => owner?.startsWith(person));
    const isOver = rows.every(({ state }) => state !== "queued" && state !== "running");
    if (isOver || performance.now() > deadline) return rows;
  }
}

async function ask(machine: Machine, ...args: string[]): Promise<unknown> {
  const program = machine.start(args);
  const { success } = await program.exited(HANG_MS);
  if (!success) throw new Error(`${args.join(" ")} has failed: ${program.text.stdout}`);
  return program.lines.at(-1);
}

async function withDeliveries(job: JobRecord, lab: DayLab): Promise<JobRecord> {
  const outputs = lab.commands.flatMap(({ jobId, purpose: { plan, output } }) =>
    output !== undefined && plan?.name === job.plan && (jobId ?? job.id) === job.id ? output : []
  );
  // A post with the same status and another text corrects a batch's count, and is no repetition.
  const posts = lab.posts.filter(({ job_id }) => job_id === job.id)
    .filter(({ status, text }, at, all) =>
      all[at + 1]?.status !== status || all[at + 1]?.text === text
    );
  return {
    ...job,
    posts: posts.map(({ status }) => status),
    folders: await Promise.all([...new Set(outputs)].map(readResults)),
  };
}

function workerFaults({ workers }: DayLab): string[] {
  return workers.flatMap(({ name, crashed, programs }) => [
    ...crashed.map(({ text }) => `${name} has exited by itself: ${text.stderr.slice(-500)}`),
    ...programs.some(({ text }) => text.stderr.includes("too many requests"))
      ? [`${name} was stopped by a flood guard`]
      : [],
  ]);
}

/** Waits until a condition holds, or the diary has not grown for `idleMs`. Returns whether it holds. */
async function settle(holds: () => boolean, lab: DayLab, idleMs = IDLE_MS): Promise<boolean> {
  const startMs = Date.now();
  while (!holds()) {
    const activeMs = Math.max(startMs, 1_000 * (lab.diary.at(-1)?.seconds ?? 0));
    if (Date.now() - activeMs > idleMs || Date.now() - startMs > WAIT_MS_MAX) return false;
    await delay(POLL_MS);
  }
  return true;
}
