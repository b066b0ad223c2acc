/** Detects that an input which a run reads in place on a mount was saved again during the run. */

import { join } from "node:path";
import { z } from "zod";
import { outlastHiccup } from "../../os/disk/hiccup.ts";
import { count } from "../../text/amount.ts";
import { SECOND_MS } from "../../base/time.ts";
import { originalPath } from "../../files/core/origin.ts";
import type { JobFolder } from "../../files/jobs/job_folder.ts";
import { within } from "../../os/deadline.ts";
import { unlessMissing } from "../../os/folder_content.ts";
import { readJsonFileSync } from "../../os/json_file.ts";

/** The deadline for one file. Higher: a hung mount holds up a finished run for longer. */
const ANSWER_MS = 5 * SECOND_MS;
/** A file, because a run outlives a restart of its worker. */
const VERSIONS_NAME = "linked_inputs.json";
const versionsSchema = z.array(z.object({ path: z.string(), version: z.string() }));

type InputFolder = Pick<JobFolder, "path" | "inputs" | "manifest">;

/** Records the size and modification time of each linked input, before the trainer starts. */
export async function recordLinkedInputs(folder: InputFolder): Promise<void> {
  const versions: z.infer<typeof versionsSchema> = [];
  for (const { path, shared } of (await folder.manifest())?.files ?? []) {
    const link = join(folder.inputs, path);
    if (shared === undefined || !Deno.lstatSync(link).isSymlink) continue;
    const version = await versionOf(link);
    if (version !== undefined) versions.push({ path, version });
  }
  if (versions.length === 0) return;
  await Deno.writeTextFile(join(folder.path, VERSIONS_NAME), JSON.stringify(versions));
}

/**
 * Returns a warning if linked inputs have changed since then. A file that was only moved away cannot
 * have given the trainer other data.
 *
 * @throws {Error} If a mount cannot be read.
 */
export async function changedInputsWarning(folder: InputFolder): Promise<string | undefined> {
  const file = join(folder.path, VERSIONS_NAME);
  const changed: string[] = [];
  for (const { path, version } of readJsonFileSync(file, versionsSchema, file) ?? []) {
    const reading = versionOf(join(folder.inputs, path));
    const now = await within(reading, ANSWER_MS, "a mount is not responding");
    if (now !== undefined && now !== version) changed.push(path);
  }
  const [first, ...others] = changed;
  if (first === undefined) return undefined;
  const name = originalPath(first, (await folder.manifest())?.origins ?? []) ?? first;
  const more = others.length === 0 ? "" : ` and ${count(others.length, "other input")}`;
  return `${name}${more} changed on the mount while the job ran, so the job may have read ` +
    "either version. Submit it again to be sure.";
}

async function versionOf(link: string): Promise<string | undefined> {
  const info = await unlessMissing(outlastHiccup(() => Deno.stat(link)));
  return info && `${info.size} ${info.mtime?.getTime()}`;
}
