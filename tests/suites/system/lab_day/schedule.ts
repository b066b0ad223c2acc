/** The data of one day in a lab, and its printed form. */

/** Every kind of job. `after` is a batch that uses the models of an earlier training. */
export const JOB_KINDS = [
  "train",
  "pair",
  "sweep",
  "track",
  "shards",
  "batch",
  "after",
  "run",
  "watch",
] as const;

/** The steps of a prediction that need no GPU. */
export const CPU_STAGES = ["tracking", "merge", "restoring", "export", "quality"] as const;
export type CpuStage = typeof CPU_STAGES[number];

/** The name under which the lab publishes its model. */
export const MODEL_NAME = "mice-v1";

/** One job, before it is submitted. */
export interface PlannedJob {
  /** Its run name, and the prefix of its files. */
  readonly name: string;
  readonly kind: typeof JOB_KINDS[number];
  readonly person: Person;
  /** The names of its labels, videos or files. */
  readonly inputs: readonly string[];
  /** The input on which the trainer waits until the job is released. */
  readonly held: string | undefined;
  /** The stage in which it waits, if not on the GPU. The job is submitted so that it has this stage. */
  readonly heldIn?: CpuStage;
  /** Whether it names the published model instead of a folder. */
  readonly isPublished?: boolean;
  /** An input that the trainer cannot read, or that exceeds every worker's `--inputs-max`. */
  readonly flaw: { readonly input: string; readonly type: "broken" | "oversized" } | undefined;
  readonly isDetached: boolean;
  /** Whether workers read its inputs from the share instead of an upload. */
  readonly isOnShare: boolean;
  /** The name of the training that it waits for. */
  readonly after: string | undefined;
}

/** Each person has a personal invite, a laptop and a desktop. `cleo` publishes and watches. */
export type Person = "ann" | "ben" | "cleo";

/** What can happen to each thing. */
export const STEP_ACTIONS = {
  /**
   * `crash` spares the trainers, and `wipe` deletes the worker's folder. `retire` sends SIGTERM, and
   * deletes the folder once the worker has left. A shutdown sends SIGTERM to every process, beginning
   * with those that it names.
   */
  worker: [
    "power off",
    "crash",
    "terminate",
    "shut down, worker first",
    "shut down, supervisors first",
    "shut down, trainers first",
    "shut down after a crash",
    "boot",
    "pause",
    "resume",
    "wipe",
    "fill disk",
    "fill quota",
    "free disk",
    "damage journals",
    "damage inputs",
    "clean",
    "kick",
    "drain",
    "retire",
  ],
  /** A laptop's next command switches it on. `wipe` deletes its key too. */
  laptop: ["power off", "pause", "resume", "wipe", "fill disk", "free disk", "clean", "kick"],
  /** `begin` does not wait for the upload, as `submit` does. */
  job: [
    "submit",
    "begin",
    "release",
    "await start",
    "await end",
    "save again",
    "damage result",
    "follow in a second terminal",
    "follow on the desktop",
    "press Ctrl-C",
    "why",
    "stop",
    "cancel",
    "rerun",
    "submit with --resume",
    "await stage",
    "kill stage",
    "review",
  ],
  /**
   * `record` adds the next video to the folder. `await saving` ends when its predictions reach the laptop,
   * and `await receipt` when the laptop's journal calls them downloaded.
   */
  watch: ["start", "record", "await saving", "await receipt", "kill"],
  model: ["publish", "withdraw"],
  /** The workers' mount. `probe` asks whether they still answer. */
  share: ["unmount", "hang", "probe", "restore"],
  /** No host is told of any of these. {@linkcode NetworkChange} has their details. */
  network: [
    "block only",
    "unplug",
    "plug in",
    "sever",
    "limit rate",
    "lift rate",
    "change address",
    "start firewall",
    "remove firewall",
    "cut the server's power",
    "boot the server",
  ],
} as const;

/** What can happen to one of these things. */
export type Action<On extends keyof typeof STEP_ACTIONS> = typeof STEP_ACTIONS[On][number];

/** One direction between two hosts. */
export type Route = readonly [from: string, to: string];

/** A step of the network. A host is a worker, a laptop or the server. `Netlab` explains each fault. */
export type NetworkChange =
  | { readonly action: "block only"; readonly routes: readonly Route[] }
  | { readonly action: "sever"; readonly host: string; readonly other: string }
  | { readonly action: "limit rate"; readonly host: string; readonly kbitPerSecond: number }
  | { readonly action: "start firewall"; readonly host: string; readonly idleSeconds: number }
  | {
    readonly action: "unplug" | "plug in" | "lift rate" | "change address" | "remove firewall";
    readonly host: string;
  }
  | { readonly action: "cut the server's power" | "boot the server" };

/** One event of the day. */
export type Step =
  | { readonly on: "worker"; readonly name: string; readonly action: Action<"worker"> }
  | { readonly on: "laptop"; readonly name: Person; readonly action: Action<"laptop"> }
  | { readonly on: "job"; readonly name: string; readonly action: Action<"job"> }
  | { readonly on: "watch"; readonly name: string; readonly action: Action<"watch"> }
  | { readonly on: "model"; readonly action: Action<"model"> }
  | { readonly on: "share"; readonly action: Action<"share"> }
  | ({ readonly on: "network" } & NetworkChange)
  | { readonly on: "clock"; readonly seconds: number };

/** A whole day. Whatever is still broken or held after the last step is repaired and released. */
export interface Schedule {
  readonly seed: number;
  /** In descending order of GPU memory. */
  readonly workers: readonly string[];
  /** The workers that are started during the day, to replace others. */
  readonly newcomers: readonly string[];
  /** The worker that posts to the lab's webhook, and the one that replaces it. */
  readonly notifiers: readonly string[];
  readonly jobs: readonly PlannedJob[];
  readonly steps: readonly Step[];
  /** Played after the repair, when all earlier jobs have ended. */
  readonly lateSteps: readonly Step[];
  /** Set if each machine has a network namespace. */
  readonly hasNetwork?: true;
}

/** Returns the name of a person's computer. */
export function computerName(person: Person, kind: "laptop" | "desktop" = "laptop"): string {
  return `${person}-${kind}`;
}

/** Returns each job's `--failover-after`. On a faulty network it is the default, which outlasts a reconnection. */
export function failoverSeconds({ hasNetwork }: Schedule): number {
  return hasNetwork ? 30 : 5;
}

/** Returns whether a job has a task for each of several videos. */
export function isBatchJob({ kind }: Pick<PlannedJob, "kind">): boolean {
  return kind === "batch" || kind === "after" || kind === "watch";
}

/** Returns whether a job trains models. */
export function isTrainingJob({ kind }: Pick<PlannedJob, "kind">): boolean {
  return kind === "train" || kind === "pair" || kind === "sweep";
}

/** Returns whether a job that workers have stored only in part may lose the laptop that has the rest. */
export function mayStrand({ steps }: Schedule): boolean {
  const actions: string[] = steps.flatMap((step) => "action" in step ? step.action : []);
  return ["fill disk", "fill quota", "begin"].some((action) => actions.includes(action)) &&
    steps.some((step) => step.on === "laptop" && step.action === "wipe");
}

/** Returns one step as a line. */
export function stepText(step: Step): string {
  if (step.on === "clock") return `wait ${step.seconds} s`;
  if (step.on === "share" || step.on === "model") return `${step.on}: ${step.action}`;
  if (step.on === "network") return `network: ${changeText(step)}`;
  return `${step.on} ${step.name}: ${step.action}`;
}

function changeText(change: NetworkChange): string {
  if (change.action === "block only") {
    const routes = change.routes.map((route) => route.join(" > ")).join(", ");
    return routes === "" ? "open all routes" : `block only ${routes}`;
  }
  if (change.action === "sever") return `sever ${change.host} and ${change.other}`;
  if (!("host" in change)) return change.action;
  const text = `${change.host}: ${change.action}`;
  if (change.action === "limit rate") return `${text} to ${change.kbitPerSecond} kbit/s`;
  return change.action === "start firewall" ? `${text}, idle limit ${change.idleSeconds} s` : text;
}

/** Returns a schedule as lines. */
export function scheduleLines(schedule: Schedule): string[] {
  const { seed, workers, notifiers, jobs, steps, lateSteps } = schedule;
  return [
    `Seed ${seed}: workers ${workers.join(", ")}; webhook on ${notifiers.join(", then ")}`,
    ...jobs.map((job) => `  ${jobText(job)}`),
    ...steps.map((step, index) => `  ${String(index + 1).padStart(2)}. ${stepText(step)}`),
    ...lateSteps.map((step) => `  After the repair: ${stepText(step)}`),
  ];
}

function jobText(job: PlannedJob): string {
  const info = [
    `${job.kind}${job.after === undefined ? "" : ` ${job.after}`} by ${job.person}`,
    job.inputs.join(" "),
    job.isDetached && "detached",
    job.isOnShare && "on the share",
    job.isPublished === true && `with ${MODEL_NAME}`,
    job.held !== undefined && `held at ${job.held}`,
    job.heldIn !== undefined && `in the ${job.heldIn} stage`,
    job.flaw !== undefined && `${job.flaw.input} is ${job.flaw.type}`,
  ];
  return `${job.name}: ${info.filter((fact) => fact !== false).join(", ")}`;
}
