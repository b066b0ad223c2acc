/** Tests which of a video's downloaded files may be handed to others. */

import { deepEqual } from "node:assert/strict";
import { join } from "node:path";
import { VideoPlace } from "../../../lib/client/local/video_place.ts";
import { provenancePathOf } from "../../../lib/sleap/runner/result_files.ts";
import type { Provenance } from "../../../lib/results/provenance.ts";
import { withFolder } from "../../support/condition.ts";

Deno.test("a video's exports are listed, and no other file that its record names", () =>
  withFolder(async (folder) => {
    const place = new VideoPlace(join(folder, "out", "a"));
    const own = ["a.predictions.slp", "a.predictions.csv", "a.predictions.analysis.h5"];
    const others = ["b.predictions.csv", "../a.predictions.csv", "a.predictions.x/../budget.csv"];
    await Deno.mkdir(join(folder, "out"));
    for (const path of [...own, ...others]) {
      await Deno.writeTextFile(join(folder, "out", path), "x");
    }
    const none = { files: [] };
    const record: Provenance = {
      format: 1,
      job_id: "job-a",
      worker: { id: "gpu" },
      request: {
        submitted_at: "",
        sleap_rtc_version: "",
        options: {},
        inputs: none,
        models: none,
        videos: none,
        worker_videos: [],
      },
      results: [...own, ...others, "a.predictions.nwb"]
        .map((path) => ({ path, bytes: 1, sha256: "" })),
    };
    await Deno.writeTextFile(provenancePathOf(place.predictions), JSON.stringify(record));
    deepEqual((await place.predictionsAndExports()).files.map(({ path }) => path), own);
  }));
