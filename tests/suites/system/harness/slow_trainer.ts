/**
 * A stand-in for sleap-nn's training. It writes sleap-nn's log at ten rows a second and uses no
 * CPU. Every fifth epoch it saves the log as a checkpoint, from which it can resume.
 *
 * A run called `fail` fails. While trainings are held, only the worker's self-test can finish.
 */

import { join } from "node:path";
import type { Stage } from "./stage.ts";
import { type StandInParts, writeStandIn } from "./stand_in_script.ts";

export const SLOW_TRAINING = {
  setup: `[ "$name" = fail ] && { echo "CUDA out of memory" >&2; exit 3; }`,
  resume: `for checkpoint in "\${SLEAP_RTC_RESUME:-/none}"/*.ckpt; do
  [ -e "$checkpoint" ] || continue
  tail -n +2 "$checkpoint" >>"$output/training_log.csv"
  echo weights >"$output/best.ckpt"
  epoch=$(($(wc -l <"$checkpoint") - 1))
done`,
  afterEpoch: `echo weights >"$output/best.ckpt"
  echo "Epoch $((epoch - 1))"
  if [ -n "$SLEAP_RTC_CHECKPOINTS" ] && [ $((epoch % 5)) = 0 ]; then
    cp "$output/training_log.csv" "$SLEAP_RTC_CHECKPOINTS/part"
    mv "$SLEAP_RTC_CHECKPOINTS/part" "$SLEAP_RTC_CHECKPOINTS/slow.$epoch.ckpt"
    rm -f "$SLEAP_RTC_CHECKPOINTS/slow.$((epoch - 5)).ckpt"
  fi`,
  finish: `while [ "$name" != trial ] && [ -e "$here/held" ]; do sleep 0.1; done`,
} satisfies StandInParts;

/** The smallest configuration that `train` accepts. */
const CONFIG = `data_config: {}
model_config:
  backbone_config: unet
  head_configs: single_instance
trainer_config: {}
`;

/** Installs the trainer, and returns the worker arguments that select it. */
export function slowTrainer({ folder }: Pick<Stage, "folder">): Promise<readonly string[]> {
  return writeStandIn(folder, SLOW_TRAINING);
}

/**
 * Keeps trainings from finishing until the returned function is called, so that a test can inspect
 * a running job however slow the machine is.
 */
export async function holdTrainings(
  { folder }: Pick<Stage, "folder">,
): Promise<() => Promise<void>> {
  const held = join(folder, "held");
  await Deno.writeTextFile(held, "");
  return () => Deno.remove(held);
}

/** The arguments of `train` for a training of `epochs` tenths of a second. */
export async function slowTraining(
  { folder }: Pick<Stage, "folder">,
  epochs: number,
  runName = "slow",
): Promise<readonly string[]> {
  const config = join(folder, "config.yaml");
  await Deno.writeTextFile(config, CONFIG);
  return ["--config", config, "--epochs", String(epochs), "--run-name", runName];
}
