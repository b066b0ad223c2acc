/** Gives a lab's sleap-nn the GPU of `simulated_gpu.py`, and measures how a command uses it. */

import { equal, ok } from "node:assert/strict";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { z } from "zod";
import { rounded } from "../../../tests/support/statistics.ts";
import { layerSleapNn } from "../../../tests/suites/system/harness/generated_poses.ts";
import type { SleapNnLab } from "../../../tests/suites/system/harness/sleap_nn_lab.ts";
import { DescendantMeter } from "../lab/descendant_meter.ts";
import HOOK from "./gpu_hook.py" with { type: "text" };
import SCENE from "./gpu_scene.py" with { type: "text" };
import GPU from "./simulated_gpu.py" with { type: "text" };

/** `FRAMES` of `gpu_scene.py`. */
const CLIP_FRAMES = 500;

const batchSchema = z.object({
  startMs: z.number(),
  endMs: z.number(),
  /** What the simulation itself has cost. */
  cpuMs: z.number(),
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

  /** Call it before the lab starts a worker. */
  async install(lab: SleapNnLab): Promise<void> {
    this.#socket.on("message", (report) => this.#reports.push(report.toString()));
    await once(this.#socket.bind(0, "127.0.0.1"), "listening");
    lab.sleapNn = await layerSleapNn(lab.path("simulated"), lab.python, {
      "gpu_hook.pth": "import gpu_hook",
      "gpu_hook.py": HOOK,
      "gpu_scene.py": SCENE,
      "simulated_gpu.py": GPU,
      "gpu_port": String(this.#socket.address().port),
    });
  }

  /** @throws {AssertionError} Unless the GPU gets each frame once, and one batch at a time. */
  async measure(
    command: () => Promise<unknown>,
    { videos, frames, ignored = [] }: Workload,
  ): Promise<Record<string, number> & Record<"frames_per_s" | "steady_frames_per_s", number>> {
    using meter = new DescendantMeter(ignored);
    const startMs = Date.now();
    await command();
    const endMs = Date.now();
    const { cpuMs, largestMb } = meter.read();
    const batches = this.#reports.splice(0).map((text) => batchSchema.parse(JSON.parse(text)))
      .sort((a, b) => a.startMs - b.startMs);
    checkFrames(batches, { videos, frames });
    const firstMs = batches[0]?.startMs ?? startMs;
    let lastMs = firstMs;
    let done = 0;
    let busyMs = 0;
    let betweenMs = 0;
    let simulationMs = 0;
    for (const batch of batches) {
      ok(batch.startMs >= lastMs, "Two processes have used the simulated GPU at the same time");
      if (batch.numbers.length > 0 && done % frames === 0) betweenMs += batch.startMs - lastMs;
      done += batch.numbers.length;
      busyMs += batch.endMs - batch.startMs;
      simulationMs += batch.cpuMs;
      lastMs = batch.endMs;
    }
    return {
      ms: endMs - startMs,
      frames_per_s: rounded(1_000 * done / (endMs - startMs)),
      steady_frames_per_s: rounded(1_000 * done / (lastMs - firstMs - betweenMs)),
      gpu_busy_percent: rounded(100 * busyMs / (endMs - startMs)),
      first_to_last_batch_percent: rounded(100 * busyMs / (lastMs - firstMs)),
      idle_start_ms: Math.round(firstMs - startMs),
      ...videos > 1 && { idle_between_ms: Math.round(betweenMs / (videos - 1)) },
      idle_end_ms: Math.round(endMs - lastMs),
      cpu_per_frame_ms: rounded((cpuMs - simulationMs) / done),
      simulation_per_frame_ms: rounded(simulationMs / done),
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
