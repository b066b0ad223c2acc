/** Runs the CUDA branches of the real sleap-nn and of the shortcuts, on the device of `strict_cuda.py`. */

import { deepEqual, doesNotMatch, equal, match } from "node:assert/strict";
import { basename, join } from "node:path";
import { lacks } from "../../requirements.ts";
import { LONG_HANG_MS } from "../../suites/system/harness/condition.ts";
import { pythonOutput } from "../../suites/system/harness/paced_sleap_nn.ts";
import { SleapNnLab } from "../../suites/system/harness/sleap_nn_lab.ts";
import { endsWith } from "../../suites/system/harness/stage.ts";
import { withFolder } from "../../support/condition.ts";
import { fullSizeTest } from "../../support/test_size.ts";
import { installStrictDevice } from "./strict_device.ts";

const COMPARISON = join(import.meta.dirname ?? ".", "compared_on_cuda.py");
const FAST = { batch_size: 64, memory_format: "channels_last", precision: "fp32" };
const options = { ignore: lacks("sleap-nn", "sleap-io", "bwrap", "user namespaces") };

Deno.env.set("OMP_NUM_THREADS", "1");

Deno.test(
  "strict CUDA: the shortcuts change only the rounding, whatever the cores, shards and interruptions",
  options,
  () =>
    withFolder(async (folder) => {
      const python = join(await installStrictDevice(join(folder, "strict")), "python");
      const { planted, moves, ...found } = JSON.parse(
        await pythonOutput(python, "-B", COMPARISON, folder),
      );
      const same = { differences: [], is_fed: true, is_streamed: false, notices: [] };
      deepEqual(found, {
        fed: {
          single_instance: same,
          centered_instance: same,
          bottomup: same,
          multi_class_bottomup: same,
          multi_class_topdown: same,
        },
        tracked: same,
        streamed: { ...same, is_streamed: true },
        threads: ["MainThread"],
        independent: {
          "cores: 1": [],
          "cores: 16": [],
          "doubted seek": [],
          interrupted: [],
          shards: [],
        },
        networks: {
          default: FAST,
          shards: FAST,
          "little memory": { ...FAST, batch_size: 32, frames: 700 },
          chosen: { ...FAST, batch_size: 5, precision: "fp16" },
          "no shortcut": { ...FAST, batch_size: 4, memory_format: "contiguous" },
        },
      });
      deepEqual(Object.entries(moves).filter(([, pixels]) => !(Number(pixels) < 0.01)), []);
      match(planted.notices.join(), /fast_grouping: .*can't convert cuda:0/);
    }),
);

fullSizeTest({ name: "strict CUDA: a worker in its sandbox", ...options }, async (test) => {
  await using room = await SleapNnLab.open();
  const bin = await installStrictDevice(room.path("strict"));
  const worker = room.lab.start(
    ["worker", "--json", "--drain-timeout=0", "--sleap-nn", join(bin, "sleap-nn")],
    {
      PATH: `${bin}:${Deno.env.get("PATH")}`,
      CUDA_STRICT_BATCH_MAX: "50",
      CUDA_STRICT_GENERATION: "7",
    },
  );
  const videos = await room.videos(3, 70);
  await room.trainDirectly("single_instance", room.path(), { epochs: 1, steps: 20 });
  const model = room.path("single_instance");

  await test.step("passes its self-test with every shortcut", async () => {
    await worker.line(({ event }) => event === "ready", "its ready line", LONG_HANG_MS);
    match(worker.text.stderr, /passed its self-test, on cuda:0/);
    doesNotMatch(worker.text.stderr, /shortcut|will print/);
  });

  /** Tracks the videos as a batch. Returns the predictions, and the logs of all tasks. */
  async function track(batchSize: string) {
    const output = room.path(batchSize);
    await room.remote(
      "track",
      ...videos,
      "--model",
      model,
      "--tracking",
      "--peak-threshold=0",
      "--batch-size",
      batchSize,
      "--output",
      output,
    );
    const files = videos.map((video) => join(output, `${basename(video, ".mp4")}.predictions.slp`));
    const { stdout: log } = await endsWith(room.lab.start(["logs"]), 0);
    return { log, predictions: await room.predictions(...files) };
  }

  const fitting = await track("32");
  await test.step("keeps a batch's model in one process, and gives sleap-nn's results", async () => {
    equal(fitting.log.match(/Reusing the loaded/g)?.length, videos.length - 1, fitting.log);
    const expected = room.path("expected.slp");
    await room.direct(
      "predict",
      "-i",
      ...videos.slice(-1),
      "-m",
      model,
      "--tracking",
      "--peak_threshold=0",
      "--batch_size=32",
      "-o",
      expected,
    );
    deepEqual(fitting.predictions.slice(-1), await room.predictions(expected));
  });

  await test.step("runs out of memory only once in a batch", async () => {
    const { log, predictions } = await track("64");
    equal(log.match(/Continuing with batch size 32/g)?.length, 1, log);
    deepEqual(predictions, fitting.predictions);
  });
});
