/**
 * Unpacks the Python package whose programs run jobs, and compiles it for each Python.
 *
 * 1. Each version has its own folder, named by a digest of its sources, so an upgrade changes no file
 *    of a running job. A supervisor locks its run's version, and only an unlocked one is removed.
 * 2. The files are compared with their sources before each job. A crash or a full disk can therefore
 *    leave nothing that counts as complete, and no write has to be flushed.
 * 3. Each file is replaced atomically, so several writers need no lock. The folder is never replaced,
 *    because running sandboxes have mounted it.
 */

import { createHash } from "node:crypto";
import { dirname, join } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import type { Log } from "../../base/log.ts";
import { MINUTE_MS } from "../../base/time.ts";
import type { RunPlan } from "../../files/jobs/run_folder.ts";
import { fileStampSync } from "../../os/disk/file_stamp.ts";
import { writeWholeSync } from "../../os/disk/whole_file.ts";
import { namesIn, removeTree } from "../../os/folder_content.ts";
import { tryLockFile } from "../../os/platform/file_lock.ts";
import { WORKER_FILES } from "../../sleap/python/worker_modules.ts";
import { PACKAGE_NAME, PACKAGE_VARIABLE } from "../../sleap/runner/python_entry.ts";
import { pythonFault } from "./python_fault.ts";
import type { Sandbox } from "./sandbox.ts";

/** Timeout for compiling. Higher: a Python that hangs delays its first job for longer. */
const COMPILE_MS = MINUTE_MS;
const FOLDERS = [...new Set(Object.keys(WORKER_FILES).map((path) => dirname(path)))];
const VERSION_LENGTH = 16;
const VERSION_NAME = new RegExp(`^[0-9a-f]{${VERSION_LENGTH}}$`);

export interface PythonPackageOptions {
  /** The worker's folder. */
  readonly folder: string;
  readonly sandbox?: Pick<Sandbox, "bytecodeVariables"> | undefined;
  readonly log: Log;
}

/** This release's package in one worker's folder. */
export class PythonPackage {
  readonly #options: PythonPackageOptions;
  /** The folder of all versions. */
  readonly #versions: string;
  /** This version's entry in Python's import path. */
  readonly #root: string;
  readonly #compilations = new Map<string, Promise<void>>();
  /** The job of the last comparison, and the stamp of the package's folders after it. */
  #compared: string | undefined;

  constructor(options: PythonPackageOptions) {
    const digest = createHash("sha256").update(JSON.stringify(WORKER_FILES)).digest("hex");
    this.#options = options;
    this.#versions = join(options.folder, "python-package");
    this.#root = join(this.#versions, digest.slice(0, VERSION_LENGTH));
  }

  /**
   * Gets the package ready, and returns a plan whose programs can import it.
   *
   * @param python Absent for a plain trainer or another runner, which do not use the package.
   * @param job Names a job whose tasks share one comparison, as long as no file is added or removed.
   * @throws {Error} If the package cannot be written.
   */
  async addTo(plan: RunPlan, python: string | undefined, job?: string): Promise<RunPlan> {
    if (python === undefined) return plan;
    const stamp = job && this.#stamp();
    if (stamp === undefined || this.#compared !== `${job} ${stamp}`) {
      this.unpack();
      this.#compared = `${job} ${this.#stamp()}`;
    }
    await this.#compile(python, plan);
    return {
      ...plan,
      environment: { ...plan.environment, [PACKAGE_VARIABLE]: this.#root },
      locks: [...plan.locks ?? [], lockOf(this.#root)],
    };
  }

  /**
   * Writes the files that are missing or damaged.
   *
   * @throws {Error} If one cannot be written.
   */
  unpack(): void {
    const folder = join(this.#root, PACKAGE_NAME);
    for (const name of FOLDERS) {
      Deno.mkdirSync(join(folder, name), { recursive: true, mode: 0o700 });
    }
    for (const [name, source] of Object.entries(WORKER_FILES)) {
      const path = join(folder, name);
      if (hasText(path, source)) continue;
      this.#compilations.clear();
      writeWholeSync(path, source, { isFlushed: false });
    }
  }

  /** Removes the other versions that no running job uses. */
  async removeUnused(): Promise<void> {
    for (const name of await namesIn(this.#versions)) {
      const root = join(this.#versions, name);
      if (root === this.#root || !VERSION_NAME.test(name)) continue;
      const lock = await tryLockFile(lockOf(root));
      if (lock === undefined) continue;
      // No new run takes another version, and Windows cannot remove an open file.
      lock[Symbol.dispose]();
      await removeTree(lockOf(root));
      await removeTree(root);
    }
  }

  #stamp(): string | undefined {
    const stamps = FOLDERS.map((name) => fileStampSync(join(this.#root, PACKAGE_NAME, name)));
    return stamps.includes(undefined) ? undefined : stamps.join();
  }

  /** Runs outside the sandbox, in which the package is read-only. Jobs also work without bytecode. */
  #compile(python: string, { environment: given }: RunPlan): Promise<void> {
    const { sandbox, log } = this.#options;
    const variables = sandbox?.bytecodeVariables(python) ?? {};
    const compile = async () => {
      const script = join(this.#root, PACKAGE_NAME, "programs", "compile_package.py");
      // A Python behind a wrapper script may start only with the job's variables.
      const environment = { ...given, ...variables };
      const plan = { executable: python, args: [script], environment, folder: this.#root };
      const fault = await pythonFault({ ...plan, started_at_ms: 0 }, COMPILE_MS)
        .catch(errorMessage);
      if (fault === undefined) return;
      log.write("warning", `Cannot compile ${this.#root}, so jobs may start slower: ${fault}`);
    };
    const key = JSON.stringify([python, variables]);
    return this.#compilations.getOrInsertComputed(key, compile);
  }
}

/** Beside the folder, so that a sandboxed job cannot take the lock. */
function lockOf(root: string): string {
  return `${root}.lock`;
}

function hasText(path: string, text: string): boolean {
  try {
    return Deno.readTextFileSync(path) === text;
  } catch (error) {
    const { NotFound, PermissionDenied } = Deno.errors;
    if (error instanceof NotFound || error instanceof PermissionDenied) return false;
    throw error;
  }
}
