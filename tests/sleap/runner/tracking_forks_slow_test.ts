/** Tests what a job leaves if its tracker is killed, it is stopped, or its disk is full. */

import { deepEqual, equal, fail, match, notEqual } from "node:assert/strict";
import { join } from "node:path";
import { namesIn, removeTree } from "../../../lib/os/folder_content.ts";
import { GRANTS_VARIABLE, memoryRequestIn } from "../../../lib/sleap/runner/memory_request.ts";
import { SURVEY_NAME, TRACKER_INPUT_NAME } from "../../../lib/sleap/runner/result_files.ts";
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

Deno.test("tracking forks", {
  ignore: lacks("sleap-io") || Deno.build.os !== "linux",
}, (test) =>
  withFolder(async (folder) => {
    const at = (name: string) => join(folder, name);
    const program = await installPacedSleapNn(folder, PYTHON);
    await pythonOutput(PYTHON, ANIMALS, "clips", folder, "1", "1000");
    const model = await pacedModel(folder, 1e9);
    const options = ["predict", "--data_path", at("clip1.mp4"), "--model_paths", model];
    const dump = (name: string) => pythonOutput(PYTHON, ANIMALS, "dump", at(name));
    await pythonOutput(program, ...options, "--tracking", "-o", at("direct.slp"));
    const direct = await dump("direct.slp");

    // The worker removes that file.
    const results = async () =>
      (await namesIn(at("job"))).filter((name) =>
        ![SURVEY_NAME, TRACKER_INPUT_NAME].includes(name)
      );

    /** `limit` is a shell command that runs first. */
    const start = async (limit = ":") => {
      await removeTree(at("job"));
      await Deno.mkdir(at("job"));
      const child = new Deno.Command("/bin/sh", {
        args: [
          ...["-c", `${limit}; exec "$@" 2>&1`, "sh", join(program, "..", "python")],
          ...orderArgs("tracking_entry", { allows_blocks: true }),
          ...[...options, "--tracking", "-o", at("job/predictions.slp")],
        ],
        env: { ...PYTHON_SOURCES, [GRANTS_VARIABLE]: folder },
        stdout: "piped",
      }).spawn();
      let text = "";
      const reading = child.stdout.pipeThrough(new TextDecoderStream())
        .pipeTo(new WritableStream({ write: (chunk) => void (text += chunk) }));
      const said = (line: RegExp) => eventually(`${line}`, () => line.exec(text)?.[1], HANG_MS);
      return {
        child,
        said,
        async killTracker(attempt: number) {
          const pid = await said(new RegExp(`(?:[^]*?tracker in process (\\d+)\n){${attempt}}`));
          Deno.kill(Number(pid), "SIGKILL");
        },
        async grantAlone() {
          const request = memoryRequestIn(await said(/^(sleap-rtc: reserve .*)\n/m)) ?? fail(text);
          equal(request.isAlone, true);
          await Deno.writeTextFile(at(request.grant), "");
        },
        // The output ends only once all forks have.
        ended: async () => ({ ...await reading.then(() => child.status), text }),
      };
    };

    await test.step("a tracker that is killed runs again alone", async () => {
      const job = await start();
      {
        using _held = holdPaced(program, "tracking");
        await job.killTracker(1);
      }
      await job.grantAlone();
      const { code, text } = await job.ended();
      equal(code, 0, text);
      equal(await dump("job/predictions.slp"), direct);
    });

    await test.step("if it is killed again, the job fails and keeps its predictions", async () => {
      using _held = holdPaced(program, "tracking");
      const job = await start();
      await job.killTracker(1);
      await job.grantAlone();
      await job.killTracker(2);
      const { code, text } = await job.ended();
      equal(code, 1);
      match(text, /^MemoryError: The tracker was killed.* Download untracked\.slp /m);
      deepEqual(await results(), ["untracked.slp"]);
      equal(await dump("job/untracked.slp"), direct.replaceAll(/"track_\d+"/g, "null"));
    });

    await test.step("a stop ends all forks, and leaves no file", async () => {
      using _held = holdPaced(program, "tracking");
      const job = await start();
      await job.said(new RegExp(`(${GPU_UNNEEDED})`));
      job.child.kill("SIGINT");
      equal((await job.ended()).signal, "SIGINT");
      deepEqual(await results(), []);
    });

    await test.step("a file that cannot grow fails the job, and leaves no part of it", async () => {
      const { code, text } = await (await start("ulimit -f 32")).ended();
      notEqual(code, 0);
      match(text, /File too large/);
      deepEqual(await results(), []);
    });
  }));
