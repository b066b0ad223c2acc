/** Fetches the timelines of a room's workers. */

import { Failure } from "../../base/failure.ts";
import { SHARED_ENTRIES_MAX } from "../../base/limits.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import { PAGE_LENGTH_MAX } from "../../protocol/record/record_message.ts";
import type { TimelineEntry } from "../../protocol/record/timeline_entry.ts";
import { type LinkedOptions, LinkedSession } from "../room/linked_session.ts";
import type { WorkerClient } from "../room/worker_client.ts";
import { withWorker } from "../room/worker_request.ts";

/** Links that are dialled at once. Higher: handshakes start to fail (docs/dev/connections.md#dialling). */
const DIALS_MAX = 3;

/**
 * Returns the entries of the worker on `link` whose sequence number is above `after`.
 *
 * @throws {Failure} If the worker is lost.
 */
export async function fetchTimeline(link: WorkerClient, after = 0): Promise<TimelineEntry[]> {
  const entries: TimelineEntry[] = [];
  while (entries.length <= SHARED_ENTRIES_MAX) {
    const query = { after: entries.at(-1)?.sequence ?? after };
    const page = await link.request({ type: "timeline_query", ...query }, "timeline_page");
    entries.push(...page.entries);
    if (page.entries.length < PAGE_LENGTH_MAX) break;
  }
  // Drop entries about other workers, which this one could have forged.
  return entries.filter(({ worker }) => worker === link.worker);
}

/**
 * Returns the entries of all live workers, and a message for each unreachable one.
 *
 * @throws {Failure} If the server refuses or is unreachable.
 */
export async function fetchTimelines(
  options: LinkedOptions,
): Promise<{ entries: TimelineEntry[]; missing: string[] }> {
  await using linked = await LinkedSession.open(options);
  const workers = (await linked.session.discover({})).list.workers.values();
  const entries: TimelineEntry[] = [];
  const missing: string[] = [];
  const askTheRest = async () => {
    for (const { peer_id, alive } of workers) {
      try {
        if (!alive) throw new Failure("worker_lost", "it is not responding");
        entries.push(...await withWorker(peer_id, linked, options, fetchTimeline));
      } catch (error) {
        if (!(error instanceof Failure)) throw error;
        missing.push(`Could not contact ${workerName(peer_id)}: ${error.message}`);
      }
    }
  };
  await Promise.all(Array.from({ length: DIALS_MAX }, askTheRest));
  return { entries, missing };
}
