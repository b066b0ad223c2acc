/**
 * Tells whether libdatachannel's threads fit under Linux's limits on processes. It starts one for
 * each core of the machine, however few this process may use, and its addon cannot change that.
 */

import { posix } from "node:path";
import { withAncestors } from "../../../os/memory.ts";
import { readProcFile } from "../../../os/platform/proc_file.ts";

/** The threads' share of a limit. Higher: trainers and the user's other programs cannot start. */
const SHARE_MAX = 0.25;
/** The `pids` controller in each version of cgroups(7). */
const CONTROLLERS = [
  { line: /^0::(.*)$/m, root: "/sys/fs/cgroup" },
  { line: /^\d+:pids:(.*)$/m, root: "/sys/fs/cgroup/pids" },
] as const;

type ReadFile = (path: string) => Promise<string | undefined>;

let ownFault: Promise<string | undefined> | undefined;

/** Keeps its first answer, because a process that drops permissions can no longer read `/proc`. */
export function ownThreadFault(): Promise<string | undefined> {
  if (Deno.build.os !== "linux") return Promise.resolve(undefined);
  return ownFault ??= threadFault(readProcFile).catch((error: unknown) => {
    if (error instanceof Deno.errors.NotCapable) return undefined;
    throw error;
  });
}

/** Returns why the threads do not fit, or `undefined` if no limit is known to be too low. */
export async function threadFault(read: ReadFile): Promise<string | undefined> {
  const cores = countCores(await read("/sys/devices/system/cpu/online") ?? "");
  const limit = await readProcessLimit(read);
  if (cores <= SHARE_MAX * limit) return undefined;
  return `the native library would start ${cores} threads, and processes and threads are limited to ${limit}`;
}

/** @param list Such as `0-63,128`. */
function countCores(list: string): number {
  return [...list.matchAll(/(\d+)(?:-(\d+))?/g)]
    .reduce((sum, [, first, last = first]) => sum + Number(last) - Number(first) + 1, 0);
}

async function readProcessLimit(read: ReadFile): Promise<number> {
  const userLimit = /^Max processes +(\d+)/m.exec(await read("/proc/self/limits") ?? "")?.[1];
  const groups = await read("/proc/self/cgroup") ?? "";
  const groupLimits = await Promise.all(
    CONTROLLERS.flatMap(({ line, root }) =>
      withAncestors(line.exec(groups)?.[1]).map((group) =>
        read(posix.join(root, group, "pids.max"))
      )
    ),
  );
  return Math.min(...[userLimit, ...groupLimits].map((text) => Number(text) || Infinity));
}
