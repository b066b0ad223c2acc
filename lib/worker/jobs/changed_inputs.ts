/** Detects that an input has changed during its run, on a mount or on the worker's own disk. */

import { join, resolve } from "node:path";
import { z } from "zod";
import { outlastHiccup } from "../../os/disk/hiccup.ts";
import { count } from "../../text/amount.ts";
import { HOUR_MS, SECOND_MS } from "../../base/time.ts";
import { originalPath } from "../../files/core/origin.ts";
import type { JobFolder } from "../../files/jobs/job_folder.ts";
import type { MountedFile } from "../../files/mounts/mount_table.ts";
import { hasDigest } from "../../keeper/input_check.ts";
import { withinOr } from "../../os/deadline.ts";
import { unlessMissing } from "../../os/folder_content.ts";
import { mapInGroups } from "../../os/in_groups.ts";
import { readJsonFileSync } from "../../os/json_file.ts";
import { sha256Schema } from "../../protocol/name/name.ts";

/** How often a slow check asks whether it is still wanted. Higher: a cancellation takes longer. */
export const PATIENCE_MS = 5 * SECOND_MS;
/**
 * The deadline for one file's status. Higher: a hung mount keeps a finished run's slot for longer;
 * lower: a share that comes back costs the whole run.
 */
export const INPUT_STATUS_MS = HOUR_MS;
/** A file, because a run outlives a restart of its worker. */
const VERSIONS_NAME = "linked_inputs.json";
const versionsSchema = z.array(z.object({
  path: z.string(),
  name: z.string().optional(),
  version: z.string(),
  /** Only of the worker's own copies. */
  sha256: sha256Schema.optional(),
}));

/** Why a run's results cannot be trusted. */
export interface ChangedInputs {
  readonly reason: string;
  /** Whether only uploads differ, and nothing has written to them. They are not flushed. */
  readonly mayBePowerCut: boolean;
}

/** The run that waits for a check. */
export interface CheckWaiter {
  /** False once the run is cancelled, or its worker is stopping. */
  isWaiting(): boolean;
  /** Is told once that a disk is slow. */
  remarked(line: string): void;
}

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
  const inputs = files.flatMap(({ path, shared, sha256 }) => {
    const name = originalPath(path, origins) ?? path;
    if (shared && Deno.lstatSync(join(folder.inputs, path)).isSymlink) return { path, name };
    return mayEditUploads ? [] : { path, name, sha256 };
  });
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
 * @throws {Error} If a file cannot be read, or the wait for its disk has ended.
 */
export async function changedInputsFault(
  folder: InputFolder,
  waiter: CheckWaiter,
): Promise<ChangedInputs | undefined> {
  const file = join(folder.path, VERSIONS_NAME);
  const recorded = readJsonFileSync(file, versionsSchema, file) ?? [];
  let isSlow = false;
  // A call that hangs keeps its thread, so the wait is repeated, and not the call.
  const awaitVersion = async ({ path, name = path }: typeof recorded[number]) => {
    const reading = versionOf(resolve(folder.inputs, path));
    for (let waitedMs = PATIENCE_MS;; waitedMs += PATIENCE_MS) {
      const version = await withinOr(reading, PATIENCE_MS, null);
      if (version !== null) return version;
      if (waitedMs >= INPUT_STATUS_MS || !waiter.isWaiting()) {
        throw new Error("a disk is not responding");
      }
      if (!isSlow) {
        waiter.remarked(`Waiting for the disk of ${name}, to check that it is unchanged`);
      }
      isSlow = true;
    }
  };
  const touched = await mapInGroups(recorded, async (input) => {
    const now = await awaitVersion(input);
    return now === undefined || now === input.version ? [] : { ...input, now };
  });
  const onMounts: string[] = [];
  let damaged: string | undefined;
  let isWritten = false;
  for (const { path, name = path, sha256, version, now } of touched.flat()) {
    if (sha256 === undefined) onMounts.push(name);
    // The cache has a link to the same file, and renews its time at each use.
    else if (!await hasDigest(join(folder.inputs, path), { sha256 })) {
      damaged ??= name;
      isWritten ||= modifiedMsOf(now) > modifiedMsOf(version);
    }
  }
  const [first, ...others] = onMounts;
  if (first !== undefined) {
    const more = others.length === 0 ? "" : ` and ${count(others.length, "other file")}`;
    const reason = `${first}${more} changed on the mount while the job ran, so its results could ` +
      "mix both versions, and are discarded. Submit it again, and change no input until it has finished.";
    return { reason, mayBePowerCut: false };
  }
  if (damaged === undefined) return undefined;
  const reason = `The worker's copy of ${damaged} changed while the job ran, so its results are ` +
    "discarded. Submit it again, and have the worker's disk checked.";
  return { reason, mayBePowerCut: !isWritten };
}

async function versionOf(path: string): Promise<string | undefined> {
  const info = await unlessMissing(outlastHiccup(() => Deno.stat(path)));
  return info && `${info.size} ${info.mtime?.getTime()}`;
}

function modifiedMsOf(version: string): number {
  return Number(version.split(" ")[1]);
}
