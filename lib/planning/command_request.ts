/** Builds the job for `run` from its arguments. */

import { basename } from "node:path";
import { UsageError } from "../base/usage_error.ts";
import type { PathMap } from "../protocol/job/mount.ts";
import { nameKey } from "../protocol/name/file_name.ts";
import type { InputFile } from "../sleap/labels/input_bundle.ts";
import { transferName } from "../sleap/labels/transfer_name.ts";
import { command as runner } from "../sleap/runner/command.ts";
import { checkedSpec, type PreparedJob } from "./input_option.ts";
import { withoutSystemFiles } from "./system_arguments.ts";

/** A program and its files. Plain JSON. */
export interface CommandOptions {
  readonly command: string;
  readonly files: readonly string[];
  readonly runName?: string | undefined;
  /** Prefixes of video paths and their replacements. */
  readonly maps: readonly PathMap[];
}

/**
 * Builds the job's specification and inputs.
 *
 * @param settings Path maps from the settings. `flags.maps` takes precedence.
 * @throws {UsageError} If an option is invalid.
 */
export function prepareCommand(
  flags: CommandOptions,
  settings: readonly PathMap[] = [],
): Promise<PreparedJob> {
  const [first, ...others] = inputsOf(withoutSystemFiles(flags.files));
  if (first === undefined) throw new UsageError("Name at least one file for the program.");
  const maps = [...flags.maps, ...settings];
  const spec = checkedSpec({
    kind: "run",
    runner: runner.name,
    package: first.path,
    run_name: flags.runName ?? flags.command,
    command: flags.command,
    others: others.length === 0 ? undefined : others.map(({ path }) => path),
    maps: maps.length === 0 ? undefined : maps,
  });
  return Promise.resolve({
    spec,
    packagePath: first.local,
    others,
    notes: [],
    // The program's output may be its only result.
    isOutputShown: true,
    [Symbol.asyncDispose]: () => Promise.resolve(),
  });
}

/** Files keep their names. Those with the same name go into numbered folders. */
function inputsOf(files: readonly string[]): InputFile[] {
  const names = files.map((file) => transferName(basename(file)));
  const namesakes = Map.groupBy(names, nameKey);
  return files.map((local, index) => {
    const name = names[index] ?? "";
    const isAlone = namesakes.get(nameKey(name))?.length === 1;
    return { path: isAlone ? name : `${index + 1}/${name}`, local };
  });
}
