/**
 * Replaces every worker of a calm room in an orderly way, one or two at a time, and deletes its disk.
 * Checks invariant 7 of `plan_referee.ts` against what is really on the disks.
 */

import { pick } from "../../../../lib/base/random.ts";
import { MINUTE_MS } from "../../../../lib/base/time.ts";
import { sha256OfBytes } from "../../../../lib/files/transfer/file_digest.ts";
import type { Departure } from "../../../../lib/keeper/core/handover.ts";
import { taskState } from "../../../../lib/keeper/core/task_record.ts";
import { type Publication, publicationId } from "../../../../lib/protocol/job/publication.ts";
import type { TaskInfo } from "../../../../lib/protocol/job/task.ts";
import { START_DATE_MS } from "../../../support/clocks.ts";
import { Violation } from "../referee/violation.ts";
import type { History, PlanReferee } from "./plan_referee.ts";
import { report } from "./plan_violation.ts";
import { hostId, SimHost, type SimRun } from "./sim_host.ts";
import type { Stage } from "./sim_keeper.ts";

const MODEL: Publication = {
  name: "mice",
  digest: sha256OfBytes(new Uint8Array()),
  runner: "demo",
  types: ["demo"],
  trained_at_ms: START_DATE_MS,
  published_at_ms: START_DATE_MS,
};
const PUBLICATION: TaskInfo = {
  id: publicationId("key", MODEL),
  name: MODEL.name,
  count: 1,
  submitted_at_ms: START_DATE_MS,
  runs_max: 30,
  needs: { runner: "published-model", min_gpu_memory_mb: 0, worker: null },
  owner: { client_id: hostId("publisher") },
  kind: "model",
  run_name: MODEL.name,
  grace_ms: 5 * MINUTE_MS,
  after: [],
  model: MODEL,
};
/** The time allowed for a worker's last run to end, and for its handover. */
const LEAVING_S_MAX = 600;
/** The longest time that a new worker needs for its links, as on an overloaded machine. */
const JOINING_S_MAX = 12;

/** The simulation, as a replacement controls it. */
export interface ReplacedWorld extends Stage {
  /** Whether the old workers begin to leave before they have met the new ones. */
  readonly joinsLate: boolean;
  start(host: SimHost): void;
  /** Lets one second pass. */
  tick(): void;
}

/** Publishes a model, and replaces the workers. */
export function replaceWorkers(world: ReplacedWorld): void {
  const { room, keepers } = world;
  const wait = (seconds: number) => Array.from({ length: seconds }, () => world.tick());
  const old = room.hosts.filter(({ role, state }) => role === "worker" && state === "on");
  const first = pick(old, room.random);
  if (first === undefined) return;
  keepers.get(first)?.publish(PUBLICATION);
  wait(room.between(0, 20));
  while (old.length > 0) {
    const leavers = old.splice(0, room.between(1, 2));
    const joinsAt = new Map<SimHost, number>();
    for (const { name } of leavers) {
      const host = new SimHost(`new-${name}`, "worker", { machine: `new-${name}` }, room);
      room.hosts.push(host);
      if (world.joinsLate) joinsAt.set(host, room.between(0, JOINING_S_MAX));
      else world.start(host);
    }
    if (!world.joinsLate) wait(room.between(8, 20));
    retire(world, leavers, joinsAt);
  }
}

/** @param joinsAt The second in which each announced worker gets its links. */
function retire(
  world: ReplacedWorld,
  leavers: readonly SimHost[],
  joinsAt: ReadonlyMap<SimHost, number>,
): void {
  const { room, keepers, referee } = world;
  const departure = pick<Departure>(["restart", "retirement"], room.random) ?? "retirement";
  const startsAt = new Map(leavers.map((host) => [host, room.between(0, room.oneIn(2) ? 0 : 8)]));
  const reported = new Set<string>();
  // A worker whose socket has died silently hears of no new worker. It must then report its last copies.
  let isUnaware = false;
  for (let second = 0; startsAt.size > 0; second++) {
    for (const [host, at] of joinsAt) if (second === at) world.start(host);
    for (const [host, at] of startsAt) {
      const keeper = keepers.get(host);
      if (keeper === undefined || second < at) continue;
      if (second === at) keeper.leave(departure);
      if (host.work !== undefined) continue;
      const isRegistered = room.server.workers.some((seat) =>
        seat.host === host && room.server.responds(seat)
      );
      const handovers = keeper.handovers(isRegistered ? [...joinsAt.keys()] : []);
      if (handovers.some(({ isPending }) => isPending) && second < LEAVING_S_MAX) continue;
      for (const { task, isLastCopy } of handovers) if (isLastCopy) reported.add(task.info.id);
      isUnaware ||= !isRegistered;
      referee.retired(host);
      world.crash(host);
      room.note(`### ${host.name} is retired`);
      host.state = "lost";
      startsAt.delete(host);
    }
    world.tick();
  }
  for (const host of joinsAt.keys()) world.start(host);
  const staying = room.hosts.filter(({ role, state }) =>
    (role === "worker" || role === "pool") && state === "on"
  );
  const copies = staying.filter(({ inputs }) => inputs.has(PUBLICATION.id)).length;
  const hadModel = leavers.some(({ inputs }) => inputs.has(PUBLICATION.id));
  const machines = new Set(staying.map(({ traits }) => traits.machine)).size;
  // Nobody waits for a joining worker to make a second copy.
  const needsOne = departure === "restart" || world.joinsLate || isUnaware;
  const isMissed = hadModel && !(isUnaware && reported.has(PUBLICATION.id));
  if (isMissed && copies < (needsOne ? 1 : Math.min(machines, 2))) {
    throw new Violation(report(7, { info: PUBLICATION }, `is left on ${copies} workers`));
  }
  for (const history of referee.histories) {
    const lost = leavers.map((host) => lostWith(host, history, staying, referee)).find(Boolean);
    // A task that must not move stays behind, but not in silence.
    const isExcused = (isUnaware || history.info.runs_max === 1) && reported.has(history.info.id);
    if (lost && !isExcused) throw new Violation(report(7, history, `loses its ${lost}`));
  }
}

/** Returns what only a retired worker had of a task that its owner still wants. */
function lostWith(
  host: SimHost,
  { info: { id }, runs, downloads, isCancelled, isSpoiled }: History,
  staying: readonly SimHost[],
  referee: PlanReferee,
): "result" | "inputs" | undefined {
  const results = runs.filter(({ end }) => end?.state === "succeeded");
  const isSettled = staying.some(({ copies, journal }) => {
    const task = journal.get(id);
    return results.some((run) => copies.has(run)) || (task && taskState(task) === "failed");
  });
  if (isSettled || isCancelled || downloads.size > 0) return undefined;
  // A result that came too late is replaced by the next run, which needs the inputs.
  const isNewest = ({ number }: SimRun) => runs.every((run) => run.number <= number);
  const isOwn = (run: SimRun) => host.copies.has(run) || host.runs.includes(run);
  if (results.some((run) => isNewest(run) && isOwn(run) && !referee.isOutdated(run))) {
    return "result";
  }
  const isElsewhere = staying.some(({ inputs }) => inputs.has(id));
  return host.inputs.has(id) && !isElsewhere && !isSpoiled ? "inputs" : undefined;
}
