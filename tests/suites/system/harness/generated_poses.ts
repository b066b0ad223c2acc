/** Installs the real sleap-nn with the network of `generated_poses.py`, which needs no training. */

import { join } from "node:path";
import SOURCE from "./generated_poses.py" with { type: "text" };
import { configFor } from "./models.ts";
import { layerEnvironment, writeSleapNnProgram } from "./paced_sleap_nn.ts";

/** How a model behaves. */
export interface GeneratedModel {
  /** Frames per second. */
  readonly rate: number;
  /** Default: 2, which a patchy model must keep. */
  readonly animals?: number;
  /** Body parts of each animal. */
  readonly parts: number;
  /** Whether most frames are empty, and the others have one to three animals instead of two. */
  readonly is_patchy: boolean;
  /** Whether it gives each animal a class, as a multi-class model does. */
  readonly has_classes?: boolean;
}

/** Creates the environment `folder/generated` on top of the Python `base`, and returns its sleap-nn. */
export function installGeneratedPoses(folder: string, base: string): Promise<string> {
  return layerSleapNn(join(folder, "generated"), base, {
    "generated_poses.py": SOURCE,
    "generated_poses.pth": "import generated_poses",
  });
}

/** Creates an environment with the packages of the Python `base` and `files`. Returns its sleap-nn. */
export async function layerSleapNn(
  venv: string,
  base: string,
  files: Readonly<Record<string, string>>,
): Promise<string> {
  const { python, packages, basePackages } = await layerEnvironment(venv, base);
  for (const [name, text] of Object.entries(files)) {
    await Deno.writeTextFile(join(packages, name), text);
  }
  // The worker reads the version from this name.
  for await (const { name } of Deno.readDir(basePackages)) {
    if (!/^sleap_nn-.*\.dist-info$/.test(name)) continue;
    await Deno.symlink(join(basePackages, name), join(packages, name));
  }
  return await writeSleapNnProgram(python);
}

/** Writes a model to `folder`, and returns that. */
export async function generatedModel(folder: string, model: GeneratedModel): Promise<string> {
  await Deno.mkdir(folder);
  await Deno.writeTextFile(join(folder, "best.ckpt"), JSON.stringify(model));
  const config = configFor("bottomup", { epochs: 1, steps: 1 });
  await Deno.writeTextFile(join(folder, "training_config.yaml"), config);
  return folder;
}

/** Reads when a prediction ended, and the frames per second that it reached, from its output. */
export function predictionEnd(output: string): { readonly ms: number; readonly rate: number } {
  const [, ms, rate] = /The last frame was predicted at (\d+) at a rate of (\d+)/.exec(output) ??
    [];
  if (ms === undefined) throw new Error(`The prediction has not ended:\n${output}`);
  return { ms: Number(ms), rate: Number(rate) };
}
