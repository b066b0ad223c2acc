/** Reads a list of videos: a text file with one path per line, or a table with a column of paths. */

import { realpathSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, resolve } from "node:path";
import { CsvError, parse } from "csv-parse/sync";
import { quote, unquote } from "../base/text.ts";
import { isVisibleSync } from "../os/disk/existence.ts";
import { count } from "../text/amount.ts";
import { badInput } from "../base/usage_error.ts";
import { readText, TextFileError } from "../os/disk/text_file.ts";
import { INVALID_BYTE, isMisnamed } from "../os/misnamed_file.ts";
import { deepLabCutConversion, isDeepLabCutTable } from "../sleap/labels/conversion_advice.ts";
import { headOf } from "../sleap/labels/input_bundle.ts";
import { hashRowsAmong, isMediaPath, sortListRows } from "./video_list_rows.ts";

const LIST = { what: "video list", bytesMax: 4 * 1024 * 1024, anyEncoding: true };
const LINE_LENGTH_MAX = 8_192;
/** Skipped rows that a note quotes. */
const QUOTED_MAX = 5;

/**
 * Returns the paths in `list`. A relative path starts at the current folder or at the list's.
 *
 * @throws {UsageError} If the list is unreadable, empty or too long, or a path is missing or ambiguous.
 */
export async function readVideoList(
  list: string,
  filesMax: number,
  tell: (note: string) => void,
): Promise<string[]> {
  await refusePoseTable(list);
  const text = await readText(list, LIST).catch((error: unknown) => {
    throw error instanceof TextFileError ? badInput(error.message) : error;
  });
  const lines = text.match(/\S.*/g) ?? [];
  // Leaves room for a header and comments. The caller counts the files.
  if (lines.length > 2 * filesMax) {
    throw badInput(
      `${list} has ${lines.length} lines. Split it into lists of up to ${filesMax} videos.`,
    );
  }
  if (lines.some(({ length }) => length > LINE_LENGTH_MAX)) {
    throw badInput(`${list} has a line that is too long for a path. Write one path per line.`);
  }
  const entries = /\.[ct]sv$/i.test(list) ? pathColumn(text, list, tell) : lines;
  const rows = entries.map((entry) => ({ entry, file: locate(entry.trim(), list) }));
  const hashRow = hashRowsAmong(
    entries.map((entry) => entry.trim()),
    (cell) => locate(cell, list) !== undefined,
  );
  const unclear = rows.filter(({ file }) => file === undefined).flatMap(({ entry }) => {
    const kind = entry.startsWith("#") ? hashRow(entry.trim()) : "missing_video";
    if (kind !== "missing_video") return kind === "unclear" ? entry.trim() : [];
    throw badInput(`${list} names ${quote(unquote(entry))}, which does not exist. Check the path.`);
  });
  tellSkipped(unclear, list, tell);
  const files = rows.flatMap(({ file }) => file ?? []);
  if (files.length > 0) return files;
  throw badInput(`${list} names no videos. Write one path per line.`);
}

/** Reads only the start, because such a table is often larger than any list. */
async function refusePoseTable(list: string): Promise<void> {
  // `readText` reports a list that cannot be read.
  const head = await headOf(list).catch(() => new Uint8Array());
  if (!isDeepLabCutTable(new TextDecoder().decode(head))) return;
  throw badInput(
    `${list} is a table of DeepLabCut, not a list of videos. ${deepLabCutConversion(list)}.`,
  );
}

/** Returns the cells of the only column that has videos, without the rows above and below them. */
function pathColumn(text: string, list: string, tell: (note: string) => void): string[] {
  const rows = parseTable(text, list).filter((row) => row.some((cell) => cell !== ""));
  const columns = new Set(
    rows.flatMap((row) => [...row.keys()].filter((at) => isMediaPath(row[at] ?? ""))),
  );
  if (columns.size > 1) {
    throw badInput(`${list} has ${columns.size} columns of files. Keep only the column to track.`);
  }
  const [column = 0] = columns;
  const { paths, skipped, doubtful } = sortListRows(
    rows,
    column,
    (cell) => locate(cell, list) !== undefined,
  );
  if (doubtful !== undefined) {
    throw badInput(
      `${list} has ${quote(doubtful)} in its column of videos, which is not an existing path. ` +
        "Correct it if it is a video, or else remove it or put # before it.",
    );
  }
  tellSkipped(skipped, list, tell);
  return paths;
}

function tellSkipped(rows: readonly string[], list: string, tell: (note: string) => void): void {
  if (rows.length === 0) return;
  const quoted = rows.slice(0, QUOTED_MAX).map((text) => quote(text)).join(", ");
  const more = rows.length > QUOTED_MAX ? ", …" : "";
  tell(`Skipped ${count(rows.length, "row")} without a video in ${list}: ${quoted}${more}`);
}

/** A title may have other punctuation than the rows, so the delimiter that yields a video wins. */
function parseTable(text: string, list: string): string[][] {
  const unquoted = /.+/.exec(text)?.[0].replace(/"[^"]*"/g, "") ?? "";
  const likeliest = ["\t", ";"].find((mark) => unquoted.includes(mark)) ??
    (/\.tsv$/i.test(list) ? "\t" : ",");
  for (const delimiter of new Set([likeliest, "\t", ";", ","])) {
    const rows = splitTable(text, delimiter);
    if (rows?.flat().some((cell) => isMediaPath(cell) && locate(cell, list))) return rows;
  }
  const rows = splitTable(text, likeliest);
  if (rows !== undefined) return rows;
  throw badInput(`${list} is not a valid table. Check its quotes, or save it again as CSV.`);
}

function splitTable(text: string, delimiter: string): string[][] | undefined {
  try {
    return parse(text.replace(/^sep=.\n/, "").replace(/\n{2,}/g, "\n"), {
      delimiter,
      relax_column_count: true,
      relax_quotes: true,
      skip_empty_lines: true,
      trim: true,
    });
  } catch (error) {
    if (error instanceof CsvError) return undefined;
    throw error;
  }
}

/** Finds an entry as written, or else as a shell or a file manager would have meant it. */
function locate(entry: string, list: string): string | undefined {
  const spellings = [entry, entry.replace(/\s#.*/, "")].flatMap((text) => {
    const path = unquote(text).replace(/^~(?=[\\/])/, homedir);
    return [text, path, path.replace(/\\(\W)/g, "$1"), path.replaceAll("\\", "/")];
  });
  for (const path of new Set(spellings.filter((path) => path !== ""))) {
    const [one, other] = [path, resolve(dirname(list), path)].filter(isVisibleSync);
    if (one === undefined) continue;
    if (other === undefined || realpathSync(one) === realpathSync(other)) return one;
    throw badInput(
      `${quote(path)} in ${list} could be ${resolve(one)} or ${other}. Write the full path.`,
    );
  }
  // The list of a folder with Latin-1 names is in Latin-1 too.
  const invalid = unquote(entry).replace(/[^\p{ASCII}]/gu, INVALID_BYTE);
  return [invalid, resolve(dirname(list), invalid)].find(isMisnamed);
}
