/** Tests what a prediction and its follower leave after a signal, or if their disk is full. */

import { deepEqual, equal, match, notEqual, ok } from "node:assert/strict";
import { join } from "node:path";
import { namesIn, removeTree } from "../../../lib/os/folder_content.ts";
import { CHECKPOINTS_VARIABLE, RESUME_VARIABLE } from "../../../lib/protocol/job/checkpoint.ts";
import { LIVE_VARIABLE } from "../../../lib/protocol/job/live_folder.ts";
import { KEEPS_FRAMES_VARIABLE } from "../../../lib/sleap/runner/python_entry.ts";
import {
  FRAMES_CHECKPOINT_NAME as RECORDS,
  SURVEY_NAME,
  TRACKER_INPUT_NAME,
  UNFINISHED_NAME,
} from "../../../lib/sleap/runner/result_files.ts";
import { GPU_UNNEEDED } from "../../../lib/sleap/runner/runner.ts";
import { orderArgs } from "../../../lib/sleap/runner/stage_order.ts";
import { lacks } from "../../requirements.ts";
import { eventually, withFolder } from "../../support/condition.ts";
import { HANG_MS } from "../../suites/system/harness/condition.ts";
import {
  holdPaced,
  installPacedSleapNn,
  pacedModel,
  pythonOutput,
} from "../../suites/system/harness/paced_sleap_nn.ts";
import { PYTHON_SOURCES } from "../../support/python_sources.ts";

const PYTHON = Deno.env.get("SLEAP_PYTHON") ?? "";
const ANIMALS = join(import.meta.dirname ?? ".", "../../suites/system/harness/animals.py");
const SOME_FRAMES = /"phase": "predicting", "done": ([1-9]\d*)/;

Deno.test("a followed prediction", {
  ignore: lacks("sleap-io") || Deno.build.os !== "linux",
}, (test) =>
  withFolder(async (folder) => {
    const at = (name: string) => join(folder, name);
    const program = await installPacedSleapNn(folder, PYTHON);
    await pythonOutput(PYTHON, ANIMALS, "clips", folder, "1", "1000");
    const model = await pacedModel(folder, 1e9);
    const options = ["predict", "--data_path", at("clip1.mp4"), "--model_paths", model];
    const dump = async (name: string): Promise<unknown[]> =>
      JSON.parse(await pythonOutput(PYTHON, ANIMALS, "dump", at(name)))[0];
    await pythonOutput(program, ...options, "--tracking", "-o", at("direct.slp"));
    const direct = await dump("direct.slp");

    // The worker removes those files.
    const results = async () =>
      (await namesIn(at("job"))).toSorted().filter((name) =>
        ![SURVEY_NAME, TRACKER_INPUT_NAME].includes(name)
      );
    // The same goes for this one, which only a killed process leaves.
    const finishedResults = async () =>
      (await results()).filter((name) => name !== UNFINISHED_NAME);
    const empty = async (...names: string[]) => {
      for (const name of names) {
        await removeTree(at(name));
        await Deno.mkdir(at(name));
      }
    };

    /** `limit` is a shell command that runs first. */
    const start = (limit = ":") => {
      const order = orderArgs("predict", {
        source: at("clip1.mp4"),
        models: [model],
        frames: null,
        predictions: at("job/predictions.slp"),
        records: at(`job/${RECORDS}`),
        shard: null,
        merged: [],
        only_saves: false,
        releases_gpu: true,
        cores: null,
        precision: "fp32",
        digests: {},
      });
      const python = join(program, "..", "python");
      const child = new Deno.Command("/bin/sh", {
        args: ["-c", `${limit}; exec "$@" 2>&1`, "sh", python, ...order, "--tracking"],
        env: {
          ...PYTHON_SOURCES,
          [KEEPS_FRAMES_VARIABLE]: "1",
          [LIVE_VARIABLE]: folder,
          [CHECKPOINTS_VARIABLE]: at("checkpoints"),
          [RESUME_VARIABLE]: at("checkpoints"),
        },
        stdout: "piped",
      }).spawn();
      let text = "";
      const reading = child.stdout.pipeThrough(new TextDecoderStream())
        .pipeTo(new WritableStream({ write: (chunk) => void (text += chunk) }));
      return {
        child,
        said: (line: RegExp) => eventually(`${line}`, () => line.exec(text)?.[1], HANG_MS),
        // The output ends only once all processes have.
        ended: async () => ({ ...await reading.then(() => child.status), text }),
      };
    };

    /** Signals a new job while it predicts, and returns how it has ended after how many frames. */
    const interrupt = async (signal: Deno.Signal) => {
      await empty("job", "checkpoints");
      using _slow = holdPaced(program, "pace");
      const job = start();
      const reported = Number(await job.said(SOME_FRAMES));
      job.child.kill(signal);
      return { ...await job.ended(), reported };
    };

    /** Runs the job to its end, and returns how many frames it did not predict again. */
    const complete = async () => {
      const { code, text } = await start().ended();
      equal(code, 0, text);
      deepEqual(await dump("job/predictions.slp"), direct);
      const isPredicting = text.includes('"phase": "predicting"');
      return isPredicting ? Number(/^Continuing after (\d+)/m.exec(text)?.[1] ?? 0) : direct.length;
    };

    await test.step("a stop saves the tracked frames, and checkpoints of them all", async () => {
      const { code, text, reported } = await interrupt("SIGINT");
      equal(code, 0, text);
      const partial = await dump("job/predictions.slp");
      ok(partial.length >= reported && partial.length < direct.length);
      deepEqual(partial, direct.slice(0, partial.length));
      ok((await results()).includes(RECORDS));
      await empty("job");
      equal(await complete(), partial.length);
    });

    await test.step("SIGTERM ends both processes, and leaves records and checkpoints", async () => {
      const { signal, reported } = await interrupt("SIGTERM");
      deepEqual([signal, await finishedResults()], ["SIGTERM", [RECORDS]]);
      await Deno.rename(at("checkpoints"), at("saved"));
      await empty("checkpoints");
      const recorded = await complete();
      ok(recorded >= reported);
      await empty("job");
      await removeTree(at("checkpoints"));
      await Deno.rename(at("saved"), at("checkpoints"));
      equal(await complete(), recorded);
    });

    await test.step("a result that cannot grow fails the job, and leaves no part of it", async () => {
      await Deno.remove(at("job/predictions.slp"));
      const { code, text } = await start("ulimit -f 32").ended();
      notEqual(code, 0);
      match(text, /File too large/);
      deepEqual(await results(), [RECORDS]);
    });

    await test.step("records that cannot grow fail the job, and keep their frames", async () => {
      await empty("job", "checkpoints");
      const { code, text } = await start("ulimit -f 32").ended();
      notEqual(code, 0);
      match(text, /File too large/);
      deepEqual(await results(), [RECORDS]);
      await empty("checkpoints");
      ok(await complete() > 0);
    });

    await test.step("SIGTERM after the last frame costs only the tracking", async () => {
      await empty("job", "checkpoints");
      {
        using _held = holdPaced(program, "tracking");
        const job = start();
        await job.said(new RegExp(`(${GPU_UNNEEDED})`));
        job.child.kill("SIGTERM");
        equal((await job.ended()).signal, "SIGTERM");
      }
      deepEqual(await finishedResults(), [RECORDS]);
      equal(await complete(), direct.length);
    });
  }));
