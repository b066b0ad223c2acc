/** Builds worker lists with queued jobs. */

import type { WorkerList } from "../../../lib/protocol/worker/query.ts";
import type { Waiting } from "../../../lib/protocol/worker/queue_message.ts";
import type { WorkerView } from "../../../lib/protocol/worker/worker.ts";
import { peer } from "../../mesh/peers.ts";
import { ANY, entry, jobOf } from "../../mesh/queued.ts";

/** Builds a free worker with 8 GB of GPU memory. */
export function view(name: string, changes: Partial<WorkerView> = {}): WorkerView {
  return { ...entry(name), is_admin: false, alive: true, last_heard_ms: 0, ...changes };
}

/** Builds a queue entry with its own client. */
export function waiting(job: string, is_present = true): Waiting {
  const client_id = peer(`client-of-${job}`);
  return { job_id: jobOf(job), client_id, needs: ANY, ticket: 1, queued_at_ms: 0, is_present };
}

export function list(
  workers: readonly WorkerView[],
  queue: readonly Waiting[],
  stale = false,
): WorkerList {
  return {
    workers: [...workers],
    total_count: workers.length,
    admin_peer_id: null,
    term: 1,
    stale,
    stale_ms: 0,
    waiting: [...queue],
  };
}
