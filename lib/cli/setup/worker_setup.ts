/** Determines a worker's runners and programs from its flags and settings. */

import { isAbsolute } from "node:path";
import { UsageError } from "../../base/usage_error.ts";
import { isExecutable } from "../../os/executable.ts";
import { chmodAdvice } from "../../os/private_file.ts";
import { isSelf } from "../../os/self_command.ts";
import type { Config } from "../../settings/config.ts";
import { command } from "../../sleap/runner/command.ts";
import { RUNNERS } from "../../sleap/runner/registry.ts";
import type { RunnerProgram } from "../../sleap/runner/runner.ts";
import type {
  DeclaredCommand,
  Executables,
  InstalledProgram,
} from "../../sleap/runner/runner_command.ts";
import { sleapNn } from "../../sleap/runner/sleap_nn.ts";
import { rankInstallations } from "../../sleap/runner/trainer_choice.ts";
import { managedTrainers } from "../../worker/trainer/managed_trainers.ts";
import { pythonOf } from "../../sleap/programs/trainer_python.ts";
import {
  findProgram,
  findPrograms,
  originalLauncher,
} from "../../sleap/programs/trainer_search.ts";
import { installedPackage, installedPackages } from "../../worker/trainer/trainer_version.ts";

/** The runners of a worker, and the programs that they need. */
export interface RunnerSetup {
  readonly runners: readonly string[];
  readonly executables: Omit<Executables, "self">;
}

/**
 * Resolves the requested runners, or the default one. Configured commands add the `command` runner.
 *
 * @throws {UsageError} If a program that a runner needs is not found.
 */
export async function runnerSetup(
  wanted: readonly string[],
  config: Config,
  env: (name: string) => string | undefined,
): Promise<RunnerSetup> {
  const commands = await commandsOf(config, wanted.includes(command.name));
  const asked = wanted.length === 0 ? RUNNERS.slice(0, 1).map(({ name }) => name) : wanted;
  const runners = [...new Set([...asked, ...(commands === undefined ? [] : [command.name])])];
  if (commands === undefined && runners.includes(command.name)) {
    throw new UsageError(
      "--runner command needs commands. Add [[worker.commands]] to the settings.",
    );
  }
  const program = runners.includes(sleapNn.name) ? sleapNn.program : undefined;
  const trainers = program === undefined ? [] : await findTrainers(program, config, env);
  const passedVariables = config.get("worker.pass_variables")?.value;
  return {
    runners,
    executables: {
      ...rankInstallations(trainers),
      ...(commands && { commands }),
      ...(passedVariables && { passedVariables }),
    },
  };
}

/**
 * Returns the trainer that the settings name, or else all managed ones and the first that the
 * machine has. A managed one comes first, because it may repair a broken one of the same version.
 */
async function findTrainers(
  program: RunnerProgram,
  config: Config,
  env: (name: string) => string | undefined,
): Promise<InstalledProgram[]> {
  const configured = config.get("worker.sleap_nn");
  if (configured !== undefined) {
    const path = await originalLauncher(
      await requireExecutable(configured.value, configured.from),
      findPrograms(program, env),
    );
    if (!await isSelf(path)) return [await describeProgram(path, program)];
    throw new UsageError(
      `${path} (from ${configured.from}) is sleap-rtc itself. Give the path of the real ${program.name} in SLEAP's environment.`,
    );
  }
  const trainers: InstalledProgram[] = [];
  for (const { version, program: path } of await managedTrainers(env)) {
    // The metadata is newer than the record if someone has run pip in the installation.
    trainers.push({ version, ...await describeProgram(path, program), isManaged: true });
  }
  const found = await findProgram(program, env);
  if (found !== undefined) trainers.push(await describeProgram(found, program));
  if (trainers.length > 0) return trainers;
  throw new UsageError(
    `Cannot find ${program.name} on PATH, beside ${
      program.besides.join(" or ")
    }, or in a uv, pipx or conda environment: ${program.advice}`,
  );
}

async function describeProgram(path: string, program: RunnerProgram): Promise<InstalledProgram> {
  const { version, isFromSource } = await installedPackage(path, program.name) ?? {};
  const python = await pythonOf(path);
  // A wrapper script may run an environment that is elsewhere.
  const lacksTransformers = version !== undefined && python !== undefined &&
    (await installedPackages(path, "transformers")).length === 0;
  return {
    path,
    ...(lacksTransformers && { lacksTransformers }),
    ...(version === undefined ? {} : { version }),
    ...(isFromSource === true && { isFromSource }),
    ...(python === undefined ? {} : { python }),
  };
}

/** @throws {UsageError} If a command's program is not executable. */
async function commandsOf(config: Config, isRequested: boolean): Promise<Executables["commands"]> {
  const key = "worker.commands";
  const given = isRequested ? config.getRequested(key) : config.get(key);
  if (given === undefined || given.value.length === 0) return undefined;
  const commands: Record<string, DeclaredCommand> = {};
  for (const { name, program, args } of given.value) {
    commands[name] = { program: await requireExecutable(program, given.from), args };
  }
  return commands;
}

/**
 * Returns `path` if it is an executable file.
 *
 * @param from The option or setting that named it.
 * @throws {UsageError} If it is not executable, or the path is relative.
 */
async function requireExecutable(path: string, from: string): Promise<string> {
  if (!isAbsolute(path)) {
    throw new UsageError(
      `${path} (from ${from}) is not an absolute path. Find the full path with \`which\`.`,
    );
  }
  if (await isExecutable(path)) return path;
  throw new UsageError(`${path} (from ${from}) ${await explainNotExecutable(path)}`);
}

/** Explains why `path` is not an executable, and how to fix that. */
async function explainNotExecutable(path: string): Promise<string> {
  try {
    const { isFile } = await Deno.stat(path);
    return isFile
      ? `is not executable. ${chmodAdvice("+x", path, "install it on a local disk")}`
      : "is a folder. Give the path of the program in it.";
  } catch (error) {
    if (error instanceof Deno.errors.PermissionDenied) {
      return "is in a folder that you cannot open. Check its permissions.";
    }
    return "does not exist. Find the program with `which`.";
  }
}
