/** What is new in a report of the room since an earlier one. Knows nothing of whom it is told. */

import { type HeardWorker, type RoomReport, roomReportSchema } from "../protocol/link/heartbeat.ts";

const FIELDS: readonly (keyof RoomReport)[] = roomReportSchema.keyof().options;

/** Some of a report. */
export type ReportNews = { -readonly [Field in keyof RoomReport]?: RoomReport[Field] };

/** What has to be told besides to somebody who knows `before`: what is another object in `report`. */
export function newsIn(report: RoomReport, before: RoomReport): ReportNews {
  const news: ReportNews = {};
  for (const field of FIELDS) if (report[field] !== before[field]) copy(field, report, news);
  return news;
}

/** `report` with the very objects of `before` where they say the same; `before` itself where all do. */
export function renewed(before: RoomReport, report: RoomReport): RoomReport {
  const news: ReportNews = {};
  for (const field of FIELDS) {
    if (!isSame(report[field], before[field])) copy(field, report, news);
  }
  return Object.keys(news).length === 0 ? before : { ...before, ...news };
}

function copy<Field extends keyof RoomReport>(
  field: Field,
  from: RoomReport,
  to: ReportNews,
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
