/** Tests which files are worth chunking. */

import { deepEqual } from "node:assert/strict";
import { mayBeRevision } from "../../../lib/files/core/revision.ts";

Deno.test("videos are not chunked, but files that people edit are", () => {
  const paths = ["a.mp4", "a.seq", "a.MJ2", "a.webm", "a.pkg.slp", "a.h5", "a.mp4.slp"];
  deepEqual(
    paths.filter((path) => mayBeRevision({ path, bytes: 5e8 })),
    ["a.pkg.slp", "a.h5", "a.mp4.slp"],
  );
});
