/** Tests which killed downloads a laptop finishes without a worker. */

import { deepEqual } from "node:assert/strict";
import { join } from "node:path";
import { VideoPlace } from "../../../lib/client/local/video_place.ts";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { instant } from "../../../lib/base/time.ts";
import { LocalStore } from "../../../lib/client/local/local_store.ts";
import { provenancePathOf } from "../../../lib/sleap/runner/result_files.ts";
import { ResultFolder } from "../../../lib/results/result_folder.ts";
import { LAPTOP_ROLE } from "../../../lib/keeper/core/keeper_role.ts";
import { TaskScheduler } from "../../../lib/keeper/core/scheduler.ts";
import { TaskStore } from "../../../lib/keeper/task_store.ts";
import { INFO, run, task } from "../../keeper/core/tasks.ts";
import { withFolder } from "../../support/condition.ts";

const NO_FILES = { files: [] };
const PROVENANCE = {
  format: 1,
  job_id: INFO.id,
  request: {
    submitted_at: "",
    sleap_rtc_version: "",
    inputs: NO_FILES,
    models: NO_FILES,
    videos: NO_FILES,
    worker_videos: [],
    options: {},
  },
  worker: { id: "a" },
  results: [],
};

const CASES = [
  { name: "after its last record is finished", expected: ["here", 0] },
  { name: "before it was recorded needs a worker", isFetched: false, expected: ["partial", 2] },
  { name: "before its provenance needs a worker", hasProvenance: false, expected: ["partial", 2] },
  {
    name: "and resumed by another command is left to it",
    isLocked: true,
    expected: ["partial", 2],
  },
];

for (const { name, isFetched = true, hasProvenance = true, isLocked, expected } of CASES) {
  Deno.test(`a video's download that was killed ${name}`, () =>
    withFolder(async (folder) => {
      const jobs = join(folder, "jobs");
      const place = new VideoPlace(join(folder, "flies"));
      const runs = [run(1, "succeeded", isFetched ? { is_fetched: true } : {})];
      const keeper = {
        scheduler: new TaskScheduler(LAPTOP_ROLE),
        store: new TaskStore(jobs, SILENT_LOG),
      };
      keeper.scheduler.step(
        { type: "task", task: task({ runs }), hasInputs: false },
        instant(0),
        0,
      );
      const download = new ResultFolder(place.folder, INFO.id);
      await Deno.mkdir(download.files, { recursive: true });
      await Deno.writeTextFile(download.stagingFolder.replace(/incomplete$/, "lock"), "");
      await using _lock = isLocked ? await download.tryLock() : undefined;
      await Deno.writeTextFile(place.predictions, "predictions");
      if (hasProvenance) {
        await Deno.writeTextFile(provenancePathOf(place.predictions), JSON.stringify(PROVENANCE));
      }
      const local = await new LocalStore(jobs).tasks
        .readAfterCleanup(INFO.id, { place, keeper }, SILENT_LOG);
      const hidden = [...Deno.readDirSync(folder)].filter((entry) => entry.name.startsWith("."));
      deepEqual([local.download, hidden.length], expected);
    }));
}
