/**
 * Writes the shell script behind the simple stand-ins for sleap-nn. It logs ten epochs a second, and
 * uses no CPU. Each stand-in adds lines of its own, which see `$output`, `$epochs`, `$epoch`, `$name`,
 * `$package`, the configuration's path in `$config`, and the script's folder in `$here`.
 */

import { join } from "node:path";

/** Each is shell code, except for `columns` and `row`. */
export interface StandInParts {
  /** Answers `track`. */
  readonly predict?: string;
  /** Runs before the log is created, and may change `$output` and `$epochs`. */
  readonly setup?: string;
  /** Runs before the first epoch, and may change `$epoch`. */
  readonly resume?: string;
  readonly beforeEpoch?: string;
  /** `$epoch` is then the number of finished epochs. */
  readonly afterEpoch?: string;
  readonly finish?: string;
  readonly columns?: string;
  readonly row?: string;
}

/** Installs the stand-in in `folder`, and returns the worker arguments that select it. */
export async function writeStandIn(
  folder: string,
  parts: StandInParts,
): Promise<readonly string[]> {
  const {
    columns = "epoch,train_loss,val_loss,learning_rate",
    row = "$epoch,0.$((900 - epoch)),0.$((950 - epoch)),0.0001",
  } = parts;
  const script = `#!/bin/sh
here=\${0%/*}
${parts.predict === undefined ? "" : `if [ "$1" = track ]; then\n${parts.predict}\nexit\nfi`}
config=$5/$3
[ -f "$config" ] && epochs=$(sed -n 's/.*max_epochs: \\([0-9]*\\).*/\\1/p' "$config")
for argument in "$@"; do
  case "$argument" in
    ++trainer_config.ckpt_dir=*) output=\${argument#*=} ;;
    ++trainer_config.max_epochs=*) epochs=\${argument#*=} ;;
    ++trainer_config.run_name=*) name=\${argument#*=} ;;
    ++data_config.train_labels_path=*) package=\${argument#*=[}; package=\${package%]} ;;
  esac
done
${parts.setup ?? ""}
echo "${columns}" >"$output/training_log.csv"
epoch=0
${parts.resume ?? ""}
while [ "$epoch" -lt "$epochs" ]; do
  ${parts.beforeEpoch ?? ""}
  echo "${row}" >>"$output/training_log.csv"
  epoch=$((epoch + 1))
  ${parts.afterEpoch ?? ""}
  sleep 0.1
done
${parts.finish ?? ""}
`;
  const path = join(folder, "sleap-nn");
  await Deno.writeTextFile(path, script, { mode: 0o755 });
  return ["--runner", "sleap-nn", "--sleap-nn", path];
}
