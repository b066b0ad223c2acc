/** Tests that tracking leaves the GPU to the next task, and survives a restart or a lack of memory. */

import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import { join } from "node:path";
import { z } from "zod";
import { lacks } from "../../requirements.ts";
import { sized } from "../../support/test_size.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { onLaptop, said } from "./harness/failover_scene.ts";
import {
  holdPaced,
  installPacedSleapNn,
  pacedModel,
  pythonOutput,
  starveTracking,
} from "./harness/paced_sleap_nn.ts";
import { endsWith, onStage } from "./harness/stage.ts";

const PYTHON = Deno.env.get("SLEAP_PYTHON") ?? "";
const ANIMALS = join(import.meta.dirname ?? ".", "harness/animals.py");
const rowsSchema = z.array(z.looseObject({ job_id: z.string(), state: z.string() }));

Deno.test("e2e: a task that tracks holds no GPU, survives a restart, and can be cancelled", {
  ignore: lacks("sleap-io") || Deno.build.os !== "linux",
}, () =>
  onStage("auto", async (stage) => {
    const path = (name: string) => join(stage.folder, name);
    const ask = async (...args: string[]) => {
      const command = onLaptop(stage, ...args);
      await endsWith(command, 0, HANG_MS);
      return command.lines.at(-1) ?? {};
    };
    const program = await installPacedSleapNn(stage.folder, PYTHON);
    const trainer = ["--runner", "sleap-nn", "--sleap-nn", program, "--untried"];
    const worker = await stage.worker("gpu", trainer);
    await pythonOutput(PYTHON, ANIMALS, "clips", stage.folder, "3", "1000");
    const model = await pacedModel(stage.folder, 1e9);
    const options = ["--data_path", path("clip1.mp4"), "--model_paths", model, "--tracking"];
    await pythonOutput(program, "predict", ...options, "-o", path("direct.slp"));

    const held = holdPaced(program, "tracking");
    const videos = ["clip1.mp4", "clip2.mp4", "clip3.mp4"].map(path);
    const job = ["--model", model, "--tracking", "--export", "csv", "--output", stage.results];
    const track = onLaptop(stage, "track", ...videos, ...job);
    const jobId = String((await said(track, "submitted"))["job_id"]);
    await said(track, "started");
    const states = async () =>
      rowsSchema.parse((await ask("jobs", jobId))["jobs"])
        .toSorted((one, other) => one.job_id.localeCompare(other.job_id)).map(({ state }) => state);
    const overlaps = () =>
      eventually("two running tasks on one GPU", async () => {
        const now = await states();
        ok(!now.includes("failed"), track.text.stdout);
        return (now[0] === "running" && now[1] === "running") || undefined;
      }, HANG_MS);
    await overlaps();
    // A task is listed as running before its trainer starts, and a restart then repeats it.
    await eventually("the second task's tracking", async () => {
      const logs = onLaptop(stage, "logs", `${jobId}t2`);
      await logs.exited(HANG_MS);
      return logs.text.stdout.includes("Started the tracker") || undefined;
    }, HANG_MS);

    worker.program.signal("SIGKILL");
    await worker.program.exited(HANG_MS);
    await stage.worker("gpu", trainer);
    await overlaps();
    const status = await endsWith(stage.lab.start(["status"]), 0, HANG_MS);
    match(status.stdout, / CPU .* busy /);
    await ask("cancel", `${jobId}t2`);
    held[Symbol.dispose]();
    await track.exited(HANG_MS);

    deepEqual(await states(), ["succeeded", "cancelled", "succeeded"]);
    const dump = (file: string) => pythonOutput(PYTHON, ANIMALS, "dump", file);
    equal(await dump(join(stage.results, "clip1.predictions.slp")), await dump(path("direct.slp")));
    // Neither has run twice. With more CPU slots, the third may have been starting at the restart.
    const runs = z.array(z.object({ job_id: z.string() })).parse((await ask("history"))["jobs"]);
    const ids = runs.map(({ job_id }) => job_id).filter((id) => !id.startsWith(`${jobId}t3`));
    deepEqual(ids.toSorted(), [`${jobId}t1`, `${jobId}t2`]);
  }));

Deno.test("e2e: a killed tracker runs again with the worker's memory, also in a warm process", {
  ignore: lacks("sleap-io") || Deno.build.os !== "linux",
}, () =>
  onStage("auto", async (stage) => {
    const path = (name: string) => join(stage.folder, name);
    const program = await installPacedSleapNn(stage.folder, PYTHON);
    await stage.worker("gpu", ["--runner", "sleap-nn", "--sleap-nn", program, "--untried"]);
    await pythonOutput(PYTHON, ANIMALS, "clips", stage.folder, "2", "1000");
    const model = await pacedModel(stage.folder, 1e9);
    await starveTracking(program);
    const batch = ["clip1.mp4", "clip2.mp4"];
    for (const names of sized([batch], [["clip1.mp4"], batch])) {
      const job = ["--model", model, "--tracking", "--output", path(`results${names.length}`)];
      const track = onLaptop(stage, "track", ...names.map(path), ...job);
      await endsWith(track, 0, HANG_MS);
      const jobId = String(
        (await said(track, names.length > 1 ? "submitted" : "started"))["job_id"],
      );
      const task = names.length > 1 ? `${jobId}t1` : jobId;
      const { stdout } = await endsWith(stage.lab.start(["logs", task]), 0, HANG_MS);
      match(
        stdout,
        /Started the tracker.*killed by SIGKILL.*Continuing from its saved frames.*Started the tracker/s,
      );
      doesNotMatch(stdout, /sleap-rtc: reserve/);
    }
  }));
