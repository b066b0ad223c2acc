/**
 * Names the copies of a study's predictions within one folder.
 *
 * A name depends on the other videos: `a.predictions.slp` would become `day1/a.predictions.slp` once
 * there is a second day. The folder therefore has a record of its names, so that a proofread video
 * never gets a second copy, and a namesake is never mistaken for it.
 */

import { existsSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { z } from "zod";
import { UsageError } from "../../base/usage_error.ts";
import { replaceText } from "../../client/job/staging_file.ts";
import { commonFolder, isWithin, withSlashes } from "../../os/platform/paths.ts";
import { decodeJson } from "../../protocol/name/decode.ts";

const RECORD_NAME = ".sleap-rtc-copies.json";
/** The name of each predictions file's copy. */
const recordSchema = z.record(z.string(), z.string());

/**
 * Returns the path of each file's copy, and records it.
 *
 * @throws {UsageError} If the folder holds the predictions themselves, or its record is damaged.
 */
export async function assignCopies(
  files: readonly string[],
  folder: string,
): Promise<Map<string, string>> {
  const inside = files.find((file) => isWithin(folder, file));
  if (inside !== undefined) {
    throw new UsageError(
      `${folder} contains the predictions themselves, such as ${inside}. Choose another --output.`,
    );
  }
  const names = await readRecord(folder);
  const wanted = new Set(files);
  const taken = new Set(names.values().map(keyOf));
  // If the study was moved or is mounted elsewhere, its files inherit their former names.
  const gone = [...names].filter(([file]) => !wanted.has(file) && !existsSync(file));
  const root = commonFolder([...new Set(files.map(homeOf))]);
  const oldRoot = commonFolder([...new Set(gone.map(([file]) => homeOf(file)))]);
  const moved = new Map([
    ...gone.map(([file, name]) => [name, file] as const),
    ...gone.map(([file]) => [nameBelow(oldRoot, file), file] as const),
  ]);
  const copies = new Map<string, string>();
  const unnamed = files.filter((file) => !names.has(file));
  for (const file of unnamed) {
    const usual = nameBelow(root, file);
    const former = moved.get(usual);
    const name = names.get(former ?? "") ?? freeName(file, usual, taken);
    if (former !== undefined) names.delete(former);
    names.set(file, name);
    taken.add(keyOf(name));
  }
  if (unnamed.length > 0) {
    await replaceText(join(folder, RECORD_NAME), JSON.stringify(Object.fromEntries(names)));
  }
  for (const file of files) copies.set(file, join(folder, names.get(file) ?? ""));
  return copies;
}

/** The folder `predictions` beside each video says nothing about that video. */
function homeOf(file: string): string {
  const folder = dirname(file);
  return basename(folder) === "predictions" ? dirname(folder) : folder;
}

/** Files on several drives have no common root. */
function nameBelow(root: string | undefined, file: string): string {
  const folder = root === undefined ? homeOf(file).replace(":", "") : relative(root, homeOf(file));
  return withSlashes(join(".", folder, basename(file)));
}

function freeName(file: string, usual: string, taken: ReadonlySet<string>): string {
  let name = usual;
  for (let number = 1; taken.has(keyOf(name)); number++) {
    name = `${basename(homeOf(file))}${number === 1 ? "" : `-${number}`}/${basename(file)}`;
  }
  return name;
}

/** macOS and Windows treat `Trial1` and `trial1` as the same name. */
function keyOf(name: string): string {
  return name.normalize().toLowerCase();
}

async function readRecord(folder: string): Promise<Map<string, string>> {
  const path = join(folder, RECORD_NAME);
  if (!existsSync(path)) return new Map();
  const record = decodeJson(await Deno.readTextFile(path), recordSchema);
  const isCopy = (name: string) => name.endsWith(".slp") && isWithin(folder, join(folder, name));
  if (record.ok && Object.values(record.value).every(isCopy)) {
    return new Map(Object.entries(record.value));
  }
  throw new UsageError(`${path} is damaged. Delete it, and try again.`, { kind: "bad_input" });
}
