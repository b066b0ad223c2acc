/** Lists what a worker cannot do with a version of sleap-nn, for a warning at startup. */

import { LISTED_VERSIONS } from "../../sleap/config/config_keys.ts";
import { canShard, compareVersions, knownBugFault } from "../../sleap/runner/sleap_nn_version.ts";
import type { InstalledProgram } from "../../sleap/runner/runner_command.ts";
import { shortcutCosts } from "../../sleap/runner/shortcut.ts";
import { untestedShortcutsToReport } from "../../sleap/runner/trainer_info.ts";

/** Returns the warning for `version`, or `undefined` if it is unknown or has no limits. */
export function trainerLimitWarning(version: string | undefined): string | undefined {
  if (version === undefined) return undefined;
  const [oldest = version] = LISTED_VERSIONS;
  const limits = [
    compareVersions(version, oldest) < 0 && `is older than ${oldest}, so its jobs may fail`,
    !canShard(version) && "cannot split a video among GPUs",
    knownBugFault(version, ["top_down_prediction"]) && "gets no top-down predictions",
    knownBugFault(version, ["multi_class_topdown_training"]) &&
    "gets no multi_class_topdown trainings",
  ].filter((limit) => typeof limit === "string");
  if (limits.length === 0) return undefined;
  return `sleap-nn ${version} ${limits.join(", and ")}. To add a current version, run ` +
    "`sleap-rtc trainer install` and restart the worker without --sleap-nn.";
}

/** Returns the warning for an installation whose versions get fewer shortcuts. */
export function untestedShortcutWarning(trainer: InstalledProgram): string | undefined {
  const untested = untestedShortcutsToReport(trainer);
  if (untested.length === 0) return undefined;
  const origin = trainer.isFromSource ? " from source" : "";
  return `sleap-nn ${trainer.version}${origin} runs without the shortcuts that are untested ` +
    `with it: ${
      shortcutCosts(untested)
    }. \`sleap-rtc trainer install\` installs the tested versions.`;
}
