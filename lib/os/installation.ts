/** Notices that this program's files were replaced or removed while it runs. */

import { outlastHiccup } from "./disk/hiccup.ts";

/** Why a worker takes no jobs after an upgrade. */
const UPGRADE_NOTICE =
  "sleap-rtc was upgraded or removed on this worker, which must be restarted to take jobs again";

/** A compiled binary, or Deno with the script of the npm package, the wheel or the sources. */
export type InstalledFiles =
  | { readonly form: "binary"; readonly executable: string }
  | { readonly form: "script"; readonly executable: string; readonly entry: string };

/**
 * Returns a function that says why a worker must take no more jobs, or `undefined` while its files are
 * as they are now. Jobs are run by new processes and threads, which would be of the other version.
 */
export async function watchInstallation(
  files: InstalledFiles,
): Promise<() => Promise<string | undefined>> {
  const original = await versionStamp(files);
  return async () => await versionStamp(files) === original ? undefined : UPGRADE_NOTICE;
}

/** A bundle's entry imports the other files by the hashes of their content. */
async function versionStamp(files: InstalledFiles): Promise<string | undefined> {
  try {
    const { size, mtime } = await outlastHiccup(() => Deno.stat(files.executable));
    if (files.form === "binary") return `${size} ${mtime?.getTime()}`;
    return await outlastHiccup(() => Deno.readTextFile(files.entry));
  } catch {
    // Besides a missing file, NFS reports a stale handle and Windows a pending deletion.
    return undefined;
  }
}
