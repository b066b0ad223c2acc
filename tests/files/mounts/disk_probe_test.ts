/** Tests a worker's disk report, with mounts that really are empty, missing or hung. */

import { deepEqual, ok } from "node:assert/strict";
import { join } from "node:path";
import { DiskProbe } from "../../../lib/files/mounts/disk_probe.ts";
import { MountTable } from "../../../lib/files/mounts/mount_table.ts";
import { freeBytes, SPARE_BYTES } from "../../../lib/os/disk_space.ts";
import { withFolder } from "../../support/condition.ts";

Deno.test("disk probe: readable, empty and missing mounts", () =>
  withFolder(async (folder) => {
    const settings = ["full", "empty", "gone"].map((label) => ({
      label,
      path: join(folder, label),
    }));
    for (const { path } of settings) await Deno.mkdir(path);
    await Deno.writeTextFile(join(folder, "full", "mouse.mp4"), "");
    const mounts = await MountTable.open(settings);
    await Deno.remove(join(folder, "gone"));
    const { mounts: told } = await new DiskProbe({
      folder,
      mounts,
      evictableBytes: () => Promise.resolve(0),
      keepableBytes: () => Promise.resolve(0),
    })
      .report();
    deepEqual(told, [
      { label: "full", fault: null },
      { label: "empty", fault: "is empty; its disk may not be mounted" },
      { label: "gone", fault: "no longer exists" },
    ]);
  }));

Deno.test("disk probe: a hung mount is probed only once, however many requests arrive", () =>
  withFolder(async (folder) => {
    let looks = 0;
    const faultOf = () => {
      looks++;
      return new Promise<null>(() => {});
    };
    const mounts = { labels: ["videos"], faultOf };
    const look = new DiskProbe({
      folder,
      mounts,
      evictableBytes: () => Promise.resolve(0),
      keepableBytes: () => Promise.resolve(0),
      probeMs: 1,
    });
    for (const { mounts } of [await look.report(), await look.report()]) {
      deepEqual(mounts, [{ label: "videos", fault: "is not responding" }]);
    }
    deepEqual(looks, 1);
  }));

Deno.test("disk probe: evictable files of earlier jobs count as free space", () =>
  withFolder(async (folder) => {
    const look = (spareable: number) =>
      new DiskProbe({
        folder,
        mounts: MountTable.none,
        evictableBytes: () => Promise.resolve(spareable),
        keepableBytes: () => Promise.resolve(0),
      }).report();
    const none = -(await freeBytes(folder)) * 2;
    deepEqual((await look(none)).free_bytes, 0);
    ok((await look(1e15)).free_bytes > 1e15 - SPARE_BYTES);
  }));
