/**
 * Remembers each host's default worker name, so that a worker keeps its identity and its folder when the
 * host name changes. Several computers may share the data folder, so each host has a file of its own.
 */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { writeWhole } from "../os/disk/whole_file.ts";
import { namesIn } from "../os/folder_content.ts";
import { readJsonFile } from "../os/json_file.ts";
import { labelOf } from "../protocol/name/identity.ts";

const recordSchema = z.object({
  hostname: z.string(),
  machine: z.string().optional(),
  name: z.string().min(1),
});
type HostRecord = z.infer<typeof recordSchema>;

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
  /** The names that are this computer's for certain. */
  readonly own: readonly string[];
  readonly all: readonly string[];
}

/** Reads the records in the data folder `home`. */
export async function readHostNames(
  home: string,
  { hostname, machine }: HostIdentity,
): Promise<HostNames> {
  const records: HostRecord[] = [];
  for (const file of (await namesIn(join(home, "hosts"))).toSorted()) {
    // A hidden file is being written.
    if (file.startsWith(".")) continue;
    const path = join(home, "hosts", file);
    records.push(
      ...[await readJsonFile(path, recordSchema, `the worker name in ${path}`) ?? []].flat(),
    );
  }
  const own = records.filter((record) => machine !== undefined && record.machine === machine);
  const namesOf = (some: readonly HostRecord[]) => [...new Set(some.map(({ name }) => name))];
  // A computer that gets a new network card is known only by its host name.
  const current = (own.length > 0 ? own : records).find((record) => record.hostname === hostname);
  return { current: current?.name, own: namesOf(own), all: namesOf(records) };
}

/** Records the name that this computer uses under its current host name. */
export async function saveHostName(home: string, host: HostIdentity, name: string): Promise<void> {
  const file = `${labelOf(host.hostname)}.${host.machine?.slice(0, 16) ?? "unknown"}.json`;
  const path = join(home, "hosts", file);
  if (existsSync(path)) return;
  await Deno.mkdir(join(home, "hosts"), { recursive: true, mode: 0o700 });
  await writeWhole(path, JSON.stringify({ ...host, name }));
}
