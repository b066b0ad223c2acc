/**
 * Rewrites the input paths in a trainer's results to the owner's paths, because the worker's copies
 * are removed when the job ends.
 */

import { constants } from "node:fs";
import { open, readdir } from "node:fs/promises";
import { join, relative } from "node:path";
import { z } from "zod";
import { isMetadataFile } from "../../base/system_file.ts";
import { pathExistsSync } from "../../os/disk/existence.ts";
import { padPathFor, type PathPair, pathTranslator } from "../../text/path_translation.ts";
import { originalPath } from "../../files/core/origin.ts";
import type { JobFolder } from "../../files/jobs/job_folder.ts";
import { recordText } from "../../files/jobs/record_file.ts";
import { writeWhole } from "../../os/disk/whole_file.ts";
import { mapInGroups } from "../../os/in_groups.ts";
import type { JobSpec } from "../../protocol/job/job_spec.ts";
import { withOwnersRunFolder } from "../../sleap/config/run_folder.ts";
import { HELD_OUT_FOLDER, withHeldOutComment } from "../../sleap/config/saved_training.ts";
import { changeTexts } from "../../sleap/config/yaml_text.ts";
import type { ForeignLabels } from "../../sleap/labels/foreign_labels.ts";
import { isLabels } from "../../sleap/labels/slp/signature.ts";
import { WARNINGS_NAME } from "../../sleap/runner/result_files.ts";
import { labelsOf, type PreparedLabels } from "./job_preparation.ts";

/** Maximum size of a YAML file to rewrite. Higher: a huge file with that extension fills memory. */
const CONFIG_BYTES_MAX = 4 * 1024 ** 2;

/**
 * Returns the paths to give the trainer: those of `copies` or else of the uploaded labels. Their
 * padding leaves room in the results to write the owner's path in place.
 */
export async function withPaddedPaths(
  copies: ReadonlyMap<string, string>,
  folder: JobFolder,
  spec: JobSpec,
): Promise<ReadonlyMap<string, string>> {
  const { origins = [] } = await folder.manifest() ?? {};
  const paths = new Map(copies);
  for (const path of labelsOf(spec)) {
    const place = originalPath(path, origins);
    const here = copies.get(path) ?? join(folder.inputs, path);
    if (place !== undefined) paths.set(path, padPathFor(here, place));
  }
  return paths;
}

const namesSchema = z.array(z.tuple([z.string(), z.string()]));

/** Records the owner's path of each file that the trainer is given, for everything that writes results. */
export async function writeNames(
  folder: JobFolder,
  { copies, videoNames }: PreparedLabels,
): Promise<void> {
  const { origins = [] } = await folder.manifest() ?? {};
  // The owner may put the results anywhere, so they refer to each other by relative paths.
  const names: PathPair[] = [{ here: folder.output, there: "." }];
  const inputs = await mapInGroups(origins, async ({ path, place: there }) => {
    const here = join(folder.inputs, path);
    // Inputs on shared storage are symlinks, which trainers resolve.
    return [{ here, there }, { here: await Deno.realPath(here), there }];
  });
  for (const pairs of inputs) names.push(...pairs);
  for (const [path, here] of copies) {
    names.push({ here, there: originalPath(path, origins) ?? path });
  }
  const pairs = [...names, ...videoNames].map(({ here, there }) => [here, there]);
  Deno.writeTextFileSync(folder.pathsWith(copies).names, JSON.stringify(pairs));
}

/** Returns whether a power cut has damaged that record, without which SLEAP cannot open the results. */
export function hasLostNames(folder: JobFolder): boolean {
  const { names } = folder.pathsWith(new Map());
  return pathExistsSync(names) && recordText(names) === undefined;
}

/**
 * Rewrites the paths in the job's output. Returns a notice for each file in which they did not fit.
 *
 * @throws {Error} If a file cannot be read or written.
 */
export async function rewriteResultPaths(
  folder: JobFolder,
  reader: ForeignLabels,
): Promise<readonly string[]> {
  const recorded = Deno.readTextFileSync(folder.pathsWith(new Map()).names);
  const names = namesSchema.parse(JSON.parse(recorded)).map(([here, there]) => ({ here, there }));
  // OmegaConf reads `${` in a configuration as an interpolation, and refuses to load a broken one.
  const translate = pathTranslator(
    names.map(({ here, there }) => ({ here, there: there.replaceAll("${", "\\${") })),
  );
  const spec = await folder.spec();
  const edit = (text: string) => {
    const translated = changeTexts(text, translate) ?? text;
    if (spec === undefined) return translated;
    const placed = withOwnersRunFolder(translated, spec);
    const isHeldOut = labelsOf(spec).some((path) => path.startsWith(`${HELD_OUT_FOLDER}/`));
    return isHeldOut ? withHeldOutComment(placed) : placed;
  };
  const labels: string[] = [];
  const entries = await readdir(folder.output, { recursive: true, withFileTypes: true });
  for (const entry of entries.filter((each) => each.isFile() && !isMetadataFile(each.name))) {
    const path = join(entry.parentPath, entry.name);
    if (/\.ya?ml$/i.test(entry.name)) await editConfig(path, edit);
    if (/\.slp$/i.test(entry.name) && await isLabels(path)) labels.push(path);
  }
  const shortened = await reader.translatePaths(labels, names);
  return labels.flatMap((path, index) => {
    const videos = shortened[index] ?? 0;
    const name = relative(folder.output, path);
    const remark =
      `${name} lists ${videos} of its videos by file name only, because the paths are too long`;
    return videos === 0 ? [] : [remark];
  });
}

/** Adds a warning to the job's results, which the client prints when it saves them. */
export async function addWarning(folder: JobFolder, warning: string): Promise<void> {
  // The job may have left a link of this name, to any file of the worker.
  await using file = await open(
    join(folder.output, WARNINGS_NAME),
    constants.O_WRONLY | constants.O_CREAT | constants.O_APPEND | constants.O_NOFOLLOW |
      constants.O_NONBLOCK,
  );
  await file.write(`${warning}\n`);
}

async function editConfig(path: string, edit: (text: string) => string): Promise<void> {
  if ((await Deno.stat(path)).size > CONFIG_BYTES_MAX) return;
  const text = await Deno.readTextFile(path);
  const changed = edit(text);
  if (changed !== text) await writeWhole(path, changed);
}
