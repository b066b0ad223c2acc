/** Tests which videos belong to a batch's study. */

import { deepEqual, fail } from "node:assert/strict";
import { join } from "node:path";
import { LocalStore } from "../../../lib/client/local/local_store.ts";
import { VideoPlace } from "../../../lib/client/local/video_place.ts";
import { JobQuality } from "../../../lib/client/tasks/job_quality.ts";
import { saveStudy } from "../../../lib/client/study/study_videos.ts";
import { submissionHeaderSchema } from "../../../lib/results/submission_record.ts";
import type { JobId } from "../../../lib/base/id.ts";
import { newJobId } from "../../../lib/os/random_ids.ts";
import { taskIdIn } from "../../../lib/protocol/job/task.ts";
import { withFolder } from "../../support/condition.ts";

/** Plays commands on one folder. Each letter is a video. */
function history(folder: string) {
  const store = new LocalStore(join(folder, "jobs"));
  const placeOf = (name: string) => new VideoPlace(join(folder, name));
  const quality = (id: JobId) => new JobQuality(id, store, () => fail("The room is not needed"));
  let submitted = 0;
  return {
    quality,
    submit(videos: string, options = {}, more = {}): JobId {
      const header = submissionHeaderSchema.parse({
        version: 1,
        job_id: newJobId(),
        room_id: "abcdefghijkl",
        run_name: "study",
        submitted_at_ms: ++submitted,
        is_batch: true,
        description: { files: [folder], ...options },
        ...more,
      });
      for (const [at, name] of [...videos].entries()) {
        const { stem, predictions } = placeOf(name);
        const id = taskIdIn(header.job_id, at + 1);
        store.addTask(header, { id, name, package: name, output_folder: folder, stem });
        Deno.writeTextFileSync(predictions, "poses");
      }
      return header.job_id;
    },
    resume: (videos: string, files = [folder]) =>
      saveStudy(
        { job_id: newJobId(), description: { files } },
        [...videos].map((file) => ({ file, place: placeOf(file) })),
        store,
      ),
    videosOf: async (id: JobId) => (await quality(id).rows({})).map(({ video }) => video).join(""),
  };
}

Deno.test("batches in one folder are a study only once --resume has joined them", () =>
  withFolder(async (folder) => {
    const { submit, resume, videosOf, quality } = history(folder);
    const first = submit("ac");
    const second = submit("b");
    const other = submit("x");
    const all = () => Promise.all([first, second, other, taskIdIn(first, 2)].map(videosOf));
    deepEqual(await all(), ["ac", "b", "x", "c"]);
    await resume("abc");
    await resume("ab", ["a", "b"]);
    deepEqual(await all(), ["abc", "abc", "x", "c"]);
    deepEqual([...(await quality(second).taskFlags({})).keys()], [taskIdIn(second, 1)]);
    const afresh = submit("a", {}, { submitted_at_ms: Number.MAX_SAFE_INTEGER });
    deepEqual(await videosOf(afresh), "a");
  }));

Deno.test("a watch, a retry and an older release's --resume continue the same command", () =>
  withFolder(async (folder) => {
    const { submit, videosOf } = history(folder);
    submit("a");
    submit("x", { files: ["elsewhere"] });
    deepEqual(await videosOf(submit("b", { resume: true })), "ab");
    deepEqual(await videosOf(submit("c", { resume: true, skip: [] })), "abc");
    deepEqual(await videosOf(submit("d", {}, { is_watched: true })), "abcd");
  }));
