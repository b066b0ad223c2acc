/** What one worker's queue knows about sharing: where people stand, and who went ahead by priority. */

import type { JobId } from "../../base/id.ts";
import type { Waiting } from "../../protocol/worker/queue_message.ts";
import type { Shares } from "../../protocol/worker/shares.ts";

/** Turns that are remembered until their jobs start: more than a worker has slots. */
const TURNS_MAX = 128;

/** The sharing of one worker. */
export class Sharing {
  /** Without them the queue is in the order of its tickets. */
  shares: Shares | undefined;
  #highTurns: readonly JobId[] = [];

  /** It is the turn of `jobId`. Its priority is noted now: its client could lower it before the start. */
  noteTurn(jobId: JobId, requests: readonly Waiting[]): void {
    if (!requests.some(({ job_id, priority }) => job_id === jobId && priority === "high")) return;
    this.#highTurns = [...this.#highTurns, jobId].slice(-TURNS_MAX);
  }

  /** The latest jobs that got their turn here with high priority. */
  get highTurns(): readonly JobId[] {
    return this.#highTurns;
  }
}
