/** Answers the memory requests of a worker's runs, as `memory_ledger.ts` decides. */

import { join } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import type { JobId } from "../../base/id.ts";
import type { RunFolder } from "../../files/jobs/run_folder.ts";
import { GRANTS_VARIABLE, type MemoryRequest } from "../../sleap/runner/memory_request.ts";
import { type MemoryInfo, MemoryLedger } from "./memory_ledger.ts";

/** A run that asks for memory. */
export interface AskingRun {
  readonly jobId: JobId;
  readonly folder: Pick<RunFolder, "plan">;
  /** Adds a line to the job's log. */
  readonly remark: (text: string) => void;
}

export class MemoryAdmission {
  readonly #ledger = new MemoryLedger();
  readonly #grants = new Map<JobId, () => Promise<void>>();
  readonly #info: () => MemoryInfo;

  constructor(info: () => MemoryInfo) {
    this.#info = info;
  }

  /** The memory that is neither in use nor claimed by a stage. */
  get unclaimedBytes(): number {
    return this.#info().availableBytes - this.#ledger.claimedBytes;
  }

  /** Handles a request. Each repetition checks the machine again. Never rejects. */
  async ask(run: AskingRun, request: MemoryRequest): Promise<void> {
    const isNew = this.#ledger.ask(run.jobId, request);
    if (isNew) this.#grants.set(run.jobId, () => writeGrant(run, request));
    const admitting = this.#admit();
    if (isNew && this.#ledger.isWaiting(run.jobId)) {
      run.remark("The next step waits for memory that the worker's other jobs are using");
    }
    await admitting;
  }

  /** Frees the memory of a run that has ended. Never rejects. */
  async release(jobId: JobId): Promise<void> {
    this.#ledger.release(jobId);
    this.#grants.delete(jobId);
    if (this.#grants.size > 0) await this.#admit();
  }

  async #admit(): Promise<void> {
    await Promise.all(this.#ledger.admit(this.#info()).map((id) => this.#grants.get(id)?.()));
  }
}

async function writeGrant({ folder, remark }: AskingRun, { grant }: MemoryRequest): Promise<void> {
  try {
    const grants = (await folder.plan())?.environment[GRANTS_VARIABLE];
    // A job can write to the folder of its warm process, and may have put a link there.
    if (grants !== undefined) {
      await Deno.writeTextFile(join(grants, grant), "", { createNew: true });
    }
  } catch (error) {
    // After a restart, the worker may read a request that it has already granted.
    if (error instanceof Deno.errors.AlreadyExists) return;
    remark(`Cannot give the next step its memory, so it starts late: ${errorMessage(error)}`);
  }
}
