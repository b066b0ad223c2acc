/** Expands the arguments of an export into `.slp` files, and checks its options. */

import { basename, dirname, join, relative, resolve } from "node:path";
import { badInput, UsageError } from "../base/usage_error.ts";
import { isVisibleSync } from "../os/disk/existence.ts";
import { pathKind } from "../os/folder_content.ts";
import { commonFolder, pathKey, withSlashes } from "../os/platform/paths.ts";
import { givenAmong, trackFlag } from "../sleap/runner/option_group.ts";
import {
  isAccuracyFile,
  isExportedFile,
  isQualityFile,
  isWarningsFile,
} from "../sleap/runner/result_files.ts";
import { readFolderContents } from "./folder_contents.ts";
import type { JobDescription } from "./job_description.ts";
import { LIST_FILE, type NamedFiles, RESUMED_FILES_MAX } from "./named_files.ts";
import { namedOptions } from "./option_check.ts";

type TrackDescription = Extract<JobDescription, { kind: "track" }>;

const SLP = /\.slp$/i;

/** @throws {UsageError} If an option would change poses or tracks, or concerns GPUs. */
export function requireExportOptions(description: TrackDescription): void {
  const options = {
    ...namedOptions(description),
    max_tracks: undefined,
    shards: description.shards !== "off" && description.shards,
    min_gpu_memory: description.minGpuMemory,
  };
  const given = givenAmong(options, Object.keys(options)).map(trackFlag);
  if (given.length === 0) return;
  throw new UsageError(
    "Without a model or --tracking, --export keeps every pose and track as it is, so it does not " +
      `take ${given.join(", ")}. Remove ${
        given.length === 1 ? "it" : "them"
      }, or add --tracking, ` +
      "which replaces the existing tracks.",
  );
}

/**
 * Returns the files to export. A folder stands for the `.slp` files in it and in its subfolders.
 *
 * @throws {UsageError} If an argument is missing or unreadable, or has no such file.
 */
export async function filesToExport(named: readonly string[]): Promise<Omit<NamedFiles, "isOne">> {
  const given = named.length === 1 ? named : named.filter((path) => !isResult(path));
  const files = new Map<string, string>();
  const roots = new Set<string>();
  const notes: string[] = [];
  for (const argument of given) {
    const isList = LIST_FILE.test(argument) && await pathKind(argument) === "file";
    const paths = isList
      ? await (await import("./video_list_file.ts")).readVideoList(
        argument,
        RESUMED_FILES_MAX,
        (note) => notes.push(note),
      )
      : [argument];
    for (const path of paths) {
      if (!isVisibleSync(path)) throw badInput(`${path} does not exist. Check the path.`);
      const isFolder = (await Deno.stat(path)).isDirectory;
      if (!isFolder && !SLP.test(path)) throw noModel(`${path} is not a .slp file`);
      roots.add(isFolder ? resolve(path) : dirname(resolve(path)));
      for (const file of isFolder ? await slpFilesIn(path, notes) : [path]) {
        files.set(pathKey(file), file);
      }
    }
  }
  const found = [...files.values()];
  if (found.length === 0) throw noModel("no argument is a .slp file");
  if (given.length === 1 && given[0] === found[0]) return { files: found, notes };
  const root = commonFolder([...roots]);
  const subfolders = found.map((file) => dirname(resolve(file)))
    .map((folder) => withSlashes(root === undefined ? folder : relative(root, folder)));
  return { files: found, subfolders, notes };
}

async function slpFilesIn(folder: string, notes: string[]): Promise<string[]> {
  const { top, below, unreadable, misnamed, isComplete } = await readFolderContents(
    folder,
    "recursive",
  );
  if (!isComplete) throw badInput(`${folder} has too many subfolders. Name fewer.`);
  for (const path of [...unreadable, ...misnamed]) {
    notes.push(`Skipping ${path}, which cannot be read.`);
  }
  const files = [top, ...below].flatMap(({ slpFiles }) => slpFiles);
  if (files.length === 0) throw noModel(`${folder} has no .slp file`);
  return files;
}

/** A wildcard also matches what earlier jobs have saved beside the files. */
function isResult(path: string): boolean {
  const name = basename(path);
  if (/^quality(\..+)?\.csv$|(^|\.)provenance(\..+)?\.json$/.test(name)) return true;
  if (isAccuracyFile(name) || isQualityFile(name) || isWarningsFile(name)) return true;
  const isOfSibling = () =>
    [...name.matchAll(/\./g)].some(({ index }) =>
      isVisibleSync(join(dirname(path), `${name.slice(0, index)}.slp`))
    );
  return isExportedFile(name) && isOfSibling();
}

function noModel(problem: string): UsageError {
  return new UsageError(
    `No model was given, and ${problem} to export. Add --model FOLDER or --model latest, or name ` +
      "existing predictions.",
  );
}
