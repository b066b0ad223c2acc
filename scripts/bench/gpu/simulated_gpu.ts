/** Gives a lab's sleap-nn the GPU of `simulated_gpu.py`, and measures how a command uses it. */

import { equal } from "node:assert/strict";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { join } from "node:path";
import { z } from "zod";
import { installStrictDevice } from "../../../tests/sleap/cuda/strict_device.ts";
import { rounded } from "../../../tests/support/statistics.ts";
import type { SleapNnLab } from "../../../tests/suites/system/harness/sleap_nn_lab.ts";
import { DescendantMeter } from "../lab/descendant_meter.ts";
import HOOK from "./gpu_hook.py" with { type: "text" };
import SCENE from "./gpu_scene.py" with { type: "text" };
import GPU from "./simulated_gpu.py" with { type: "text" };

/** `FRAMES` of `gpu_scene.py`. */
const CLIP_FRAMES = 500;

const batchSchema = z.object({
  atMs: z.number(),
  /** Since the batch before: the CPU time that the device has cost, and the rest of its thread's. */
  deviceMs: z.number(),
  drivingMs: z.number(),
  /** The calls of PyTorch that have used the device meanwhile. */
  operations: z.int(),
  /** The frames' numbers in the clip. A batch of crops has none. */
  numbers: z.array(z.int()),
});
type Batch = z.infer<typeof batchSchema>;

/** The work of one command. */
export interface Workload {
  readonly videos: number;
  /** In each video. */
  readonly frames: number;
  /** Processes of the lab that have no part in it. */
  readonly ignored?: readonly number[];
}

/** Receives the reports of the simulated GPU. */
export class SimulatedGpu implements Disposable {
  readonly #socket = createSocket("udp4");
  readonly #reports: string[] = [];

  /** Call it before the lab starts a worker. Returns the folder of its `nvidia-smi`. */
  async install(lab: SleapNnLab): Promise<string> {
    this.#socket.on("message", (report) => this.#reports.push(report.toString()));
    await once(this.#socket.bind(0, "127.0.0.1"), "listening");
    const bin = await installStrictDevice(lab.path("simulated"), lab.python, {
      "gpu_hook.pth": "import gpu_hook",
      "gpu_hook.py": HOOK,
      "gpu_scene.py": SCENE,
      "simulated_gpu.py": GPU,
      "gpu_port": String(this.#socket.address().port),
    });
    lab.sleapNn = join(bin, "sleap-nn");
    return bin;
  }

  /** @throws {AssertionError} Unless the GPU gets each frame once. */
  async measure(
    command: () => Promise<unknown>,
    { videos, frames, ignored = [] }: Workload,
  ): Promise<Record<string, number>> {
    using meter = new DescendantMeter(ignored);
    const startMs = Date.now();
    const startCpuMs = once(this.#socket, "message").then(() => meter.read().cpuMs);
    await command();
    const endMs = Date.now();
    const { cpuMs, largestMb } = meter.read();
    const batches = this.#reports.splice(0).map((text) => batchSchema.parse(JSON.parse(text)));
    checkFrames(batches, { videos, frames });
    const sums = { deviceMs: 0, drivingMs: 0, operations: 0, betweenMs: 0 };
    let done = 0;
    for (const [index, batch] of batches.entries()) {
      const beginsVideo = batch.numbers.length > 0 && done % frames === 0;
      done += batch.numbers.length;
      if (index === 0) continue;
      sums.deviceMs += batch.deviceMs;
      if (beginsVideo) {
        sums.betweenMs += batch.atMs - (batches[index - 1]?.atMs ?? NaN);
      } else {
        sums.drivingMs += batch.drivingMs;
        sums.operations += batch.operations;
      }
    }
    return {
      ms: endMs - startMs,
      idle_start_ms: Math.round((batches[0]?.atMs ?? NaN) - startMs),
      ...videos > 1 && { idle_between_ms: Math.round(sums.betweenMs / (videos - 1)) },
      idle_end_ms: Math.round(endMs - (batches.at(-1)?.atMs ?? NaN)),
      cpu_per_frame_ms: rounded((cpuMs - await startCpuMs - sums.deviceMs) / done),
      driving_per_frame_ms: rounded(sums.drivingMs / done),
      operations_per_frame: rounded(sums.operations / done),
      device_per_frame_ms: rounded(sums.deviceMs / done),
      largest_process_mb: Math.round(largestMb),
    };
  }

  [Symbol.dispose](): void {
    this.#socket.close();
  }
}

function checkFrames(batches: readonly Batch[], { videos, frames }: Workload): void {
  const seen = Map.groupBy(batches.flatMap(({ numbers }) => numbers), (number) => number);
  for (let number = 0; number < CLIP_FRAMES; number++) {
    const wanted = videos * Math.floor((frames - number + CLIP_FRAMES - 1) / CLIP_FRAMES);
    const got = seen.get(number)?.length ?? 0;
    equal(got, wanted, `The GPU got the clip's frame ${number} ${got} times instead of ${wanted}`);
  }
}
