/**
 * Predicts keypoints on a package's frames with a demo model, for trying sleap-rtc without
 * sleap-nn.
 */

import { base64 } from "@scure/base";
import { z } from "zod";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import type { PhaseCount } from "../../protocol/job/progress.ts";
import { readSamples, type Sample } from "../../sleap/labels/sample/package_samples.ts";
import { PackageRefused } from "../../sleap/labels/training_package.ts";
import { type PredictedFrame, writePredictions } from "../../sleap/labels/sample/label_writer.ts";
import { LinearPose } from "./linear_pose.ts";

/** Maximum model size. Higher: a wrong file takes longer to reject. */
const FILE_BYTES_MAX = 64 * 1024 ** 2;

const modelSchema = z.object({
  format: z.literal("sleap-rtc-demo-linear-pose"),
  version: z.literal(1),
  nodes: z.array(z.string()).min(1).max(1_000),
  input: z.object({ size: z.int().min(1).max(1_024) }),
  weights: z.object({ float32_little_endian_base64: z.string() }),
});

/** A model that is ready for prediction. */
interface LoadedDemoModel {
  readonly nodes: readonly string[];
  /** The side length of its input images, in pixels. */
  readonly inputSize: number;
  readonly pose: LinearPose;
}

export interface DemoTrackerOptions {
  readonly package: string;
  /** The demo trainer's model. */
  readonly model: string;
  /** The `.slp` file for the predictions. */
  readonly output: string;
  readonly onProgress?: (count: PhaseCount) => void;
}

/**
 * Predicts one animal on each labelled frame. Returns the exit code: 0 on success, or 1 if the
 * package is unusable or has other nodes than the model.
 *
 * @throws {Error} If the model cannot be read, or the output cannot be written.
 */
export async function trackDemo(
  options: DemoTrackerOptions,
  { out, err }: { out(line: string): void; err(line: string): void },
): Promise<number> {
  try {
    const { nodes, inputSize, pose } = await readModel(options.model);
    const { samples, nodes: skeleton } = await readSamples(options.package, { size: inputSize });
    if (nodes.join("\n") !== skeleton.join("\n")) {
      err(
        `The model was trained on the nodes ${nodes.join(", ")}, but the labels have ` +
          `${skeleton.join(", ")}`,
      );
      return 1;
    }
    const frames = new Map<number, PredictedFrame>();
    const total = new Set(samples.map(({ frame }) => frame)).size;
    for (const sample of samples) {
      frames.set(sample.frame, predictFrame(sample, pose));
      options.onProgress?.({ phase: "predicting", done: frames.size, total, unit: "frames" });
    }
    await writePredictions(options.package, options.output, [...frames.values()]);
    out(`Predicted ${frames.size} frames`);
    return 0;
  } catch (error) {
    if (!(error instanceof PackageRefused)) throw error;
    err(error.message);
    return 1;
  }
}

function predictFrame({ frame, pixels, width, height }: Sample, pose: LinearPose): PredictedFrame {
  const places = pose.predict(pixels);
  const points = Array.from({ length: places.length / 2 }, (_, node): [number, number] => {
    return [(places[2 * node] ?? NaN) * width, (places[2 * node + 1] ?? NaN) * height];
  });
  return { frame, points };
}

/** @throws {Error} If the file is missing, or is not a demo model. */
async function readModel(path: string): Promise<LoadedDemoModel> {
  const { size } = await Deno.stat(path);
  if (size > FILE_BYTES_MAX) {
    throw new Error(`The demo model is too large: ${size} bytes (maximum ${FILE_BYTES_MAX})`);
  }
  const decoded = decodeJson(await Deno.readTextFile(path), modelSchema);
  if (!decoded.ok) throw new Error(`${path} is not a demo model: ${decoded.reason}`);
  const { nodes, input, weights } = decoded.value;
  const pose = new LinearPose(input.size ** 2, 2 * nodes.length);
  const bytes = base64.decode(weights.float32_little_endian_base64);
  if (bytes.length !== 4 * pose.weights.length) {
    throw new Error(`${path} has ${bytes.length / 4} weights instead of ${pose.weights.length}`);
  }
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  for (const index of pose.weights.keys()) pose.weights[index] = view.getFloat32(4 * index, true);
  return { nodes, inputSize: input.size, pose };
}
