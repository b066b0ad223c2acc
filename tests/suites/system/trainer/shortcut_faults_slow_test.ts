/** Plants faults in the shortcuts of a worker with the real sleap-nn, whose self-test must find them. */

import { deepEqual, match, ok } from "node:assert/strict";
import { basename, join } from "node:path";
import type { Shortcut } from "../../../../lib/sleap/runner/shortcut.ts";
import { lacks } from "../../../requirements.ts";
import { installStrictDevice } from "../../../sleap/cuda/strict_device.ts";
import { IS_FULL, sized } from "../../../support/test_size.ts";
import { LONG_HANG_MS } from "../harness/condition.ts";
import { SleapNnLab } from "../harness/sleap_nn_lab.ts";
import { endsWith } from "../harness/stage.ts";

const DIFFERS = /results differ/;
const CRASHES = /planted/;
const HANGS = /did not finish within/;
const CRASH = "raise RuntimeError('planted')";

/** The module and the function before which a fault runs. */
const PLACES = {
  // Any earlier, and the fork would not yet have the task's streams for its error.
  warm_fork: ["warm.warm_fork", "set_variables"],
  kept_model: ["shortcuts.kept_model", "keep_model"],
  fast_feeding: ["shortcuts.fast_feeding", "upload"],
  streamed_saving: ["prediction.frame_tables", "FrameTables.add"],
  parallel_tracking: ["prediction.trackers", "FrameTracker.track"],
} satisfies Partial<Record<Shortcut, [string, string]>>;

type Fault = readonly [shortcut: keyof typeof PLACES, what: string, code: string, reason: RegExp];
const ON_REUSE = "for network in (model.predictor.layer.backend.model for _, model in KEPT):";
/** Each fault needs a self-test of its own, so the short form has only this one. */
const WRONG_FRAME: Fault = [
  "fast_feeding",
  "a neighbouring frame",
  "args[0].images[-1] = args[0].images[-2]",
  DIFFERS,
];
const FAULTS: readonly Fault[] = [
  ["warm_fork", "wrong arithmetic", "torch.nn.ReLU.forward = lambda _, x: x.abs()", DIFFERS],
  ["warm_fork", "a crash", CRASH, CRASHES],
  [
    "kept_model",
    "changed weights",
    `${ON_REUSE} next(network.parameters()).data *= 1.0001`,
    DIFFERS,
  ],
  ["kept_model", "a crash", `${ON_REUSE} ${CRASH}`, CRASHES],
  WRONG_FRAME,
  ["fast_feeding", "a crash", CRASH, CRASHES],
  ["fast_feeding", "a hang", "time.sleep(3600)", HANGS],
  ["streamed_saving", "a moved pose", "args[1].places[:] += 0.5", DIFFERS],
  ["streamed_saving", "a crash", CRASH, CRASHES],
  ["parallel_tracking", "a lost frame", "args[1].labeled_frames.pop()", DIFFERS],
  ["parallel_tracking", "a crash", CRASH, CRASHES],
];

function siteCustomize(faults: readonly Fault[]): string {
  const sources = faults.map(([shortcut, , code]) => [
    `sleap_rtc_worker.${PLACES[shortcut][0]}`,
    `
def faulty(*args, sound=${PLACES[shortcut][1]}, **options):
    import time, torch
    ${code}
    return sound(*args, **options)
${PLACES[shortcut][1]} = faulty`,
  ]);
  return afterImports(Object.fromEntries(sources));
}

/** Methods of a later sleap-io that no longer call those which we patch, and what the self-test says. */
const BYPASSES: [source: string, reason: string][] = [
  ["MediaVideo.get_frame = MediaVideo._read_frame", "the wrong frames"],
  ["MediaVideo.get_frame = VideoBackend.get_frame", "loses the colour"],
];

/** Returns a `sitecustomize` that runs code in modules once they are imported. */
function afterImports(sources: Readonly<Record<string, string>>): string {
  return `from importlib.machinery import SourceFileLoader
def load(loader, module, plain=SourceFileLoader.exec_module):
    plain(loader, module)
    exec(${JSON.stringify(sources)}.get(module.__name__, ""), vars(module))
SourceFileLoader.exec_module = load`;
}

function trackingIf(isTracked: boolean): string[] {
  return isTracked ? ["--tracking"] : [];
}

// More threads are slower on shared cores.
Deno.env.set("OMP_NUM_THREADS", "1");

Deno.test("self-test: a faulty shortcut is turned off, and jobs give sleap-nn's results", {
  ignore: lacks("sleap-nn", "sleap-io", "bwrap", "user namespaces"),
}, async (test) => {
  await using room = await SleapNnLab.open();
  const [videos] = await Promise.all([
    room.videos(2, 1_000),
    room.trainDirectly("single_instance", room.path(), { epochs: 1, steps: 20 }),
  ]);
  const model = room.path("single_instance");
  // Some shortcuts need a GPU. One without TF32 leaves the results bit for bit the same.
  const bin = await installStrictDevice(room.path("strict"));
  const resultOf = (video: string, folder: string) =>
    join(folder, `${basename(video, ".mp4")}.predictions.slp`);
  const read = (folder: string) => room.predictions(...videos.map((one) => resultOf(one, folder)));
  const expected = new Map<boolean, unknown>();
  for (const isTracked of sized([false], [false, true])) {
    await Promise.all(videos.map((video) =>
      room.direct(
        ...["predict", "--data_path", video, "--model_paths", model, ...trackingIf(isTracked)],
        ...["-o", resultOf(video, room.path()), "--batch_size", "50", "--peak_threshold", "0"],
      )
    ));
    const predicted = await read(room.path());
    ok(predicted.flat().every(({ instances }) => instances.length > 0));
    expected.set(isTracked, predicted);
  }

  /** Runs jobs on a worker with these faults. Returns its log's entries about them, and `doctor`'s. */
  async function runWith(faults: readonly Fault[], variables = {}): Promise<string[]> {
    const site = await Deno.makeTempDir({ dir: room.path() });
    await Deno.writeTextFile(join(site, "sitecustomize.py"), siteCustomize(faults));
    const worker = room.lab.start(
      ["worker", "--json", "--drain-timeout=0", "--sleap-nn", join(bin, "sleap-nn")],
      {
        PATH: `${bin}:${Deno.env.get("PATH")}`,
        PYTHONPATH: site,
        OMP_NUM_THREADS: "1",
        SLEAP_RTC_STANDBY: "on",
        CUDA_STRICT_GENERATION: "7",
        ...variables,
      },
    );
    try {
      await worker.line(({ event }) => event === "ready", "its ready line", LONG_HANG_MS);
      match(worker.text.stderr, /passed its self-test/);
      const doctor = await endsWith(room.lab.start(["doctor", "--json"]), 0);
      // Only a tracked job reaches a fault of the tracker, and only an untracked one that of saving.
      for (const isTracked of new Set(faults.map(([name]) => name === "parallel_tracking"))) {
        const output = `${site}-${isTracked}`;
        await room.remote(
          ...["track", ...videos, "--model", model, ...trackingIf(isTracked)],
          ...["--batch-size", "50", "--peak-threshold", "0", "--output", output],
        );
        deepEqual(await read(output), expected.get(isTracked));
      }
      return (worker.text.stderr + doctor.stdout).match(/(?<=he shortcut ).*/g) ?? [];
    } finally {
      await worker.end();
    }
  }

  for (const fault of sized([WRONG_FRAME], [...FAULTS])) {
    const [shortcut, what, , reason] = fault;
    await test.step(`${shortcut}: ${what}`, async () => {
      const reports = await runWith([fault]);
      deepEqual(reports.map((report) => report.split(" ")[0]), [shortcut, shortcut]);
      for (const report of reports) match(report, reason);
    });
  }
  await test.step("a fix that sleap-io bypasses fails the self-test", async () => {
    for (const [source, reason] of sized(BYPASSES.slice(0, 1), BYPASSES)) {
      const site = await Deno.makeTempDir({ dir: room.path() });
      const bypass = afterImports({ "sleap_io.io.video_reading": source });
      await Deno.writeTextFile(join(site, "sitecustomize.py"), bypass);
      const worker = room.lab.start(
        ["worker", "--json", "--gpu-memory=0", "--sandbox=off", "--sleap-nn", room.sleapNn],
        { PYTHONPATH: site },
      );
      try {
        await worker.line(({ event }) => event === "ready", "its ready line", LONG_HANG_MS);
        match(worker.text.stderr, new RegExp(`${reason}.*rejects jobs that need it`));
      } finally {
        await worker.end();
      }
    }
  });
  if (!IS_FULL) return;
  await test.step("the setting turns all off", async () => {
    const crashes = FAULTS.filter(([, , , reason]) => reason === CRASHES);
    deepEqual(await runWith(crashes, { SLEAP_RTC_SHORTCUTS: "false" }), []);
  });
});
