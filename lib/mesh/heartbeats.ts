/**
 * Says regularly to the linked workers: I live, and this is new. Where there is nothing new, only a few
 * links have their turn each time: the others hear of our life from those.
 */

import type { LinkId, PeerId } from "../base/id.ts";
import { WORKERS_DEFAULT } from "../base/limits.ts";
import type { Instant } from "../base/time.ts";
import { type Heartbeat, NO_REPORT, type RoomReport } from "../protocol/link/heartbeat.ts";
import type { Election } from "./election/election.ts";
import type { LinkTable } from "./links/link_table.ts";
import type { Membership } from "./membership/membership.ts";
import type { RoomState } from "./replica/room_state.ts";
import { newsIn, renewed } from "./report_news.ts";
import type { Outbox } from "./step/outbox.ts";
import type { MeshTiming } from "./step/timing.ts";

/** Heartbeats in the time of one, where others wait for ours. Higher: they wait less; lower: calmer. */
const HASTE_PER_BEAT = 4;
/** Links that have their turn at once. Higher: an idle room costs more; lower: word of a life takes longer. */
const TURNS_PER_BEAT = 3;

/** What a heartbeat is made of. */
export interface HeartbeatsParts {
  readonly links: LinkTable;
  readonly outbox: Outbox;
  readonly membership: Membership;
  readonly election: Election;
  readonly state: RoomState;
  readonly timing: Pick<MeshTiming, "heartbeatMs" | "turnMs">;
}

/** What was said on a link. */
interface Told {
  readonly report: RoomReport;
  readonly at: Instant;
}

/** One worker's heartbeats. */
export class Heartbeats {
  readonly #parts: HeartbeatsParts;
  readonly #told = new Map<LinkId, Told>();
  /** The last one. What has not changed since is the same object in the next. */
  #report: RoomReport = NO_REPORT;
  #nextAt: Instant = -Infinity;
  #lastAt: Instant = -Infinity;
  #isForAll = false;

  constructor(parts: HeartbeatsParts) {
    this.#parts = parts;
  }

  /** When the next one is due. */
  get nextAt(): Instant {
    return this.#nextAt;
  }

  /** There is something to say: the next one is due now. */
  dueNow(now: Instant): void {
    this.#nextAt = now;
  }

  /**
   * Others wait for it, since they suspect us or since newcomers count by it: the next one comes early,
   * but not at once after the last. Two who suspect each other would otherwise answer each other
   * without end.
   */
  dueSoon(now: Instant): void {
    const earliestAt = this.#lastAt + this.#parts.timing.heartbeatMs / HASTE_PER_BEAT;
    this.#nextAt = Math.min(this.#nextAt, Math.max(now, earliestAt));
    this.#isForAll = true;
  }

  /** Says everything on a link that is new. */
  greet(linkId: LinkId, now: Instant): void {
    this.#told.delete(linkId);
    const ages = this.#look(now);
    this.#say(linkId, { type: "heartbeat", ages, ...newsIn(this.#report, NO_REPORT) }, now);
  }

  /** Beats, if it is time. */
  beat(now: Instant): void {
    if (now < this.#nextAt) return;
    const { links, timing } = this.#parts;
    this.#nextAt = now + timing.heartbeatMs;
    this.#lastAt = now;
    const ages = this.#look(now);
    // One object for all that were told the same: whoever sends it writes it out once.
    const beats = new Map<RoomReport, Heartbeat>();
    let turns = TURNS_PER_BEAT;
    for (const linkId of this.#inTurn(links)) {
      const { report, at } = this.#told.get(linkId) ?? { report: NO_REPORT, at: -Infinity };
      const beat = beats.get(report) ??
        { type: "heartbeat", ages, ...newsIn(this.#report, report) };
      beats.set(report, beat);
      const isTurn = turns-- > 0 || now - at >= timing.turnMs;
      if (isTurn || this.#isForAll || isUrgent(beat, this.#told.size)) this.#say(linkId, beat, now);
    }
    this.#isForAll = false;
  }

  /** The links, those first that have heard nothing for longest. */
  #inTurn(links: LinkTable): LinkId[] {
    const open = new Set([...links.links].map(({ linkId }) => linkId));
    for (const linkId of this.#told.keys()) if (!open.has(linkId)) this.#told.delete(linkId);
    const toldAt = (linkId: LinkId) => this.#told.get(linkId)?.at ?? -Infinity;
    return [...open].sort((one, other) => toldAt(one) < toldAt(other) ? -1 : 1);
  }

  #say(linkId: LinkId, beat: Heartbeat, now: Instant): void {
    this.#told.set(linkId, { report: this.#report, at: now });
    this.#parts.outbox.send(linkId, beat);
  }

  /** Finds out what there is to report now. Gives the ages of the signs of life in it. */
  #look(now: Instant): number[] {
    const { election, membership, state } = this.#parts;
    const suspects: PeerId[] = [];
    for (const member of membership.members) {
      if (membership.livenessOf(member, now) === "suspect") suspects.push(member.peerId);
    }
    const signs = membership.signs(now);
    const { majority } = election;
    this.#report = renewed(this.#report, {
      heads: state.toldHeads,
      heard: signs.map(({ peer_id, incarnation, direct }) => ({ peer_id, incarnation, direct })),
      suspects,
      admin_peer_id: election.admin ?? null,
      term: election.term,
      agreed_term: majority.agreedTerm,
      partitioned: majority.partitionedSince !== undefined,
      cut_off: majority.cutOff,
      agreed: [...majority.agreed],
      joining: [...majority.joining],
    });
    return signs.map(({ age_ms }) => age_ms);
  }
}

/**
 * Changes to the room state are sent as they are made: their versions can wait for a link's turn. In a large
 * room so can who is heard: while it forms, that list is new each second, and would cost n³ bytes.
 */
function isUrgent(beat: Heartbeat, links: number): boolean {
  return Object.keys(beat).some((field) =>
    field === "heard"
      ? links < WORKERS_DEFAULT
      : field !== "type" && field !== "ages" && field !== "heads"
  );
}
