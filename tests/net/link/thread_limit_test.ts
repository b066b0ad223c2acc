/** Tests under which limits on processes the native library's threads do not fit. */

import { match } from "node:assert/strict";
import { threadFault } from "../../../lib/net/link/webrtc/thread_limit.ts";

const CASES: Readonly<Record<string, readonly [Record<string, string>, RegExp]>> = {
  "no limit": [{ "/proc/self/limits": "Max processes  unlimited  unlimited" }, /^$/],
  "a high limit": [{ "/proc/self/limits": "Max processes  1024  1024" }, /^$/],
  "a low soft limit": [{ "/proc/self/limits": "Max processes  300  4096" }, /256 threads.* 300$/],
  "an enclosing cgroup": [{
    "/proc/self/cgroup": "0::/user/session\n",
    "/sys/fs/cgroup/user/session/pids.max": "max\n",
    "/sys/fs/cgroup/user/pids.max": "512\n",
  }, / 512$/],
  "a cgroup of version 1": [{
    "/proc/self/cgroup": "3:pids:/job\n",
    "/sys/fs/cgroup/pids/job/pids.max": "400\n",
  }, / 400$/],
};

for (const [name, [limits, expected]] of Object.entries(CASES)) {
  Deno.test(`threads of 256 cores under ${name}`, async () => {
    const files: Record<string, string> = {
      "/sys/devices/system/cpu/online": "0,2-256\n",
      ...limits,
    };
    match(await threadFault((path) => Promise.resolve(files[path])) ?? "", expected);
  });
}
