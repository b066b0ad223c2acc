/** Performs the steps of a schedule on real processes. */

import { existsSync } from "node:fs";
import { basename } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { removeTree } from "../../../../lib/os/folder_content.ts";
import type { Command, DayLab } from "./day_lab.ts";
import { type Machine, type WorkerMachine, zeroFill } from "./machines.ts";
import {
  type Action,
  isBatchJob,
  MODEL_NAME,
  type Person,
  type PlannedJob,
  type Step,
  stepText,
} from "./schedule.ts";
import { modelPartsOf } from "./stand_in.ts";
import { STEP_MS, until } from "./step_wait.ts";
import { onWatch } from "./watch_player.ts";

/** The results that the referee verifies. */
const RESULT_NAMES = ["best.ckpt", "predictions.slp", "digest.txt"];

/** Performs the steps. Some faults may still be in effect afterwards. */
export async function playSteps(steps: readonly Step[], lab: DayLab): Promise<void> {
  for (const step of steps) {
    lab.note(stepText(step));
    await play(step, lab);
  }
}

function play(step: Step, lab: DayLab): Promise<void> {
  switch (step.on) {
    case "worker":
      return onWorker(named(lab.workers, step.name), step.action, lab);
    case "laptop":
      return onLaptop(step.name, step.action, lab);
    case "job":
      return onJob(named(lab.schedule.jobs, step.name), step.action, lab);
    case "watch":
      return onWatch(named(lab.schedule.jobs, step.name), step.action, lab);
    case "model":
      return onModel(step.action, lab);
    case "share":
      return onShare(step.action, lab);
    case "network":
      if (lab.network === undefined) throw new Error("The schedule has no network to change");
      return lab.network.play(step);
    case "clock":
      return delay(1_000 * step.seconds);
    default:
      return step satisfies never;
  }
}

async function onWorker(
  worker: WorkerMachine,
  action: Action<"worker">,
  lab: DayLab,
): Promise<void> {
  switch (action) {
    case "power off":
      return await worker.powerOff();
    case "crash":
      return await worker.end("SIGKILL");
    case "terminate":
      return await worker.end("SIGTERM");
    case "shut down, worker first":
      return await worker.shutDown("worker");
    case "shut down, supervisors first":
      return await worker.shutDown("supervisors");
    case "shut down, trainers first":
      return await worker.shutDown("trainers");
    case "shut down after a crash":
      await worker.end("SIGKILL");
      return await worker.shutDown("trainers");
    case "boot":
      return await worker.boot(STEP_MS);
    case "pause":
      return worker.pause();
    case "resume":
      return worker.resume();
    case "wipe":
      return await worker.wipe();
    case "fill disk":
      return await worker.disk.fill();
    case "fill quota":
      return await worker.fillQuota();
    case "free disk":
      return await worker.free();
    case "damage journals":
      return await zeroFill(await worker.journals());
    case "damage inputs":
      return void lab.damaged.push(...await worker.damageInputs());
    case "clean":
      return await ended(lab.run(worker, ["clean", "--folder", worker.folder], { role: "upkeep" }));
    case "kick":
      // Only a connected machine can be removed.
      await worker.boot();
      if (!worker.isUp) return;
      worker.isRemoved = true;
      return void await lab.asOwner("room", "kick", worker.peerId);
    case "drain": {
      const args = ["drain", "--folder", worker.folder];
      return void await lab.run(worker, args, { role: "upkeep" }).program.status;
    }
    case "retire":
      await worker.end("SIGTERM");
      worker.isRemoved = true;
      return await worker.wipe();
    default:
      return action satisfies never;
  }
}

async function onLaptop(person: Person, action: Action<"laptop">, lab: DayLab): Promise<void> {
  const laptop = lab.computer(person);
  switch (action) {
    case "power off":
      return await switchOff(laptop, lab);
    case "pause":
      return laptop.pause();
    case "resume":
      return laptop.resume();
    case "wipe":
      await switchOff(laptop, lab);
      return await removeTree(laptop.home);
    case "fill disk":
      return await laptop.disk.fill();
    case "free disk":
      return await laptop.disk.free();
    case "clean":
      return await ended(lab.run(laptop, ["clean"], { role: "upkeep" }));
    case "kick":
      lab.kicked.add(person);
      return void await lab.asOwner("room", "kick", person);
    default:
      return action satisfies never;
  }
}

async function onModel(action: Action<"model">, lab: DayLab): Promise<void> {
  const laptop = lab.computer("cleo");
  if (action === "withdraw") {
    return await ended(lab.run(laptop, ["models", action, MODEL_NAME], { role: action }));
  }
  const args = ["models", action, lab.project.model, "--as", MODEL_NAME];
  await lab.run(laptop, args, { role: "upkeep" }).program.status;
}

async function onShare(action: Action<"share">, lab: DayLab): Promise<void> {
  if (action !== "probe") return await lab.share[action]();
  for (const { name } of lab.workers.filter(({ isUp }) => isUp)) {
    const program = lab.stage.lab.start(["discover", "--from", name, "--json"]);
    if (!(await program.status).success) {
      lab.faults.push(`${name} does not answer while its share hangs`);
    }
  }
}

async function onJob(job: PlannedJob, action: Action<"job">, lab: DayLab): Promise<void> {
  const laptop = lab.computer(job.person);
  const first = lab.submissionOf(job.name);
  const trainerLines = (events: string) =>
    lab.diary.filter(({ text }) => RegExp(`^trainer (${events}) ${job.name}`).test(text)).length;
  switch (action) {
    case "submit":
    case "begin": {
      const command = submit(job, lab.newOutput(laptop, job), [], lab);
      if (command === undefined) return;
      return await until(() => action === "begin" ? isBegun(command) : isSubmitted(command, job));
    }
    case "submit with --resume": {
      const command = submit(job, first?.purpose.output ?? "", ["--resume"], lab);
      return await until(() => command === undefined || isSubmitted(command, job));
    }
    case "release":
      return await lab.project.release(job);
    case "await start":
      return await until(() => first?.jobId === undefined || trainerLines("started") > 0);
    case "await end":
      return await until(() => trainerLines("finished|failed") >= runsOf(job));
    case "await stage":
      return await until(() => first?.jobId === undefined || stagePid(job, lab) !== undefined);
    case "kill stage": {
      const pid = stagePid(job, lab);
      if (pid === undefined || !existsSync(`/proc/${pid}`)) return;
      Deno.kill(pid, "SIGKILL");
      return lab.note(`killed the stage of ${job.held}`);
    }
    case "save again":
      return await lab.project.save(job, job.inputs.at(-1) ?? "");
    case "press Ctrl-C":
      if (first?.isRunning !== true) return;
      laptop.resume();
      first.wasInterrupted = true;
      first.program.signal("SIGINT");
      return await ended(first);
    default:
      // A job that never got an ID cannot be named in a command.
      if (first?.jobId !== undefined) await onSubmitted(job, action, first.jobId, lab);
  }
}

async function onSubmitted(
  plan: PlannedJob,
  action: Extract<
    Action<"job">,
    "damage result" | `follow ${string}` | "why" | "stop" | "cancel" | "rerun" | "review"
  >,
  jobId: string,
  lab: DayLab,
): Promise<void> {
  const laptop = lab.computer(plan.person);
  switch (action) {
    case "damage result":
      return await damageResult(plan, jobId, lab);
    case "follow in a second terminal":
    case "follow on the desktop": {
      const kind = action === "follow on the desktop" ? "desktop" : "laptop";
      const command = follow(lab.computer(plan.person, kind), { plan, jobId }, lab);
      return await until(() => command.program.lines.length > 0 || !command.isRunning, {
        limitMs: 5_000,
      });
    }
    case "why":
      return await askWhy(plan, jobId, lab);
    case "review":
      return await review(plan, jobId, lab);
    case "stop":
    case "cancel":
      return await ended(lab.run(laptop, [action, jobId], { role: action, plan, jobId }));
    case "rerun": {
      const isPartial = isBatchJob(plan);
      const output = isPartial
        ? lab.submissionOf(plan.name)?.purpose.output
        : lab.newOutput(laptop, plan);
      const args = ["rerun", jobId, ...isPartial ? ["--failed"] : ["--output", output ?? ""]];
      const command = lab.run(laptop, args, { role: "submit", plan, output });
      return await until(() => isSubmitted(command, plan));
    }
    default:
      return action satisfies never;
  }
}

/** Starts `follow`. A computer without a record of the job is given a folder for its results. */
export function follow(
  machine: Machine,
  { plan, jobId }: { readonly plan: PlannedJob; readonly jobId: string },
  lab: DayLab,
): Command {
  const wasWiped = lab.diary.some(({ text }) => text === `laptop ${plan.person}: wipe`);
  const isNew = wasWiped || machine !== lab.computer(plan.person);
  const output = isNew ? lab.newOutput(machine, plan) : undefined;
  const args = ["follow", jobId, ...output === undefined ? [] : ["--output", output]];
  return lab.run(machine, args, { role: "follow", plan, jobId, output });
}

function submit(
  plan: PlannedJob,
  output: string,
  more: readonly string[],
  lab: DayLab,
): Command | undefined {
  const awaited = plan.after && lab.submissionOf(plan.after)?.jobId;
  if (plan.after !== undefined && awaited === undefined) return undefined;
  const args = [...lab.project.submission(plan, awaited), "--output", output, ...more];
  return lab.run(lab.computer(plan.person), args, { role: "submit", plan, output });
}

function isBegun(command: Command): boolean {
  return !command.isRunning || command.jobId !== undefined;
}

function isSubmitted({ isRunning, jobId, program }: Command, job: PlannedJob): boolean {
  if (!isRunning || job.isDetached) return !isRunning;
  if (!isBatchJob(job)) return jobId !== undefined;
  const placed = program.lines.filter(({ event }) =>
    event === "handed_over" || event === "waiting" || event === "failed"
  );
  return new Set(placed.map(({ video }) => video)).size >= job.inputs.length;
}

/** How often the trainer ends for a job without faults. */
function runsOf(job: PlannedJob): number {
  return job.kind === "shards" ? 3 : job.inputs.length * modelPartsOf(job).length;
}

/** A job that waits for a training must name it. */
async function askWhy(plan: PlannedJob, jobId: string, lab: DayLab): Promise<void> {
  const command = lab.run(lab.computer(plan.person), ["why", jobId], { role: "why", plan, jobId });
  await ended(command);
  const { state, waits_for: awaited } = command.program.lines.at(-1) ?? {};
  const hasModel = lab.diary.some(({ text }) => text.startsWith(`trainer finished ${plan.after}`));
  if (plan.after !== undefined && state === "queued" && !hasModel && String(awaited) === "") {
    lab.faults.push(`why does not say that ${plan.name} waits for ${plan.after}`);
  }
}

/** Returns the process of the job's held stage, once that has begun. */
function stagePid({ held, heldIn }: PlannedJob, { diary }: DayLab): number | undefined {
  const line = diary.findLast(({ text }) => text.startsWith(`stage ${heldIn} ${held} `));
  return line && Number(line.text.split(" ").at(-1));
}

/** A review that succeeds must have written a project with some frames. */
async function review(plan: PlannedJob, jobId: string, lab: DayLab): Promise<void> {
  const laptop = lab.computer(plan.person);
  const file = `${lab.newOutput(laptop, plan)}.slp`;
  const args = ["review", jobId, "--output", file];
  const command = lab.run(laptop, args, { role: "review", plan, jobId });
  await ended(command);
  const frames = command.program.lines.at(-1)?.["frames"];
  const isWritten = Array.isArray(frames) && frames.length > 0 && existsSync(file);
  if (command.record.code === 0 && !isWritten) {
    lab.faults.push(`The review of ${plan.name} has no project, or no frames`);
  }
}

/** Damages the first worker's copy of one result. */
async function damageResult(plan: PlannedJob, jobId: string, lab: DayLab): Promise<void> {
  const copies: string[] = [];
  for (const worker of lab.workers) {
    const results = await worker.results(jobId);
    copies.push(...results.filter((path) => RESULT_NAMES.includes(basename(path))));
  }
  const fileOf = (path: string) => path.slice(path.indexOf(jobId));
  // The last run of a sharded job is its merge.
  const victim = copies.toSorted((a, b) => fileOf(b).localeCompare(fileOf(a))).at(0);
  if (victim === undefined) return;
  await zeroFill([victim]);
  const hasBackup = copies.some((path) => path !== victim && fileOf(path) === fileOf(victim));
  if (!hasBackup) lab.ruined.push(plan.name);
  lab.note(`damaged ${victim}, which has ${hasBackup ? "a" : "no"} backup`);
}

async function switchOff(laptop: Machine, lab: DayLab): Promise<void> {
  const running = lab.commands.filter((one) => one.machine === laptop && one.isRunning);
  for (const command of running) command.wasInterrupted = true;
  await laptop.powerOff();
}

function ended(command: Command): Promise<void> {
  return until(() => !command.isRunning);
}

function named<T extends { readonly name: string }>(items: readonly T[], name: string): T {
  const item = items.find((one) => one.name === name);
  if (item === undefined) throw new Error(`The schedule names ${name}, which does not exist`);
  return item;
}
