/**
 * Examines paths on disks that may hang. A hanging one makes its paths unknown.
 *
 * Handing a call to a thread costs several times as much as the call. So only the first call to each
 * folder, and to each link, has a deadline. The files in a folder that has answered are examined directly.
 */

import { dirname } from "node:path";
import { memoized } from "../../base/memoized.ts";
import { ABSENT, present, type ReadResult, unknown } from "../../base/read_result.ts";
import { SECOND_MS } from "../../base/time.ts";
import { badInput } from "../../base/usage_error.ts";
import { HangGuard, UnresponsiveDisk } from "../../os/disk/hang_guard.ts";
import { isAbsence, probe, unknownAfter } from "../../os/disk/probe.ts";

/** Lower: a sleeping disk has no time to spin up. Higher: a hanging share holds up a command for longer. */
export const DISK_ANSWER_MS = 30 * SECOND_MS;
/** Calls that may hang before the command gives up. Each occupies a thread. */
const HUNG_MAX = 3;
const NO_ANSWER = unknown("its disk does not respond");

/** Examines each path once. */
export class DiskAccess {
  readonly #guard = new HangGuard(DISK_ANSWER_MS);
  #hung = 0;

  /** Describes what a path leads to, which may be the mount point of another disk. */
  readonly folderInfo = memoized(async (path: string): Promise<ReadResult<Deno.FileInfo>> => {
    const above = dirname(path) === path ? undefined : await this.folderInfo(dirname(path));
    return above === NO_ANSWER ? above : await this.withDeadline(path, () => probe(path));
  });

  readonly fileInfo = memoized(async (path: string): Promise<ReadResult<Deno.FileInfo>> => {
    const folder = await this.folderInfo(dirname(path));
    if (folder.state !== "present") return folder;
    let info: Deno.FileInfo;
    try {
      info = Deno.lstatSync(path);
    } catch (error) {
      return isAbsence(error) ? ABSENT : unknownAfter(error);
    }
    return info.isSymlink ? await this.withDeadline(path, () => probe(path)) : present(info);
  });

  /** @throws {UsageError} If too many calls hang. */
  async withDeadline<Value>(
    path: string,
    call: () => Promise<ReadResult<Value>>,
  ): Promise<ReadResult<Value>> {
    try {
      return await this.#guard.runAtOnce(path, call);
    } catch (error) {
      if (!(error instanceof UnresponsiveDisk)) throw error;
    }
    if (++this.#hung <= HUNG_MAX) return NO_ANSWER;
    throw badInput(`The disk of ${path} does not respond. Reconnect or unmount it, and try again.`);
  }
}
