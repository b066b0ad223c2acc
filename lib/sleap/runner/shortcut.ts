/** Says which shortcuts of the Python package a worker may use, and reads their failures. */

import FEATURES from "../python/sleap_rtc_worker/upstream/inventory.json" with { type: "json" };
import { isAtLeast } from "./sleap_nn_version.ts";

/** The shortcuts that the self-test's predictions use. Each comes after those that it needs. */
export const PREDICTION_SHORTCUTS = [
  "warm_fork",
  "kept_model",
  "fast_feeding",
  "fast_grouping",
  "streamed_saving",
  "parallel_tracking",
  "fast_scoring",
] as const;

export const SHORTCUTS = [
  ...PREDICTION_SHORTCUTS,
  "frame_cache",
  "sparse_targets",
  "loader_processes",
] as const;
export type Shortcut = typeof SHORTCUTS[number];

/** The variable that names the shortcuts that are off, with commas between them. */
export const SHORTCUTS_OFF_VARIABLE = "SLEAP_RTC_SHORTCUTS_OFF";

/** Why a shortcut must not be used. */
export interface ShortcutFault {
  readonly shortcut: Shortcut;
  readonly reason: string;
}

/** One installation of sleap-nn. */
interface Releases {
  readonly version?: string;
  readonly isFromSource?: boolean;
}

/** Returns the shortcuts whose results were never compared with those of an installation. */
export function untestedShortcuts(
  { version = "", isFromSource }: Releases,
): Shortcut[] {
  return SHORTCUTS.filter((shortcut) => {
    const feature = FEATURES[shortcut];
    if (typeof feature.versions === "string") return false;
    if ("needless_from" in feature && isAtLeast(version, feature.needless_from)) return false;
    // No registry has a pre-release, so it is installed from its source.
    const mayDiffer = isFromSource === true && !/[a-z]/.test(version);
    return mayDiffer || !feature.versions.includes(version);
  });
}

/** Lists shortcuts with what their absence costs. A later release may name others than ours. */
export function shortcutCosts(names: readonly string[]): string {
  return names.map((name) => {
    const shortcut = SHORTCUTS.find((known) => known === name);
    return shortcut === undefined ? name : `${name} (${FEATURES[shortcut].without})`;
  }).join(", ");
}

/** Returns whether the worker has turned a shortcut off. */
export function isShortcutOff(
  { shortcutsOff = [] }: { readonly shortcutsOff?: readonly Shortcut[] },
  shortcut: Shortcut,
): boolean {
  return shortcutsOff.includes(shortcut);
}

/** Parses the line of a shortcut that has failed its own check. A progress bar may precede it. */
export function shortcutFaultIn(line: string): ShortcutFault | undefined {
  const [, name, reason = ""] = /\[shortcut_off\] (\w+): (.*)/.exec(line) ?? [];
  const shortcut = SHORTCUTS.find((known) => known === name);
  return shortcut && { shortcut, reason };
}

/** Returns the first clause of a line in which a job replaces a shortcut's dead process. */
export function survivedCrashIn(line: string): string | undefined {
  return /\[shortcut_crash\] ([^,;]*)/.exec(line)?.[1];
}
