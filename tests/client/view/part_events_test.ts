/**
 * Tests that a split job's events are reported in the order in which one worker would send them.
 */

import assert from "node:assert/strict";
import { PartEvents } from "../../../lib/client/view/part_events.ts";
import { taskIdIn } from "../../../lib/protocol/job/task.ts";
import { INFO } from "../../keeper/core/tasks.ts";
import { idOf } from "../../pool/core/members.ts";

Deno.test("parts that run at once are reported one after the other, under the job's ID", () => {
  const one = taskIdIn(INFO.id, 1);
  const two = taskIdIn(INFO.id, 2);
  const told: string[] = [];
  const stage = { code: "prediction" } as const;
  const parts = [{ id: one, title: { text: "first", stage } }, {
    id: two,
    title: { text: "second", stage },
  }];
  const events = new PartEvents(INFO.id, parts, (event) => {
    if (event.type === "output") told.push(event.text);
    else if (event.type === "trained") told.push(`trained ${event.durationMs}`);
    else told.push("jobId" in event ? `${event.type} ${event.jobId}` : event.type);
  }, () => true);
  for (const [id, durationMs] of [[two, 9], [one, 5]] as const) {
    events.watch(id, { type: "started", jobId: id, epochsMax: 1 });
    if (id === two) events.watch(id, { type: "stalled", worker: idOf("b") });
    events.watch(id, { type: "output", stream: "stdout", text: `line of ${id}` });
    events.watch(id, { type: "trained", durationMs });
    events.watch(id, { type: "saved", folder: id, files: [] });
    events.end(id);
  }
  events.finish({ folder: "models", files: [] });
  assert.deepEqual(told, [
    `started ${INFO.id}`,
    ...["first", `line of ${one}`, "second", `line of ${two}`],
    ...["trained 9", "saved"],
  ]);
});

Deno.test("a split job is reported as handed over only once all of its parts are stored", () => {
  const shard = taskIdIn(INFO.id, 1);
  const told: unknown[] = [];
  let isStored = false;
  const events = new PartEvents(INFO.id, [], (event) => told.push(event), () => isStored);
  events.report({ type: "handed_over", jobId: shard, keeper: idOf("a") });
  events.reportHandOver();
  assert.deepEqual(told, []);
  isStored = true;
  events.reportHandOver();
  events.reportHandOver();
  assert.deepEqual(told, [{ type: "handed_over", jobId: INFO.id, keeper: idOf("a") }]);
});
