/** Formats a job's queue status as text and JSON. */

import { ordinal } from "../../text/amount.ts";
import { groupedSentences } from "../../remote/run/message_groups.ts";
import type { QueueStatus, WaitReason } from "../../remote/run/queue_status.ts";
import { freeTimeText } from "../../remote/room/free_time_text.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import { cleanText } from "../../text/terminal_text.ts";

/** Returns the job's place in the queue and why each worker cannot take it, in one line. */
export function waitingText(queueStatus: QueueStatus, nowMs = Date.now()): string {
  const { waitReasons, trouble, turnAt } = queueStatus;
  if (trouble !== undefined) return `rejoining the queue: ${cleanText(trouble)}`;
  const reasons = waitReasons.map(({ worker, reason, freeAtMs }) => ({
    worker,
    text: `${reason}${freeTimeText(freeAtMs, nowMs)}`,
  }));
  if (turnAt !== undefined) return `about to start on ${cleanText(workerName(turnAt))}`;
  return [placeText(queueStatus), ...groupedSentences(reasons).map(cleanText)].join("; ");
}

/** Returns the same information for `--json`, with the protocol's field names. */
export function waitingJson(queueStatus: QueueStatus): Readonly<Record<string, unknown>> {
  const { waitReasons, position, rank, trouble, turnAt, waiting } = queueStatus;
  return {
    position: position ?? null,
    waiting,
    ...(rank !== undefined && { rank }),
    turn_at: turnAt ?? null,
    cut_off: queueStatus.isCutOff === true,
    workers: waitReasons.map(waitReasonJson),
    ...(trouble !== undefined && { trouble }),
  };
}

/** Returns why one worker cannot take the job, for `--json`. */
export function waitReasonJson(
  { freeAtMs, ...info }: WaitReason,
): Readonly<Record<string, unknown>> {
  return { ...info, free_at_ms: freeAtMs ?? null };
}

/** Describes why one worker cannot take the job. */
export function waitReasonText(
  { name, reason, freeAtMs }: WaitReason,
  nowMs = Date.now(),
): string {
  return `${cleanText(name)} ${cleanText(reason)}${freeTimeText(freeAtMs, nowMs)}`;
}

/** Describes the job's place in the queue. */
export function placeText({ position, waiting, rank }: QueueStatus): string {
  if (position === undefined) return "not in the queue yet";
  const place = position === 1 ? "next in line" : `${ordinal(position)} of ${waiting} in line`;
  return rank === undefined ? place : `${place} (${rank})`;
}
