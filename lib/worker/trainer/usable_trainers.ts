/** Keeps the installations of sleap-nn that a worker may use: supported, safe, and with a Python in reach. */

import { basename } from "node:path";
import type { Log } from "../../base/log.ts";
import { UsageError } from "../../base/usage_error.ts";
import type { Executables, InstalledProgram } from "../../sleap/runner/runner_command.ts";
import { PLAIN_TRAINER_VARIABLE } from "../../sleap/runner/sleap_nn_program.ts";
import { isSupported, OLDEST_SUPPORTED } from "../../sleap/runner/sleap_nn_version.ts";
import { rankInstallations } from "../../sleap/runner/trainer_choice.ts";
import { SAFE_TORCH } from "../core/torch_build.ts";
import { type LaunchOptions, launchTrainer } from "./trainer_launch.ts";
import { programHead } from "../../sleap/programs/trainer_python.ts";
import { unsafeTorchOf } from "./trainer_version.ts";
import { unwrapTrainer } from "./wrapper_script.ts";

const INSTALL_ADVICE = "Run `sleap-rtc trainer install`, and start the worker without --sleap-nn.";

/** A line that hands the script's arguments to another program, in sh, a batch file or Python. */
const FORWARDS = /\$\{?[@*]|%\*|(?:exec|subprocess).*sys\.argv|sleap_nn\.cli|--version/;
/** A line that only reads or prints the arguments. */
const INSPECTS = /^\s*(?:#|(?:for|case|echo|printf)\b)/;

export interface TrainerSearch extends Omit<LaunchOptions, "passed"> {
  readonly env: (name: string) => string | undefined;
  readonly log: Log;
}

type Verdict = { readonly trainer: InstalledProgram } | { readonly refusal: string };

/**
 * Returns `executables` with only the usable installations, each with its Python and version, or
 * `undefined` if the signal is aborted first.
 *
 * @throws {UsageError} If it has installations, but none is usable.
 */
export async function usableTrainers(
  executables: Omit<Executables, "self">,
  { env, log, ...search }: TrainerSearch,
): Promise<Omit<Executables, "self"> | undefined> {
  const { programs, otherTrainers = [], ...rest } = executables;
  const options = { ...search, passed: rest.passedVariables ?? [] };
  const mayBePlain = env(PLAIN_TRAINER_VARIABLE) === "1";
  const usable: InstalledProgram[] = [];
  const refusals: string[] = [];
  for (const found of [...Object.values(programs), ...otherTrainers]) {
    const verdict = await examine(found, { ...options, log, mayBePlain });
    if (search.signal.aborted) return undefined;
    const checked = "refusal" in verdict ? verdict : await judgeTorch(verdict.trainer);
    if ("refusal" in checked) refusals.push(checked.refusal);
    else usable.push(checked.trainer);
  }
  if (usable.length === 0 && refusals.length > 0) throw new UsageError(refusals.join(" "));
  for (const refusal of refusals) log.write("warning", `One trainer gets no jobs. ${refusal}`);
  return { ...rest, ...rankInstallations(usable) };
}

/**
 * Returns whether `--version` is safe to pass to a plain trainer. A stand-in may start training
 * whatever its arguments are, so only sleap-nn and scripts that forward their arguments to it are asked.
 *
 * @param head The beginning of the file; empty if it cannot be read.
 */
export function mayAskForVersion(name: string, head: string): boolean {
  const isNamed = /^sleap[-_]nn\b/i.test(name);
  if (head === "" || head.includes("\0")) return isNamed;
  const forwards = head.split("\n").some((line) => FORWARDS.test(line) && !INSPECTS.test(line));
  return forwards && (isNamed || /sleap(?![-_]rtc)/i.test(head));
}

async function examine(
  found: InstalledProgram,
  { log, mayBePlain, ...options }: LaunchOptions & { log: Log; mayBePlain: boolean },
): Promise<Verdict> {
  const { path } = found;
  const isKnown = found.python !== undefined && found.version !== undefined;
  if (isKnown || mayBePlain && !mayAskForVersion(basename(path), await programHead(path))) {
    return judgeVersion(found, mayBePlain);
  }
  const launch = await launchTrainer(path, options);
  const unwrapped = await unwrapTrainer(path, launch, options);
  if ("trainer" in unwrapped) {
    for (const warning of unwrapped.warnings) log.write("warning", warning);
    const isManaged = found.isManaged === true && { isManaged: true };
    return judgeVersion({ ...unwrapped.trainer, ...isManaged }, mayBePlain);
  }
  if (!mayBePlain) {
    return { refusal: `Cannot run jobs in the Python of ${path}. ${unwrapped.fault}` };
  }
  const { version = found.version } = launch;
  const isReported = version !== undefined && version !== found.version;
  return judgeVersion({ ...found, ...isReported && { version, isVersionReported: true } }, true);
}

async function judgeTorch(trainer: InstalledProgram): Promise<Verdict> {
  const { path, packageFolder, python } = trainer;
  const unsafe = python === undefined ? undefined : await unsafeTorchOf(path, packageFolder);
  if (unsafe === undefined) return { trainer };
  return {
    refusal: `${path} uses PyTorch ${unsafe}, which a malicious model can attack. A worker needs ` +
      `PyTorch ${SAFE_TORCH} or newer. ${INSTALL_ADVICE}`,
  };
}

function judgeVersion(trainer: InstalledProgram, mayBeUnknown: boolean): Verdict {
  const { path, version } = trainer;
  if (version === undefined ? mayBeUnknown : isSupported(version)) return { trainer };
  const problem = version === undefined ? "tells no version" : `is sleap-nn ${version}`;
  return {
    refusal: `${path} ${problem}, but a worker needs sleap-nn ${OLDEST_SUPPORTED} or newer. ` +
      INSTALL_ADVICE,
  };
}
