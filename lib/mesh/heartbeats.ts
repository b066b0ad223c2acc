/**
 * Sends delta-encoded heartbeats to linked workers. While nothing changes, each beat goes to only a
 * few links in rotation, and the other workers learn of our liveness through gossip.
 */

import type { LinkId, PeerId } from "../base/id.ts";
import { WORKERS_DEFAULT } from "../base/limits.ts";
import { addMs, earliest, FAR_PAST, type Instant, latest, msBetween } from "../base/time.ts";
import {
  type HeardWorker,
  type Heartbeat,
  NO_REPORT,
  type RoomReport,
  roomReportSchema,
} from "../protocol/link/heartbeat.ts";
import type { Election } from "./election/election.ts";
import type { LinkTable } from "./links/link_table.ts";
import type { Membership } from "./membership/membership.ts";
import type { RoomState } from "./replica/room_state.ts";
import type { Outbox } from "./step/outbox.ts";
import type { MeshTiming } from "./step/timing.ts";

/**
 * Maximum beats per heartbeat interval while others wait for ours. Higher: they wait less; lower:
 * less traffic.
 */
const EARLY_BEATS_MAX = 4;
/**
 * Links served per beat in rotation. Higher: an idle room costs more; lower: liveness spreads more
 * slowly.
 */
const TURNS_PER_BEAT = 3;

const FIELDS: readonly (keyof RoomReport)[] = roomReportSchema.keyof().options;

/** The changed fields of a report. */
type ReportDelta = { -readonly [Field in keyof RoomReport]?: RoomReport[Field] };

export interface HeartbeatsParts {
  readonly links: LinkTable;
  readonly outbox: Outbox;
  readonly membership: Membership;
  readonly election: Election;
  readonly state: RoomState;
  readonly timing: Pick<MeshTiming, "heartbeatMs" | "turnMs">;
}

/** The last report sent on a link. */
interface SentReport {
  readonly report: RoomReport;
  readonly at: Instant;
}

export class Heartbeats {
  readonly #parts: HeartbeatsParts;
  readonly #sent = new Map<LinkId, SentReport>();
  /** The latest report. Unchanged fields keep their identity, so deltas are found by reference. */
  #report: RoomReport = NO_REPORT;
  #nextAt: Instant = FAR_PAST;
  #lastAt: Instant = FAR_PAST;
  #isForAll = false;

  constructor(parts: HeartbeatsParts) {
    this.#parts = parts;
  }

  /** When the next beat is due. */
  get nextAt(): Instant {
    return this.#nextAt;
  }

  /** Makes the next beat due immediately. */
  dueNow(now: Instant): void {
    this.#nextAt = now;
  }

  /**
   * Schedules an early beat on all links, to refute a suspicion or acknowledge a newcomer. It is
   * rate-limited, or two workers that suspect each other would answer each other endlessly.
   */
  dueSoon(now: Instant): void {
    const earliestAt = addMs(this.#lastAt, this.#parts.timing.heartbeatMs / EARLY_BEATS_MAX);
    this.#nextAt = earliest(this.#nextAt, latest(now, earliestAt));
    this.#isForAll = true;
  }

  /** Sends a full report on a new link. */
  sendFull(linkId: LinkId, now: Instant): void {
    this.#sent.delete(linkId);
    const ages = this.#refreshReport(now);
    this.#send(linkId, { type: "heartbeat", ages, ...reportDelta(this.#report, NO_REPORT) }, now);
  }

  /** Sends a beat if one is due. */
  beat(now: Instant): void {
    if (now < this.#nextAt) return;
    const { links, timing } = this.#parts;
    this.#nextAt = addMs(now, timing.heartbeatMs);
    this.#lastAt = now;
    const ages = this.#refreshReport(now);
    // Links with the same baseline share one message object, so that it is serialized only once.
    const beats = new Map<RoomReport, Heartbeat>();
    let turns = TURNS_PER_BEAT;
    for (const linkId of this.#rotation(links)) {
      const { report, at } = this.#sent.get(linkId) ?? { report: NO_REPORT, at: FAR_PAST };
      const beat = beats.get(report) ??
        { type: "heartbeat", ages, ...reportDelta(this.#report, report) };
      beats.set(report, beat);
      const isTurn = turns-- > 0 || msBetween(at, now) >= timing.turnMs;
      if (isTurn || this.#isForAll || isUrgent(beat, this.#sent.size)) {
        this.#send(linkId, beat, now);
      }
    }
    this.#isForAll = false;
  }

  /** Returns the open links, least recently served first. */
  #rotation(links: LinkTable): LinkId[] {
    const open = new Set([...links.links].map(({ linkId }) => linkId));
    for (const linkId of this.#sent.keys()) if (!open.has(linkId)) this.#sent.delete(linkId);
    const sentAt = (linkId: LinkId) => this.#sent.get(linkId)?.at ?? FAR_PAST;
    return [...open].sort((one, other) => sentAt(one) < sentAt(other) ? -1 : 1);
  }

  #send(linkId: LinkId, beat: Heartbeat, now: Instant): void {
    this.#sent.set(linkId, { report: this.#report, at: now });
    this.#parts.outbox.send(linkId, beat);
  }

  /** Rebuilds the report. Returns the age of the evidence for each worker in `heard`. */
  #refreshReport(now: Instant): number[] {
    const { election, membership, state } = this.#parts;
    const suspects: PeerId[] = [];
    for (const member of membership.members) {
      if (membership.livenessOf(member, now) === "suspect") suspects.push(member.peerId);
    }
    const signs = membership.gossip(now);
    const { majority } = election;
    this.#report = shareUnchanged(this.#report, {
      heads: state.advertisedHeads,
      heard: signs.map(({ peer_id, incarnation, direct }) => ({ peer_id, incarnation, direct })),
      suspects,
      admin_peer_id: election.admin ?? null,
      term: election.term,
      agreed_term: majority.agreedTerm,
      partitioned: election.quorum !== "majority",
      seeks_witness: election.seeksWitness,
      cut_off: majority.cutOff,
      agreed: [...majority.agreed],
      joining: [...majority.joining],
    });
    return signs.map(({ age_ms }) => age_ms);
  }
}

/**
 * Whether a delta must go to every link now. `heads` can wait, because changes are broadcast when
 * they are made. In a large room `heard` waits too: while the room forms, that list changes every
 * second and would cost O(n³) bytes.
 */
function isUrgent(beat: Heartbeat, links: number): boolean {
  return Object.keys(beat).some((field) =>
    field === "heard"
      ? links < WORKERS_DEFAULT
      : field !== "type" && field !== "ages" && field !== "heads"
  );
}

/** Returns the fields of `report` that differ from `before`, compared by reference. */
function reportDelta(report: RoomReport, before: RoomReport): ReportDelta {
  const delta: ReportDelta = {};
  for (const field of FIELDS) if (report[field] !== before[field]) copy(field, report, delta);
  return delta;
}

/**
 * Returns `report` with unchanged fields replaced by the objects from `before`, or `before` itself
 * if nothing changed.
 */
function shareUnchanged(before: RoomReport, report: RoomReport): RoomReport {
  const delta: ReportDelta = {};
  for (const field of FIELDS) {
    if (!isSame(report[field], before[field])) copy(field, report, delta);
  }
  return Object.keys(delta).length === 0 ? before : { ...before, ...delta };
}

function copy<Field extends keyof RoomReport>(
  field: Field,
  from: RoomReport,
  to: ReportDelta,
): void {
  to[field] = from[field];
}

function isSame(one: RoomReport[keyof RoomReport], other: RoomReport[keyof RoomReport]): boolean {
  if (one === other || !Array.isArray(one) || !Array.isArray(other)) return one === other;
  return one.length === other.length && one.every((item, index) => isSameItem(item, other[index]));
}

function isSameItem(one: string | HeardWorker, other: string | HeardWorker | undefined): boolean {
  if (typeof one !== "object" || typeof other !== "object") return one === other;
  return one.peer_id === other.peer_id && one.incarnation === other.incarnation &&
    one.direct === other.direct;
}
