/** Reads a list of videos: a text file with one path per line, or a table with a column of paths. */

import { existsSync, realpathSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, resolve } from "node:path";
import { CsvError, parse } from "csv-parse/sync";
import { quote, unquote } from "../../base/text.ts";
import { UsageError } from "../../base/usage_error.ts";
import { readText, TextFileError } from "../../os/disk/text_file.ts";
import { INVALID_BYTE, isMisnamed } from "../../os/misnamed_file.ts";
import { deepLabCutConversion, isDeepLabCutTable } from "../../sleap/labels/conversion_advice.ts";
import { headOf } from "../../sleap/labels/input_bundle.ts";

const LIST = { what: "video list", bytesMax: 4 * 1024 * 1024 };
const LINE_LENGTH_MAX = 8_192;
const MEDIA_PATH = /\.(avi|h5|hdf5|m4v|mj2|mkv|mov|mp4|seq|slp|tiff?|zip)$/i;

/**
 * Returns the paths in `list`. A relative path starts at the current folder or at the list's.
 *
 * @throws {UsageError} If the list is unreadable, empty or too long, or a path is missing or ambiguous.
 */
export async function readVideoList(list: string, filesMax: number): Promise<string[]> {
  await refusePoseTable(list);
  const text = await readText(list, LIST).catch((error: unknown) => {
    throw error instanceof TextFileError ? badList(error.message) : error;
  });
  const lines = text.match(/\S.*/g) ?? [];
  // Leaves room for a header and comments. The caller counts the files.
  if (lines.length > 2 * filesMax) {
    throw badList(
      `${list} has ${lines.length} lines. Split it into lists of up to ${filesMax} videos.`,
    );
  }
  if (lines.some(({ length }) => length > LINE_LENGTH_MAX)) {
    throw badList(`${list} has a line that is too long for a path. Write one path per line.`);
  }
  const entries = /\.[ct]sv$/i.test(list) ? pathColumn(text, list) : lines;
  const files = entries.flatMap((entry) => {
    const file = locate(entry.trim(), list);
    if (file !== undefined || entry.startsWith("#")) return file ?? [];
    throw badList(`${list} names ${quote(unquote(entry))}, which does not exist. Check the path.`);
  });
  if (files.length > 0) return files;
  throw badList(`${list} names no videos. Write one path per line.`);
}

/** Reads only the start, because such a table is often larger than any list. */
async function refusePoseTable(list: string): Promise<void> {
  // `readText` reports a list that cannot be read.
  const head = await headOf(list).catch(() => new Uint8Array());
  if (!isDeepLabCutTable(new TextDecoder().decode(head))) return;
  throw badList(
    `${list} is a table of DeepLabCut, not a list of videos. ${deepLabCutConversion(list)}.`,
  );
}

/** Returns the cells of the only column that has videos, without its header. */
function pathColumn(text: string, list: string): string[] {
  const rows = parseTable(text, list);
  const isMedia = (cell: string) => MEDIA_PATH.test(unquote(cell));
  const columns = new Set(
    rows.flatMap((row) => [...row.keys()].filter((at) => isMedia(row[at] ?? ""))),
  );
  if (columns.size > 1) {
    throw badList(`${list} has ${columns.size} columns of files. Keep only the column to track.`);
  }
  const [column = 0] = columns;
  const [first = "", ...rest] = rows.map((row) => row[column] ?? "");
  // A header such as "videos" may also be the name of a folder.
  const isHeader = !isMedia(first) && (columns.size > 0 || locate(first, list) === undefined);
  const cells = (isHeader ? rest : [first, ...rest]).filter((cell) => cell !== "");
  const isText = (cell: string) => !cell.startsWith("#") && !isMedia(cell) && !locate(cell, list);
  const stray = cells.find(isText);
  if (stray === undefined) return cells;
  throw badList(
    `${list} has ${quote(stray)} in its column of videos, which is not an existing path. Keep at ` +
      "most one header row, and remove titles, notes and Markdown fences.",
  );
}

function parseTable(text: string, list: string): string[][] {
  const unquoted = /.+/.exec(text)?.[0].replace(/"[^"]*"/g, "") ?? "";
  const delimiter = ["\t", ";"].find((mark) => unquoted.includes(mark)) ??
    (/\.tsv$/i.test(list) ? "\t" : ",");
  try {
    return parse(text.replace(/^sep=.\n/, "").replace(/\n{2,}/g, "\n"), {
      delimiter,
      relax_column_count: true,
      relax_quotes: true,
      skip_empty_lines: true,
      trim: true,
    });
  } catch (error) {
    if (!(error instanceof CsvError)) throw error;
    throw badList(`${list} is not a valid table. Check its quotes, or save it again as CSV.`);
  }
}

/** Finds an entry as written, or else as a shell or a file manager would have meant it. */
function locate(entry: string, list: string): string | undefined {
  const spellings = [entry, entry.replace(/\s#.*/, "")].flatMap((text) => {
    const path = unquote(text).replace(/^~(?=[\\/])/, homedir);
    return [text, path, path.replace(/\\(\W)/g, "$1"), path.replaceAll("\\", "/")];
  });
  for (const path of new Set(spellings.filter((path) => path !== ""))) {
    const [one, other] = [path, resolve(dirname(list), path)].filter(existsSync);
    if (one === undefined) continue;
    if (other === undefined || realpathSync(one) === realpathSync(other)) return one;
    throw badList(
      `${quote(path)} in ${list} could be ${resolve(one)} or ${other}. Write the full path.`,
    );
  }
  // The list of a folder with Latin-1 names is in Latin-1 too.
  const invalid = unquote(entry).replace(/[^\p{ASCII}]/gu, INVALID_BYTE);
  return [invalid, resolve(dirname(list), invalid)].find(isMisnamed);
}

function badList(message: string): UsageError {
  return new UsageError(message, { kind: "bad_input" });
}
