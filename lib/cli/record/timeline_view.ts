/** Formats a merged timeline as text. */

import { formatDuration, SECOND_MS } from "../../base/time.ts";
import type { MergedEntry } from "../../mesh/timeline/merge.ts";
import { namesAmong } from "../../protocol/name/peer_name.ts";
import { cleanText, paint } from "../../text/terminal_text.ts";
import { localTime } from "../terminal/local_time.ts";

/** The key digest at the end of a peer ID. It is removed for readability. */
const KEY_DIGEST = /-[a-z2-7]{20}\b/g;

/** Returns one line per entry. Lines are not truncated or wrapped, so that they can be searched. */
export function timelineLines(entries: readonly MergedEntry[], isColored: boolean): string[] {
  if (entries.length === 0) return ["Nothing was recorded"];
  const nameOf = namesAmong(entries.map(({ worker }) => worker));
  const width = entries.reduce((widest, { worker }) => Math.max(widest, nameOf(worker).length), 0);
  return entries.map(({ at_ms, worker, level, message, fields: { job_id, reason } }) => {
    const info = [job_id, reason].filter((note) =>
      typeof note === "string" && !message.includes(note)
    );
    const text = cleanText([message, ...info].join("; ").replace(KEY_DIGEST, ""));
    return [
      paint(localTime(at_ms, "millisecond"), "dim", isColored),
      nameOf(worker).padEnd(width),
      paint(text, level === "error" ? "red" : "yellow", isColored && level !== "info"),
    ].join("  ");
  });
}

/** Explains which clocks were corrected, and how reliable the order is. */
export function clockNotes(entries: readonly MergedEntry[]): string[] {
  const byWorker = Map.groupBy(entries, ({ worker }) => worker);
  const nameOf = namesAmong(byWorker.keys());
  const notes = [...byWorker].flatMap(([worker, own]) => {
    const skewMs = own.findLast(({ skew_ms }) => Math.abs(skew_ms) >= SECOND_MS)?.skew_ms;
    const clock = `The clock of ${nameOf(worker)} was`;
    if (skewMs !== undefined) {
      return `${clock} ${formatDuration(Math.abs(skewMs))} ${
        skewMs > 0 ? "ahead of" : "behind"
      } the times shown`;
    }
    const isUnchecked = byWorker.size > 1 && own.some(({ error_ms }) => error_ms === null);
    return isUnchecked
      ? `${clock} not always compared with other clocks, so some of its times are uncorrected`
      : [];
  });
  const errorMs = entries.reduce((most, { error_ms }) => Math.max(most, error_ms ?? 0), 0);
  if (byWorker.size < 2 || errorMs === 0) return notes;
  return [
    ...notes,
    `Events on different workers less than about ${formatDuration(2 * errorMs)} apart may be ` +
    "in the wrong order",
  ];
}
