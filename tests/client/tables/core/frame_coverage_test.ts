/** Tests how many frames the index counts as tracked, and as the video's. */

import { deepEqual } from "node:assert/strict";
import { frameCoverage } from "../../../../lib/client/tables/core/frame_coverage.ts";

/** Each job has read 80 frames. The header of its video states 100. */
const CASES = [
  { title: "dropped frames are not missed", counted: 80, expected: [80, 80] },
  { title: "a video that was cut short is", counted: 80, isCut: true, expected: [80, 100] },
  { title: "a trial covers a part", frames: "0-79", expected: [80, 100] },
  { title: "existing poses do not tell", path: "a.slp", expected: [null, 100] },
];

for (const { title, path = "a.avi", frames, counted, isCut = false, expected } of CASES) {
  Deno.test(`tracked frames: ${title}`, () => {
    const request = {
      submitted_at: "",
      inputs: { files: [{ path, fingerprint: "", sha256: null }] },
      videos: { files: [] },
      models: { files: [] },
      options: { frames },
    };
    const measures = { frames_read: 80, frames_expected: frames ? 80 : 100, is_file_cut: isCut };
    const job = { job_id: "", request, results: [] };
    const { tracked, total } = frameCoverage(job, measures, { counted, stated: 100 });
    deepEqual([tracked, total], expected);
  });
}
