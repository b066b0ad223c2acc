/** Describes how much of a detached job can run without this computer. */

import type { JobHandOver } from "../../client/tasks/hand_over.ts";
import { detail, notice, type UserNote } from "../../base/note.ts";
import { namesAmong } from "../../protocol/name/peer_name.ts";
import { cleanText } from "../../text/terminal_text.ts";

/** Returns the counts of the `detached` event. */
export function handOverJson(
  { tasks, safe, replicated, keepers, obstacle }: JobHandOver,
): Readonly<Record<string, unknown>> {
  return { tasks, safe, replicated, keepers, reason: obstacle ?? null };
}

/** Returns the sentences for the user. */
export function handOverNotes(
  { tasks, safe, replicated, keepers, obstacle }: JobHandOver,
): UserNote[] {
  // A job from an earlier release has no tasks.
  if (tasks === 0) return [notice("Detached.")];
  const names = cleanText(keepers.map(namesAmong(keepers)).toSorted().join(", "));
  const copies = replicated === 0
    ? "There is no second copy."
    : replicated < safe
    ? `Only ${replicated} of ${safe} tasks have a second copy.`
    : "There is a second copy.";
  const kept = keepers.length === 0 ? [] : [detail(`Stored on ${names}. ${copies}`)];
  if (safe === tasks) return [notice("Detached. You can switch this computer off."), ...kept];
  const share = tasks === 1
    ? "no worker has stored the job"
    : `workers have stored ${safe} of ${tasks} tasks`;
  return [
    notice(`Detached, but ${share}: ${cleanText(obstacle ?? "").replace(/\.$/, "")}.`),
    ...kept,
    notice(
      `Keep this computer on: its background process runs ${safe === 0 ? "the job" : "the rest"}.`,
    ),
  ];
}
