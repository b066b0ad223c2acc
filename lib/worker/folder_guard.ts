/**
 * Ends a worker whose folder is replaced or taken by another node, as a power cut would. An orderly
 * shutdown would write its state into that folder, and report its jobs as failed. This way they are
 * lost, and run again.
 */

import { Failure } from "../base/failure.ts";
import { SECOND_MS } from "../base/time.ts";
import { pause } from "../os/pause.ts";
import { signalGroup } from "../os/platform/process_group.ts";
import type { WorkerFolder } from "./worker_folder.ts";

/** Higher: the worker writes into the wrong folder for longer. */
const POLL_MS = SECOND_MS;

export interface FolderGuardOptions {
  readonly folder: Pick<WorkerFolder, "path" | "isReplaced" | "claim">;
  /** The process groups of its jobs, which a restarted worker would not find. */
  pids(): readonly number[];
  /** Reports the failure, and exits the process at once. */
  abandon(failure: Failure): never;
}

export class FolderGuard {
  readonly #options: FolderGuardOptions;

  constructor(options: FolderGuardOptions) {
    this.#options = options;
  }

  /** Call this before a verdict, because a trainer may fail for its files before the next poll. */
  async check(): Promise<void> {
    const { pids, abandon } = this.#options;
    const fault = await this.#fault();
    if (fault === undefined) return;
    for (const pid of pids()) signalGroup(pid, "SIGKILL");
    abandon(new Failure("no_place", fault));
  }

  /** Checks the folder until `ended` is aborted. */
  async watch(ended: AbortSignal): Promise<void> {
    for (; !ended.aborted; await pause(POLL_MS, ended)) await this.check();
  }

  async #fault(): Promise<string | undefined> {
    const { folder } = this.#options;
    if (await folder.isReplaced()) {
      return `The worker's folder ${folder.path} was removed or replaced, for example by a mount. ` +
        "Check its disk, and start the worker again.";
    }
    // A share that fails to answer may come back. The claim's renewal reports the error.
    const rival = await folder.claim.rival().catch(() => undefined);
    if (rival === undefined) return undefined;
    return `A worker on ${rival.host} took over ${folder.path} while this one was not responding. ` +
      "Give each node its own --folder and --name.";
  }
}
