/** Tests the timeout of the Python process that packs labelled frames. */

import { rejects } from "node:assert/strict";
import { join } from "node:path";
import { embedFrames } from "../../lib/planning/frame_embedding.ts";
import { fixture } from "../fixtures/fixture.ts";
import { withFolder } from "../support/condition.ts";

Deno.test({
  name: "frame embedding: a timeout ends the process and its descendants",
  ignore: Deno.build.os === "windows",
  fn: () =>
    withFolder(async (folder) => {
      const python = "#!/bin/sh\nsleep 300 & wait\n";
      await Deno.writeTextFile(join(folder, "python"), python, { mode: 0o755 });
      const target = join(folder, "fly.pkg.slp");
      await rejects(
        embedFrames({ labels: fixture("flies.slp"), target, frames: "user", videos: [] }, {
          env: (name) => name === "PATH" ? `${folder}:/usr/bin:/bin` : undefined,
          signal: new AbortController().signal,
          limitMs: 20,
        }),
        /python could not pack the frames: timed out after 20ms/,
      );
    }),
});
