/**
 * Keeps a disk that hangs from taking all of the runtime's file system threads. Deno has 32, which also
 * resolve host names, and a call that hangs keeps its thread however its caller gives up.
 */

import { sep } from "node:path";
import pLimit, { type LimitFunction } from "p-limit";

/** Calls at a time for one disk. Higher: fewer hung disks stop all others; lower: slower lookups. */
export const CALLS_PER_DISK_MAX = 4;
/** The root and two folders, as in `/home/ann` or `/mnt/lab`. Asking for the real disk could hang. */
const DISK_PARTS = 3;

/** Limits the concurrent calls to each disk. */
export class DiskTurns {
  readonly #disks = new Map<string, { readonly limit: LimitFunction; calls: number }>();

  /** Runs `call` once the disk with that name has a free turn. It must not wait for another turn itself. */
  async run<T>(name: string, call: () => Promise<T>): Promise<T> {
    const disk = this.#disks.get(name) ?? { limit: pLimit(CALLS_PER_DISK_MAX), calls: 0 };
    this.#disks.set(name, disk);
    disk.calls++;
    try {
      return await disk.limit(call);
    } finally {
      if (--disk.calls === 0) this.#disks.delete(name);
    }
  }
}

const turnsByPath = new DiskTurns();

/** {@linkcode DiskTurns.run} for a call that accesses the absolute `path`. */
export function onDiskOf<T>(path: string, call: () => Promise<T>): Promise<T> {
  return turnsByPath.run(path.split(sep, DISK_PARTS).join(sep), call);
}
