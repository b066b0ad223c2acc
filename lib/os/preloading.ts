/** Loads at the start what the main thread would otherwise read later, from a disk that may hang by then. */

import { errorMessage } from "../base/error_message.ts";
import type { Log } from "../base/log.ts";
import { isOnShare } from "./disk/shared_disk.ts";
import { readParts } from "./file_bytes.ts";
import { LIBC } from "./platform/hangup.ts";
import { readProcFile } from "./platform/proc_file.ts";

/** A readable, private mapping of a file in proc_pid_maps(5). */
const MAPPING = /^(\w+)-(\w+) r..p \S+ \S+ \d+ +(\/.*)$/gm;

/** A part of a program or library in this process's memory. */
export interface Mapping {
  readonly path: string;
  readonly address: bigint;
  readonly bytes: bigint;
}

/** Call it once all native libraries are open. A failure is only logged. */
export async function preloadRuntime(log: Log): Promise<void> {
  try {
    // Deno reads the trusted certificates for its first client. Conda keeps them in the home folder.
    Deno.createHttpClient({}).close();
    const [unlocked] = await loadSharedCode();
    if (unlocked === undefined) return;
    log.write(
      "warning",
      `${unlocked} seems to be on a network share, and cannot be locked in memory. While that ` +
        "share hangs, this process may stop responding. To avoid this, install sleap-rtc on a " +
        "local disk, or raise `ulimit -l` to 262144.",
      { event: "program_on_share" },
    );
  } catch (error) {
    log.write("info", `Cannot preload this program's files: ${errorMessage(error)}`);
  }
}

/** Returns the mappings of the programs and libraries that still have a name. */
export function parseMappings(maps: string): Mapping[] {
  return Array.from(maps.matchAll(MAPPING), ([, start, end, path = ""]) => {
    const address = BigInt(`0x${start}`);
    return { path, address, bytes: BigInt(`0x${end}`) - address };
  }).filter(({ path }) => !path.endsWith(" (deleted)"));
}

/**
 * The system reads a page of a program when its code first runs, and drops pages that are not in use.
 * Returns the files that could not be locked. They are only read into the page cache.
 */
async function loadSharedCode(): Promise<string[]> {
  const mappings = parseMappings(await readProcFile("/proc/self/maps") ?? "");
  const unlocked = [];
  for (const [path, parts] of Map.groupBy(mappings, (mapping) => mapping.path)) {
    if (!await isOnShare(path) || await lockInMemory(parts)) continue;
    for await (const _part of readParts(path));
    unlocked.push(path);
  }
  return unlocked;
}

async function lockInMemory(mappings: readonly Mapping[]): Promise<boolean> {
  const libc = Deno.dlopen(LIBC, {
    mlock: { parameters: ["usize", "usize"], result: "i32", nonblocking: true },
  });
  try {
    for (const { address, bytes } of mappings) {
      if (await libc.symbols.mlock(address, bytes) !== 0) return false;
    }
    return true;
  } finally {
    libc.close();
  }
}
