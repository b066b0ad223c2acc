/**
 * Operates the real SLEAP GUI against a room, under Xvfb. Run it with `deno task try-gui`, and select
 * scenarios with `--filter`. SLEAP_GUI_PYTHON must be a Python that has `sleap[nn]` 1.6.6. Screenshots
 * go to GUI_SCREENSHOTS, or else to a temporary folder.
 */

import { deepEqual, equal, ok } from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import process from "node:process";
import { z } from "zod";
import { KnownPredictions } from "../../../lib/client/local/known_predictions.ts";
import { LocalStore } from "../../../lib/client/local/local_store.ts";
import { reviewJob } from "../../../lib/client/review/job_review.ts";
import { reviewSwaps } from "../../../lib/client/review/swap_review.ts";
import { MINUTE_MS } from "../../../lib/base/time.ts";
import { Program } from "../../../lib/demo/lab/program.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { IS_FULL } from "../../support/test_size.ts";
import { eventually, LONG_HANG_MS } from "../system/harness/condition.ts";
import { slowTraining } from "../system/harness/slow_trainer.ts";
import { endsWith, onStage, type Stage } from "../system/harness/stage.ts";
import {
  holdRuns,
  installStandIn,
  type StandInSettings,
} from "../system/harness/stand_in_sleap_nn.ts";
import { programCommand } from "../system/harness/tested_program.ts";

const HERE = import.meta.dirname ?? ".";
const PYTHON = Deno.env.get("SLEAP_GUI_PYTHON") ?? "";
ok(existsSync(PYTHON), "Set SLEAP_GUI_PYTHON to a Python that has sleap[nn] 1.6.6.");
const SCREENSHOTS = resolve(
  Deno.env.get("GUI_SCREENSHOTS") ?? await Deno.makeTempDir({ prefix: "sleap-rtc-screenshots-" }),
);
await Deno.mkdir(SCREENSHOTS, { recursive: true });
process.stdout.write(`Screenshots go to ${SCREENSHOTS}\n`);
Deno.env.set("OMP_NUM_THREADS", "1");

/** Trains five epochs a second, and predicts for longer than any scenario. A run called `fail` fails. */
const STAND_IN: StandInSettings = {
  stepSeconds: 0.2,
  frames: 10_000,
  faults: { fail: "CUDA out of memory" },
};

interface Scene {
  readonly stage: Stage;
  readonly project: string;
  /** Starts SLEAP with a scenario of gui_scenarios.py. By default, `sleap-rtc gui` starts it. */
  play(scenario: string, command?: readonly string[], env?: Record<string, string>): Program;
}

function trial(name: string, trainer: "real" | "stand-in", body: (scene: Scene) => Promise<void>) {
  Deno.test(name, () =>
    onStage("auto", async (stage) => {
      const { folder, lab } = stage;
      const project = join(folder, "my animals", "animals.slp");
      await run(stage, PYTHON, join(HERE, "make_project.py"), dirname(project));
      const program = join(trainer === "real" ? dirname(PYTHON) : folder, "sleap-nn");
      if (trainer === "stand-in") await installStandIn(folder, STAND_IN);
      const options = ["--runner", "sleap-nn", "--sleap-nn", program, "--untried"];
      const gpu = trainer === "real" ? { gpuMemoryMb: 0 } as const : {};
      await stage.workers([{ name: "gpu", trainer: options, ...gpu }]);
      const { executable, leading } = programCommand();
      const play: Scene["play"] = (scenario, command, env) =>
        new Program({
          bin: "xvfb-run",
          args: ["-a", "-s", "-screen 0 1440x800x24"]
            .concat(command ?? [executable, ...leading, "gui", project]),
          cwd: folder,
          env: {
            ...lab.environment,
            // SLEAP keeps its preferences in the home folder.
            HOME: folder,
            DENO_DIR: Deno.env.get("DENO_DIR") ?? join(Deno.env.get("HOME") ?? "", ".cache/deno"),
            VIRTUAL_ENV: dirname(dirname(PYTHON)),
            TMPDIR: folder,
            PYTHONPATH: HERE,
            GUI_SCENARIO: scenario,
            GUI_SCREENSHOTS: SCREENSHOTS,
            ...env,
          },
        });
      await body({ stage, project, play });
    }));
}

function run({ folder }: Stage, bin: string, ...args: string[]) {
  return endsWith(new Program({ bin, args, env: {}, cwd: folder }), 0, LONG_HANG_MS);
}

function heard(gui: Program, event: string) {
  return gui.line((line) => line["event"] === event, event, LONG_HANG_MS);
}

async function passes(gui: Program): Promise<void> {
  const { stdout, stderr } = await endsWith(gui, 0, LONG_HANG_MS);
  ok(gui.lines.some(({ event }) => event === "passed"), stdout + stderr);
  // Qt prints an exception in a slot and continues.
  ok(!stderr.includes("Traceback"), stderr);
}

async function stateOf({ lab }: Stage, job: unknown): Promise<string> {
  const { stdout } = await endsWith(lab.start(["why", String(job), "--json"]), 0);
  return z.object({ state: z.string() }).parse(JSON.parse(stdout)).state;
}

trial(
  "real trainer: train, predict, merge, train again and stop early",
  "real",
  async ({ play }) => {
    const gui = play("real_training");
    await passes(gui);
    process.stdout.write(`${JSON.stringify(await heard(gui, "merged"))}\n`);
  },
);

trial(
  "buttons: queue, Stop Early, both Cancels and an error",
  "stand-in",
  async ({ stage, play }) => {
    await holdRuns(stage.folder, "blocker");
    const other = stage.train(await stage.package(), await slowTraining(stage, 1, "blocker"));
    const { job_id } = await heard(other, "started");
    const gui = play("buttons");
    await heard(gui, "queued");
    await endsWith(stage.lab.start(["cancel", String(job_id)]), 0);
    await passes(gui);
    const states = [];
    for (const { event, job } of gui.lines.filter((line) => "job" in line)) {
      states.push(`${event}: ${await stateOf(stage, job)}`);
    }
    deepEqual(states, [
      "withdrawn: cancelled",
      "cancelled: cancelled",
      "stopped: succeeded",
      "stopped: succeeded",
      "cancelled: cancelled",
    ]);
  },
);

trial("closing: both models arrive after SLEAP is closed and killed", "stand-in", async (scene) => {
  await passes(scene.play("closing"));
  const models = join(dirname(scene.project), "models");
  const logs = () =>
    readdirSync(models).map((name) => join(models, name, "training_log.csv")).filter(existsSync);
  await eventually("both models", () => logs().length === 2 || undefined, MINUTE_MS);
  for (const log of logs()) equal((await Deno.readTextFile(log)).trim().split("\n").length, 41);
});

// The short form closes SLEAP once, above, and `tests/python/gui_jobs.py` has the offer to run locally.
if (IS_FULL) {
  trial("quitting: a prediction outlives SLEAP", "stand-in", async ({ stage, play }) => {
    const gui = play("quitting");
    await passes(gui);
    const { job } = await heard(gui, "passed");
    equal(await stateOf(stage, job), "running");
    await endsWith(stage.lab.start(["cancel", String(job)]), 0);
  });

  trial("unreachable: SLEAP offers to run locally", "stand-in", async ({ stage, play }) => {
    const gui = play("unreachable");
    await heard(gui, "trained");
    // If only the server is down, jobs still reach previously seen workers.
    await Promise.all(stage.lab.workers.map(({ program }) => program.end()));
    await stage.lab.killServer();
    await Deno.writeTextFile(join(stage.folder, "room_stopped"), "");
    await passes(gui);
  });
}

trial("installed: an unknown version asks first", "stand-in", async ({ stage, project, play }) => {
  // A second environment that sees SLEAP's packages, so that SLEAP's own is not changed.
  const python = join(stage.folder, "env/bin/python");
  await run(stage, PYTHON, "-m", "venv", "--without-pip", "env");
  const where = "import sysconfig; print(sysconfig.get_path('purelib'))";
  const packagesOf = async (bin: string) => (await run(stage, bin, "-c", where)).stdout.trim();
  await Deno.writeTextFile(join(await packagesOf(python), "sleap.pth"), await packagesOf(PYTHON));
  await endsWith(stage.lab.start(["gui", "--install", "--python", python]), 0);
  const command = [python, join(dirname(PYTHON), "sleap-label"), project];
  await passes(play("unknown_version", command, { GUI_VERSION: "9.0.0" }));
});

Deno.test("review: SLEAP lists its suggestions, and saves corrections", () =>
  onStage("auto", async (stage) => {
    const predictions = join(stage.folder, "predictions.slp");
    const video = fixture("flies.mp4");
    const relink = "import sys, sleap_io as sio; labels = sio.load_slp(sys.argv[1]); " +
      "labels.labeled_frames = labels.labeled_frames[:8]; " +
      "labels.video.replace_filename(sys.argv[2]); labels.save(sys.argv[3])";
    await run(stage, PYTHON, "-c", relink, fixture("predictions.slp"), video, predictions);
    const unmeasured = { figures: undefined, unmeasured: undefined, flags: [], severity: 0 };
    const rows = [{ video, predictions, taskId: undefined, videoIndex: 0, ...unmeasured }];
    const options = { output: join(stage.folder, "fixes.slp"), frames: 3 };
    const history = new LocalStore(join(stage.folder, "jobs"));
    const { file, frames } = await reviewJob(
      "job-1",
      options,
      () => Promise.resolve(rows),
      history,
    );
    const script = [join(HERE, "correct_review.py"), file, "2", join(SCREENSHOTS, "review.png")];
    const { stdout } = await run(stage, PYTHON, ...script);
    const suggested = frames.map(({ frame }) => [video, frame]);
    deepEqual(
      JSON.parse(stdout.trim().split("\n").at(-1) ?? ""),
      { suggested, listed: 3, labelled: suggested.slice(0, 2) },
    );
  }));

/** Writes animals in rows of their own. The first two have each other's tracks in frames 3 to 5. */
const WRITE_SWAPPED = `
import sys, numpy as np, sleap_io as sio
video, skeleton = sio.load_video(sys.argv[1]), sio.Skeleton(["head", "tail"])
tracks = [sio.Track(name) for name in sys.argv[3]]
def animal(frame, row):
    points = np.array([[10.0 + frame, 10 + 10 * row], [5 + frame, 10 + 10 * row]])
    track = tracks[1 - row if row < 2 and 3 <= frame <= 5 else row]
    return sio.PredictedInstance.from_numpy(points, skeleton, np.ones(2), 1, track=track)
frames = [sio.LabeledFrame(video, at, [animal(at, row) for row in range(len(tracks))]) for at in range(8)]
sio.Labels(frames).save(sys.argv[2])
`;
const PRINT_TRACKS = `
import sys, sleap_io as sio
print(*("".join(one.track.name for one in frame) for frame in sio.load_slp(sys.argv[1])))
`;

Deno.test("swaps: SLEAP steps to each place, transposes from there on, and saves", () =>
  onStage("auto", async (stage) => {
    const predictions = join(stage.folder, "predictions.slp");
    const video = fixture("flies.mp4");
    const possibleSwaps = [6, 1, 3].map((frame, at) => (
      { kind: "crossing", range: [frame - 1, frame + 1], frame, rank: at + 1 } as const
    ));
    const unmeasured = { figures: undefined, unmeasured: undefined, flags: [], severity: 0 };
    const row = {
      video,
      predictions,
      taskId: undefined,
      videoIndex: 0,
      possibleSwaps,
      ...unmeasured,
    };
    for (const tracks of ["ab", "abc"]) {
      await run(stage, PYTHON, "-c", WRITE_SWAPPED, video, predictions, tracks);
      const output = join(stage.folder, `${tracks}.slp`);
      await reviewSwaps(
        "job-1",
        { output },
        () => Promise.resolve([row]),
        new KnownPredictions(join(stage.folder, "home")),
      );
      const script = [join(HERE, "transpose_swaps.py"), output, join(SCREENSHOTS, "swaps.png")];
      const { stdout } = await run(stage, PYTHON, ...script, "3:a:b", "6:a:b");
      deepEqual(JSON.parse(stdout.trim().split("\n").at(-1) ?? ""), {
        visited: [1, 3, 6],
        transposed: [3, 6],
      });
      const saved = await run(stage, PYTHON, "-c", PRINT_TRACKS, output);
      deepEqual(saved.stdout.trim().split(" "), Array(8).fill(tracks));
    }
  }));
