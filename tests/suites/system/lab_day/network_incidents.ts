/** Adds faults of the network to a day. They are drawn from what a network can do to any host. */

import { below, type Random, shuffle } from "../../../../lib/base/random.ts";
import { SERVER_PLACE } from "../../../../lib/demo/lab/site.ts";
import { type Block, choose, type Draft, insertBlocks } from "./draft.ts";
import {
  computerName,
  isTrainingJob,
  type NetworkChange,
  type PlannedJob,
  type Route,
  type Step,
} from "./schedule.ts";

/** How long a fault lasts. */
const FAULT_SECONDS = [2, 8, 16, 29, 45, 60, 90];
/** How long the jobs are left alone afterwards. */
const AFTERMATH_SECONDS = [0, 10, 40];

/** The hosts of a day, and its choices. */
interface Cast {
  /** The workers, the laptops and the server. */
  readonly hosts: readonly string[];
  /** A worker or a laptop. Those of the first job are the likeliest. */
  readonly victim: string;
  readonly random: Random;
  /** Waits for one of these numbers of seconds. */
  wait(seconds: readonly number[]): Step;
  /** Sometimes lets a job finish, so that its results meet the fault. */
  release(): Step[];
}

/** Returns the blocks of one incident, which ends its own fault. Others may begin between them. */
type Script = (cast: Cast) => Block[];

const SCRIPTS: Readonly<Record<string, Script>> = {
  "failed routes": (cast) => {
    const share = choose([0.15, 0.3], cast.random);
    return failRoutes(() => allRoutes(cast.hosts).filter(() => cast.random.next() < share), cast);
  },
  "two sites": (cast) => failRoutes(() => routesBetweenSites(cast), cast),
  gap: (cast) => {
    const host = cast.victim;
    return lasting({ action: "unplug", host }, { action: "plug in", host }, cast);
  },
  "flapping link": ({ victim, random, wait }) => {
    const host = choose([victim, victim, SERVER_PLACE], random);
    return Array.from({ length: 3 + below(4, random) }, () => [
      network({ action: "unplug", host }),
      wait([1, 4, 7, 12]),
      network({ action: "plug in", host }),
      wait([1, 3, 6]),
    ]);
  },
  "dead connections": ({ hosts, victim, random, wait, release }) => {
    const others = shuffle(hosts.filter((host) => host !== victim), random);
    const cuts = others.slice(0, 1 + below(others.length, random))
      .map((other) => network({ action: "sever", host: victim, other }));
    return [[...cuts, ...release(), wait(FAULT_SECONDS)]];
  },
  "slow line": (cast) => {
    const host = choose([cast.victim, cast.victim, SERVER_PLACE], cast.random);
    const kbitPerSecond = choose([32, 64, 128, 1_000], cast.random);
    const limit = { action: "limit rate", host, kbitPerSecond } as const;
    return lasting(limit, { action: "lift rate", host }, cast);
  },
  "new address": ({ victim, wait, release }) => [
    [network({ action: "change address", host: victim }), ...release(), wait(FAULT_SECONDS)],
  ],
  firewall: (cast) => {
    const host = cast.victim;
    const idleSeconds = choose([10, 30, 300], cast.random);
    const start = { action: "start firewall", host, idleSeconds } as const;
    return lasting(start, { action: "remove firewall", host }, cast);
  },
  "server without power": (cast) =>
    lasting({ action: "cut the server's power" }, { action: "boot the server" }, cast),
};

/** Returns the day with two or three network incidents, and often a training. */
export function addNetwork(plain: Draft, random: Random): Draft {
  const draft = addTraining(plain, random);
  const hasNewWorker = draft.workers.length < 3 && random.next() < 0.4;
  const workers = hasNewWorker ? [...draft.workers, `w${draft.workers.length + 1}`] : draft.workers;
  const laptops = [...new Set(draft.jobs.map(({ person }) => computerName(person)))];
  const machines = [...workers, ...laptops];
  const held = draft.jobs.filter(({ held }) => held !== undefined);
  const blocks = [...draft.blocks];
  for (const script of shuffle(Object.values(SCRIPTS), random).slice(0, 2 + below(2, random))) {
    const job = choose(held, random);
    const incident = script({
      hosts: [...machines, SERVER_PLACE],
      victim: choose([...machines, ...workers.slice(0, 1), ...laptops.slice(0, 1)], random),
      random,
      wait: (seconds) => ({ on: "clock", seconds: choose(seconds, random) }),
      release: () => random.next() < 0.3 ? [{ on: "job", name: job.name, action: "release" }] : [],
    });
    insertBlocks(blocks, incident, submittedAt(blocks, job), random);
  }
  // A job's backup is made just after its start.
  if (random.next() < 0.8) {
    blocks.splice(submittedAt(blocks, draft.jobs[0]) + 1, 0, [{ on: "clock", seconds: 5 }]);
  }
  // A command that follows its job has more to ride out than one that has detached.
  const jobs = draft.jobs.map((job) => ({
    ...job,
    isDetached: job.isDetached && random.next() < 0.5,
  }));
  const day = { ...draft, workers, jobs, blocks, hasNetwork: true } as const;
  return random.next() < 0.25 ? addLongSplit(day, laptops, random) : day;
}

/**
 * Splits a lab of three workers under its first job, for longer than a job waits. Both sides can then
 * start runs, which the other incidents bring about on less than one day in a hundred.
 */
function addLongSplit(draft: Draft, laptops: readonly string[], random: Random): Draft {
  const workers = ["w1", "w2", "w3"];
  const routes = routesBetweenSites({ hosts: [...workers, ...laptops, SERVER_PLACE], random });
  const split: Block = [
    { on: "clock", seconds: 5 },
    network({ action: "block only", routes }),
    { on: "clock", seconds: 75 },
    network({ action: "block only", routes: [] }),
  ];
  const blocks = draft.blocks.toSpliced(submittedAt(draft.blocks, draft.jobs[0]) + 1, 0, split);
  return { ...draft, workers, blocks };
}

function submittedAt(blocks: readonly Block[], job: PlannedJob | undefined): number {
  return blocks.findIndex((block) =>
    block.some((step) => step.on === "job" && step.name === job?.name)
  );
}

function addTraining(draft: Draft, random: Random): Draft {
  if (draft.jobs.some(isTrainingJob) || random.next() < 0.5) return draft;
  const job: PlannedJob = {
    name: "t1",
    kind: "train",
    person: "ann",
    inputs: ["t1.pkg.slp"],
    held: "t1.pkg.slp",
    flaw: undefined,
    isDetached: false,
    isOnShare: false,
    after: undefined,
  };
  const blocks = [...draft.blocks];
  insertBlocks(blocks, [[{ on: "job", name: job.name, action: "submit" }]], 0, random);
  return { ...draft, jobs: [...draft.jobs, job], blocks };
}

/**
 * The first two hosts are on different sites. Any other may be on both, as a laptop with a VPN is. The
 * route between the sites may fail in one direction only.
 */
function routesBetweenSites({ hosts, random }: Pick<Cast, "hosts" | "random">): Route[] {
  const sites = new Map(hosts.map((host) => {
    const bothChance = host.endsWith("laptop") ? 0.6 : 0.1;
    return [host, random.next() < bothChance ? "both" : choose(["a", "b"], random)];
  }));
  for (const [index, host] of shuffle(hosts.slice(0, 2), random).entries()) {
    sites.set(host, index === 0 ? "a" : "b");
  }
  const failed = choose([["ab", "ba"], ["ab", "ba"], ["ab"]], random);
  return allRoutes(hosts)
    .filter(([from, to]) => failed.includes(`${sites.get(from)}${sites.get(to)}`));
}

function allRoutes(hosts: readonly string[]): Route[] {
  return hosts.flatMap((from) => hosts.filter((to) => to !== from).map((to): Route => [from, to]));
}

function failRoutes(draw: () => readonly Route[], cast: Cast): Block[] {
  const routes = draw();
  if (routes.length === 0) return failRoutes(draw, cast);
  return lasting({ action: "block only", routes }, { action: "block only", routes: [] }, cast);
}

function lasting(start: NetworkChange, end: NetworkChange, { wait, release }: Cast): Block[] {
  return [
    [network(start), ...release(), wait(FAULT_SECONDS)],
    [network(end), wait(AFTERMATH_SECONDS)],
  ];
}

function network(change: NetworkChange): Step {
  return { on: "network", ...change };
}
