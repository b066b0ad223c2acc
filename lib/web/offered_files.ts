/** Lists the files of a task that the browser may save, with its corrections and a note on each stale file. */

import { basename, dirname, extname, join, relative } from "node:path";
import { infoIfPresent } from "../os/folder_content.ts";
import { commonFolder } from "../os/platform/paths.ts";
import type { ResultFiles } from "../sleap/labels/result_text.ts";
import type { Proofreading, VideoExport } from "../sleap/quality/core/proofreading.ts";
import { exportFormatOf } from "../sleap/runner/prediction_export.ts";
import { isExportedFile, isPredictionsFile } from "../sleap/runner/result_files.ts";

/** A file to save. */
export interface OfferedFile {
  /** Its path among the results. */
  readonly name: string;
  /** Its absolute path, unless only a worker has it. */
  readonly local: string | undefined;
  /** Why it must not be analysed. Empty if it may be. */
  readonly warning: string;
  /** Whether it is one of the study's tables. Its name is then its path within the study. */
  readonly isTable?: true;
}

const UNCORRECTED = "lacks the latest corrections";
/** Keeps a corrected file apart from the result of the same name. */
const CORRECTED_FOLDER = "corrected/";
const EXPORT_WARNINGS: Readonly<Record<VideoExport["state"], string>> = {
  current: "",
  missing: "",
  stale: "stale: not made from the version that counts",
  outdated: "written by an earlier release, and may be wrong",
  changed: "edited or replaced after the export",
};

/** Returns the results in their order, and then the video's later files. */
export async function offeredFiles(
  { folder, files, readText }: ResultFiles,
  proofreading?: Proofreading,
): Promise<OfferedFile[]> {
  if (readText !== undefined) {
    const isStale = (path: string) =>
      proofreading?.state === "corrected" && (isPredictionsFile(path) || isExportedFile(path));
    return files.map(({ path }) => ({
      name: path,
      local: undefined,
      warning: isStale(path) ? UNCORRECTED : "",
    }));
  }
  const names = new Map(files.map(({ path }) => [join(folder, path), path]));
  const { state, file, versions = [], exports = [] } = proofreading ?? {};
  const later = [
    ...file && (state !== "untouched" || !files.some(({ path }) => isPredictionsFile(path)))
      ? [file]
      : versions,
    ...exports.filter((one) =>
      !one.table && (dirname(one.file) === folder || one.state === "current")
    )
      .map((one) => one.file),
  ];
  for (const path of later) {
    if (names.has(path) || !await isPlainFile(path, folder)) continue;
    const usual = dirname(path) === folder || state === "untouched"
      ? basename(path)
      : CORRECTED_FOLDER + basename(path);
    const isTaken = names.values().some((name) => name === usual);
    // The table of an untouched copy only repeats that of its predictions.
    if (isTaken && state === "untouched") continue;
    names.set(path, isTaken ? `corrected-${names.size}/${basename(path)}` : usual);
  }
  const warningOf = (path: string) => {
    if (proofreading?.unreadable && (isPredictionsFile(basename(path)) || isExportedFile(path))) {
      return "may lack corrections, because a file of this video cannot be read";
    }
    if (state === "conflict" && versions.includes(path)) return "one of several differing versions";
    const isSuperseded = (state === "corrected" || state === "conflict") && path !== file;
    if (isPredictionsFile(basename(path)) && isSuperseded) return UNCORRECTED;
    return EXPORT_WARNINGS[exports.find((one) => one.file === path)?.state ?? "current"];
  };
  const offered: OfferedFile[] = [...names].map(([local, name]) => ({
    name,
    local,
    warning: warningOf(local),
  }));
  for (const { file: local, table: name, state } of exports) {
    if (!name || state !== "current" || !await isPlainFile(local, folder)) continue;
    offered.push({ name, local, warning: "", isTable: true });
  }
  return offered;
}

/**
 * Returns the files for a ZIP, which has each recording once and gives the right files the obvious names.
 * Those that must not be analysed are left out, and so are the exports that the study's tables repeat.
 */
export function archivedFiles(offered: readonly OfferedFile[]): OfferedFile[] {
  const formats = new Set(
    offered.flatMap(({ name, isTable }) => isTable ? exportFormatOf(name) : []),
  );
  const kept = offered.filter(({ name, warning, isTable }) =>
    isTable || warning === "" && !(isExportedFile(name) && formats.has(exportFormatOf(name)))
  );
  const names = new Set(kept.map(({ name }) => name));
  return kept.map((file) => {
    const plain = file.name.startsWith(CORRECTED_FOLDER) ? basename(file.name) : file.name;
    return names.has(plain) ? file : { ...file, name: plain };
  });
}

/** Returns the outdated files that a ZIP leaves out, and for which it has nothing of the same format. */
export function unreplacedFiles(offered: readonly OfferedFile[]): OfferedFile[] {
  const formatOf = ({ name }: OfferedFile) => exportFormatOf(name) ?? extname(name).toLowerCase();
  const archived = new Set(archivedFiles(offered).map(formatOf));
  return offered.filter((file) => file.warning !== "" && !archived.has(formatOf(file)));
}

/** Returns the name of each of a video's tables in its study, and why it must not be analysed, if so. */
export function tableWarnings(
  proofreading: Proofreading | undefined,
): (readonly [name: string, warning: string])[] {
  return (proofreading?.exports ?? []).flatMap(({ table, state }) =>
    table === undefined ? [] : [[table, EXPORT_WARNINGS[state]] as const]
  );
}

/** Other people may write to a study, and a link in it could lead to any file of this computer. */
export async function isPlainFile(path: string, results: string): Promise<boolean> {
  if (!(await infoIfPresent(path))?.isFile) return false;
  const top = commonFolder([results, dirname(path)]) ?? dirname(path);
  return relative(await Deno.realPath(top), await Deno.realPath(path)) === relative(top, path);
}
