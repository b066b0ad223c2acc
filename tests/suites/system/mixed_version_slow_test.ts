/** Tests rooms in which earlier and later versions run jobs for each other and for this version. */

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { EXIT } from "../../../lib/cli/terminal/exit_code.ts";
import type { LabWorker } from "../../../lib/demo/lab/lab.ts";
import { COPY_INFO_NAME } from "../../../lib/keeper/job_copy.ts";
import { SOFTWARE_VERSION } from "../../../lib/protocol/name/version.ts";
import { HANG_MS } from "./harness/condition.ts";
import { copyFolder, killMachine, pathExists, runFolder, said } from "./harness/failover_scene.ts";
import { EARLIER, LATER, makeRelease, makeVersion } from "./harness/other_version.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";
import { BIN } from "./harness/tested_program.ts";
import { trained } from "./harness/training_outcome.ts";
import { type Computer, Workload, type WorkloadSize } from "./harness/workload.ts";

/** The last release whose workers keep no tasks. */
const BEFORE_TASKS = "ddc2f6b7";
const MOVES_SOON = ["--failover-after=3", "--reattach=1"];

// Deno compiles the release's sources once for each folder.
let releases: string, oldProgram: string;
Deno.test.beforeAll(async () => {
  releases = await Deno.makeTempDir();
  oldProgram = await makeRelease(join(releases, BEFORE_TASKS), BEFORE_TASKS);
});
Deno.test.afterAll(() => Deno.remove(releases, { recursive: true }));

/** A room, and one laptop that can run both versions. */
async function twoVersions(stage: Stage, size: WorkloadSize) {
  const bins = { old: oldProgram, new: BIN };
  const workload = await Workload.create(stage, size);
  const laptopWith = (bin: string | undefined): Computer => (...args) => {
    const env = { SLEAP_RTC_HOME: join(stage.folder, "laptop") };
    return stage.lab.start([...args, "--json"], env, undefined, bin);
  };
  const laptop = { old: laptopWith(bins.old), new: laptopWith(bins.new) };
  const output = (index: number) => join(stage.folder, `results-${index}`);
  return {
    workload,
    laptop,
    output,
    workers(version: keyof typeof bins, ...names: string[]) {
      const bin = bins[version];
      return stage.workers(
        names.map((name) => ({ name, trainer: workload.trainer, ...(bin && { bin }) })),
      );
    },
    async startTraining(computer: Computer, index: number, ...options: string[]) {
      const command = await workload.train(computer, index, "--output", output(index), ...options);
      return { command, id: String((await said(command, "started"))["job_id"]) };
    },
    awaitCopy: (id: string, keeper?: LabWorker) =>
      pathExists(join(copyFolder(stage, id, keeper), COPY_INFO_NAME), true),
  };
}

Deno.test("e2e: workers and clients of three versions share a room and its jobs", () =>
  onStage("auto", async (stage) => {
    const later = await makeVersion(join(stage.folder, "later"), "99.0.0", LATER);
    const earlier = await makeVersion(join(stage.folder, "earlier"), "0.0.1", EARLIER);
    // The later version is the admin, so the others get the room state from it.
    await stage.workers([
      { name: "later", bin: later },
      { name: "today" },
      { name: "earlier", bin: earlier },
    ]);
    const { stdout } = await endsWith(stage.lab.start(["discover"]), 0, HANG_MS);
    assert.match(stdout, /^WORKER .* VERSION/m);
    assert.match(stdout, /^later .* 99\.0\.0 /m);
    assert.match(stdout, /^earlier .* 0\.0\.1 /m);
    assert.match(stdout, new RegExp(`this program is ${SOFTWARE_VERSION.replaceAll(".", "\\.")}`));

    const file = await stage.package();
    const sent: readonly [worker: string, client: string | undefined][] = [
      ["later", undefined],
      ["earlier", undefined],
      ["today", later],
      ["earlier", later],
      ["later", earlier],
    ];
    for (const [index, [worker, client]] of sent.entries()) {
      const output = ["--output", join(stage.folder, `results-${index}`)];
      const args = ["train", file, "--runner", "demo", "--worker", worker, "--json", ...output];
      const job = trained(await endsWith(stage.lab.start(args, {}, undefined, client), 0, HANG_MS));
      assert.ok(job.worker.startsWith(`${worker}-`), `${job.worker} trained for ${worker}`);
    }
  }));

Deno.test("e2e: with workers that keep no tasks, the laptop keeps queued jobs and batches", () =>
  onStage("auto", async (stage) => {
    const room = await twoVersions(stage, { trainings: 3, videos: 3 });
    const { workload, laptop, output } = room;
    const [a, b] = await room.workers("old", "a", "b");
    assert.ok(a && b);
    const auto = await workload.train(laptop.new, 0, "--batch-size", "auto");
    const { stdout } = await endsWith(auto, 6, HANG_MS);
    assert.match(stdout, /--batch-size auto needs a newer sleap-rtc on the worker/);
    const fixed = await room.startTraining(
      laptop.new,
      0,
      "--worker=a",
      "--no-failover",
      "--reattach=1",
    );
    const movable = await room.startTraining(laptop.new, 1, ...MOVES_SOON);
    const queued = await workload.train(laptop.new, 2, "--output", output(2));
    const batch = workload.track(laptop.new, "--output", stage.results);
    await Promise.all([said(queued, "waiting"), said(batch, "waiting")]);
    // The later job has its copy by now, so the earlier one would have one too.
    await room.awaitCopy(movable.id, a);
    assert.ok(!existsSync(copyFolder(stage, fixed.id, b)));
    await workload.awaitStarts(2);

    killMachine(stage, a);
    await workload.release();
    for (const command of [movable.command, queued, batch]) await endsWith(command, 0, HANG_MS);
    for (const index of [1, 2]) await workload.assertTrained(index, output(index));
    await workload.assertPredicted(stage.results);
    await endsWith(fixed.command, EXIT.workerLost, HANG_MS);
    const expected = [...workload.runNames, ...workload.videos];
    assert.deepEqual(workload.runs("started").toSorted(), expected);
  }));

Deno.test("e2e: workers restart the job of a client that predates tasks", () =>
  onStage("auto", async (stage) => {
    const room = await twoVersions(stage, { trainings: 1, videos: 0 });
    const { workload, laptop, output } = room;
    const [a, b] = await room.workers("new", "a", "b");
    assert.ok(a && b);
    const { command, id } = await room.startTraining(laptop.old, 0, "--worker=a", ...MOVES_SOON);
    await room.awaitCopy(id, b);
    await workload.awaitStarts(1);
    command.signal("SIGKILL");
    killMachine(stage, a);
    await workload.advanceTo(1);

    assert.equal(trained(await endsWith(laptop.old("follow", id), 0, HANG_MS)).worker, b.peerId);
    await workload.assertTrained(0, output(0));
    assert.equal(workload.runs("started").length, 2);
  }));

Deno.test("e2e: after an upgrade, jobs restart from the copies that the worker and the laptop kept", () =>
  onStage("auto", async (stage) => {
    const room = await twoVersions(stage, { trainings: 2, videos: 0 });
    const { workload, laptop, output } = room;
    const [a, b] = await room.workers("old", "a", "b");
    assert.ok(a && b);
    const keptByB = await room.startTraining(laptop.old, 0, "--worker=a", ...MOVES_SOON);
    const keptByA = await room.startTraining(laptop.old, 1, "--worker=b", ...MOVES_SOON);
    await room.awaitCopy(keptByB.id, b);
    await room.awaitCopy(keptByA.id);
    await workload.awaitStarts(2);
    for (const { command } of [keptByB, keptByA]) command.signal("SIGKILL");
    for (const worker of [a, b]) killMachine(stage, worker);
    // Otherwise `b` restarts its own run too, and the laptop's copy is not needed.
    await Deno.remove(runFolder(stage, b, keptByA.id), { recursive: true });

    await room.workers("new", "b");
    await workload.advanceTo(0.5);
    assert.deepEqual(workload.runs("finished"), workload.runNames.slice(0, 1));
    await workload.release();
    const { stdout } = await endsWith(laptop.new("jobs"), 0, HANG_MS);
    for (const [index, { id }] of [keptByB, keptByA].entries()) {
      assert.ok(stdout.includes(id), stdout);
      await endsWith(laptop.new("follow", id), 0, HANG_MS);
      await workload.assertTrained(index, output(index));
    }
    assert.deepEqual(workload.runs("finished"), workload.runNames);
  }));
