/** Detects that an input has changed during its run, on a mount or on the worker's own disk. */

import { join, resolve } from "node:path";
import { z } from "zod";
import { outlastHiccup } from "../../os/disk/hiccup.ts";
import { count } from "../../text/amount.ts";
import { SECOND_MS } from "../../base/time.ts";
import { originalPath } from "../../files/core/origin.ts";
import type { JobFolder } from "../../files/jobs/job_folder.ts";
import type { MountedFile } from "../../files/mounts/mount_table.ts";
import { hasDigest } from "../../keeper/input_check.ts";
import { within } from "../../os/deadline.ts";
import { unlessMissing } from "../../os/folder_content.ts";
import { mapInGroups } from "../../os/in_groups.ts";
import { readJsonFileSync } from "../../os/json_file.ts";
import type { FileEntry } from "../../protocol/job/manifest.ts";

/** The deadline for one file. Higher: a hung mount holds up a finished run for longer. */
const ANSWER_MS = 5 * SECOND_MS;
/** A file, because a run outlives a restart of its worker. */
const VERSIONS_NAME = "linked_inputs.json";
const versionsSchema = z.array(
  z.object({ path: z.string(), name: z.string().optional(), version: z.string() }),
);

type InputFolder = Pick<JobFolder, "path" | "inputs" | "manifest">;

/**
 * Records the size and modification time of each input, before the trainer starts.
 *
 * @param videos The files on mounts that only the labels name.
 * @param mayEditUploads Whether the job is a command that is free to change the worker's copies.
 */
export async function recordInputVersions(
  folder: InputFolder,
  videos: readonly MountedFile[],
  mayEditUploads: boolean,
): Promise<void> {
  const { files = [], origins = [] } = await folder.manifest() ?? {};
  const inputs = files
    .filter((file) => !mayEditUploads || isOnMount(file, folder))
    .map(({ path }) => ({ path, name: originalPath(path, origins) ?? path }));
  const versions = await mapInGroups([...inputs, ...videos], async (file) => {
    const version = await versionOf(resolve(folder.inputs, file.path));
    return version === undefined ? [] : { ...file, version };
  });
  if (versions.length === 0) return;
  await Deno.writeTextFile(join(folder.path, VERSIONS_NAME), JSON.stringify(versions.flat()));
}

/**
 * Returns why the run's results cannot be trusted, if those files have changed since then. A file that
 * was only moved away cannot have given the trainer other data.
 *
 * @throws {Error} If a file cannot be read.
 */
export async function changedInputsFault(folder: InputFolder): Promise<string | undefined> {
  const file = join(folder.path, VERSIONS_NAME);
  const recorded = readJsonFileSync(file, versionsSchema, file) ?? [];
  const touched = await mapInGroups(recorded, async ({ path, name = path, version }) => {
    const reading = versionOf(resolve(folder.inputs, path));
    const now = await within(reading, ANSWER_MS, "a disk is not responding");
    return now === undefined || now === version ? [] : { path, name };
  });
  const onMounts: string[] = [];
  for (const { path, name } of touched.flat()) {
    const entry = (await folder.manifest())?.files.find((one) => one.path === path);
    if (entry === undefined || isOnMount(entry, folder)) onMounts.push(name);
    // The cache has a link to the same file, and renews its time at each use.
    else if (!await hasDigest(join(folder.inputs, path), entry)) {
      return `The worker's copy of ${name} changed while the job ran, so its results are ` +
        "discarded. Submit it again, and have the worker's disk checked.";
    }
  }
  const [first, ...others] = onMounts;
  if (first === undefined) return undefined;
  const more = others.length === 0 ? "" : ` and ${count(others.length, "other file")}`;
  return `${first}${more} changed on the mount while the job ran, so its results could mix both ` +
    "versions, and are discarded. Submit it again, and change no input until it has finished.";
}

function isOnMount({ path, shared }: FileEntry, folder: InputFolder): boolean {
  return shared !== undefined && Deno.lstatSync(join(folder.inputs, path)).isSymlink;
}

async function versionOf(path: string): Promise<string | undefined> {
  const info = await unlessMissing(outlastHiccup(() => Deno.stat(path)));
  return info && `${info.size} ${info.mtime?.getTime()}`;
}
