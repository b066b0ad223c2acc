/** Tests the ways in which a training loses its worker, with real processes. */

import assert from "node:assert/strict";
import { join } from "node:path";
import { stdout } from "node:process";
import { PROVENANCE_NAME } from "../../../lib/sleap/runner/result_files.ts";
import { readProvenance } from "../../../lib/results/provenance.ts";
import { JobCopy } from "../../../lib/keeper/job_copy.ts";
import { TrainingLogParser } from "../../../lib/sleap/runner/training_log.ts";
import { lacks } from "../../requirements.ts";
import { IS_FULL } from "../../support/test_size.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import {
  cameHome,
  caughtUp,
  copied,
  copyFolder,
  inHeldTraining,
  inTraining,
  killMachine,
  onLaptop,
  pathExists,
  released,
  runFolder,
  said,
  secondRunFolder,
} from "./harness/failover_scene.ts";
import { configFor } from "./harness/models.ts";
import { holdTrainings, slowTrainer, slowTraining } from "./harness/slow_trainer.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";
import { assertWhole, discover, failed, trained } from "./harness/training_outcome.ts";

const SLEAP_NN = Deno.env.get("SLEAP_NN");

function proof(name: string, play: (stage: Stage) => Promise<unknown>, ignore = false): void {
  Deno.test(name, { ignore }, () =>
    onStage("auto", async (stage) => {
      try {
        stdout.write(`${JSON.stringify(await play(stage))}\n`);
      } catch (error) {
        for (const { name, program } of stage.lab.workers) {
          stdout.write(`${name}:\n${program.text.stderr}`);
        }
        throw error;
      }
    }));
}

async function startWorker(stage: Stage, name: string) {
  const trainer = [...await slowTrainer(stage), "--untried"];
  const [worker] = await stage.lab.addWorkers([{ name, gpuMemoryMb: 1_000, trainer }]);
  assert.ok(worker !== undefined);
  return worker;
}

/** Occupies worker `b` with another person's job for as long as trainings are held. */
async function occupy(stage: Stage): Promise<void> {
  const args = [...await slowTraining(stage, 1), "--worker", "b", "--output", "other", "--json"];
  await said(stage.lab.start(["train", join(stage.folder, "animal.pkg.slp"), ...args]), "started");
}

proof(
  "preempted: the keeper queues the job again, and `train` keeps following it",
  async (stage) => {
    const { first, second, train, jobId, letEnd } = await inHeldTraining(stage);
    await occupy(stage);
    await caughtUp(copyFolder(stage, jobId, second));
    first.program.signal("SIGTERM");
    await endsWith(first.program, 0, HANG_MS);
    await said(second.program, "job_restarting");
    await eventually(
      "the next run in the queue",
      async () => (await discover(stage)).waiting,
      HANG_MS,
    );
    const why = await endsWith(onLaptop(stage, "why", jobId), 0, HANG_MS);
    assert.match(why.stdout, /run2[a-z]+","standing":"wait/);
    await letEnd();
    const { resumed } = await cameHome(train);
    assert.deepEqual(resumed, { run: 2, epochs: 10, epochs_lost: 2, is_exact: true });
    const epochs = train.lines.flatMap(({ event, epoch }) => event === "epoch" ? [epoch] : []);
    assert.deepEqual(epochs.slice(9), [9, 10, 11, 10, 11]);
    return resumed;
  },
);

proof("alone: the laptop keeps the checkpoints, and restarts the job later", async (stage) => {
  const { first, second, train, jobId, letEnd } = await inHeldTraining(stage);
  await second.program.end();
  await caughtUp(copyFolder(stage, jobId));
  killMachine(stage, first);
  await endsWith(train, 7, HANG_MS);
  await letEnd();
  const next = await startWorker(stage, "c");
  const { resumed, worker } = await cameHome(onLaptop(stage, "follow", jobId));
  assert.deepEqual([worker, resumed.epochs, resumed.epochs_lost], [next.peerId, 10, 2]);
  return resumed;
});

// The simulators lose and freeze workers in these ways too.
if (IS_FULL) {
  proof("twice: the keeper takes the job and dies too", async (stage) => {
    const { first, second, train, jobId, letEnd } = await inHeldTraining(stage);
    train.signal("SIGINT");
    await copied(copyFolder(stage, jobId, second), 10);
    const third = await startWorker(stage, "c");
    killMachine(stage, first);
    await pathExists(join(await secondRunFolder(stage, second, jobId), "events.jsonl"), true);
    await copied(copyFolder(stage, jobId, third), 10);
    const journal = join(copyFolder(stage, jobId, third), "..", "..", "tasks", `${jobId}.jsonl`);
    const knowsRun = async () =>
      (await Deno.readTextFile(journal)).includes(`"number":2`) || undefined;
    await pathExists(journal, true);
    await eventually("a second keeper that knows of run 2", knowsRun, HANG_MS);
    killMachine(stage, second);
    await letEnd();
    const { resumed, worker } = await cameHome(onLaptop(stage, "follow", jobId));
    assert.deepEqual([worker, resumed.run, resumed.epochs], [third.peerId, 3, 10]);
    return resumed;
  });

  proof(
    "majority lost: two of three machines die at once, and the keeper continues alone",
    async (stage) => {
      const { first, second, train, jobId, letEnd } = await inHeldTraining(stage);
      await copied(copyFolder(stage, jobId, second), 10);
      const third = await startWorker(stage, "c");
      await stage.lab.meshed([first, second, third], HANG_MS);
      for (const worker of [first, third]) killMachine(stage, worker);
      await letEnd();
      return (await cameHome(train)).resumed;
    },
  );
}

proof(
  "finished: the worker leaves with the results, and `follow` gets the keeper's copy",
  async (stage) => {
    const { first, second, train, jobId, letEnd } = await inHeldTraining(stage);
    await train.end();
    const copy = copyFolder(stage, jobId, second);
    await copied(copy, 10);
    await letEnd();
    const isDone = async () => (await JobCopy.load(copy))?.info.is_released;
    await eventually("a keeper that has the results", isDone, HANG_MS);
    await first.program.end();
    const job = trained(await endsWith(onLaptop(stage, "follow", jobId), 0, HANG_MS));
    assert.deepEqual([job.id, job.worker, job.epochs], [jobId, second.peerId, 12]);
    await assertWhole(stage, job);
    const record = await readProvenance(join(stage.results, PROVENANCE_NAME));
    assert.equal(record?.worker.id, first.peerId);
    return job.id;
  },
);

proof(
  "upload: a job moves if its worker is preempted before it starts",
  async (stage) => {
    const [first, second] = await stage.workers([{ name: "a" }, { name: "b" }]);
    const file = await stage.package();
    await Deno.truncate(file, 200e6);
    const train = onLaptop(
      stage,
      "train",
      file,
      "--runner",
      "demo",
      "--epochs",
      "1",
      "--reattach",
      "1",
    );
    await said(train, "uploaded");
    first?.program.signal("SIGTERM");
    const { id, worker } = trained(await endsWith(train, 0, HANG_MS));
    assert.equal(worker, second?.peerId);
    return { id, worker };
  },
);

proof(
  "returned: the old worker comes back with results, and only one result counts",
  async (stage) => {
    const { first, second, train, jobId, letEnd } = await inHeldTraining(stage);
    train.signal("SIGINT");
    await copied(copyFolder(stage, jobId, second), 10);
    // The worker's trainer survives and finishes.
    first.program.signal("SIGKILL");
    await pathExists(join(await secondRunFolder(stage, second, jobId), "events.jsonl"), true);
    await letEnd();
    const back = await startWorker(stage, "a");
    await pathExists(join(runFolder(stage, back, jobId), "verdict.json"), true);
    await pathExists(join(await secondRunFolder(stage, second, jobId), "verdict.json"), true);
    const job = trained(await endsWith(onLaptop(stage, "follow", jobId), 0, HANG_MS));
    assert.equal(job.worker, second.peerId);
    await assertWhole(stage, job);
    for (const keeper of [back, second]) await released(copyFolder(stage, jobId, keeper));
    const again = await endsWith(
      onLaptop(stage, "results", jobId, "--output", "again"),
      0,
      HANG_MS,
    );
    assert.match(again.stdout, new RegExp(`"id":"${job.id}"`));
    return job.id;
  },
);

// The simulators lose and freeze workers in these ways too.
if (IS_FULL) {
  proof("frozen: the old worker wakes up, and ends its trainer", async (stage) => {
    const { first, second, train, jobId, letEnd } = await inHeldTraining(stage);
    await copied(copyFolder(stage, jobId, second), 10);
    first.program.signal("SIGSTOP");
    await pathExists(join(await secondRunFolder(stage, second, jobId), "events.jsonl"), true);
    first.program.signal("SIGCONT");
    await pathExists(join(runFolder(stage, first, jobId), "verdict.json"), true);
    await letEnd();
    const { resumed, worker } = await cameHome(train);
    assert.equal(worker, second.peerId);
    return resumed;
  });
}

proof("cancelled between two runs: the job is not restarted", async (stage) => {
  const { first, second, train, jobId } = await inHeldTraining(stage);
  await occupy(stage);
  await copied(copyFolder(stage, jobId, second), 10);
  killMachine(stage, first);
  await said(train, "moving");
  await endsWith(onLaptop(stage, "cancel", jobId), 0, HANG_MS);
  await train.exited(HANG_MS);
  assert.equal(failed(train.text).error, "job_cancelled");
  await pathExists(join(copyFolder(stage, jobId, second), "inputs"), false);
  assert.equal((await discover(stage)).waiting, undefined);
  return failed(train.text);
});

proof("unconfirmed: a worker that never had the job does not confirm `cancel`", async (stage) => {
  const first = await startWorker(stage, "a");
  await holdTrainings(stage);
  const train = onLaptop(stage, "train", await stage.package(), ...await slowTraining(stage, 1));
  const jobId = String((await said(train, "started"))["job_id"]);
  train.signal("SIGKILL");
  await train.status;
  killMachine(stage, first);
  // The worker was lost before it could say that it keeps the job.
  const journal = join(stage.folder, "laptop", "jobs", "tasks", `${jobId}.jsonl`);
  const text = await Deno.readTextFile(journal);
  await Deno.writeTextFile(journal, text.replaceAll(/"holders":\[.*?\]/g, '"holders":[]'));
  await startWorker(stage, "b");
  const { stderr } = await endsWith(onLaptop(stage, "cancel", jobId), 7, HANG_MS);
  assert.match(stderr, /cancelled on this computer, but no worker that keeps it is responding/);
  // A second attempt must not claim that the cancellation has reached a worker.
  await endsWith(onLaptop(stage, "cancel", jobId), 7, HANG_MS);
  return jobId;
});

/**
 * Starts a training, detaches, and kills its machine once `epochs` are replicated. Returns the
 * results.
 */
async function moved(stage: Stage, trainer: string[], args: string[], epochs: number) {
  const { first, second, train, jobId } = await inTraining(stage, trainer, args, {
    gpuMemoryMb: 0,
  });
  train.signal("SIGINT");
  await copied(copyFolder(stage, jobId, second), epochs);
  killMachine(stage, first);
  await said(second.program, "job_restarting");
  return await cameHome(onLaptop(stage, "follow", jobId));
}

async function assertEachEpochOnce(log: string, length: number): Promise<void> {
  const epochs = new TrainingLogParser().push(await Deno.readTextFile(log))
    .flatMap((entry) => entry.kind === "row" && entry.row.isOver ? [entry.row.epoch] : []);
  assert.deepEqual(epochs, [...Array(length).keys()]);
}

// The trial under systemd resumes the demo trainer too.
if (IS_FULL) {
  proof("demo: the demo trainer resumes", async (stage) => {
    const args = [await stage.package(200), "--runner", "demo", "--epochs", "500"];
    const { resumed } = await moved(stage, ["--runner", "demo"], args, 1);
    await assertEachEpochOnce(join(stage.results, "training_log.csv"), 500);
    return resumed;
  });
}

proof("sleap-nn: a top-down pair resumes in its second model", async (stage) => {
  const args = [await stage.package(12)];
  for (const [head, epochs] of [["centroid", 2], ["centered_instance", 12]] as const) {
    const config = join(stage.folder, `${head}.yaml`);
    const patient = "  early_stopping: { stop_training_on_plateau: false }\n";
    await Deno.writeTextFile(config, configFor(head, { epochs, steps: 10 }) + patient);
    args.push("--config", config);
  }
  const trainer = ["--runner", "sleap-nn", "--sleap-nn", SLEAP_NN ?? "", "--untried"];
  const { resumed, files } = await moved(stage, trainer, args, 6);
  assert.ok(resumed.epochs >= 6 && resumed.epochs < 14);
  const named = (name: RegExp) => files.map(({ path }) => path).filter((path) => name.test(path));
  assert.deepEqual([named(/\.ckpt$/).length, named(/metrics.val.*npz/).length], [2, 2]);
  const [one = "", two = ""] = named(/training_log.csv$/);
  await assertEachEpochOnce(join(stage.results, one), 2);
  await assertEachEpochOnce(join(stage.results, two), 12);
  return resumed;
}, lacks("sleap-nn"));
