/** Tests what the client and the room see when a worker fails, is stopped or is killed. */

import assert from "node:assert/strict";
import { join } from "node:path";
import type { LabWorker } from "../../../lib/demo/lab/lab.ts";
import type { Line, Program } from "../../../lib/demo/lab/program.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { holdTrainings, slowTrainer, slowTraining } from "./harness/slow_trainer.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";
import { endTrainers, supervisedRuns } from "./harness/supervised_run.ts";
import { discover, failed, trained } from "./harness/training_outcome.ts";

/** A client must give up within this time after its worker dies. */
const PATIENCE_MS = 15_000;

/** Starts a worker and a long training, and waits for the first epoch. */
async function inTraining(stage: Stage): Promise<{ worker: LabWorker; client: Program }> {
  const worker = await stage.worker("gpu", await slowTrainer(stage));
  const patience = ["--reattach", "2"];
  const training = [...await slowTraining(stage, 1_000), ...patience];
  const client = stage.train(await stage.package(), training);
  await client.line(({ event }) => event === "epoch", "its first epoch", HANG_MS);
  return { worker, client };
}

/** Asserts that there is neither a results folder nor a partial one. */
function assertNoResults(stage: Stage): void {
  const names = [...Deno.readDirSync(stage.folder)].map(({ name }) => name);
  assert.deepEqual(names.filter((name) => name.includes("results")), []);
}

Deno.test("e2e: a worker that is killed during a job is reported as lost", () =>
  onStage("auto", async (stage) => {
    const { worker, client } = await inTraining(stage);
    worker.program.signal("SIGKILL");
    const { error, message } = failed(await endsWith(client, 7, PATIENCE_MS));
    assert.equal(error, "worker_lost");
    assert.ok(message.includes(worker.peerId));
    assertNoResults(stage);
    await endTrainers(stage);
  }));

Deno.test("e2e: a worker that is stopped during a job tells its client, and exits cleanly", () =>
  onStage("auto", async (stage) => {
    const { worker, client } = await inTraining(stage);
    worker.program.signal("SIGTERM");
    const { error, message } = failed(await endsWith(client, 1, PATIENCE_MS));
    assert.equal(error, "job_failed");
    assert.match(message, /was lost: The worker was stopped/);
    await endsWith(worker.program, 0);
    assertNoResults(stage);
  }));

Deno.test("e2e: a failed trainer is reported with its last output, and the worker takes the next job", () =>
  onStage("auto", async (stage) => {
    await stage.worker("gpu", await slowTrainer(stage));
    const file = await stage.package();
    const client = stage.train(file, await slowTraining(stage, 5, "fail"));
    const { message } = failed(await endsWith(client, 1));
    assert.match(message, /out of memory at batch size 4. Try --batch-size 2.*code 3.*CUDA out of/);
    assertNoResults(stage);

    const next = stage.train(file, await slowTraining(stage, 5));
    const job = trained(await endsWith(next, 0));
    assert.deepEqual([job.epochs, job.first_loss, job.last_loss], [5, 0.9, 0.896]);
    const weights = await Deno.readTextFile(join(stage.results, "best.ckpt"));
    assert.equal(weights, "weights\n");
  }));

Deno.test("e2e: an idle worker that is stopped leaves the room at once", () =>
  onStage("auto", async (stage) => {
    const [first, second] = await stage.workers([{ name: "gpu-a" }, { name: "gpu-b" }]);
    assert.ok(first !== undefined && second !== undefined);
    second.program.signal("SIGTERM");
    await endsWith(second.program, 0);
    const { workers } = await eventually(
      "a room of one worker",
      async () => {
        const found = await discover(stage);
        return found.total_count === 1 ? found : undefined;
      },
      10_000,
    );
    const gone = workers.filter(({ status }) => status === "left");
    assert.ok(gone.every(({ peer_id }) => peer_id === second.peerId));
  }));

Deno.test("e2e: two workers of one name on one machine: the second is refused", () =>
  onStage("auto", async (stage) => {
    const { peerId } = await stage.worker("gpu");
    const twin = stage.lab.start(["worker", "--runner", "demo", "--name", "gpu", "--json"]);
    const status = await twin.exited(HANG_MS);
    assert.equal(status.code, 2);
    assert.match(
      twin.text.stderr,
      /name is already running on this computer .* a different --name/,
    );
    const { workers } = await discover(stage);
    assert.deepEqual(workers.map(({ peer_id, alive }) => [peer_id, alive]), [[peerId, true]]);
  }));

Deno.test("e2e: a stopped worker finishes its job first, and takes no other", () =>
  onStage("auto", async (stage) => {
    const drain = [...await slowTrainer(stage), "--drain-timeout", "600"];
    const worker = await stage.worker("gpu", drain);
    const file = await stage.package();
    const letEnd = await holdTrainings(stage);
    const client = stage.train(file, await slowTraining(stage, 6));
    await client.line(({ event }) => event === "epoch", "its first epoch", HANG_MS);
    worker.program.signal("SIGTERM");
    await eventually(
      "a worker that drains",
      async () => (await discover(stage)).workers.find(({ status }) => status === "draining"),
      HANG_MS,
    );
    await letEnd();
    assert.equal(trained(await endsWith(client, 0)).epochs, 6);
    await endsWith(worker.program, 0, HANG_MS);
  }));

Deno.test("e2e: a worker drained for maintenance finishes its job, takes no other, and returns on --end", () =>
  onStage("auto", async (stage) => {
    const worker = await stage.worker("gpu", await slowTrainer(stage));
    const letEnd = await holdTrainings(stage);
    const client = stage.train(await stage.package(), await slowTraining(stage, 6));
    await client.line(({ event }) => event === "epoch", "its first epoch", HANG_MS);
    const drain = (...more: string[]) => stage.lab.start(["drain", "--name", "gpu", ...more]);
    const reads = async (wanted: string) => {
      const isSo = ({ status }: { status: string }) => status === wanted;
      await eventually(
        `a worker that reads ${wanted}`,
        async () => (await discover(stage)).workers.find(isSo),
        HANG_MS,
      );
    };
    await endsWith(drain("--reason", "A new driver"), 0);
    await reads("draining");
    await letEnd();
    assert.equal(trained(await endsWith(client, 0)).epochs, 6);
    await reads("maintenance");
    await endsWith(drain("--end"), 0);
    await reads("available");
    worker.program.signal("SIGTERM");
    await endsWith(worker.program, 0);
  }));

Deno.test("e2e: a job that outlasts the drain timeout is ended, and its client is told", () =>
  onStage("auto", async (stage) => {
    const drain = [...await slowTrainer(stage), "--drain-timeout", "1"];
    const worker = await stage.worker("gpu", drain);
    const client = stage.train(await stage.package(), await slowTraining(stage, 1_000));
    await client.line(({ event }) => event === "epoch", "its first epoch", HANG_MS);
    worker.program.signal("SIGTERM");
    const { message } = failed(await endsWith(client, 1, PATIENCE_MS));
    assert.match(message, /was lost: The worker was stopped/);
    await endsWith(worker.program, 0);
  }));

Deno.test("e2e: a second SIGTERM makes a draining worker end its job and tell the client", () =>
  onStage("auto", async (stage) => {
    const drain = [...await slowTrainer(stage), "--drain-timeout", "600"];
    const worker = await stage.worker("gpu", drain);
    const client = stage.train(await stage.package(), await slowTraining(stage, 1_000));
    await client.line(({ event }) => event === "epoch", "its first epoch", HANG_MS);
    worker.program.signal("SIGTERM");
    await eventually(
      "a worker that drains",
      async () => (await discover(stage)).workers.find(({ status }) => status === "draining"),
      HANG_MS,
    );
    const isWaiting = ({ event }: Line) => event === "shutdown_waiting";
    const waiting = await worker.program.line(isWaiting, "what it waits for", HANG_MS);
    assert.match(String(waiting["message"]), /^Waiting for job-\w+ to finish, for up to .*Ctrl-C/);
    // Repeated, because a signal that follows the first too closely is taken for its duplicate.
    const repeat = setInterval(() => worker.program.signal("SIGTERM"), 100);
    await worker.program.line(({ event }) => event === "stop_forced", "its reaction", HANG_MS)
      .finally(() => clearInterval(repeat));
    const { message } = failed(await endsWith(client, 1, PATIENCE_MS));
    assert.match(message, /was lost: The worker was stopped/);
    await endsWith(worker.program, 0);
    assert.deepEqual(await supervisedRuns(stage), []);
  }));
