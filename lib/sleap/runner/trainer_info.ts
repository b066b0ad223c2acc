/** Writes and reads the properties with which a worker describes its sleap-nn. */

import { declaredProperties, propertyOf } from "../../protocol/worker/property.ts";
import type { Metadata, Properties } from "../../protocol/worker/worker.ts";
import type { InstalledProgram } from "./runner_command.ts";
import { type Shortcut, untestedShortcuts } from "./shortcut.ts";

/** What a worker advertises about its sleap-nn. */
export interface TrainerInfo {
  /** Its default, which is the newest. */
  readonly version: string | undefined;
  /** All that it has, the default first. */
  readonly versions: readonly string[];
  /** Those whose Python it can run stages in. */
  readonly withPython: readonly string[];
}

/** A list property holds at most this many. */
const VERSIONS_MAX = 64;

/** Returns the properties for a worker's installations, of which the first is the default. */
export function trainerProperties(trainers: readonly InstalledProgram[]): Properties {
  const [first, ...others] = trainers;
  if (first === undefined) return {};
  const { version, python } = first;
  const versions = trainers.flatMap((one) => one.version ?? []).slice(0, VERSIONS_MAX);
  const untested = untestedShortcutsToReport(first);
  return declaredProperties({
    ...(untested.length > 0 && { untested_shortcuts: untested }),
    ...(version && { sleap_nn_version: version }),
    ...(others.length > 0 && { sleap_nn_versions: versions }),
    ...(python === undefined && { lacks_trainer_python: true }),
  });
}

/**
 * Returns the untested shortcuts that are worth a warning. There are none for a plain trainer, which
 * could use no shortcut with any version.
 */
export function untestedShortcutsToReport(trainer: InstalledProgram): Shortcut[] {
  const isKnown = trainer.python !== undefined && trainer.version !== undefined;
  return isKnown ? untestedShortcuts(trainer) : [];
}

/** Reads a worker's properties. */
export function trainerInfoOf(metadata: Metadata): TrainerInfo {
  const version = propertyOf(metadata, "sleap_nn_version");
  const versions = propertyOf(metadata, "sleap_nn_versions") ??
    (version === undefined ? [] : [version]);
  const withoutPython = propertyOf(metadata, "lacks_trainer_python") ? version : undefined;
  return { version, versions, withPython: versions.filter((one) => one !== withoutPython) };
}

/** Returns whether a worker has that version of sleap-nn. */
export function hasTrainer(metadata: Metadata, version: string): boolean {
  return trainerInfoOf(metadata).versions.includes(version);
}
