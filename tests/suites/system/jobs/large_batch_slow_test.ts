/** A batch that is larger than the space that its keepers have for it. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { join } from "node:path";
import { needsRoot } from "../../../requirements.ts";
import { mount, unmount } from "../../../support/small_disk.ts";
import { HANG_MS } from "../harness/condition.ts";
import { onLaptop } from "../harness/failover_scene.ts";
import { processesOf } from "../harness/process_table.ts";
import { endsWith, onStage } from "../harness/stage.ts";
import { Workload } from "../harness/workload.ts";

const VIDEOS = 12;
const VIDEO_BYTES = 15e6;
/** A keeper takes a quarter of this: three videos. */
const DISK = "200m";

Deno.test(
  needsRoot("jobs: a batch larger than its keeper's space is announced, and flows through it"),
  () =>
    onStage("auto", async (stage) => {
      const disk = join(stage.folder, "home", "workers");
      await Deno.mkdir(disk, { recursive: true });
      mount(disk, DISK);
      stage.cleanup.defer(() => unmount(disk));
      const workload = await Workload.create(stage, { trainings: 0, videos: VIDEOS });
      for (const name of workload.videos) {
        await Deno.truncate(join(stage.folder, "videos", name), VIDEO_BYTES);
      }
      await stage.worker("gpu", [...workload.trainer, "--cache-max", "0"]);
      const laptop = (...args: string[]) => onLaptop(stage, ...args);
      const output = join(stage.folder, "predictions");
      const forecast = /gpu can take \d+\.\d MB, about 3 videos\. Keep this computer on/;
      const { stderr } = await endsWith(workload.track(laptop, "--dry-run"), 0, HANG_MS);
      match(stderr, /^Total size: 180 MB /m);
      match(stderr, forecast);

      const track = workload.track(laptop, "--output", output, "--detach");
      match((await endsWith(track, 0, HANG_MS)).stderr, forecast);
      const detached = track.lines.find(({ event }) => event === "detached") ?? {};
      deepEqual([detached["tasks"], detached["safe"]], [VIDEOS, 3]);
      for (const { pid } of processesOf(join(stage.folder, "laptop"))) Deno.kill(pid, "SIGKILL");
      // Without its pending download, `follow` starts no background process that would take its work.
      await Deno.remove(join(stage.folder, "laptop", "background"), { recursive: true });

      const follow = laptop("follow", String(detached["job_id"]));
      await workload.release();
      await endsWith(follow, 0, HANG_MS);
      await workload.assertPredicted(output);
      equal(workload.runs("finished").length, VIDEOS);
      ok(follow.lines.some(({ event }) => event === "handed_over"), follow.text.stdout);
    }),
);
