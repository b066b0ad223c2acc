/** Two workers have a copy of a job, and hear at different times which of them is to keep it. */

import assert from "node:assert/strict";
import { RunGuard } from "../../../lib/job/failover/run_guard.ts";
import { HANDOVER_MS, Standby } from "../../../lib/job/failover/standby.ts";
import { MANDATE as mandate, SimMachine } from "./sim_machine.ts";

Deno.test("two keepers that each believe the other appointed do not both drop their copy", () => {
  const [host, before, after] = [new SimMachine(0), new SimMachine(1), new SimMachine(2)] as const;
  const run = { number: 1, tag: host.tag };
  for (const keeper of [before, after]) {
    const standby = new Standby({ self: keeper.id, mandate, memory: { run, is_done: false } });
    keeper.copy = { standby, epochs: 1 };
  }
  const decide = (keeper: SimMachine, appointed: SimMachine, now: number) => {
    const memory = { state: "running", run, keeper: appointed.id } as const;
    const guard = new RunGuard({ self: host.id, mandate, wantsKeeper: true, memory });
    host.runs[0] = { ref: run, machine: host, guard, epochs: 1, trainer: "training" };
    return keeper.copy?.standby.step([host.entry, before.entry, after.entry], now).type;
  };
  assert.equal(decide(before, before, 0), "copy");
  assert.equal(decide(after, before, 60_000), "wait");
  assert.equal(decide(before, after, 60_000), "wait");
  assert.equal(decide(after, after, 61_000), "copy");
  assert.equal(decide(before, after, 60_000 + HANDOVER_MS), "drop");
});
