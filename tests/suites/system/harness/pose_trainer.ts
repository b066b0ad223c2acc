/**
 * A stand-in for sleap-nn that trains like the slow trainer, and also leaves a configuration, metrics
 * and preview images. It predicts by copying a fixture, and fails on a video called `broken`.
 * Files in the stage's `canned/TEXT` join the results of a video that has TEXT in its name.
 */

import { join } from "node:path";
import { encodePicture } from "../../../../lib/sleap/labels/training_package/picture.ts";
import { fixture } from "../../../fixtures/fixture.ts";
import { SLOW_TRAINING } from "./slow_trainer.ts";
import type { Stage } from "./stage.ts";
import { writeStandIn } from "./stand_in_script.ts";

/** The width of the preview image of an epoch, which is counted from 1. */
export const previewWidth = (epoch: number): number => 100 + epoch;

/** Returns the arguments of a worker that has this trainer. Each training prints `line`. */
export async function poseTrainer(stage: Stage, line: string): Promise<readonly string[]> {
  const model = join(stage.folder, "saved");
  const live = join(stage.folder, "live");
  for (const folder of [live, join(model, "viz")]) await Deno.mkdir(folder, { recursive: true });
  const copy = (from: string, to: string) =>
    Deno.copyFile(fixture(`sleap-nn-0.3.5/${from}`), join(model, to));
  await copy("close-metrics.json", "metrics.val.0.json");
  await copy("single_instance-training_config.yaml", "training_config.yaml");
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
  await Deno.copyFile(
    join(live, "1.validation.0000.png"),
    join(model, "viz", "validation.0000.png"),
  );
  const trainer = await writeStandIn(stage.folder, {
    ...SLOW_TRAINING,
    predict: `case "$*" in *broken.mp4*) echo "Cannot read the video" >&2; exit 3 ;; esac
call="$*"
while [ "$1" != -o ]; do shift; done
cp '${fixture("predictions.slp")}' "$2"
for canned in '${stage.folder}'/canned/*; do
  case "$call" in *"\${canned##*/}"*) cp "$canned"/* "\${2%/*}" ;; esac
done`,
    setup: `${SLOW_TRAINING.setup}
cp -R '${model}/.' "$output"
cp '${live}'/*.png '${live}/1.json' "$SLEAP_RTC_LIVE"
echo '${line}'`,
  });
  // A sandbox would hide the files that it copies.
  return [...trainer, "--sandbox", "off"];
}
