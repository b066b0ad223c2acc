/**
 * Sets up the stand-in for trainings that also leave a configuration, metrics and preview images. It
 * fails on a video called `broken`.
 */

import { join } from "node:path";
import { encodePicture } from "../../../../lib/sleap/labels/sample/picture.ts";
import { fixture } from "../../../fixtures/fixture.ts";
import { slowTrainer } from "./slow_trainer.ts";
import type { Stage } from "./stage.ts";
import { copyOf, type StandInSettings } from "./stand_in_sleap_nn.ts";

/** The width of the preview image of an epoch, which is counted from 1. */
export const previewWidth = (epoch: number): number => 100 + epoch;

/** Returns the arguments of a worker that has this trainer. */
export async function poseTrainer(
  stage: Stage,
  settings: StandInSettings = {},
): Promise<readonly string[]> {
  const live = join(stage.folder, "live");
  await Deno.mkdir(live, { recursive: true });
  for (const epoch of [1, 2]) {
    const width = previewWidth(epoch);
    const grey = Float32Array.from({ length: 80 * width }, (_, at) => at % width / width);
    const png = encodePicture({ width, height: 80, grey });
    for (const split of ["train", "validation"]) {
      await Deno.writeFile(join(live, `1.${split}.000${epoch - 1}.png`), png);
    }
  }
  await Deno.writeTextFile(
    join(live, "1.json"),
    JSON.stringify({ name: "mice", batches: [], previews: [0, 1] }),
  );
  const trainer = await slowTrainer(stage, {
    evaluatesAfterStop: true,
    previews: live,
    files: {
      "training_config.yaml": copyOf(
        fixture("sleap-nn-0.3.5/single_instance-training_config.yaml"),
      ),
      "viz/validation.0000.png": copyOf(join(live, "1.validation.0000.png")),
    },
    results: { "metrics.val.0.json": copyOf(fixture("sleap-nn-0.3.5/close-metrics.json")) },
    faults: { broken: "Cannot read the video" },
    ...settings,
  });
  // A sandbox would hide the files that it copies.
  return [...trainer, "--sandbox", "off"];
}
