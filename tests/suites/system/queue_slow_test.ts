/** Tests queued jobs: their position and turn, an admin failure, and leaving the queue. */

import assert from "node:assert/strict";
import { join } from "node:path";
import { z } from "zod";
import type { Program } from "../../../lib/demo/lab/program.ts";
import { parentJobId } from "../../../lib/protocol/job/task.ts";
import { decodeJson } from "../../../lib/protocol/decoding/decode.ts";
import { waitingSchema } from "../../../lib/protocol/worker/queue_message.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { trackerScene } from "./harness/slow_tracker.ts";
import { holdTrainings, slowTrainer, slowTraining } from "./harness/slow_trainer.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";
import { trained } from "./harness/training_outcome.ts";

const jobsSchema = z.object({
  jobs: z.array(
    z.object({ job_id: z.string(), standing: z.string(), position: z.int().nullable() }),
  ),
});
const outcomeSchema = z.discriminatedUnion("ok", [
  z.object({ ok: z.literal(true), job: z.object({ id: z.string(), standing: z.string() }) }),
  z.object({ ok: z.literal(false), job_id: z.string(), error: z.string() }),
]);
const queueSchema = z.object({ waiting: z.array(waitingSchema).optional() });
const whySchema = z.object({
  standing: z.string(),
  position: z.int().nullable(),
  workers: z.array(z.object({ worker: z.string(), kind: z.string() })),
});

/** Starts a training of `tenths` tenths of a second, with its results in the folder `name`. */
async function trainAs(
  stage: Stage,
  file: string,
  name: string,
  tenths: number,
): Promise<Program> {
  const output = join(stage.folder, name);
  const args = await slowTraining(stage, tenths, name);
  return stage.lab.start(["train", file, "--json", "--output", output, ...args]);
}

/** Waits until `client` reports the queue position `position`. Returns its job ID. */
async function waitsAt(client: Program, position: number): Promise<string> {
  const line = await client.line(
    (one) => one["event"] === "waiting" && one["position"] === position,
    `that it waits at position ${position}`,
    HANG_MS,
  );
  return String(line["job_id"]);
}

/** Starts one worker with a long training, and queues a second training as `jobId`. */
async function oneBehindAnother(stage: Stage) {
  await stage.worker("gpu", await slowTrainer(stage));
  const file = await stage.package();
  const first = await trainAs(stage, file, "first", 1_000);
  await first.line(({ event }) => event === "started", "that the first training started", HANG_MS);
  const second = await trainAs(stage, file, "second", 1);
  return { file, first, second, jobId: await waitsAt(second, 1) };
}

async function ask<T>(
  { lab }: Stage,
  args: readonly string[],
  schema: z.ZodType<T>,
): Promise<T> {
  const { stdout } = await endsWith(lab.start([...args, "--json"]), 0);
  const decoded = decodeJson(stdout, schema);
  assert.ok(decoded.ok, stdout);
  return decoded.value;
}

Deno.test("e2e: a queued job shows its position, and runs although the admin is killed", () =>
  onStage("auto", async (stage) => {
    const [admin, worker] = await stage.workers([
      { name: "gpu-a" },
      { name: "gpu-b", trainer: await slowTrainer(stage) },
      { name: "gpu-c" },
    ]);
    assert.ok(admin !== undefined && worker !== undefined);
    const file = await stage.package();
    const letEnd = await holdTrainings(stage);
    const first = await trainAs(stage, file, "first", 5);
    await first.line(
      ({ event }) => event === "started",
      "that the first training started",
      HANG_MS,
    );
    const second = await trainAs(stage, file, "second", 5);
    const jobId = await waitsAt(second, 1);
    const third = await trainAs(stage, file, "third", 5);
    await waitsAt(third, 2);

    const { jobs } = await ask(stage, ["jobs"], jobsSchema);
    assert.deepEqual(
      jobs.map(({ standing, position }) => [standing, position]),
      [["running", null], ["waiting", 1], ["waiting", 2]],
    );
    const why = await ask(stage, ["why", jobId], whySchema);
    assert.deepEqual([why.standing, why.position], ["waiting", 1]);
    const kinds = Object.fromEntries(why.workers.map(({ worker, kind }) => [worker, kind]));
    assert.deepEqual([kinds[admin.peerId], kinds[worker.peerId]], ["unfit", "busy"]);

    admin.program.signal("SIGKILL");
    await letEnd();
    const result = trained(await endsWith(second, 0, HANG_MS));
    assert.equal(result.worker, worker.peerId);
    // The third job was queued later, so it runs later.
    assert.equal(trained(await endsWith(third, 0, HANG_MS)).worker, worker.peerId);
    assert.ok(!third.lines.some((line) => line["turn_at"] !== null && line["position"] === 2));
    await endsWith(first, 0, HANG_MS);
    await eventually(
      "a queue without anybody",
      async () =>
        (await ask(stage, ["jobs"], jobsSchema)).jobs.every(({ standing }) => standing === "done")
          ? true
          : undefined,
      HANG_MS,
    );
  }));

Deno.test("e2e: Ctrl-C removes a queued job with a message, and the next job moves up", () =>
  onStage("auto", async (stage) => {
    const { file, first, second } = await oneBehindAnother(stage);
    const third = await trainAs(stage, file, "third", 1);
    await waitsAt(third, 2);
    second.signal("SIGINT");
    const { stderr } = await endsWith(second, 130, HANG_MS);
    assert.match(stderr, /removed from the queue\. .* --detach/);
    const thirdId = await waitsAt(third, 1);
    await assert.rejects(Deno.stat(join(stage.folder, "second")), Deno.errors.NotFound);
    third.signal("SIGKILL");
    await third.exited(HANG_MS);
    // The worker keeps the job, and runs it without its client.
    const firstId = String(first.lines.find(({ event }) => event === "started")?.["job_id"]);
    await endsWith(stage.lab.start(["cancel", firstId]), 0, HANG_MS);
    await endsWith(stage.lab.start(["follow", thirdId]), 0, HANG_MS);
    await Deno.stat(join(stage.folder, "third", "best.ckpt"));
  }));

Deno.test("e2e: cancel from another terminal ends train commands, and continues after a failure", () =>
  onStage("auto", async (stage) => {
    const { file, first, second, jobId } = await oneBehindAnother(stage);
    // The unknown name leaves the job in the queue.
    await endsWith(stage.lab.start(["cancel", jobId, "no-such-run"]), 2, HANG_MS);
    const { stdout } = await endsWith(stage.lab.start(["cancel", jobId]), 0, HANG_MS);
    assert.match(stdout, new RegExp(`^Cancelled: ${jobId} was removed from the queue by gpu\n`));
    const { stderr } = await endsWith(second, 1, HANG_MS);
    assert.match(stderr, /The queued job was cancelled/);
    const { jobs } = await ask(stage, ["jobs"], jobsSchema);
    assert.deepEqual(jobs.map(({ standing }) => standing), ["running", "cancelled"]);

    const unknownId = "job-aaaaaaaaaaaa";
    const third = await trainAs(stage, file, "third", 1_000);
    const thirdId = await waitsAt(third, 1);
    const firstId = String(jobs[0]?.job_id);
    const names = [unknownId, jobId, firstId, thirdId.slice(4, 12), firstId.slice(0, 12)];
    const cancel = stage.lab.start(["cancel", ...names, "--json"]);
    await endsWith(cancel, 6, HANG_MS);
    const outcomes = cancel.lines.map((line) => outcomeSchema.parse(line))
      .map((line) => line.ok ? [line.job.id, line.job.standing] : [line.job_id, line.error]);
    assert.deepEqual(
      outcomes.toSorted(),
      [[unknownId, "job_refused"], [jobId, "cancelled"], [firstId, "cancelled"], [
        thirdId,
        "cancelled",
      ]].toSorted(),
    );
    await endsWith(first, 1, HANG_MS);
    await endsWith(third, 1, HANG_MS);
  }));

Deno.test("e2e: cancelling a job removes the request that its killed command has left in the queue", () =>
  onStage("auto", async (stage) => {
    const scene = await trackerScene(stage, ["a.mp4", "huge.mp4"], 6_000);
    // No worker keeps this video, so the command queues it itself.
    await Deno.writeFile(scene.videos[1] ?? "", new Uint8Array(2_000_000));
    await stage.worker("gpu", [...scene.trainer, "--inputs-max", "1MB"]);
    const track = stage.lab.start(["track", ...scene.videos, "--model", scene.model]);
    const requests = async () => (await ask(stage, ["discover"], queueSchema)).waiting ?? [];
    const second = (isPresent: boolean) =>
      eventually("the second video's request", async () => {
        const all = await requests();
        return all.find((one) => one.job_id.endsWith("t2") && one.is_present === isPresent);
      }, HANG_MS);
    await second(true);
    track.signal("SIGKILL");
    const { job_id } = await second(false);

    await endsWith(stage.lab.start(["cancel", parentJobId(job_id)]), 0, HANG_MS);
    assert.deepEqual(await requests(), []);
  }));
