/** Joins the CSV tables of a study, a line at a time. */

import { createReadStream, createWriteStream } from "node:fs";
import { pipeline } from "node:stream/promises";
import { parse } from "csv-parse/sync";
import { csvCell } from "../../text/csv.ts";
import { readTimeline } from "../../sleap/labels/videos/frame_timeline.ts";

const FRAME_COLUMN = "frame_idx";

/** The table of one recording. */
export interface CombinedPart {
  readonly name: string;
  readonly table: string;
  /** Its video, if this computer has it. */
  readonly video: string | undefined;
  readonly fps: number | null;
}

/**
 * Writes all rows to `path`, after the columns `video` and `time_s`. Tables with other body parts add
 * their columns at the end. Returns the recordings whose times are not known.
 */
export async function writeCombinedTable(
  path: string,
  parts: readonly CombinedPart[],
  signal: AbortSignal,
): Promise<string[]> {
  const all = new Set<string>();
  for (const { table } of parts) {
    for await (const [head = ""] of rowsIn(table)) {
      cellsOf(head).forEach((name) => all.add(name));
      break;
    }
  }
  const [columns, timeless] = [[...all], new Array<string>()];
  await pipeline(
    async function* () {
      yield `${["video", "time_s", ...columns].map(quoted).join(",")}\n`;
      for (const part of parts) {
        const timeOf = await clockOf(part);
        if (timeOf === undefined) timeless.push(part.name);
        yield* linesOf(part, columns, timeOf);
      }
    },
    createWriteStream(path),
    { signal },
  );
  return timeless;
}

async function* linesOf(
  { name, table }: CombinedPart,
  columns: readonly string[],
  timeOf: ((frame: number) => number) | undefined,
): AsyncGenerator<string, void> {
  const video = csvCell(name);
  let layout: { frameAt: number; order: number[] | undefined } | undefined;
  for await (const rows of rowsIn(table)) {
    if (layout === undefined) {
      const own = cellsOf(rows.shift() ?? "");
      const isSame = own.length === columns.length && own.every((one, at) => one === columns[at]);
      const order = isSame ? undefined : columns.map((column) => own.indexOf(column));
      layout = { frameAt: own.indexOf(FRAME_COLUMN), order };
    }
    const { frameAt, order } = layout;
    yield rows.map((row) => {
      const cells = cellsOf(row, order ? undefined : frameAt + 1);
      const seconds = timeOf?.(parseInt(cells[frameAt] ?? "")) ?? NaN;
      const time = Number.isFinite(seconds) ? Math.round(seconds * 1e6) / 1e6 : "";
      return `${video},${time},${order?.map((at) => quoted(cells[at] ?? "")).join(",") ?? row}\n`;
    }).join("");
  }
}

/** Uses the video's own timestamps if it can, because a camera may drop frames. */
async function clockOf(
  { video, fps }: CombinedPart,
): Promise<((frame: number) => number) | undefined> {
  const { times, rate = fps } = (video === undefined ? undefined : await readTimeline(video)) ?? {};
  if (rate === null) return undefined;
  const last = (times?.length ?? 1) - 1;
  return (frame) =>
    (times?.[Math.min(frame, last)] ?? 0) - (times?.[0] ?? 0) + Math.max(0, frame - last) / rate;
}

/** Yields the rows in groups, without their line endings. The name of a track may hold a line feed. */
async function* rowsIn(path: string): AsyncGenerator<string[], void> {
  let rest = "";
  for await (const text of createReadStream(path, { encoding: "utf8", highWaterMark: 1 << 18 })) {
    const lines = `${rest}${text}`.split("\n");
    const unfinished = lines.pop() ?? "";
    const rows: string[] = [];
    rest = "";
    for (const line of lines) {
      rest += line;
      if (rest.split('"').length % 2 === 0) rest += "\n";
      else {
        if (rest.trim() !== "") rows.push(rest.replace(/\r$/, ""));
        rest = "";
      }
    }
    rest += unfinished;
    if (rows.length > 0) yield rows;
  }
  if (rest.trim() !== "") yield [rest];
}

/** Few rows have quotes, and a parser takes ten times as long for the others. */
function cellsOf(row: string, max?: number): string[] {
  return row.includes('"') ? parse(row, { record_delimiter: "\n" })[0] ?? [] : row.split(",", max);
}

function quoted(cell: string): string {
  return /[",\r\n]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell;
}
