/** Draws the schedule of a day from a seed: a few jobs, and a few incidents that overlap. */

import { below, type Random, SeededRandom, shuffle } from "../../../../lib/base/random.ts";
import { choose, type Draft, insertBlocks } from "./draft.ts";
import { addNetwork } from "./network_incidents.ts";
import { addReboot, addRoutines } from "./routines.ts";
import {
  type Action,
  isBatchJob,
  isTrainingJob,
  JOB_KINDS,
  type PlannedJob,
  type Schedule,
  type Step,
} from "./schedule.ts";

/** The job, its owner's laptop and the worker that an incident is about. */
interface Cast {
  readonly planned: PlannedJob;
  readonly workers: readonly string[];
  /** A worker that the day can do without. */
  readonly spare: string | undefined;
  job(action: Action<"job">): Step;
  laptop(action: Action<"laptop">): Step;
  worker(action: Action<"worker">, name?: string): Step;
  /** Returns the steps in half of all days. */
  maybe(...steps: Step[]): Step[];
  /** Waits for one of these numbers of seconds. */
  wait(...seconds: number[]): Step;
}

/** Steps in one list follow each other directly. Those of other incidents may come between lists. */
interface Incident {
  /** Happens just before the job's submission. */
  readonly before?: readonly Step[];
  /** Happens while the job is being submitted. */
  readonly during?: readonly Step[];
  readonly later: readonly (readonly Step[])[];
  readonly needsShare?: boolean;
}

/** Returns `undefined` if the incident does not fit the job or the room. */
type Script = (cast: Cast) => Incident | undefined;

/** Incidents that destroy nothing, so that no job may fail because of them. */
const PASSING = {
  "power cut": ({ worker, maybe, wait }) => ({
    later: [[worker("power off"), wait(0, 20)], maybe(worker("boot"))],
  }),
  "power cut everywhere": ({ workers, worker, laptop }) => ({
    later: [[laptop("power off"), ...workers.map((name) => worker("power off", name))]],
  }),
  crash: ({ worker, job, maybe, wait }) => ({
    later: [[worker("crash"), ...maybe(job("release")), wait(0, 3, 20)], [worker("boot")]],
  }),
  restart: ({ worker }) => ({ later: [[worker("terminate"), worker("boot")]] }),
  "paused worker": ({ worker, job, maybe, wait }) => ({
    later: [[worker("pause"), ...maybe(job("release")), wait(3, 25)], [worker("resume")]],
  }),
  "closed laptop": ({ laptop, job, maybe, wait }) => ({
    later: [[laptop("pause"), ...maybe(job("release")), wait(3, 25)], [laptop("resume")]],
  }),
  "laptop off": ({ laptop }) => ({ later: [[laptop("power off")]] }),
  "share away": ({ job, wait }) => ({
    needsShare: true,
    later: [[share("unmount"), job("release"), wait(5, 20)], [share("restore")]],
  }),
  "share hung": ({ job, wait }) => ({
    needsShare: true,
    later: [[share("hang"), job("release"), wait(5), share("probe")], [share("restore")]],
  }),
  "full worker": ({ worker, job, maybe, wait }) => ({
    later: [[worker("fill disk"), ...maybe(job("release")), wait(3, 15)], [worker("free disk")]],
  }),
  "full keepers": ({ workers, worker, laptop, maybe, wait }) => ({
    before: workers.map((name) => worker("fill quota", name)),
    later: [
      [wait(3), ...maybe(laptop("power off"))],
      workers.map((name) => worker("free disk", name)),
    ],
  }),
  "full laptop": ({ laptop, job, wait }) => ({
    later: [[laptop("fill disk"), job("release"), job("await end"), wait(3), laptop("free disk")]],
  }),
  "second terminal": ({ job }) => ({ later: [[job("follow in a second terminal")]] }),
  "second computer": ({ job, laptop, maybe }) => ({
    later: [[...maybe(laptop("power off")), job("follow on the desktop")]],
  }),
  "Ctrl-C": ({ planned, job }) =>
    planned.isDetached ? undefined : { later: [[job("press Ctrl-C")]] },
  "interrupted submission": ({ planned, job, maybe }) => ({
    during: [job("press Ctrl-C")],
    later: [isBatchJob(planned) ? maybe(job("submit with --resume")) : []],
  }),
  "killed submission": ({ planned, job, laptop, maybe }) => ({
    during: [laptop("power off")],
    later: [isBatchJob(planned) ? maybe(job("submit with --resume")) : []],
  }),
  why: ({ job }) => ({ later: [[job("why")]] }),
  stop: ({ job, maybe }) => ({ later: [[...maybe(job("await start")), job("stop")]] }),
  cancel: ({ job, maybe }) => ({ later: [[...maybe(job("release")), job("cancel")]] }),
  rerun: ({ job, maybe }) => ({ later: [maybe(job("cancel")), [job("rerun")]] }),
  clean: ({ workers, job, worker, laptop, maybe, wait }) => ({
    later: [[
      ...maybe(job("release"), job("await end"), wait(4)),
      ...workers.map((name) => worker("clean", name)),
      ...maybe(laptop("clean")),
    ]],
  }),
} satisfies Record<string, Script>;

/** A day has at most one of these, because two can destroy every copy of a job. */
const DESTRUCTIVE: Readonly<Record<string, Script>> = {
  "wiped worker": ({ worker, laptop, maybe }) => ({
    later: [[...maybe(laptop("power off")), worker("wipe")], [worker("boot")]],
  }),
  "wiped laptop": ({ laptop }) => ({ later: [[laptop("wipe")]] }),
  "input saved again": ({ job }) => ({ later: [[job("save again")]] }),
  "input saved again before its backup": ({ spare, job, worker, wait }) =>
    spare === undefined ? undefined : {
      needsShare: true,
      before: [worker("terminate", spare)],
      later: [[job("await start"), job("save again"), worker("boot", spare), wait(15)]],
    },
  "damaged result": ({ job, laptop, wait }) => ({
    later: [[laptop("power off"), job("release"), job("await end"), wait(6), job("damage result")]],
  }),
  "damaged journals": ({ worker }) => ({
    later: [[worker("power off"), worker("damage journals")], [worker("boot")]],
  }),
  "damaged inputs": ({ worker }) => ({ later: [[worker("damage inputs")]] }),
  "kicked worker": ({ spare, worker }) =>
    spare === undefined ? undefined : { later: [[worker("kick", spare)]] },
  "kicked person": ({ laptop }) => ({ later: [[laptop("kick")]] }),
};

/**
 * These days get no routines, because each pins a past fault as it is: a batch whose share is unmounted,
 * one whose only keeper is wiped, one that is followed in two terminals, a room's only worker that
 * restarts, and a sweep and shards that no single worker has space to keep.
 */
const PLAIN_SEEDS = [3831, 2261, 1123, 232, 282, 302];
/**
 * In 802, a laptop queues a task again after the worker that first queued it is retired. In 521, the
 * release a89c847a loses a watched video and a published model. In 62201, a watch that was killed while
 * it saved finds its model withdrawn. In 62223, a file that two tasks share is damaged, and in 9011
 * the labels of a pair between its two models.
 */
export const PINNED_SEEDS = [...PLAIN_SEEDS, 62223, 62201, 9011, 802, 521];

/** The incidents that may join those of the network. A faulty machine excuses much, so few days have one. */
const BESIDE_NETWORK = [
  "power cut",
  "crash",
  "restart",
  "closed laptop",
  "second terminal",
] as const;

/** Returns the day of a seed. Every third has a faulty network, unless it is pinned. */
export function generateDay(seed: number): Schedule {
  const isNetworkDay = seed % 3 === 0 && !PINNED_SEEDS.includes(seed);
  const { blocks, isDestructive: _, ...day } = isNetworkDay
    ? drawNetworkDay(seed)
    : drawMachineDay(seed);
  const steps = blocks.flat().filter((step) => step.on !== "clock" || step.seconds > 0);
  return { seed, ...day, steps };
}

/** Its routines have their own random stream, and a pinned day has no reboot. */
function drawMachineDay(seed: number): Draft {
  const plain = drawIncidents(new SeededRandom(seed), (random) => ({
    passing: shuffle(Object.values(PASSING), random).slice(0, 2 + below(2, random)),
    destructive: random.next() < 0.6 ? [choose(Object.values(DESTRUCTIVE), random)] : [],
  }));
  const random = new SeededRandom(~seed);
  const usual = PLAIN_SEEDS.includes(seed) ? plain : addRoutines(plain, random);
  return PINNED_SEEDS.includes(seed) ? usual : addReboot(usual, random);
}

function drawNetworkDay(seed: number): Draft {
  const plain = drawIncidents(new SeededRandom(seed), (random) => ({
    passing: random.next() < 0.3 ? [PASSING[choose(BESIDE_NETWORK, random)]] : [],
    destructive: [],
  }));
  return addNetwork(plain, new SeededRandom(~seed));
}

function drawIncidents(
  random: Random,
  drawScripts: (random: Random) => Record<"passing" | "destructive", readonly Script[]>,
): Draft {
  const workers = ["w1", "w2", "w3"].slice(0, choose([1, 1, 2, 2, 2, 2, 3], random));
  const notifier = choose(workers, random);
  const jobs = drawJobs(random);
  const { passing, destructive } = drawScripts(random);
  const incidents = [...passing, ...destructive].flatMap((script) => {
    const planned = choose(jobs, random);
    const incident = script(castOf(planned, { workers, notifier }, random));
    return incident === undefined ? [] : [{ ...incident, planned }];
  });
  const about = (job: PlannedJob) => incidents.filter(({ planned }) => planned === job);

  const submissions = new Map(jobs.map((job, index): [PlannedJob, Step[]] => {
    const during = about(job).flatMap(({ during = [] }) => during);
    const step = (action: Action<"job">): Step => ({ on: "job", name: job.name, action });
    const start = index === 0 ? [step("await start")] : [];
    return [job, [
      ...about(job).flatMap(({ before = [] }) => before),
      ...during.length > 0 ? [step("begin"), ...during] : [step("submit"), ...start],
    ]];
  }));
  const blocks: (readonly Step[])[] = [...submissions.values()];
  for (const { planned, later } of incidents) {
    // Most incidents begin when all jobs are submitted, so that some of those are queued.
    const first = submissions.get(random.next() < 0.3 ? planned : jobs.at(-1) ?? planned);
    insertBlocks(blocks, later, blocks.indexOf(first ?? []), random);
  }
  return {
    workers,
    newcomers: [],
    notifiers: [notifier],
    jobs: jobs.map((job) => ({
      ...job,
      isOnShare: job.flaw?.type !== "oversized" &&
        (job.isOnShare || about(job).some(({ needsShare }) => needsShare)),
    })),
    blocks,
    lateSteps: [],
    isDestructive: destructive.length > 0,
  };
}

function drawJobs(random: Random): PlannedJob[] {
  const jobs: PlannedJob[] = [];
  for (const name of ["j1", "j2", "j3"].slice(0, choose([1, 2, 2, 2, 3], random))) {
    const training = jobs.find(({ kind }) => kind === "train" || kind === "pair");
    const kinds = JOB_KINDS.filter((kind) => kind !== "after" && kind !== "watch");
    const kind = training !== undefined && random.next() < 0.6
      ? "after"
      : choose([...kinds, "train", "batch", "batch"] as const, random);
    const inputs = isBatchJob({ kind })
      ? ["a", "b", "c", "d"].slice(0, 2 + below(3, random)).map((end) => `${name}${end}.mp4`)
      : [name + (isTrainingJob({ kind }) ? ".pkg.slp" : kind === "run" ? ".csv" : ".mp4")];
    const type = isBatchJob({ kind }) && random.next() < 0.5 ? "oversized" : "broken";
    const flaw = random.next() < 0.15 ? { input: inputs.at(-1) ?? name, type } as const : undefined;
    const isHeld = jobs.length === 0 || random.next() < 0.4;
    const awaited = kind === "after" ? training : undefined;
    jobs.push({
      name,
      kind,
      person: awaited?.person ?? (jobs.length > 0 && random.next() < 0.3 ? "ben" : "ann"),
      inputs,
      held: isHeld ? choose(inputs.slice(0, 2), random) : undefined,
      flaw,
      isDetached: random.next() < 0.5,
      isOnShare: random.next() < 0.25,
      after: awaited?.name,
    });
  }
  return jobs;
}

function castOf(
  planned: PlannedJob,
  { workers, notifier }: { readonly workers: readonly string[]; readonly notifier: string },
  random: Random,
): Cast {
  // The first worker gets the first job, so a fault there matters most.
  const victim = choose([...workers, ...workers.slice(0, 1)], random);
  return {
    planned,
    workers,
    spare: workers.find((name) => name !== notifier),
    job: (action) => ({ on: "job", name: planned.name, action }),
    laptop: (action) => ({ on: "laptop", name: planned.person, action }),
    worker: (action, name = victim) => ({ on: "worker", name, action }),
    maybe: (...steps) => random.next() < 0.5 ? steps : [],
    wait: (...seconds) => ({ on: "clock", seconds: choose(seconds, random) }),
  };
}

function share(action: Action<"share">): Step {
  return { on: "share", action };
}
