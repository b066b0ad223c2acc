/**
 * Remembers each host's default worker name, so that a worker keeps its identity and its folder when the
 * host name changes. Several computers may share the data folder, so each host has a file of its own.
 * The file's modification time says when that host last started a worker.
 */

import { join } from "node:path";
import { z } from "zod";
import { errorMessage } from "../base/error_message.ts";
import type { Log } from "../base/log.ts";
import { writeWhole } from "../os/disk/whole_file.ts";
import { datedEntries } from "../os/folder_content.ts";
import { readJsonFile } from "../os/json_file.ts";
import { labelOf } from "../protocol/name/identity.ts";

const recordSchema = z.object({
  hostname: z.string(),
  machine: z.string().optional(),
  name: z.string().min(1),
});
type HostRecord = z.infer<typeof recordSchema> & { readonly usedMs: number };

/** This computer. */
export interface HostIdentity {
  readonly hostname: string;
  /** Absent if it cannot be told from other computers. */
  readonly machine: string | undefined;
}

/** The default worker names that have been used with one data folder. */
export interface HostNames {
  /** The name under this computer's current host name. */
  readonly current: string | undefined;
  /** Whether `current` was recorded by other hardware, which may be another computer. */
  readonly isInherited: boolean;
  /** The names that are this computer's for certain. */
  readonly own: readonly string[];
  /** The names that other hardware has used. */
  readonly foreign: readonly string[];
  readonly all: readonly string[];
}

/** Reads the records in the data folder `home`. */
export async function readHostNames(home: string, host: HostIdentity): Promise<HostNames> {
  const { hostname, machine } = host;
  const all = await readRecords(home);
  const taken = namesOfRenamed(all, host);
  const records = all.filter(({ name }) => !taken.includes(name));
  const own = records.filter((record) => machine !== undefined && record.machine === machine);
  // A computer that gets a new network card is known only by its host name.
  const current = (own.length > 0 ? own : records).find((record) => record.hostname === hostname);
  return {
    current: current?.name,
    isInherited: current !== undefined && current.machine !== machine,
    own: namesOf(own),
    foreign: namesOf(all.filter((record) => record.machine !== machine)),
    all: namesOf(all).toSorted(),
  };
}

/** Records the name that this computer uses under its current host name. */
export async function saveHostName(
  home: string,
  host: HostIdentity,
  name: string,
  log: Log,
): Promise<void> {
  const file = `${labelOf(host.hostname)}.${host.machine?.slice(0, 16) ?? "unknown"}.json`;
  const path = join(home, "hosts", file);
  // A worker with its folder on another disk must start even if the home folder is full or read-only.
  if ((await readRecord(path))?.name !== name) {
    await Deno.mkdir(join(home, "hosts"), { recursive: true, mode: 0o700 });
    await writeWhole(path, JSON.stringify({ ...host, name }));
  }
  await Deno.utime(path, new Date(), new Date()).catch((error: unknown) =>
    log.write(
      "warning",
      `Cannot record that this host has started a worker: ${errorMessage(error)}`,
    )
  );
}

/** Returns the records, most recently used first. */
async function readRecords(home: string): Promise<HostRecord[]> {
  const records: HostRecord[] = [];
  for (const { name, path, sinceMs } of await datedEntries(join(home, "hosts"))) {
    // A hidden file is being written.
    if (name.startsWith(".")) continue;
    const record = await readRecord(path);
    if (record !== undefined) records.push({ ...record, usedMs: sinceMs });
  }
  return records.sort((one, other) => other.usedMs - one.usedMs);
}

function readRecord(path: string): Promise<z.infer<typeof recordSchema> | undefined> {
  return readJsonFile(path, recordSchema, `the worker name in ${path}`);
}

/** Returns the names of other computers that had this host name, and have since taken another. */
function namesOfRenamed(records: readonly HostRecord[], host: HostIdentity): string[] {
  // A computer that has had both host names too is the same one, with another network card.
  const isOwnToo = (other: HostRecord) =>
    records.some(({ hostname, machine, name }) =>
      machine === host.machine && hostname === other.hostname && name === other.name
    );
  const hasMovedOn = (left: HostRecord) =>
    records.some((later) =>
      later.machine === left.machine && later.hostname !== left.hostname &&
      later.usedMs >= left.usedMs && !isOwnToo(later)
    );
  return namesOf(
    records.filter((record) =>
      record.hostname === host.hostname && record.machine !== undefined &&
      record.machine !== host.machine && hasMovedOn(record)
    ),
  );
}

function namesOf(records: readonly HostRecord[]): string[] {
  return [...new Set(records.map(({ name }) => name))];
}
