/** Joins the CSV tables of a study, a line at a time. */

import { createReadStream, createWriteStream } from "node:fs";
import { pipeline } from "node:stream/promises";
import { parse } from "csv-parse/sync";
import { asText, csvCell, isFormula, nameCell } from "../../text/csv.ts";
import type { FrameTimes } from "../study/saved_times.ts";

const FRAME_COLUMN = "frame_idx";
/** The first column, and the only one that holds text. */
const TRACK_COLUMN = "track";
/** As in the index. */
const PROBLEM_COLUMN = "problem";

/** The table of one recording. */
export interface TimedTable {
  readonly name: string;
  readonly table: string;
  /** Returns `undefined` if its times are not known. */
  readTimes(): Promise<FrameTimes | undefined>;
}

/**
 * Writes all rows to `path`, after the columns `video` and `time_s`. Tables with other body parts add
 * their columns at the end. Names are escaped here too, because a table may be an earlier release's.
 *
 * @param awaited The recordings that are still to come. Each gets one row, which a last column marks.
 */
export async function writeCombinedTable(
  path: string,
  parts: readonly TimedTable[],
  { awaited, signal }: { readonly awaited: readonly string[]; readonly signal: AbortSignal },
): Promise<void> {
  const all = new Set<string>();
  for (const { table } of parts) {
    for await (const [head = ""] of rowsIn(table)) {
      cellsOf(head).forEach((name) => all.add(asText(name)));
      break;
    }
  }
  const columns = [...all, ...awaited.length > 0 ? [PROBLEM_COLUMN] : []];
  await pipeline(
    async function* () {
      yield `${["video", "time_s", ...columns].map(nameCell).join(",")}\n`;
      for (const part of parts) yield* linesOf(part, columns, await part.readTimes());
      for (const name of awaited) {
        yield `${csvCell(name)},${",".repeat(columns.length)}unfinished\n`;
      }
    },
    createWriteStream(path),
    { signal },
  );
}

async function* linesOf(
  { name, table }: TimedTable,
  columns: readonly string[],
  timeOf: FrameTimes | undefined,
): AsyncGenerator<string, void> {
  const video = csvCell(name);
  let layout: { frameAt: number; order: number[]; isSame: boolean } | undefined;
  for await (const rows of rowsIn(table)) {
    if (layout === undefined) {
      const own = cellsOf(rows.shift() ?? "").map(asText);
      const isSame = own.length === columns.length && own.every((one, at) => one === columns[at]);
      const order = columns.map((column) => own.indexOf(column));
      layout = { frameAt: own.indexOf(FRAME_COLUMN), order, isSame };
    }
    const { frameAt, order, isSame } = layout;
    const rewrite = (cells: readonly string[]) =>
      order.map((from) => cells[from] ?? "")
        .map((cell, at) => columns[at] === TRACK_COLUMN ? nameCell(cell) : cell).join(",");
    yield rows.map((row) => {
      const isKept = isSame && !isFormula(row) && !row.startsWith('"');
      const cells = cellsOf(row, isKept ? frameAt + 1 : undefined);
      const seconds = timeOf?.(parseInt(cells[frameAt] ?? "")) ?? NaN;
      const time = Number.isFinite(seconds) ? Math.round(seconds * 1e6) / 1e6 : "";
      return `${video},${time},${isKept ? row : rewrite(cells)}\n`;
    }).join("");
  }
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
