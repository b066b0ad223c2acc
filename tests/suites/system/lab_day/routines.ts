/** Adds a lab's routines to a day: a watch, a published model, new machines, a review, slow stages and a reboot. */

import type { Random } from "../../../../lib/base/random.ts";
import { type Block, choose, type Draft, insertBlocks } from "./draft.ts";
import {
  type Action,
  type CpuStage,
  type PlannedJob,
  type Step,
  STEP_ACTIONS,
} from "./schedule.ts";

/** Returns the draft unchanged if the routine does not fit it. */
type Routine = (draft: Draft, random: Random) => Draft;

/** Each routine with its chance. Later ones build on the jobs of earlier ones. */
const ROUTINES: readonly (readonly [Routine, number])[] = [
  [addStageFault, 0.8],
  [addRestoringFault, 0.08],
  [addWatch, 0.35],
  [addPublication, 0.45],
  [addReplacement, 0.55],
  [addReview, 0.5],
];
const REBOOT_CHANCE = 0.5;
/** A second destructive step may take the last copy of a model, or of its withdrawal. */
const DISK_LOSSES: readonly string[] = ["wipe", "kick", "damage journals", "damage inputs"];

/** Returns the day with some routines. */
export function addRoutines(plain: Draft, random: Random): Draft {
  return ROUTINES.reduce(
    (draft, [routine, chance]) => random.next() < chance ? routine(draft, random) : draft,
    plain,
  );
}

/** On some days, the machine that gets the first job is rebooted after that job's submission. */
export function addReboot(draft: Draft, random: Random): Draft {
  if (random.next() >= REBOOT_CHANCE) return draft;
  const name = draft.workers[0] ?? "";
  const shutdowns = STEP_ACTIONS.worker.filter((action) => action.startsWith("shut down"));
  const reboot = [worker(name, choose(shutdowns, random)), worker(name, "boot")];
  const blocks = [...draft.blocks];
  const submittedAt = blocks.findIndex((block) =>
    block.some((step) => step.on === "job" && step.name === draft.jobs[0]?.name)
  );
  if (random.next() < 0.5) blocks.splice(submittedAt + 1, 0, reboot);
  else insertBlocks(blocks, [reboot], submittedAt, random);
  return { ...draft, blocks };
}

/** The first job waits in a CPU stage, so that its incidents strike there too. */
function addStageFault(draft: Draft, random: Random): Draft {
  const [first, ...others] = draft.jobs;
  if (first === undefined || !isPrediction(first) || first.flaw !== undefined) return draft;
  const stages: readonly CpuStage[] = first.kind === "shards"
    ? ["merge", "merge", "export", "quality"]
    : ["tracking", "export", "quality"];
  const heldIn = choose(stages, random);
  const fault = stageFault(first, draft, random);
  const isSubmission = (block: Block) =>
    block.some((step) => step.on === "job" && step.name === first.name && step.action === "submit");
  return {
    ...draft,
    jobs: [{ ...first, heldIn }, ...others],
    blocks: draft.blocks.map((block) => isSubmission(block) ? [...block, ...fault] : block),
  };
}

/** Only zipped labels have this stage. No laptop can send those again, so the job ends before any incident. */
function addRestoringFault(draft: Draft, random: Random): Draft {
  const inputs = ["z1.pkg.slp"];
  const job = { ...cleosJob("z1", "track", inputs), held: inputs[0], heldIn: "restoring" } as const;
  const block = [
    on(job, "submit"),
    ...stageFault(job, draft, random),
    on(job, "release"),
    on(job, "await end"),
  ];
  return { ...draft, jobs: [...draft.jobs, job], blocks: [block, ...draft.blocks] };
}

function stageFault(job: PlannedJob, { workers }: Draft, random: Random): Block {
  const name = workers[0] ?? "";
  const restart = (action: Action<"worker">) => [worker(name, action), worker(name, "boot")];
  const stop = [on(job, "stop")];
  const kill = [on(job, "kill stage")];
  const faults = [stop, stop, kill, kill, restart("crash"), restart("power off"), []];
  return [on(job, "await stage"), ...choose(faults, random)];
}

/** The kills at the moment of saving come first, because later a held job may occupy every GPU. */
function addWatch(draft: Draft, random: Random): Draft {
  const job = cleosJob("rec", "watch", ["reca.mp4", "recb.mp4", "recc.mp4", "recd.mp4"]);
  const watch = (...actions: Action<"watch">[]): Step[] =>
    actions.map((action) => ({ on: "watch", name: job.name, action }));
  const killAfter = (seconds: number) => [{ on: "clock", seconds } as const, ...watch("kill")];
  const aimed = [
    ...watch("record", "start", "await receipt", "kill"),
    ...watch("record", "start", "await saving"),
    ...killAfter((choose([0, 20, 50], random) + choose([0, 100, 200], random)) / 1_000),
  ];
  const blocks = [aimed, ...draft.blocks];
  const anyMoment = Math.round(50 * random.next()) / 10;
  const later = [watch("start"), [...watch("record", "record"), ...killAfter(anyMoment)]];
  insertBlocks(blocks, [...later, watch("start")], 0, random);
  return { ...draft, jobs: [...draft.jobs, job], blocks };
}

/** A last job shows whether the model has survived the day, or stays withdrawn. */
function addPublication(draft: Draft, random: Random): Draft {
  const losesDisk = draft.blocks.flat()
    .some((step) => step.on === "worker" && DISK_LOSSES.includes(step.action));
  if (losesDisk && draft.workers.length === 1) return draft;
  const blocks: Block[] = [[{ on: "model", action: "publish" }], ...draft.blocks];
  if (!losesDisk && random.next() < 0.3) {
    insertBlocks(blocks, [[{ on: "model", action: "withdraw" }]], 1, random);
  }
  const last = { ...cleosJob("late", "track", ["late.mp4"]), isPublished: true };
  const jobs = draft.jobs.map((job) =>
    (isPrediction(job) || job.kind === "watch") && random.next() < 0.7
      ? { ...job, isPublished: true }
      : job
  );
  const lateSteps = [...draft.lateSteps, on(last, "submit")];
  return { ...draft, jobs: [...jobs, last], blocks, lateSteps };
}

/** Replaces two machines in turn, while jobs are held. An only worker's successor is replaced too. */
function addReplacement(draft: Draft, random: Random): Draft {
  if (draft.isDestructive) return draft;
  const newcomers = ["n1", "n2"];
  const leavers = [...draft.workers, ...newcomers].slice(0, newcomers.length);
  const notifiers = [...draft.notifiers];
  const blocks = leavers.map((name, index) => {
    const successor = newcomers[index] ?? "";
    if (notifiers.includes(name)) notifiers.push(successor);
    const drain = random.next() < 0.5 ? [worker(name, "drain")] : [];
    return [worker(name, "boot"), worker(successor, "boot"), ...drain, worker(name, "retire")];
  });
  return { ...draft, newcomers, notifiers, blocks: [...draft.blocks, ...blocks] };
}

function addReview(draft: Draft, random: Random): Draft {
  const jobs = draft.jobs.filter((job) => isPrediction(job) || job.kind === "after");
  if (jobs.length === 0) return draft;
  return { ...draft, lateSteps: [...draft.lateSteps, on(choose(jobs, random), "review")] };
}

function isPrediction({ kind }: PlannedJob): boolean {
  return kind === "track" || kind === "shards" || kind === "batch";
}

function cleosJob(name: string, kind: PlannedJob["kind"], inputs: readonly string[]): PlannedJob {
  const plain = { held: undefined, flaw: undefined, after: undefined };
  return { name, kind, person: "cleo", inputs, isDetached: false, isOnShare: false, ...plain };
}

function on({ name }: PlannedJob, action: Action<"job">): Step {
  return { on: "job", name, action };
}

function worker(name: string, action: Action<"worker">): Step {
  return { on: "worker", name, action };
}
