/**
 * Adds installations to the trainers' folder and removes them.
 *
 * 1. One process at a time changes the folder.
 * 2. An installation is never changed in place. It is built in a new folder, and counts once its
 *    record exists. A crash therefore leaves only a folder without a record, for the next sweep.
 * 3. A worker holds a shared lock on each installation that it offers, and a trainer's supervisor,
 *    which may outlive it, on the one that it runs. A sweep keeps locked ones.
 */

import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { SECOND_MS } from "../../base/time.ts";
import { UsageError } from "../../base/usage_error.ts";
import { pathExistsSync } from "../../os/disk/existence.ts";
import { writeWhole } from "../../os/disk/whole_file.ts";
import { namesIn, removeTree } from "../../os/folder_content.ts";
import { pause } from "../../os/pause.ts";
import { lockFile, tryLockFile } from "../../os/platform/file_lock.ts";
import { type Environment, installationFolder } from "../../settings/setting.ts";
import type { Executables } from "../../sleap/runner/runner_command.ts";
import {
  INSTALLATION,
  lockOf,
  type ManagedTrainer,
  managedTrainers,
  TRAINER_RECORD,
  type TrainerRecord,
  trainersFolder,
} from "../trainer/managed_trainers.ts";

export interface StoreOptions {
  readonly env: Environment;
  readonly report: (line: string) => void;
  readonly signal: AbortSignal;
}

/** Exclusive access to the trainers' folder, until it is disposed of. */
export class TrainerStore implements Disposable {
  readonly folder: string;
  /** Holds a downloaded uv, with its cache and Pythons. */
  readonly uvFolder: string;
  readonly #env: Environment;
  readonly #lock: Disposable;

  private constructor(folder: string, env: Environment, lock: Disposable) {
    this.folder = folder;
    this.uvFolder = join(folder, "uv");
    this.#env = env;
    this.#lock = lock;
  }

  /** Waits for other processes that change the folder, and removes what they left behind. */
  static async open({ env, report, signal }: StoreOptions): Promise<TrainerStore> {
    const folder = trainersFolder(installationFolder(env));
    await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
    const path = join(folder, "change.lock");
    let lock = await tryLockFile(path);
    if (lock === undefined) report("Waiting for another installation of sleap-nn to finish");
    while (lock === undefined) {
      await pause(SECOND_MS, signal);
      signal.throwIfAborted();
      lock = await tryLockFile(path);
    }
    using opened = new DisposableStack();
    const store = opened.use(new TrainerStore(folder, env, lock));
    await store.sweep();
    opened.move();
    return store;
  }

  /** Returns an unused path for an installation. */
  newFolder(version: string): string {
    return join(this.folder, `sleap-nn-${version}-${randomBytes(3).toString("hex")}`);
  }

  /** Marks the installation in `folder` as complete. It replaces any other of its version. */
  async commit(folder: string, record: TrainerRecord): Promise<void> {
    const before = await managedTrainers(this.#env);
    await writeWhole(join(folder, TRAINER_RECORD), JSON.stringify(record));
    const replaced = before.find(({ version }) => version === record.version);
    if (replaced !== undefined) await removeTree(join(replaced.folder, TRAINER_RECORD));
  }

  /** @throws {UsageError} If a running worker offers it, unless `isForced`. */
  async remove(trainer: ManagedTrainer, isForced: boolean): Promise<void> {
    if (!isForced && await isTrainerInUse(trainer)) {
      throw new UsageError(
        `A running worker uses sleap-nn ${trainer.version}. Stop it first, or add --force, which makes its jobs on that version fail.`,
      );
    }
    await removeTree(join(trainer.folder, TRAINER_RECORD));
    await removeInstallation(trainer.folder);
    const isLast = !(await namesIn(this.folder)).some((name) => INSTALLATION.test(name));
    if (isLast) await removeTree(this.uvFolder);
  }

  /** Removes unfinished and replaced installations. */
  async sweep(): Promise<void> {
    const kept = (await managedTrainers(this.#env)).map(({ folder }) => folder);
    for (const name of await namesIn(this.folder)) {
      const folder = join(this.folder, name);
      if (!INSTALLATION.test(name) || kept.includes(folder)) continue;
      await removeTree(join(folder, TRAINER_RECORD));
      if (!await isTrainerInUse({ folder })) await removeInstallation(folder);
    }
  }

  [Symbol.dispose](): void {
    this.#lock[Symbol.dispose]();
  }
}

/** Marks a worker's installations as in use, until the result is disposed of or the process ends. */
export async function holdManagedTrainers(
  { programs, otherTrainers = [] }: Omit<Executables, "self">,
  env: Environment,
): Promise<Disposable> {
  const offered = [...Object.values(programs), ...otherTrainers].map(({ path }) => path);
  using held = new DisposableStack();
  for (const { folder, program } of await managedTrainers(env)) {
    if (!offered.includes(program)) continue;
    held.use(await lockFile(lockOf(folder), { isShared: true, isOptional: true }));
  }
  return held.move();
}

/** Whether a running worker or pool offers the installation, or a trainer runs from it. */
export async function isTrainerInUse({ folder }: Pick<ManagedTrainer, "folder">): Promise<boolean> {
  // Creating the file could fail on a full disk, which is when a sweep matters most.
  if (!pathExistsSync(lockOf(folder))) return false;
  using lock = await tryLockFile(lockOf(folder), { isOptional: true });
  return lock === undefined;
}

async function removeInstallation(folder: string): Promise<void> {
  await removeTree(folder);
  await removeTree(lockOf(folder));
}
