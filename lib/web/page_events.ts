/** Builds the page's timeline from the workers' records and the ledger, without duplicates. */

import { isPeerId, type PeerId } from "../base/id.ts";
import { formatDuration, SECOND_MS } from "../base/time.ts";
import { type MergedEntry, mergeTimelines } from "../mesh/timeline/merge.ts";
import { jobOfRunId } from "../protocol/job/run.ts";
import { givenName } from "../protocol/job/shared_name.ts";
import { cleanText } from "../text/terminal_text.ts";
import type { RunRecord } from "../protocol/record/ledger_record.ts";
import type { PageEvent } from "./page/model.ts";
import type { ShownRoom } from "./shown_job.ts";

/** Events on the page; `sleap-rtc timeline` has all. */
const EVENTS_MAX = 200;
/** Identical texts within this time are one event that several workers saw. */
const SAME_EVENT_MS = 10 * SECOND_MS;

/** Merging takes a while, and a timeline seldom changes. */
const merged = new WeakMap<ShownRoom["timeline"], readonly MergedEntry[]>();

type NameOf = (worker: PeerId) => string;
type EventText = readonly [PageEvent["kind"], string];

/** The latest events, newest first. */
export function pageEventsOf(room: ShownRoom, nameOf: NameOf): PageEvent[] {
  const { timeline, runs } = room;
  const entries = merged.getOrInsertComputed(timeline, mergeTimelines);
  const elections = new Elections(nameOf);
  const seenAtMs = new Map<string, number>();
  const recorded = entries.flatMap((entry): PageEvent[] => {
    const described = elections.take(entry) ?? describeEntry(entry, nameOf);
    if (described === undefined) return [];
    const [kind, text] = described;
    const atMs = entry.at_ms;
    if (atMs - (seenAtMs.get(text) ?? -Infinity) < SAME_EVENT_MS) return [];
    if (entry.event.startsWith("peer_")) seenAtMs.set(text, atMs);
    return [{ id: `${entry.worker} ${entry.sequence}`, atMs, kind, text }];
  });
  return [...recorded, ...runs.slice(0, EVENTS_MAX).flatMap((run) => eventsOf(run, room, nameOf))]
    .sort((one, other) => one.atMs - other.atMs).slice(-EVENTS_MAX).reverse()
    .map((event) => ({ ...event, text: cleanText(event.text) }));
}

/**
 * Measures elections. After a crash it counts from the last heartbeat, since detection takes
 * longest.
 */
class Elections {
  readonly #nameOf: NameOf;
  /** Each worker's current admin, and since when that admin has been silent. */
  readonly #followed = new Map<PeerId, { admin: unknown; silentSinceMs?: number }>();

  constructor(nameOf: NameOf) {
    this.#nameOf = nameOf;
  }

  /**
   * Handles the next entry. Only the winner's counts, because every newcomer also records an
   * election.
   */
  take({ event, worker, at_ms: atMs, fields = {} }: MergedEntry): EventText | undefined {
    const { peer_id, admin_peer_id: admin, silent_ms, election_time_ms } = fields;
    const followed = this.#followed.get(worker);
    if (event === "worker_started") this.#followed.delete(worker);
    if (event === "peer_dead" && followed !== undefined && followed.admin === peer_id) {
      followed.silentSinceMs = atMs - Number(silent_ms);
    }
    if (event !== "admin_elected") return undefined;
    this.#followed.set(worker, { admin });
    if (admin !== worker) return undefined;
    const sinceMs = followed?.silentSinceMs;
    const tookMs = sinceMs === undefined ? Number(election_time_ms) : atMs - sinceMs;
    const took = tookMs >= 1 ? `in ${formatDuration(tookMs)}` : "immediately";
    return ["election", `${this.#nameOf(worker)} was elected admin worker ${took}`];
  }
}

function describeEntry(
  { event, worker, fields = {}, message }: MergedEntry,
  nameOf: NameOf,
): EventText | undefined {
  const { peer_id: peer } = fields;
  const about = typeof peer === "string" && isPeerId(peer) ? peer : worker;
  switch (event) {
    case "worker_started":
      return ["worker", `${nameOf(worker)} joined`];
    case "peer_left":
      return ["worker", `${nameOf(about)} left`];
    case "peer_dead":
      return ["trouble", `${nameOf(about)} stopped responding`];
    case "partitioned":
      return ["trouble", `Network split: ${nameOf(worker)} cannot reach most of the workers`];
    case "healed":
      return ["worker", `Network restored: ${nameOf(worker)} can reach most of the workers again`];
    case "hold_started":
    case "hold_ended":
    case "maintenance":
      return ["worker", `${nameOf(worker)}: ${message}`];
    default:
      return undefined;
  }
}

function eventsOf(run: RunRecord, { titles }: ShownRoom, nameOf: NameOf): PageEvent[] {
  const { person, state, started_at_ms: atMs, written_at_ms: endedAtMs, batch } = run;
  // `duration_ms` counts only the time on a GPU. A record is last written when its run ends.
  const tookMs = Math.max(run.duration_ms, endedAtMs - atMs);
  const title = titles.get(jobOfRunId(run.job_id)) ?? givenName(run) ?? run.job_id;
  const name = batch && batch.runs > 1 ? `${title} and ${batch.runs - 1} more` : title;
  const id = `${run.job_id} on ${run.worker} ${atMs}`;
  const text = `${person} started ${name} on ${nameOf(run.worker)}`;
  const start: PageEvent = { id, atMs, kind: "job", text };
  return state === "running" ? [start] : [start, {
    id: `${id} end`,
    atMs: atMs + tookMs,
    kind: state === "failed" || state === "lost" ? "trouble" : "job",
    text: `${name} ended after ${formatDuration(tookMs)}: ${state}`,
  }];
}
