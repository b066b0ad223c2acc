/** A stand-in for sleap-nn that trains either model of a top-down pair, and pauses where a test says. */

import { join } from "node:path";
import { poseTrainer } from "../suites/system/harness/pose_trainer.ts";
import type { Stage } from "../suites/system/harness/stage.ts";
import { type StandInParts, writeStandIn } from "../suites/system/harness/stand_in_script.ts";

/** The models of a pair, and their epochs. */
const EPOCHS = { centroid: 4, centered_instance: 6 } as const;

const PAIR_TRAINING: StandInParts = {
  setup: `type=$(sed -n 's/.*head_configs: //p' "$config")
output="$output/$name"
mkdir -p "$output"
cp "$here/saved/metrics.val.0.json" "$output"
printf 'model_config:\\n  head_configs:\\n    %s: {}\\n' "$type" >"$output/training_config.yaml"
number=1
[ -e "$SLEAP_RTC_LIVE/1.json" ] && number=2
for file in "$here"/live/1.*; do cp "$file" "$SLEAP_RTC_LIVE/$number.\${file##*/1.}"; done
start=900
[ "$type" = centroid ] && start=500`,
  columns: "epoch,train_loss,val_loss",
  row: "$epoch,0.$((start - 60 * epoch)),0.$((start + 50 - 50 * epoch))",
  beforeEpoch: `while [ "$epoch" = 3 ] && [ -e "$here/$type.held" ]; do sleep 0.1; done`,
  afterEpoch: `echo weights >"$output/best.ckpt"`,
};

/** The trainer of one stage. */
export interface PairTrainer {
  /** The arguments of a worker. */
  readonly trainer: readonly string[];
  /** The arguments of `train` for each model. */
  readonly configs: Readonly<Record<keyof typeof EPOCHS, readonly string[]>>;
  /** Pauses that model after three epochs, until the returned function is called. */
  hold(type: keyof typeof EPOCHS): Promise<() => Promise<void>>;
}

/** Installs the trainer. The centroid model has 4 epochs, and the other has 6. */
export async function pairTrainer(stage: Stage): Promise<PairTrainer> {
  const path = (name: string) => join(stage.folder, name);
  // Its metrics and previews are reused.
  const trainer = [...await poseTrainer(stage, ""), "--untried"];
  await writeStandIn(stage.folder, PAIR_TRAINING);
  const config = async (type: keyof typeof EPOCHS) => {
    await Deno.writeTextFile(
      path(`${type}.yaml`),
      `data_config: {}\nmodel_config:\n  backbone_config: unet\n  head_configs: ${type}\n` +
        `trainer_config:\n  max_epochs: ${EPOCHS[type]}\n`,
    );
    return ["--config", path(`${type}.yaml`)];
  };
  return {
    trainer,
    configs: {
      centroid: await config("centroid"),
      centered_instance: await config("centered_instance"),
    },
    async hold(type) {
      await Deno.writeTextFile(path(`${type}.held`), "");
      return () => Deno.remove(path(`${type}.held`));
    },
  };
}
