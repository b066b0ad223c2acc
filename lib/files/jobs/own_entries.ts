/**
 * Tells a worker's own files from others in its folder. `--folder` may name a folder that people use
 * too, and they may well have a `cache` or `jobs` in it, so each entry of a subfolder is judged alone.
 */

import { join } from "node:path";
import { removeIfEmpty } from "../../os/file_removal.ts";
import { bytesIn, infoIfPresent, namesIn, pathKind, removeTree } from "../../os/folder_content.ts";

const JOB = "job-[a-z0-9]{8,32}";
const DIGEST = "[0-9a-f]{64}";
const UUID = "[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}";
/** Marks the folder with the partial files of a result that is copied from another worker. */
export const COLLECTED_PARTS_SUFFIX = ".parts";

/** The names that a worker gives to the entries of each subfolder. `.` is its folder itself. */
const NAMES = {
  ".": named("lock|incarnation|(clock|retention|maintenance|handover|maps|node_claim)\\.json"),
  "bytecode": named(".+"),
  "cache": named(`${DIGEST}(\\.chunks|\\.\\d+\\.new)?`),
  "collected": named(`${UUID}|${DIGEST}\\${COLLECTED_PARTS_SUFFIX}`),
  "copies": named(JOB),
  "gathered": named(JOB),
  "python-package": named("[0-9a-f]{16}(\\.lock)?"),
  "jobs": named(`${JOB}(\\.trash)?`),
  "parts": named(`${DIGEST}(\\.[0-9a-f]+)?\\.(part|blocks|prefix|whole)|${UUID}\\.new`),
  "removed": named(`${JOB}\\.json`),
  "self-test": named("\\d+"),
  "tasks": named(`${JOB}\\.(jsonl|lock)`),
  "warm": named("(cpu|(GPU|MIG)-[^+]+)(\\+\\d+)?"),
};
/** A subfolder of a worker's folder. */
export type Subfolder = keyof typeof NAMES;

/** A job's folder gets these before any input or result. */
const JOB_RECORDS = ["inputs.json", "job.json", "events.jsonl"];

/** The entries of a task's copy. An unfinished upload has only some of them. */
const COPY_PARTS = named("copy\\.json|inputs|checkpoints|held|parts|last|evicted|released");

/** Also matches the temporary files of interrupted atomic writes and disk probes. */
function named(pattern: string): RegExp {
  return new RegExp(`^((\\.${UUID}\\.)?(${pattern})|\\.${UUID}\\.probe)$`);
}

/** Returns whether a worker has made the entry `name` of `path`, which is its subfolder `kind`. */
export async function isOwnEntry(kind: Subfolder, path: string, name: string): Promise<boolean> {
  if (!NAMES[kind].test(name)) return false;
  if (kind === "bytecode") return await isBytecode(join(path, name));
  if (kind === "copies") return await isCopyFolder(join(path, name));
  return kind !== "jobs" || name.includes(".") || await isJobFolder(join(path, name));
}

/** Returns the paths of a worker's own entries in a subfolder. */
export async function ownEntries(folder: string, kind: Subfolder): Promise<string[]> {
  const path = join(folder, kind);
  const own = [];
  for (const name of await pathKind(path) === "folder" ? await namesIn(path) : []) {
    if (await isOwnEntry(kind, path, name)) own.push(join(path, name));
  }
  return own;
}

/** Removes a worker's own entries from a subfolder, and the subfolder if nothing else is in it. */
export async function removeOwnEntries(folder: string, kind: Subfolder): Promise<void> {
  for (const path of await ownEntries(folder, kind)) await removeTree(path);
  await removeIfEmpty(join(folder, kind));
}

/** People choose names such as `job-20260807` too. A crash or a full disk can leave ours empty. */
async function isJobFolder(path: string): Promise<boolean> {
  // An unreadable folder may have a running trainer, so it counts as a damaged job.
  const mayHave = (name: string) => pathKind(join(path, name)).then(Boolean, () => true);
  for (const name of JOB_RECORDS) if (await mayHave(name)) return true;
  return await bytesIn(path).then((bytes) => bytes === 0, () => false);
}

async function isCopyFolder(path: string): Promise<boolean> {
  return await pathKind(path) === "folder" &&
    (await namesIn(path)).every((name) => COPY_PARTS.test(name));
}

/** Python mirrors the folders of its sources, and numbers a file while it writes it. */
async function isBytecode(path: string): Promise<boolean> {
  if (!(await infoIfPresent(path))?.isDirectory) return /\.pyc(\.\d+)?$/.test(path);
  for (const name of await namesIn(path)) if (!await isBytecode(join(path, name))) return false;
  return true;
}
