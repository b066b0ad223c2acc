/** Tests that a batch does not succeed while it lacks the exports that a stop has skipped. */

import { throws } from "node:assert/strict";
import { join } from "node:path";
import { plannedView } from "../../../lib/client/follow/batch_delivery.ts";
import { readPlacedVideos } from "../../../lib/client/follow/batch_quality.ts";
import { reportBatch } from "../../../lib/client/follow/batch_report.ts";
import { VideoPlace } from "../../../lib/client/local/video_place.ts";
import { requireBatchExports } from "../../../lib/client/view/export_failure.ts";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { newJobId } from "../../../lib/os/random_ids.ts";
import { studyOf } from "../../../lib/planning/study.ts";
import { withFolder } from "../../support/condition.ts";
import { Laptop, skipping } from "../study/study_scene.ts";

Deno.test("a stopped export fails its batch until `export` has written it, and an empty one does not", () =>
  withFolder(async (folder) => {
    const laptop = new Laptop(join(folder, "home"));
    const study = join(folder, "study");
    const facts = { ...skipping(["nwb"]), isBare: true };
    const { stageOutcomes: outcomes = [] } = facts;
    const places = ["mice", "empty"].map((name) => new VideoPlace(join(study, "tracked", name)));
    const videos = [];
    for (const [at, place] of places.entries()) {
      const file = `video${at}`;
      const videoPath = join(study, `${file}.mp4`);
      await laptop.track(place.stem, file, { ...facts, videoPath, isEmpty: at === 1 });
      const view = plannedView({ file, bytes: 0, place, found: undefined });
      const warnings = outcomes.map(({ warning }) => warning);
      videos.push({ ...view, state: "succeeded" as const, warnings, outcomes });
    }
    const placed = await readPlacedVideos(videos, places);
    const batch = { videos, placed, all: placed };
    const options = { log: SILENT_LOG, study: studyOf(undefined), known: laptop.store.predictions };
    const stopped = await reportBatch(newJobId(), batch, options);
    throws(
      () => requireBatchExports(stopped.videos),
      /export of video0 was stopped.* run: sleap-rtc export .*tracked'? --format nwb$/,
    );
    await laptop.tables(join(study, "tracked"), { formats: ["nwb"] });
    requireBatchExports((await reportBatch(newJobId(), batch, options)).videos);
  }));
