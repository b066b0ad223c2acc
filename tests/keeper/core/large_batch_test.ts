/** Tests that a scheduler limits the messages and offers of a large batch. */

import { deepEqual, equal, ok } from "node:assert/strict";
import type { JobId, PeerId } from "../../../lib/base/id.ts";
import { DAY_MS, instant, SECOND_MS } from "../../../lib/base/time.ts";
import { LAPTOP_ROLE } from "../../../lib/keeper/core/keeper_role.ts";
import { TaskScheduler } from "../../../lib/keeper/core/scheduler.ts";
import type { SchedulerEffect, SchedulerInput } from "../../../lib/keeper/core/scheduler_step.ts";
import { taskIdIn } from "../../../lib/protocol/job/task.ts";
import { jobIdSchema } from "../../../lib/protocol/name/name.ts";
import { INFO, keeper, run, task } from "./tasks.ts";

const A = keeper("a");
const B = keeper("b");
const IDS = Array.from({ length: 1_000 }, (_, at) => taskIdIn(INFO.id, at + 1));

/** One scheduler whose queries are answered at once. */
class Scene {
  readonly scheduler: TaskScheduler;
  readonly effects: SchedulerEffect[] = [];
  #now = 0;

  constructor(self: PeerId | undefined, workers = [A, B]) {
    this.scheduler = new TaskScheduler(self ? { name: "worker", self } : LAPTOP_ROLE);
    this.step({ type: "room", workers });
  }

  step(input: SchedulerInput): SchedulerEffect[] {
    if (input.type === "tick") this.#now += SECOND_MS;
    const effects = this.scheduler.step(input, instant(this.#now), DAY_MS + this.#now);
    this.effects.push(...effects);
    for (const effect of effects) {
      if (effect.type === "query") this.step({ ...effect, type: "synced", unknown: [] });
    }
    return effects;
  }

  add(id: JobId, after: JobId[] = []): void {
    const submitted = task({}, { id, count: IDS.length, after });
    this.step({ type: "task", task: submitted, hasInputs: true, isNew: true });
  }
}

Deno.test("a worker asks about a second's new tasks in one query, and misses none", () => {
  const scene = new Scene(A.peer_id);
  for (const [at, id] of IDS.entries()) {
    scene.add(id);
    if (at % 100 === 99) scene.step({ type: "tick" });
  }
  const queries = scene.effects.filter((effect) => effect.type === "query");
  ok(queries.length <= 12, `${queries.length} queries`);
  deepEqual(queries.flatMap(({ ids }) => ids), IDS);
});

Deno.test("a batch of inputs is one step, and a training is awaited until its last dependent closes", () => {
  const scene = new Scene(undefined);
  const training = jobIdSchema.parse("job-bbbbbbbbbbbb");
  for (const id of IDS) scene.add(id, [training]);
  const cancel = (ids: readonly JobId[]) =>
    scene.step({
      type: "batch",
      inputs: ids.map((id) => ({ type: "record_update", id, record: { request: "cancel" } })),
    });
  equal(cancel(IDS.slice(1)).filter(({ type }) => type === "save").length, IDS.length - 1);
  ok(scene.scheduler.isAwaited(training));
  cancel(IDS.slice(0, 1));
  ok(!scene.scheduler.isAwaited(training));
});

Deno.test("a batch flows through a keeper with space for three tasks, with one refusal for each", () => {
  const scene = new Scene(undefined, [A]);
  const worker = A.peer_id;
  const kept = new Set<JobId>();
  const finished = new Set<JobId>();
  let refusals = 0;
  let handled = 0;
  const hold = (
    id: JobId,
    version: number,
    has: "inputs" | "record",
    runs = [run(1, "succeeded")],
  ) => {
    const record = { holders: [{ worker, version, rank: 0, has }], runs };
    scene.step({ type: "record_update", id, record, from: worker });
  };
  const answerOffers = () => {
    for (let effect; (effect = scene.effects[handled]); handled++) {
      if (effect.type === "abort") {
        scene.step({ type: "finished", id: effect.id, outcome: "failed" });
      }
      if (effect.type !== "begin" || effect.operation.type !== "replicate") continue;
      const hasSpace = kept.size < 3;
      if (hasSpace) {
        kept.add(effect.operation.task);
        hold(effect.operation.task, 1, "inputs", []);
      } else refusals++;
      scene.step({ type: "finished", id: effect.id, outcome: hasSpace ? "done" : "refused" });
    }
  };
  for (const id of IDS) scene.add(id);
  answerOffers();
  deepEqual([kept.size, refusals], [3, 4]);
  ok(IDS.every((id) => scene.scheduler.isHeldBack(id)));

  for (const id of kept) {
    kept.delete(id);
    finished.add(id);
    hold(id, 2, "record");
    answerOffers();
    if (finished.size < IDS.length - 4) equal(kept.size, 3);
  }
  // The computer has queued the first refused task by itself.
  deepEqual(IDS.filter((id) => !finished.has(id)), [IDS[3]]);
  ok(refusals <= IDS.length, `${refusals} refusals`);
});
