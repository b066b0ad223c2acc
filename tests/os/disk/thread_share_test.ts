/** Tests that a disk that hangs holds only a few threads. */

import { equal } from "node:assert/strict";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { CALLS_PER_DISK_MAX, onDiskOf } from "../../../lib/os/disk/thread_share.ts";

Deno.test("thread share: calls to a hung disk queue up, and other disks still answer", async () => {
  const hung = Promise.withResolvers<void>();
  let started = 0;
  const call = () => {
    started++;
    return hung.promise;
  };
  const calls = Array.from(
    { length: 100 },
    (_, at) => onDiskOf(join("/mnt", "lab", `${at}`), call),
  );
  equal(await onDiskOf(join("/mnt", "other", "a"), () => setImmediate("answer")), "answer");
  equal(started, CALLS_PER_DISK_MAX);
  hung.resolve();
  await Promise.all(calls);
  equal(started, 100);
});
