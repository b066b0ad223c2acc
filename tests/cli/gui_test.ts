/** Tests `sleap-rtc gui` without a display. `deno task try-gui` tests the real SLEAP. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { z } from "zod";
import { instant } from "../../lib/base/time.ts";
import { enter } from "../../lib/cli/dispatch.ts";
import { guiStatus } from "../../lib/cli/drop_in/gui_channel.ts";
import { advance, EMPTY_JOB_PROGRESS } from "../../lib/cli/view/job_progress.ts";
import type { SubmissionEvent } from "../../lib/remote/run/event.ts";
import { findSleapPython, writeGuiProgram } from "../../lib/drop_in/gui_launcher.ts";
import { GRAMMAR } from "../../lib/drop_in/train_call.ts";
import { newJobId } from "../../lib/os/random_ids.ts";
import { selfCommand } from "../../lib/os/self_command.ts";
import { readClickLine } from "../../lib/planning/click_line.ts";
import { readPredictLine } from "../../lib/planning/predict_line.ts";
import { lacks } from "../requirements.ts";
import { fakeIo } from "./fake_io.ts";

const MODULES = fileURLToPath(new URL("../../lib/sleap/python", import.meta.url));
const needsPython = { ignore: lacks("python") || Deno.build.os === "windows" };

const TRAIN = "--config-name 260131_142501_config --config-dir /tmp/x";
const PREDICT_1_5 = "--data_path a.slp --video_index 0 --video_dataset video0/video " +
  "--video_input_format channels_last --frames 0,-99 --model_paths m --model_paths n -o b.slp " +
  "--batch_size 4 --max_instances 2 --tracking --track_matching_method greedy " +
  "--tracking_window_size 5 --candidates_method local_queues --max_tracks 2 --use_flow " +
  "--post_connect_single_breaks --scoring_reduction robust_quantile --robust_best_instance 0.95 " +
  "--features keypoints --scoring_method oks";
const PREDICT_1_6 = `--gui ${PREDICT_1_5} --exclude_user_labeled --filter_overlapping ` +
  "--filter_overlapping_method iou --filter_overlapping_threshold 0.8 " +
  "--tracking_target_instance_count 2";
const PREDICT_1_6_4 = `${PREDICT_1_6} --peak_threshold 0.2`;
const MODULE = "/env/bin/python -m sleap.cli";

/** Each version's programs for training and prediction, and its options for prediction. */
const VERSIONS = [
  ["1.5.0", "sleap-nn train", "sleap-nn track", PREDICT_1_5],
  ["1.5.1", "sleap-nn-train", "sleap-nn-track", PREDICT_1_5],
  ["1.5.2", "sleap-nn-train", "sleap-nn-track", PREDICT_1_5],
  ["1.6.0", "sleap train", "sleap track", PREDICT_1_6],
  ["1.6.1", "sleap train", "sleap track", PREDICT_1_6],
  ["1.6.2", "sleap train", "sleap track", PREDICT_1_6],
  ["1.6.3", `${MODULE} train`, "sleap track", PREDICT_1_6],
  ["1.6.4", `${MODULE} train`, "sleap track", PREDICT_1_6_4],
  ["1.6.5", `${MODULE} train`, "sleap predict", PREDICT_1_6_4],
  ["1.6.6", `${MODULE} train`, "sleap predict", `${PREDICT_1_6_4} --device mps`],
] as const;

function run(program: string, args: readonly string[], cwd?: string) {
  const { status, stdout, stderr } = spawnSync(program, ["-B", ...args], { cwd, encoding: "utf8" });
  equal(status, 0, stderr);
  return stdout;
}

/** Calls a function of the hook with each of `inputs`. */
function mapInPython(name: string, inputs: readonly unknown[]): unknown {
  const program = `import json, sys, sleap_rtc_gui_jobs as jobs
print(json.dumps([jobs.${name}(one) for one in json.loads(sys.argv[1])]))`;
  return JSON.parse(run("python3", ["-c", program, JSON.stringify(inputs)], MODULES));
}

Deno.test("the command lines of every SLEAP version become jobs", needsPython, () => {
  const lines = VERSIONS.flatMap(([, train, predict, options]) => [
    `${train} ${TRAIN}`,
    `${predict} ${options}`,
  ]);
  // SLEAP 1.5 passes `--max_instances` as a number.
  const commands = lines.map((line) => line.split(" ").map((word) => word === "2" ? 2 : word));
  const rewritten = z.array(z.array(z.string())).parse(mapInPython("room_arguments", commands));
  for (const [index, [version, , , options]] of VERSIONS.entries()) {
    const [train = [], predict = []] = rewritten.slice(2 * index);
    match(train.slice(0, 2).join(" "), /^sleap(-nn)? train$/, version);
    deepEqual(readClickLine(train.slice(2), GRAMMAR).options.get("config_dir"), ["/tmp/x"]);
    match(predict.slice(0, 2).join(" "), /^sleap(-nn)? (track|predict)$/, version);
    equal(predict.slice(2).join(" "), options);
    const { flags: { frames, models }, output } = readPredictLine(predict.slice(2));
    deepEqual([frames, models, output], ["0-99", ["m", "n"], "b.slp"], version);
  }
  const unknown = [[], ["sleap"], ["sleap", "export"], ["python", "-m", "other", "train"]];
  deepEqual(mapInPython("room_arguments", unknown), unknown.map(() => null));
});

Deno.test("only the listed SLEAP versions start without a question", needsPython, () => {
  const others = ["1.4.1", "1.6.7", "1.10.0", "2.0.0", "1.6.0a1", ""];
  deepEqual(mapInPython("is_tested", [...VERSIONS.map(([version]) => version), ...others]), [
    ...VERSIONS.map(() => true),
    ...others.map(() => false),
  ]);
});

Deno.test(
  "SLEAP is connected once, by the launcher or by an installation",
  needsPython,
  async () => {
    await using cleanUp = new AsyncDisposableStack();
    const folder = await Deno.makeTempDir();
    cleanUp.defer(() => Deno.remove(folder, { recursive: true }));
    const python = join(folder, "my env/bin/python");
    run("python3", ["-m", "venv", "--without-pip", join(folder, "my env")]);
    const packages = run(python, ["-c", "import site; print(site.getsitepackages()[0])"]).trim();
    await Deno.mkdir(join(packages, "sleap/gui"), { recursive: true });
    await Deno.writeTextFile(
      join(packages, "sleap/gui/app.py"),
      "def create_app(): pass\ndef main(args=()): create_app(); print('opened', *args)\n",
    );
    const label = join(folder, "my env/bin/sleap-label");
    const script = "from sleap.gui.app import main\nmain()\n";
    const start = `#!/bin/sh\n'''exec' '${python}' "$0" "$@"\n' '''\n`;
    await Deno.writeTextFile(label, start + script, { mode: 0o755 });
    const env = (name: string) => name === "VIRTUAL_ENV" ? join(folder, "my env") : undefined;
    equal(await findSleapPython(env), python);

    const act = async (...args: ["start", string] | ["install" | "uninstall"]) => {
      const line = await writeGuiProgram(folder, args[0], args[1]);
      // The real module needs Qt.
      await Deno.writeTextFile(
        join(folder, "sleap_rtc_gui_window.py"),
        `def connect(command): print("${args[0]}", *command)`,
      );
      return run(python, line);
    };
    const { executable, leading } = selfCommand();
    const command = [executable, ...leading].join(" ");
    const before = readdirSync(packages);
    equal(await act("start", "a.slp"), `start ${command}\nopened a.slp\n`);
    deepEqual(readdirSync(packages), before);
    match(await act("install"), /^Installed in /);
    equal(run(python, [label]), `install ${command}\nopened\n`);
    equal(await act("start", "a.slp"), `start ${command}\nopened a.slp\n`);
    match(await act("uninstall"), /^Removed from /);
    deepEqual(readdirSync(packages), before);
    match(await act("uninstall"), /^Nothing to remove/);
  },
);

Deno.test("gui refuses invalid arguments before it starts anything", async () => {
  const cases = [
    ["--install --uninstall", /only one of/],
    ["a.slp --install", /only one of/],
    ["no-such-project.slp", /no-such-project.slp is not a file/],
    ["", /SLEAP was not found.*--python/],
  ] as const;
  for (const [line, complaint] of cases) {
    const io = fakeIo();
    equal(await enter(["gui", ...line.split(" ").filter(Boolean)], io), 2, line);
    match(io.errLines.join("\n"), complaint);
  }
});

Deno.test("the status line follows a job from its upload to its download", () => {
  const jobId = newJobId();
  const queueStatus = { position: 2, waiting: 3, waitReasons: [], turnAt: undefined };
  const steps: [SubmissionEvent, string][] = [
    [{ type: "reading", bytes: 0, bytesMax: 4e6 }, "Reading the files: 0 % of 4"],
    [{ type: "waiting", jobId, queueStatus }, `${jobId} is queued: 2nd of 3 in line`],
    [{ type: "uploaded", bytes: 1e6, bytesMax: 4e6 }, "Uploading: 25 % of 4"],
    [{ type: "uploaded", bytes: 4e6, bytesMax: 4e6 }, `${jobId} is queued`],
    [{ type: "started", jobId, epochsMax: 2 }, `${jobId} is running`],
    [{ type: "trained", durationMs: 1 }, "Downloading the results"],
    [{ type: "downloaded", bytes: 1e6, bytesMax: 2e6 }, "Downloading the results: 50 % of 2"],
  ];
  let view = EMPTY_JOB_PROGRESS;
  for (const [event, status] of steps) {
    view = advance(view, event, instant(0));
    ok(guiStatus(view)?.startsWith(status), String(guiStatus(view)));
  }
});
