/** Tests that a job keeps its owner, and stays controllable, between two runs. */

import { equal, match, ok } from "node:assert/strict";
import { join } from "node:path";
import { RoomOwner } from "../../../lib/remote/room/room_owner.ts";
import { Program } from "../../../lib/demo/lab/program.ts";
import { encodeInvite } from "../../../lib/protocol/signal/invite.ts";
import { fullSizeTest } from "../../support/test_size.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import {
  cameHome,
  copied,
  copyFolder,
  inHeldTraining,
  killMachine,
  onLaptop,
  released,
  said,
} from "./harness/failover_scene.ts";
import { allowOtherComputers } from "./harness/sandbox_consent.ts";
import { holdTrainings, slowTrainer, slowTraining } from "./harness/slow_trainer.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";
import { programCommand } from "./harness/tested_program.ts";
import { discover } from "./harness/training_outcome.ts";

/** Starts commands on a machine that has a new invite for `name`. */
async function invited(stage: Stage, name: string, machine = name) {
  const owner = new RoomOwner(stage.lab.room, new AbortController().signal);
  const invite = await owner.invite({ name, uses: null, expires_at: null, role: "worker" });
  const env = {
    SLEAP_RTC_INVITE: encodeInvite(invite),
    SLEAP_RTC_HOME: join(stage.folder, machine),
  };
  await allowOtherComputers(env.SLEAP_RTC_HOME);
  return (...args: string[]) => stage.lab.start([...args, "--json"], env);
}

/** Leaves Ann's high-priority training without its worker, queued for its busy keeper `b`. */
async function waitingAgain(stage: Stage) {
  const ann = await invited(stage, "ann");
  const trainer = [...await slowTrainer(stage), "--untried"];
  const letEnd = await holdTrainings(stage);
  const [first, keeper] = await stage.workers(["a", "b"].map((name) => ({ name, trainer })));
  ok(first && keeper);
  const job = [await stage.package(), ...await slowTraining(stage, 12)];
  await said(
    stage.lab.start(["train", ...job, "--worker", "b", "--output", "other", "--json"]),
    "started",
  );
  const train = ann(
    "train",
    ...job,
    "--priority",
    "high",
    "--failover-after",
    "3",
    "--reattach",
    "1",
  );
  const jobId = String((await said(train, "started"))["job_id"]);
  const copy = copyFolder(stage, jobId, keeper);
  await copied(copy, 10);
  killMachine(stage, first);
  await eventually(
    "the next run in the queue",
    async () => (await discover(stage)).waiting,
    HANG_MS,
  );
  return { ann, train, copy, letEnd };
}

Deno.test("a moved job is queued with its owner's identity and priority, and may use her hold", () =>
  onStage("auto", async (stage) => {
    const { ann, train, letEnd } = await waitingAgain(stage);
    const run = async (...args: string[]) => (await endsWith(ann(...args), 0, HANG_MS)).stdout;
    match(await run("jobs"), /run2[a-z]+"[^}]*"ann@/);
    match(await run("discover"), /"priority":"high"/);
    await run("hold", "b", "--for", "1h");
    await letEnd();
    equal((await cameHome(train)).resumed.run, 2);
  }));

Deno.test("a keeper drops the job of a removed member", () =>
  onStage("auto", async (stage) => {
    const { copy } = await waitingAgain(stage);
    await endsWith(stage.lab.start(["room", "kick", "ann"]), 0, HANG_MS);
    await released(copy);
    await eventually(
      "an empty queue",
      async () => !(await discover(stage)).waiting || undefined,
      HANG_MS,
    );
  }));

fullSizeTest(
  { name: "Ctrl-C at a drop-in whose worker has just died stops the next run" },
  () =>
    onStage("auto", async (stage) => {
      const trainer = [...await slowTrainer(stage), "--untried"];
      const workers = await stage.workers(["a", "b"].map((name) => ({ name, trainer })));
      const { executable, leading } = programCommand();
      const bin = join(stage.folder, "links", "sleap-nn");
      await Deno.mkdir(join(stage.folder, "links"));
      await Deno.symlink(executable, bin);
      await slowTraining(stage, 1);
      const labels = `data_config.train_labels_path=[${await stage.package()}]`;
      const args = [
        ...leading,
        "train",
        "--config-name",
        "config",
        labels,
        "trainer_config.max_epochs=9000",
      ];
      const training = new Program({ bin, args, env: stage.lab.environment, cwd: stage.folder });
      try {
        const first = await eventually(
          "a trainer",
          () =>
            training.text.stdout.includes("Epoch 1")
              ? workers.find(({ program }) => program.text.stderr.includes("Training started"))
              : undefined,
          HANG_MS,
        );
        killMachine(stage, first);
        training.signal("SIGINT");
        equal((await training.exited(HANG_MS)).signal, "SIGINT");
        match(training.text.stderr, /Asking the worker to stop \S+/);
        ok(workers.some(({ program }) => program.text.stderr.includes("job_restarting")));
        match(training.text.stderr, /Saved /);
      } finally {
        training.signal("SIGKILL");
      }
    }),
);

Deno.test("another member's worker gets no copy, and the lab's own does", () =>
  onStage("auto", async (stage) => {
    const trainer = [...await slowTrainer(stage), "--untried", "--drain-timeout=0"];
    const worker = async (invite: string, name: string) => {
      const program = (await invited(stage, invite, name))("worker", "--name", name, ...trainer);
      await said(program, "ready");
      return program;
    };
    await holdTrainings(stage);
    await worker("gpus", "a");
    const spy = await worker("eve", "spy");
    await said(spy, "mesh_complete");
    const ann = await invited(stage, "ann");
    const job = [await stage.package(), ...await slowTraining(stage, 12)];
    const { job_id } = await said(
      ann("train", ...job, "--worker=a", "--failover-after=3"),
      "started",
    );
    // The laptop copies checkpoints only while no worker does.
    await copied(join(stage.folder, "ann", "jobs", "copies", String(job_id)), 10);
    await said(await worker("gpus", "b"), "job_kept");
    ok(!spy.text.stderr.includes("job_kept"));
  }));

Deno.test("`stop` between two runs stops the next one, and the model is downloaded", () =>
  onStage("auto", async (stage) => {
    const { first, second, train, jobId } = await inHeldTraining(stage);
    await copied(copyFolder(stage, jobId, second), 10);
    killMachine(stage, first);
    const { stdout, stderr } = await endsWith(onLaptop(stage, "stop", jobId), 0, HANG_MS);
    match(stderr, /is moving to another worker/);
    match(stdout, /"stopped_early":true/);
    ok((await cameHome(train)).files.some(({ path }) => path.endsWith("best.ckpt")));
  }));

fullSizeTest(
  { name: "`stop` says what to do when nobody restarts the job" },
  () =>
    onStage("auto", async (stage) => {
      const { first, second, train, jobId } = await inHeldTraining(stage);
      await train.end();
      for (const worker of [second, first]) killMachine(stage, worker);
      const { stderr } = await endsWith(onLaptop(stage, "stop", jobId), 7, HANG_MS);
      match(stderr, /To restart it, run `sleap-rtc follow \S+`/);
    }),
);
