/**
 * Counts failed dials, conflicting entries, unknown messages and direct discoveries, and periodically
 * reports them for the server's metrics.
 */

import type { PeerId } from "../base/id.ts";
import { addMs, FAR_PAST, type Instant, MINUTE_MS, msBetween } from "../base/time.ts";
import { COUNTED_MAX, REPORTED_DISCOVERIES_MAX } from "../protocol/signal/signal_message.ts";
import type { Election } from "./election/election.ts";
import type { DialTable } from "./links/dial_table.ts";
import type { ServerView } from "./membership/server_view.ts";
import type { RoomState } from "./replica/room_state.ts";
import type { Outbox } from "./step/outbox.ts";

/**
 * Interval between reports. Lower: a worker exceeds its budget of 400 server frames an hour, of
 * which pings take 360; higher: the metrics lag.
 */
const REPORT_EVERY_MS = 5 * MINUTE_MS;

export interface MeshTallyParts {
  readonly dials: Pick<DialTable, "failures">;
  readonly state: Pick<RoomState, "contested">;
  readonly election: Pick<Election, "leads">;
  readonly server: Pick<ServerView, "reachable">;
  readonly outbox: Outbox;
}

export class MeshTally {
  readonly #parts: MeshTallyParts;
  #reportedAt: Instant = FAR_PAST;
  #problemsReportedAt: Instant = FAR_PAST;
  #failuresReported = 0;
  #conflicts = 0;
  #conflictMs = 0;
  #unknown = 0;
  #discoveryMs: number[] = [];
  /** Entries with concurrent values: since when, and whether this worker counts them. */
  readonly #contested = new Map<PeerId, { readonly since: Instant; readonly isOurs: boolean }>();

  constructor(parts: MeshTallyParts) {
    this.#parts = parts;
  }

  /** Counts a message of a type that this version does not know. */
  countUnknown(): void {
    this.#unknown++;
  }

  /** Counts a query that bypassed the server. While that is down, only one report's worth is kept. */
  countDiscovery(tookMs: number): void {
    if (this.#discoveryMs.length >= REPORTED_DISCOVERIES_MAX) return;
    this.#discoveryMs.push(Math.min(COUNTED_MAX, Number(tookMs.toFixed(2))));
  }

  /**
   * Updates the counters and reports them if due. It needs no timer, because every heartbeat runs a
   * step.
   */
  reconcile(now: Instant): void {
    this.#countConflicts(now);
    const { dials, outbox, server } = this.#parts;
    const failures = dials.failures - this.#failuresReported;
    const discoveries = this.#discoveryMs.length;
    const hasProblems = failures + this.#conflicts + this.#conflictMs + this.#unknown > 0;
    // Discoveries are routine, so a report of them must not delay that of a first problem.
    const lastAt = hasProblems ? this.#problemsReportedAt : this.#reportedAt;
    const isDue = now >= addMs(lastAt, REPORT_EVERY_MS) || discoveries >= REPORTED_DISCOVERIES_MAX;
    if ((!hasProblems && discoveries === 0) || !isDue || !server.reachable) return;
    outbox.add({
      type: "tell_server",
      message: {
        type: "mesh_report",
        dials_failed: Math.min(COUNTED_MAX, failures),
        conflicts: Math.min(COUNTED_MAX, this.#conflicts),
        conflict_ms: Math.min(COUNTED_MAX, Math.round(this.#conflictMs)),
        unknown_messages: Math.min(COUNTED_MAX, this.#unknown),
        ...(discoveries > 0 && { discovery_ms: this.#discoveryMs }),
      },
    });
    this.#reportedAt = now;
    if (hasProblems) this.#problemsReportedAt = now;
    this.#failuresReported = dials.failures;
    this.#conflicts = 0;
    this.#conflictMs = 0;
    this.#unknown = 0;
    this.#discoveryMs = [];
  }

  /** Every replica sees the same conflicts, so only the admin counts them. */
  #countConflicts(now: Instant): void {
    const { election, state } = this.#parts;
    for (const peerId of state.contested) {
      if (this.#contested.has(peerId)) continue;
      const isOurs = election.leads;
      this.#contested.set(peerId, { since: now, isOurs });
      if (isOurs) this.#conflicts++;
    }
    for (const [peerId, { since, isOurs }] of this.#contested) {
      if (state.contested.has(peerId)) continue;
      this.#contested.delete(peerId);
      if (isOurs) this.#conflictMs += msBetween(since, now);
    }
  }
}
