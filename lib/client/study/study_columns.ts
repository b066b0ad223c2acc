/**
 * Adds the state of each video to the end of its row in `quality.csv`, and keeps those cells up to date.
 *
 * They change while a person proofreads, so they are left out when a table is checked for edits.
 */

import { dirname, join, resolve } from "node:path";
import { csvCell, withoutFormula } from "../../text/csv.ts";
import { replaceText } from "../../results/staging_file.ts";
import { infoIfPresent } from "../../os/folder_content.ts";
import { ancestorsOf } from "../../os/platform/paths.ts";
import { type Proofreading, staleExports } from "../../sleap/quality/core/proofreading.ts";
import { QUALITY_TABLE } from "../../sleap/runner/result_files.ts";
import { qualityCsv, qualityLine } from "../../sleap/quality/quality_table.ts";
import type { VideoQuality } from "../../sleap/quality/video_quality.ts";
import { recordedPath } from "./local_paths.ts";
import { proofreadingOf, type RecordingState } from "./core/recording_state.ts";

/** A larger file is not one of our tables. */
const TABLE_BYTES_MAX = 64 * 1024 ** 2;
const HEAD = qualityCsv([]).replace(
  "\r\n",
  ",file,proofreading,current_file,current_exports,stale_exports\r\n",
);
const TEXT = '"(?:[^"]|"")*"';
const CELLS = new RegExp(
  `,(?:(${TEXT}),"(?:untouched|corrected|conflict|unrecorded)"(?:,(?:${TEXT})?){3}|,,,,)\r\n`,
  "g",
);

/** Returns the table for a file in `folder`, to which its paths are relative. */
export function studyCsv(rows: readonly VideoQuality[], folder: string): string {
  return HEAD + rows.map((row) => studyLine(row, folder)).join("");
}

export function studyLine(row: VideoQuality, folder: string): string {
  const { predictions, proofreading } = row;
  const cells = predictions && proofreading
    ? stateCells(predictions, proofreading, folder)
    : ",,,,,\r\n";
  return qualityLine(row).slice(0, -2) + cells;
}

export function hasStudyColumns(table: string): boolean {
  return table.startsWith(HEAD);
}

/** Returns a table with only its measurements, as earlier releases write it. */
export function withoutStudyColumns(table: string): string {
  return hasStudyColumns(table)
    ? qualityCsv([]) + table.slice(HEAD.length).replace(CELLS, "\r\n")
    : table;
}

/** Returns the text at `path`, if it can be one of our tables. */
export async function readTable(path: string): Promise<string | undefined> {
  const info = await infoIfPresent(path);
  return info?.isFile && info.size <= TABLE_BYTES_MAX ? await Deno.readTextFile(path) : undefined;
}

/**
 * Renews the state of videos in the tables beside and above their files. It changes no other cell.
 *
 * @throws {Error} If a table cannot be written.
 */
export async function renewStudyColumns(videos: readonly RecordingState[]): Promise<void> {
  const byFile = new Map(videos.flatMap((video) => video.files.map(({ path }) => [path, video])));
  const paths = [
    ...byFile.keys(),
    ...videos.flatMap(({ exports }) => exports.map(({ file }) => file)),
  ];
  const folders = [...new Set(paths.map((path) => dirname(path)))];
  for (const folder of new Set(folders.flatMap((one) => ancestorsOf(one)))) {
    const path = join(folder, QUALITY_TABLE);
    const old = await readTable(path);
    if (old === undefined || !hasStudyColumns(old)) continue;
    const text = old.replace(CELLS, (cells, cell = '""') => {
      const file = resolve(folder, cell.slice(1, -1).replaceAll('""', '"'));
      const video = byFile.get(file);
      return video ? stateCells(file, proofreadingOf(video), folder) : cells;
    });
    if (text !== old) await replaceText(path, text);
  }
}

function stateCells(file: string, video: Proofreading, folder: string): string {
  const pathOf = (path: string) => withoutFormula(recordedPath(folder, path));
  const own = pathOf(file);
  const current = video.file === file ? own : video.file && pathOf(video.file);
  const exports = [video.exports.filter(({ state }) => state === "current"), staleExports(video)]
    .map((some) => some.map((one) => pathOf(one.file)).join("; ") || null);
  return `,${[own, video.state, current, ...exports].map(csvCell).join(",")}\r\n`;
}
