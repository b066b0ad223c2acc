/** Watches, stops, moves and completes predictions, and compares them with uninterrupted ones. */

import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import { readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { PROGRESS_MARK, progressIn } from "../../../lib/sleap/runner/progress_line.ts";
import { programArgs } from "../../../lib/sleap/runner/python_entry.ts";
import { lacks } from "../../requirements.ts";
import { PYTHON_SOURCES } from "../../support/python_sources.ts";
import { fullSizeTest } from "../../support/test_size.ts";
import { HANG_MS, waitFor } from "./harness/condition.ts";
import { jobOf, longVideo, reached, run } from "./harness/long_prediction.ts";
import { holdPaced, paceTracking, pythonOutput } from "./harness/paced_sleap_nn.ts";
import { processesOf } from "./harness/process_table.ts";
import { SleapNnLab } from "./harness/sleap_nn_lab.ts";

// More threads are slower on shared cores.
Deno.env.set("OMP_NUM_THREADS", "1");

const options = { ignore: lacks("sleap-nn") };
const numbers = (frames: readonly { frame: number }[]) => frames.map(({ frame }) => frame);

Deno.test(
  "a real training counts its batches, and then the frames of its evaluation",
  options,
  async () => {
    await using lab = await SleapNnLab.open();
    const training = await lab.trainingArguments("single_instance", lab.path("models"), {
      epochs: 2,
      steps: 3,
    });
    await Deno.mkdir(lab.path("live"));
    const { success, stdout, stderr } = await new Deno.Command(lab.python, {
      args: [...programArgs("sleap_nn_entry"), ...training],
      cwd: lab.lab.folder,
      env: {
        ...PYTHON_SOURCES,
        SLEAP_RTC_LIVE: lab.path("live"),
        SLEAP_RTC_STOP_REQUEST: lab.path("stop"),
      },
    }).output();
    ok(success, new TextDecoder().decode(stderr));
    // A report may follow an unfinished bar.
    const counts = new TextDecoder().decode(stdout).split("\n")
      .flatMap((line) => progressIn(line.slice(line.lastIndexOf(PROGRESS_MARK))) ?? []);
    const finished = counts.filter(({ done, total }) => done !== undefined && done === total);
    deepEqual([...new Set(finished.map(({ phase, unit }) => `${phase} ${unit}`))].slice(-2), [
      "training batches",
      "evaluating frames",
    ]);
    const last = counts.findLast(({ phase }) => phase === "training");
    equal(last?.total, 2 * (last?.epoch_size ?? 0));
  },
);

Deno.test(
  "e2e: a real prediction that is moved and stopped equals a direct run",
  options,
  async () => {
    await using lab = await SleapNnLab.open();
    const model = await lab.model("single_instance");
    const workers = await lab.addWorkers("gpu1", "gpu2");
    const video = await longVideo(lab, "long.mp4", 100_000);
    const track = [
      "track",
      video,
      "--model",
      model,
      "--tracking",
      "--export",
      "csv",
      "--output",
      lab.path("out"),
    ];
    const command = lab.lab.start([
      ...track,
      "--shards",
      "off",
      "--failover-after",
      "2s",
      "--json",
    ]);
    const jobId = await jobOf(command);
    equal((await reached(command, "predicting", 1))["total"], 100_000);

    const chosen = command.lines.findLast(({ event }) => event === "worker_chosen")?.["worker"];
    const first = workers.find(({ peerId }) => JSON.stringify(chosen).includes(peerId));
    ok(first);
    const heldBy = (name: string) =>
      readdirSync(lab.lab.folder, { recursive: true, encoding: "utf8" })
        .some((path) => path.includes(name) && /\/held\/\w+$/.test(path));
    await waitFor(
      "a copied checkpoint",
      () => workers.some((one) => one !== first && heldBy(one.name)),
    );
    const isPredicting = () =>
      processesOf(first.name).some(({ pid, command }) =>
        command.includes("sleap_rtc_worker") &&
        processesOf(lab.lab.folder).some((one) => one.pid === pid)
      );
    ok(isPredicting());
    match(command.text.stdout, /keeps its predicted frames, but tracks them again/);
    first.program.signal("SIGKILL");
    const continued = await command.line(
      ({ text }) => /^Continuing after [1-9]\d* of 100000 frames/.test(String(text)),
      "that it continues",
      HANG_MS,
    );
    await waitFor("the end of the dead worker's prediction", () => !isPredicting());

    await run(lab, 0, "stop", jobId);
    equal((await command.exited(HANG_MS)).code, 0);
    const [partial = []] = await lab.predictions(lab.path("out/partial.predictions.slp"));
    ok(partial.length > Number(/\d+/.exec(String(continued["text"]))));
    deepEqual(numbers(partial), [...partial.keys()]);
    const direct = ["predict", "--model_paths", model, "--tracking", "-o", lab.path("direct.slp")];
    await lab.direct(...direct, "--data_path", video, "--frames", `0-${partial.length - 1}`);
    deepEqual(partial, (await lab.predictions(lab.path("direct.slp")))[0]);
  },
);

Deno.test(
  "e2e: a long prediction shows how far it is, and a stop keeps its frames",
  options,
  async (test) => {
    await using lab = await SleapNnLab.open();
    const model = await lab.usePacedTrainer(5_000);
    const video = await longVideo(lab, "long.mp4", 2_400);
    await lab.addWorkers("gpu1", "gpu2");
    const track = (
      input: string,
      output: string,
    ) => [
      "track",
      input,
      "--model",
      model,
      "--tracking",
      "--export",
      "csv",
      "--output",
      lab.path(output),
    ];
    const names = (folder: string) => readdirSync(lab.path(folder)).toSorted();
    let whole: unknown;
    /** Keeps predictions from ending while `body` runs. */
    const slowly = async <T>(body: () => Promise<T>): Promise<T> => {
      using _slow = holdPaced(lab.sleapNn, "pace");
      return await body();
    };

    await test.step("every view has the count, and the log has none", async () => {
      const { command, jobId, views } = await slowly(async () => {
        const command = lab.lab.start([...track(video, "whole"), "--shards", "off", "--json"]);
        const jobId = await jobOf(command);
        await command.line(({ left_ms }) => Number(left_ms) > 0, "the time left", HANG_MS);
        const views = [];
        for (const args of [["jobs"], ["why", jobId], ["status"], ["top", "--once"]]) {
          views.push(await run(lab, 0, ...args));
        }
        return { command, jobId, views };
      });
      equal((await command.exited(HANG_MS)).code, 0);
      [whole] = await lab.predictions(lab.path("whole/predictions.slp"));
      for (const { text } of views) match(text, /predicting\b.*\d+ %/);
      const reports = command.lines.filter(({ phase }) => phase === "predicting");
      ok(reports.every(({ total, unit }) => total === 2_400 && unit === "frames"));
      doesNotMatch((await run(lab, 0, "logs", jobId)).text, /progress|n_processed/);
    });

    for (const shards of ["off", "3"]) {
      await test.step(`--shards ${shards}: --resume completes the partial results`, async () => {
        const folder = `stopped-${shards}`;
        const args = [...track(video, folder), "--shards", shards];
        const { command, jobId } = await slowly(async () => {
          const command = lab.lab.start([...args, "--json"]);
          const jobId = await jobOf(command);
          equal((await reached(command, "predicting", 20))["total"], 2_400);
          match((await run(lab, 0, "stop", jobId)).text, /^Stopped early/);
          return { command, jobId };
        });
        equal((await command.exited(HANG_MS)).code, 0);
        match(command.text.stdout, /"stopped_early":true,"partial":true/);
        deepEqual(names(folder).filter((name) => !name.startsWith("partial.")), [
          "provenance.json",
        ]);
        const [partial = []] = await lab.predictions(lab.path(folder, "partial.predictions.slp"));
        ok(partial.length >= 20 && partial.length < 2_400, `${partial.length} frames`);
        ok(partial.every(({ instances }) => instances.every(({ track }) => track !== null)));
        const table = await Deno.readTextFile(lab.path(folder, "partial.predictions.csv"));
        const poses = partial.flatMap(({ instances }) => instances);
        equal(table.trimEnd().split("\n").length, poses.length + 1);
        match((await run(lab, 0, "jobs")).text, new RegExp(`${jobId} +partial`));

        const other = await run(lab, 2, ...args, "--peak-threshold", "0.5", "--resume");
        match(other.text, /cannot be completed: it was made with different options/);
        const resumed = await run(
          lab,
          0,
          ...track(video, folder),
          "--resume",
          "--verbose",
          "--shards",
          "off",
        );
        match(resumed.text, new RegExp(`Continuing after ${partial.length} of 2400 frames`));
        deepEqual(await lab.predictions(lab.path(folder, "predictions.slp")), [whole]);
        deepEqual(names(folder).filter((name) => name.includes("partial")), []);
      });
    }

    await test.step("a program sees the progress, and completes what it has stopped", async () => {
      const config = fileURLToPath(new URL("../../../deno.json", import.meta.url));
      const script = fileURLToPath(new URL("harness/progress_program.ts", import.meta.url));
      const args = ["run", "--quiet", "-A", "--config", config, script, video, model];
      const program = await slowly(async () => {
        const program = lab.lab.start(args, {}, undefined, Deno.execPath());
        await program.line(({ event }) => event === "stopped", "its stop", HANG_MS);
        return program;
      });
      equal((await program.exited(HANG_MS)).code, 0, program.text.stderr);
    });

    await test.step("a script's prediction fails if somebody stops it", async () => {
      const predict = ["predict", "--data_path", video, "--model_paths", model];
      const script = await slowly(async () => {
        const script = lab.lab.start(["sleap-nn", ...predict, "-o", lab.path("script.slp")]);
        const started = () => /Started: (job-\w+)/.exec(script.text.stderr)?.[1];
        await waitFor("its start", () => started() !== undefined);
        // A stop before the first frame leaves no partial result.
        const follower = lab.lab.start(["follow", started() ?? "", "--json"]);
        await reached(follower, "predicting", 20);
        follower.signal("SIGINT");
        await follower.exited(HANG_MS);
        await run(lab, 0, "stop", started() ?? "");
        return script;
      });
      equal((await script.exited(HANG_MS)).code, 1);
      match(
        script.text.stderr,
        /stopped early. Its frames so far are in .*partial\.predictions\.slp/,
      );
      ok(!names(".").includes("script.slp"));
    });

    await test.step("a stopped batch has no failures, and no export takes its partial videos", async () => {
      await Deno.mkdir(lab.path("day"));
      for (const name of ["a", "b", "c"]) {
        await Deno.copyFile(
          video,
          lab.path("day", `${name}.mp4`),
        );
      }
      const args = ["track", lab.path("day"), "--model", model, "--tracking"];
      const jobId = await slowly(async () => {
        const command = lab.lab.start([...args, "--json"]);
        const jobId = await jobOf(command);
        for (const name of ["a.mp4", "b.mp4"]) await reached(command, "predicting", 20, name);
        command.signal("SIGINT");
        await command.exited(HANG_MS);
        await run(lab, 0, "stop", jobId);
        return jobId;
      });
      const { text } = await run(lab, 1, "follow", jobId);
      doesNotMatch(text, /fail/i);
      match(text, /a\.mp4 .* partial: .*a\.partial\.predictions\.slp\n.*\n.*c\.mp4 .* cancelled\n/);
      const refused = await run(lab, 3, "export", lab.path("day"));
      match(refused.text, /\ba\b.*The prediction was stopped early/);
      ok(
        !readdirSync(lab.path("day"), { recursive: true }).some((path) =>
          /tables\/.*[ab]\.csv$/.test(`${path}`)
        ),
        refused.text,
      );

      match((await run(lab, 0, ...args, "--resume", "--verbose")).text, /a\.mp4: Continuing after/);
      const predictions = join("day", "predictions");
      deepEqual(await lab.predictions(lab.path(predictions, "a.predictions.slp")), [whole]);
      deepEqual(names(predictions).filter((name) => name.includes("partial")), []);
      match((await run(lab, 0, "export", lab.path("day"))).text, /3 recordings/);
    });

    await test.step("a stopped tracking of existing predictions keeps the tracked frames", async () => {
      await paceTracking(lab.sleapNn, 50);
      const input = lab.path("whole/predictions.slp");
      const command = lab.lab.start([
        "track",
        input,
        "--tracking",
        "--output",
        lab.path("again"),
        "--json",
      ]);
      const jobId = await jobOf(command);
      await reached(command, "tracking", 100);
      match(command.text.stdout, /starts over if its worker is lost/);
      await run(lab, 0, "stop", jobId);
      equal((await command.exited(HANG_MS)).code, 0);
      const [partial = []] = await lab.predictions(lab.path("again/partial.predictions.slp"));
      ok(partial.length >= 100 && partial.length < 2_400);
      deepEqual(partial, (whole as unknown[]).slice(0, partial.length));
    });
  },
);

fullSizeTest({
  name: "e2e: a sleap-nn that lacks what the loop needs fails the job, and names the remedy",
  ...options,
}, async () => {
  await using lab = await SleapNnLab.open();
  const model = await lab.usePacedTrainer(5_000);
  const where = "import sleap_nn.inference.predictor as module; print(module.__file__)";
  const module = await pythonOutput(join(dirname(lab.sleapNn), "python"), "-c", where);
  await Deno.writeTextFile(module.trim(), "class Predictor: pass");
  const [video = ""] = await lab.videos(1, 100);
  await lab.addWorkers("gpu");
  const { text } = await run(lab, 1, "track", video, "--model", model);
  match(text, /lack .*Predictor\._needs_gt_instances, so nothing can be .*trainer install/);
});
