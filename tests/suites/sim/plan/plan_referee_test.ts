/** Tests which failures the plan referee excuses. */

import { deepEqual } from "node:assert/strict";
import { DAY_MS, MINUTE_MS } from "../../../../lib/base/time.ts";
import { held, INFO, keeper, run, task } from "../../../keeper/core/tasks.ts";
import { Violation } from "../referee/violation.ts";
import { NetworkReferee } from "./network_referee.ts";
import { PlanReferee } from "./plan_referee.ts";
import { type Role, SimHost, type SimRun } from "./sim_host.ts";
import { SimRoom } from "./sim_room.ts";

const HIDDEN_BACKUP = { isWiped: true, isChanged: true, isBackupOff: true, isBackupUnknown: true };

/** Returns whether a laptop may fail a task of which a backup still has the inputs. */
function mayFail(facts: typeof HIDDEN_BACKUP): boolean {
  const room = new SimRoom(1);
  const referee = new PlanReferee(room);
  const today = { submitted_at_ms: room.wallMs };
  const add = (name: string, role: Role) => {
    const host = new SimHost(name, role, { machine: name }, room);
    room.hosts.push(host);
    host.boot();
    host.inputs.add(INFO.id);
    referee.saved(host, task({}, today));
    return host;
  };
  const first = add("w1", "worker");
  const backup = add("w2", "worker");
  const laptop = add("ann", "laptop");
  const known = facts.isBackupUnknown ? [first.entry] : [first.entry, backup.entry];
  referee.saved(laptop, task({ holders: held("inputs", ...known) }, today));
  first.state = "lost";
  if (facts.isWiped) room.hosts.push(first.reinstalled());
  if (facts.isChanged) laptop.spoiled.add(INFO.id);
  if (facts.isBackupOff) backup.state = "off";
  referee.saved(laptop, task({ failure: "An input has changed" }, today));
  return referee.mayFail(referee.of(INFO));
}

Deno.test("plans: a laptop may give up a task with a backup only if it could not find that backup", () => {
  const others = Object.keys(HIDDEN_BACKUP).map((fact) => ({ ...HIDDEN_BACKUP, [fact]: false }));
  deepEqual([HIDDEN_BACKUP, ...others].map(mayFail), [true, false, false, false, false]);
});

/** Returns whether a second run of a task is excused, in a room that has long been calm. */
function excusesSecondRun({ isEvicted, isOverlapping }: Record<string, boolean>): boolean {
  const room = new SimRoom(1);
  const referee = new NetworkReferee(room);
  const host = new SimHost("w1", "worker", { machine: "w1" }, room);
  const backup = new SimHost("w2", "worker", { machine: "w2" }, room);
  room.hosts.push(host);
  host.boot();
  const runs: SimRun[] = [];
  const start = (keeper: SimHost, askedAt: number) => {
    room.timeline.run(room.now + MINUTE_MS);
    const run = { info: INFO, number: 1, host, origins: [], isKept: true, end: undefined };
    runs.push(run);
    referee.started(run, { keeper, askedAt }, runs);
  };
  if (isEvicted) referee.evicted(host, INFO);
  start(host, 0);
  try {
    start(backup, isOverlapping ? 0 : room.now + 1);
    return true;
  } catch (error) {
    if (error instanceof Violation) return false;
    throw error;
  }
}

Deno.test("plans: an eviction excuses a second run only if two keepers were starting at once", () => {
  const cases = [{ isEvicted: true, isOverlapping: true }, { isEvicted: true }, {
    isOverlapping: true,
  }];
  deepEqual(cases.map(excusesSecondRun), [true, false, false]);
});

Deno.test("plans: a denied run renews the deadline only if its own worker denies it", () => {
  const days = [run(1).worker, keeper("pool").peer_id].map((worker) => {
    const room = new SimRoom(1);
    const referee = new PlanReferee(room);
    const { info } = referee.of({ ...INFO, submitted_at_ms: room.wallMs - 30 * DAY_MS });
    referee.missed(info.id, run(1), worker);
    return (referee.deadlineMs(info) - info.submitted_at_ms) / DAY_MS;
  });
  deepEqual(days, [90, 60]);
});
