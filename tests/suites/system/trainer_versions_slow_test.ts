/** Jobs in a room whose workers have different versions of sleap-nn. */

import assert from "node:assert/strict";
import { join } from "node:path";
import { z } from "zod";
import { readProvenance } from "../../../lib/results/provenance.ts";
import { lacks } from "../../requirements.ts";
import { fullSizeTest } from "../../support/test_size.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import {
  cameHome,
  caughtUp,
  copyFolder,
  killMachine,
  onLaptop,
  said,
} from "./harness/failover_scene.ts";
import { markManaged } from "./harness/managed_trainer.ts";
import { configFor } from "./harness/models.ts";
import { holdPaced, installPacedSleapNn, pythonOutput } from "./harness/paced_sleap_nn.ts";
import { holdTrainings, slowTrainer, slowTraining } from "./harness/slow_trainer.ts";
import { endsWith, onStage } from "./harness/stage.ts";

const PYTHON = Deno.env.get("SLEAP_PYTHON") ?? "";
const ANIMALS = join(import.meta.dirname ?? ".", "harness/animals.py");
const statusesSchema = z.array(z.object({ status: z.string() }));
const rowsSchema = z.array(z.looseObject({ state: z.string(), worker: z.string().nullable() }));

async function recordedVersion(results: string): Promise<unknown> {
  return (await readProvenance(join(results, "provenance.json")))?.worker["sleap_nn_version"];
}

Deno.test("e2e: jobs run only on versions of sleap-nn that suit them", {
  ignore: lacks("sleap-io"),
}, (test) =>
  onStage("auto", async (stage) => {
    const path = (name: string) => join(stage.folder, name);
    const lone = await installPacedSleapNn(path("lone"), PYTHON, "0.3.6");
    const managed = async (version: string) => {
      const program = await installPacedSleapNn(path("home/trainers"), PYTHON, version, version);
      await markManaged(path(`home/trainers/${version}`), version);
      return program;
    };
    const [current] = await Promise.all([managed("0.3.7"), managed("0.3.5")]);
    // The first worker has the largest GPU, so jobs prefer it.
    const workers = await stage.workers(
      Object.entries({ a: ["--sleap-nn", lone], b: ["--sleap-nn", current], c: [] }).map((
        [name, named],
      ) => ({
        name,
        trainer: ["--runner", "sleap-nn", ...named, "--untried"],
      })),
    );
    const labels = await stage.package();
    await pythonOutput(PYTHON, ANIMALS, "clips", stage.folder, "2", "24");
    const config = async (head: string, more = "") => {
      await Deno.writeTextFile(
        path(`${head}.yaml`),
        configFor(head, { epochs: 1, steps: 1 }) + more,
      );
      return ["--config", path(`${head}.yaml`)];
    };
    const run = async (code: number, ...args: string[]) => {
      const command = onLaptop(stage, ...args);
      await endsWith(command, code, HANG_MS);
      return command.lines;
    };
    const refused = async (reason: RegExp, ...args: string[]) => {
      const lines = await run(6, ...args);
      assert.match(JSON.stringify(lines), reason);
      assert.deepEqual(lines.filter(({ event }) => String(event).startsWith("upload")), []);
    };
    const tasksOf = async (jobId: unknown) =>
      rowsSchema.parse((await run(0, "jobs", String(jobId))).at(-1)?.["jobs"]);
    const assertAvoidedLone = async (lines: readonly object[], tasks: number) => {
      const rows = await tasksOf(/job-[a-z2-7]{12}/.exec(JSON.stringify(lines))?.[0]);
      assert.equal(rows.length, tasks);
      for (const { worker } of rows) assert.match(worker ?? "", /^[bc]/);
    };

    await test.step("a misspelt key in the second model of a pair is refused", async () => {
      const pair = [...await config("centroid"), ...await config("centered_instance", "  sead: 1")];
      pair.push("--trainer-version", "0.3.5");
      await refused(/centered_instance.*line 9.*did you mean seed\?/, "train", labels, ...pair);
    });
    await test.step("the models of a pair train on one version", async () => {
      const pair = [...await config("centroid"), ...await config("centered_instance")];
      await assertAvoidedLone(await run(0, "train", labels, ...pair, "--output", path("pair")), 2);
    });
    const models = ["--model", path("pair")];
    await test.step("a pinned batch and pinned shards use that installation", async () => {
      // A task or warm process of the worker's default version would never finish.
      using _held = holdPaced(current);
      const job = ["track", path("clip1.mp4"), ...models, "--trainer-version", "0.3.5"];
      await run(0, ...job, path("clip2.mp4"), "--output", path("pinned-batch"));
      await run(0, ...job, "--shards", "2", "--output", path("pinned-shards"));
      assert.equal(await recordedVersion(path("pinned-shards")), "0.3.5");
    });
    await test.step("shards stay on one version after a failover", async () => {
      await Deno.mkdir(path("model"));
      await Deno.writeTextFile(path("model/best.ckpt"), "1e9");
      await Deno.writeTextFile(
        path("model/training_config.yaml"),
        configFor("single_instance", { epochs: 1, steps: 1 }),
      );
      // The version with the most free GPUs is chosen.
      await eventually("three free workers", async () => {
        const listed = (await run(0, "discover")).at(-1)?.["workers"];
        return statusesSchema.parse(listed).every(({ status }) => status === "available") ||
          undefined;
      }, HANG_MS);
      const held = holdPaced(current);
      const job = [path("clip1.mp4"), "--model", path("model"), "--output", path("shards")];
      const track = onLaptop(stage, "track", ...job, "--shards", "3", "--failover-after", "2");
      const jobId = (await said(track, "started"))["job_id"];
      await eventually("two running shards and a second keeper", async () => {
        const running = (await tasksOf(jobId)).filter(({ state }) => state === "running");
        const keepers = (await run(0, "why", `${jobId}t4`)).at(-1)?.["keepers"];
        return running.length === 2 && z.array(z.string()).parse(keepers).length === 2 || undefined;
      }, HANG_MS);
      assert.ok(workers[2] !== undefined);
      killMachine(stage, workers[2]);
      held[Symbol.dispose]();
      await endsWith(track, 0, HANG_MS);
      await assertAvoidedLone(track.lines, 4);
    });
  }));

/** Installs a slow trainer that writes its version among its results. */
async function installSlowTrainer(folder: string, version: string): Promise<readonly string[]> {
  const metadata = join(folder, "lib", "site-packages", `sleap_nn-${version}.dist-info`);
  for (const each of [metadata, join(folder, "bin")]) await Deno.mkdir(each, { recursive: true });
  const results = { "version.txt": `printf ${version}` };
  return await slowTrainer({ folder: join(folder, "bin") }, { results });
}

Deno.test("e2e: a training gets the version that wrote its inputs, and keeps it", {
  ignore: Deno.build.os === "windows",
}, (test) =>
  onStage("auto", async (stage) => {
    const path = (name: string) => join(stage.folder, name);
    for (const version of ["0.3.5", "0.3.6"]) {
      await installSlowTrainer(path(`home/trainers/${version}`), version);
      await markManaged(path(`home/trainers/${version}`), version);
    }
    // Without a preference, a job would go to the first, which has the largest GPU.
    const [, old] = await stage.workers([
      { name: "new", trainer: [...await installSlowTrainer(path("new"), "0.3.6"), "--untried"] },
      { name: "old", trainer: [...await installSlowTrainer(path("old"), "0.3.5"), "--untried"] },
      { name: "both", trainer: ["--runner", "sleap-nn", "--untried"] },
    ]);
    assert.ok(old !== undefined);
    const labels = await stage.package();
    const config = configFor("single_instance", { epochs: 12, steps: 1 });
    await Deno.writeTextFile(path("plain.yaml"), config);
    await Deno.mkdir(path("model"));
    await Deno.writeTextFile(path("model/best.ckpt"), "weights");
    const written = path("model/training_config.yaml");
    await Deno.writeTextFile(written, `${config}sleap_nn_version: 0.3.5\n`);
    const train = (output: string, ...args: string[]) =>
      onLaptop(stage, "train", labels, "--output", path(output), ...args);
    const assertUsed = async (version: string, output: string) => {
      assert.equal(await Deno.readTextFile(path(`${output}/version.txt`)), version);
      assert.equal(await recordedVersion(path(output)), version);
    };

    await test.step("a version that no worker has is refused with the command", async () => {
      const pinned = train("none", "--config", written, "--trainer-version", "0.9.0");
      const { stdout } = await endsWith(pinned, 6, HANG_MS);
      assert.match(stdout, /run `sleap-rtc trainer install 0\.9\.0` on that worker/);
    });
    await test.step("a worker with both takes the configuration's version", async () => {
      await endsWith(train("first", "--config", written, "--worker", "both"), 0, HANG_MS);
      await assertUsed("0.3.5", "first");
    });
    await test.step("--resume takes the checkpoint's version", async () => {
      const args = ["--resume", path("model"), "--config", path("plain.yaml")];
      await endsWith(train("resumed", ...args), 0, HANG_MS);
      await assertUsed("0.3.5", "resumed");
    });
    await test.step("a failover keeps the version of the lost run", async () => {
      await holdTrainings({ folder: path("old/bin") });
      const soon = ["--worker", "old", "--failover-after", "3", "--reattach", "1"];
      const moving = train("moved", "--config", path("plain.yaml"), ...soon);
      const jobId = String((await said(moving, "started"))["job_id"]);
      const backup = await eventually("a second keeper", async () => {
        const why = onLaptop(stage, "why", jobId);
        await endsWith(why, 0, HANG_MS);
        const keepers = z.array(z.string()).parse(why.lines.at(-1)?.["keepers"]);
        return stage.lab.workers.find((one) => one !== old && keepers.includes(one.peerId));
      }, HANG_MS);
      await caughtUp(copyFolder(stage, jobId, backup));
      killMachine(stage, old);
      assert.equal((await cameHome(moving)).resumed.epochs, 10);
      await assertUsed("0.3.5", "moved");
    });
  }));

fullSizeTest({
  name: "e2e: no job names a version of sleap-nn that was replaced under its worker",
  ignore: Deno.build.os === "windows",
}, (test) =>
  onStage("auto", async (stage) => {
    const path = (name: string) => join(stage.folder, name);
    const metadata = (name: string, version: string) =>
      path(`${name}/lib/site-packages/sleap_nn-${version}.dist-info`);
    const upgrade = (name: string) => Deno.rename(metadata(name, "0.3.5"), metadata(name, "0.3.6"));
    await stage.workers(
      await Promise.all(["busy", "idle", "spare"].map(async (name) => (
        { name, trainer: [...await installSlowTrainer(path(name), "0.3.5"), "--untried"] }
      ))),
    );
    const job = [await stage.package(), ...await slowTraining(stage, 1)];
    const train = (output: string, ...args: string[]) =>
      onLaptop(stage, "train", ...job, "--output", path(output), ...args);

    await test.step("a training that was running does not count", async () => {
      const release = await holdTrainings({ folder: path("busy/bin") });
      const running = train("during", "--worker", "busy");
      await said(running, "epoch");
      await upgrade("busy");
      await release();
      // A job that names its worker is not repeated.
      const { stdout } = await endsWith(running, 1, HANG_MS);
      assert.match(stdout, /was lost: .* changed from 0\.3\.5 to 0\.3\.6\. Submit the job again/);
      assert.equal(await readProvenance(path("during/provenance.json")), undefined);
    });
    await test.step("a job right after the change runs elsewhere", async () => {
      await upgrade("idle");
      await endsWith(train("after", "--trainer-version", "0.3.5"), 0, HANG_MS);
      const { worker } = await readProvenance(path("after/provenance.json")) ?? {};
      assert.match(worker?.id ?? "", /^spare/);
    });
    await test.step("an idle worker withdraws the version, and asks for a restart", async () => {
      await upgrade("spare");
      await eventually("three workers to restart", async () => {
        const { stdout } = await endsWith(onLaptop(stage, "discover"), 0, HANG_MS);
        return stdout.match(/"needs_restart":true/g)?.length === 3 || undefined;
      }, HANG_MS);
      const { stdout } = await endsWith(train("none", "--trainer-version", "0.3.5"), 6, HANG_MS);
      assert.match(stdout, /Restart the worker/);
    });
  }));
