/** Records what the keepers do with one task, from its submission to its download. */

import { deepEqual, ok } from "node:assert/strict";
import type { Instant } from "../../../../lib/base/time.ts";
import { TaskScheduler } from "../../../../lib/keeper/core/scheduler.ts";
import type {
  SchedulerEffect,
  SchedulerInput,
} from "../../../../lib/keeper/core/scheduler_step.ts";
import { type Task, taskState } from "../../../../lib/keeper/core/task_record.ts";
import { workerName } from "../../../../lib/protocol/name/peer_name.ts";
import { INFO } from "../../../keeper/core/tasks.ts";
import { checkTranscript } from "../story/transcript.ts";
import { PLAN_CODE } from "./plan_code.ts";
import { ScriptedStage } from "./scripted_stage.ts";

function inputText(input: SchedulerInput): string {
  const from = "from" in input ? input.from : "worker" in input ? input.worker : undefined;
  const operation = input.type === "starting" || input.type === "finished" ? ` #${input.id}` : "";
  return `${from ? `${workerName(from)} → ` : ""}${input.type}${operation}`;
}

function recordText(task: Task): string {
  const { holders, runs, offered_to = [], is_acknowledged } = task.record;
  const unconfirmed = offered_to.filter((to) => !holders.some(({ worker }) => worker === to));
  return [
    taskState(task),
    ...holders.map(({ worker, has }) => `${workerName(worker)} has ${has}`),
    ...unconfirmed.map((worker) => `offered to ${workerName(worker)}`),
    ...runs.flatMap(({ number, worker, copies, is_fetched }) => [
      `run ${number} on ${workerName(worker)}`,
      ...copies.map((copy) => `result on ${workerName(copy)}`),
      is_fetched && "downloaded",
    ]),
    is_acknowledged && "acknowledged",
  ].filter(Boolean).join(", ");
}

function effectText(effect: SchedulerEffect): string {
  switch (effect.type) {
    case "save":
      return `save: ${recordText(effect.task)}`;
    case "tell":
    case "query":
      return `${effect.type} ${workerName(effect.worker)}`;
    case "release":
      return "release";
    case "abort":
      return `abort #${effect.id}`;
    case "begin": {
      const { operation, id } = effect;
      return `begin #${id}: ${operation.type}${
        "to" in operation ? ` to ${workerName(operation.to)}` : ""
      }`;
    }
  }
}

Deno.test("transcript: a task outlives its first keeper while its laptop is off", () => {
  const lines = ["# Each entry is one step of a scheduler: its input, and below that its effects."];
  class RecordingScheduler extends TaskScheduler {
    override step(input: SchedulerInput, now: Instant, wallMs: number): SchedulerEffect[] {
      const effects = super.step(input, now, wallMs);
      const [host] = stage.keepers.entries().find(([, one]) => one.scheduler === this) ?? [];
      if (effects.length > 0) lines.push(`${host?.name}: ${inputText(input)}`);
      lines.push(...effects.map((effect) => `    ${effectText(effect)}`));
      return effects;
    }
  }
  const stage = new ScriptedStage({ ...PLAN_CODE, TaskScheduler: RecordingScheduler });
  const workers = ["w1", "w2"].map((name) => stage.add(name, "worker"));
  const laptop = stage.add("ann", "laptop");
  for (const worker of workers) stage.start(worker);
  const submitter = stage.start(laptop);
  stage.room.takesRuns = false;
  stage.wait(5);

  lines.push("", "# No GPU is free. The laptop hands the task to a worker, which finds a backup.");
  const owner = { client_id: laptop.id, pass: { name: "ann", key: "", made_at: 0 } };
  submitter.submit({ ...INFO, owner, submitted_at_ms: stage.room.wallMs });
  stage.wait(20);

  lines.push(
    "",
    "# The laptop and the first keeper go off. After the grace period, the backup leads.",
  );
  const [leader] = submitter.scheduler.get(INFO.id)?.record.holders ?? [];
  const first = workers.find(({ id }) => id === leader?.worker);
  ok(first);
  for (const host of [laptop, first]) stage.crash(host);
  stage.room.takesRuns = true;
  stage.wait(300);

  lines.push(
    "",
    "# The first keeper returns. It asks before it acts, and so only copies the result.",
  );
  stage.start(first);
  stage.wait(30);

  lines.push(
    "",
    "# The laptop returns and downloads the result, which closes the task everywhere.",
  );
  const returned = stage.start(laptop);
  stage.wait(10);
  returned.download(() => true);
  stage.wait(30);

  deepEqual([...stage.keepers.values()].map(({ scheduler }) => scheduler.isIdle), [
    true,
    true,
    true,
  ]);
  checkTranscript("keeper_failover", { text: `${lines.join("\n")}\n` });
});
