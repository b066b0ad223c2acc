/**
 * Lists the sleap-nn installations in the data folder. Each is a Python environment in a folder of
 * its own, and is complete once it has a record, which is written after its self-test has passed.
 */

import { basename, dirname, join, resolve } from "node:path";
import { z } from "zod";
import { namesIn, pathKind } from "../../os/folder_content.ts";
import { PLATFORM } from "../../os/platform/platform.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import { userFolders } from "../../settings/user_folders.ts";
import { compareVersions } from "../../sleap/runner/sleap_nn_version.ts";

/** The file that marks an installation as complete. */
export const TRAINER_RECORD = "sleap-rtc-trainer.json";

/** The name of an installation's folder. */
export const INSTALLATION = /^sleap-nn-[\d.]+-[\da-f]{6}$/;

const recordSchema = z.object({
  version: z.string(),
  build: z.string(),
  installed_at: z.iso.datetime(),
});

export type TrainerRecord = z.infer<typeof recordSchema>;

/** A complete, self-tested installation. */
export interface ManagedTrainer {
  readonly version: string;
  /** The path of its `sleap-nn` launcher. */
  readonly program: string;
  /** The PyTorch build, such as `cu128` or `cpu`. */
  readonly build: string;
  /** Its Python environment. */
  readonly folder: string;
  readonly installedAt: string;
}

/** Returns the absolute path of the folder with all installations. */
export function trainersFolder(dataFolder: string): string {
  return resolve(dataFolder, "trainers");
}

/** Returns the path of a program in the Python environment at `folder`. */
export function environmentProgram(folder: string, name: string): string {
  return join(folder, PLATFORM.pythonPrograms, `${name}${PLATFORM.executableSuffix}`);
}

/** Returns the file whose shared lock keeps an installation. It is outside, where jobs cannot see it. */
export function lockOf(folder: string): string {
  return `${folder}.lock`;
}

/** Returns the locks of the installations that these programs are in. */
export function locksOfPrograms(programs: readonly string[]): string[] {
  const folders = new Set(programs.map((program) => dirname(dirname(program))));
  return [...folders].filter((folder) => INSTALLATION.test(basename(folder))).map(lockOf);
}

/** Returns the latest complete installation of each version, newest version first. */
export async function managedTrainers(
  env: (name: string) => string | undefined,
): Promise<ManagedTrainer[]> {
  const folders = userFolders(env);
  if (folders === undefined) return [];
  const root = trainersFolder(folders.data);
  const found = await Promise.all((await namesIn(root)).map((name) => trainerIn(join(root, name))));
  return found.flatMap((trainer) => trainer ?? [])
    .toSorted((one, other) =>
      compareVersions(other.version, one.version) ||
      other.installedAt.localeCompare(one.installedAt)
    )
    .filter(({ version }, at, all) => all.findIndex((each) => each.version === version) === at);
}

/** Returns the installation in `folder`, or `undefined` if it is incomplete. */
async function trainerIn(folder: string): Promise<ManagedTrainer | undefined> {
  const path = join(folder, TRAINER_RECORD);
  const program = environmentProgram(folder, "sleap-nn");
  if (await pathKind(path) !== "file" || await pathKind(program) !== "file") return undefined;
  const record = decodeJson(await Deno.readTextFile(path), recordSchema);
  if (!record.ok) return undefined;
  const { version, build, installed_at: installedAt } = record.value;
  return { version, program, build, folder, installedAt };
}
