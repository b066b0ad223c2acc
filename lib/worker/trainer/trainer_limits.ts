/** Says which shortcuts a worker lacks with a version of sleap-nn, for a warning at startup. */

import type { InstalledProgram } from "../../sleap/runner/runner_command.ts";
import { shortcutCosts } from "../../sleap/runner/shortcut.ts";
import { untestedShortcutsToReport } from "../../sleap/runner/trainer_info.ts";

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
