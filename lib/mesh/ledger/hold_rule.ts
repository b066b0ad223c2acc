/** Whether a worker grants a hold. The rules are in docs/sharing.md#holds. */

import type { PeerId } from "../../base/id.ts";
import { DAY_MS, formatDuration, HOUR_MS } from "../../base/time.ts";
import type { MemberList } from "../../protocol/member/member_list.ts";
import { invitesFor } from "../../protocol/member/member_name.ts";
import { personOf } from "../../protocol/member/person.ts";
import { isPeerRevoked, type PassHolder } from "../../protocol/member/removal.ts";
import type { JobClient } from "../../protocol/name/peer_name.ts";
import type { HoldRecord, LedgerRecord } from "../../protocol/record/ledger_record.ts";
import type { HoldRequest } from "../../protocol/record/record_message.ts";
import { ownerOf, type Waiting } from "../../protocol/worker/queue_message.ts";
import { allowanceOf, limitsIn, spentBy } from "./allowance.ts";
import { overlapMs } from "./usage.ts";

/** The longest hold, whatever the limits. Higher: a forgotten one idles a worker for longer. */
export const LONGEST_HOLD_MS = 7 * DAY_MS;

/** A hold request, with the context needed to decide it. */
export interface AskedHold {
  readonly client: JobClient & PassHolder;
  readonly request: HoldRequest;
  /** The waiting jobs that this worker could run. */
  readonly waiting: readonly Waiting[];
}

/** When `hold` ends, in milliseconds since 1970. */
export function endOfHold(hold: HoldRecord): number {
  return hold.started_at_ms + hold.duration_ms;
}

/** The hold on `worker` at `nowMs`, if there is one. */
export function currentHold(
  records: readonly LedgerRecord[],
  worker: PeerId,
  nowMs: number,
): HoldRecord | undefined {
  return records.find((record): record is HoldRecord =>
    record.kind === "hold" && record.worker === worker && overlapMs(record, nowMs, Infinity) > 0
  );
}

/** Returns the `holder` of a hold that `client` asks for. */
export function recordedHolder({ client_id, pass }: PassHolder): NonNullable<HoldRecord["holder"]> {
  return { client_id, ...(pass && { pass: { key: pass.key, made_at: pass.made_at } }) };
}

/** Whether the computer that placed `hold` has been removed, or else its person, if it names no computer. */
export function isHolderRemoved({ holder, person }: HoldRecord, members: MemberList): boolean {
  if (holder !== undefined) return isPeerRevoked(holder, members.removals);
  const wasInvited = members.passes.some(({ pass }) => pass.name === person);
  return wasInvited && invitesFor(person, members).length === 0;
}

/**
 * Returns why a worker under the hold `current` refuses the request, or `undefined` if it grants
 * it.
 */
export function holdRefusal(
  { client, request, waiting }: AskedHold,
  current: HoldRecord | undefined,
  { records, nowMs }: { readonly records: readonly LedgerRecord[]; readonly nowMs: number },
): string | undefined {
  const person = personOf(client);
  const leftMs = current === undefined ? 0 : endOfHold(current) - nowMs;
  if (request.duration_ms > LONGEST_HOLD_MS) {
    return `a hold lasts at most ${formatDuration(LONGEST_HOLD_MS)}`;
  }
  if (request.is_forced) {
    return client.pass === undefined ? undefined : "only the room's owner may use --force";
  }
  if (current !== undefined && current.person !== person) {
    return `${current.person} holds it for another ${formatDuration(leftMs)}; ` +
      "the room's owner can override that with --force";
  }
  if (request.duration_ms <= leftMs) return undefined;
  const overdue = waiting.find((job) =>
    job.is_overdue === true && job.is_present && personOf(ownerOf(job)) !== person
  );
  if (overdue !== undefined) {
    return `${overdue.job_id} of ${
      personOf(ownerOf(overdue))
    } has waited too long and goes first; ` +
      "try again once it has started";
  }
  const allowed = allowanceOf(limitsIn(records), person).hold_hours;
  const spareMs = (allowed - spentBy(records, person, nowMs).hold_hours) * HOUR_MS + leftMs;
  if (request.duration_ms <= spareMs) return undefined;
  const spare = spareMs > 0 ? `only ${formatDuration(spareMs)}` : "no time";
  return `${person} has ${spare} left for holds (${allowed}h in any 7 days); ` +
    "see `sleap-rtc limits`";
}
