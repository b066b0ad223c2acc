/** Tests that the worker agrees with its Python package, and passes on which shortcuts are off. */

import { deepEqual, equal, ok } from "node:assert/strict";
import FEATURES from "../../../lib/sleap/python/sleap_rtc_worker/upstream/inventory.json" with {
  type: "json",
};
import { WORKER_FILES } from "../../../lib/sleap/python/worker_modules.ts";
import { FRAME_CACHE_VARIABLE } from "../../../lib/sleap/runner/frame_cache.ts";
import { progressIn } from "../../../lib/sleap/runner/progress_line.ts";
import {
  SHORTCUTS,
  SHORTCUTS_OFF_VARIABLE,
  survivedCrashIn,
} from "../../../lib/sleap/runner/shortcut.ts";
import { sleapNn } from "../../../lib/sleap/runner/sleap_nn.ts";
import { stagesOf } from "../../../lib/sleap/runner/stage_command.ts";
import { serverCommand, standbyCommand } from "../../../lib/sleap/runner/warm_command.ts";

Deno.test("shortcuts: the worker knows each one in the inventory", () => {
  const listed = Object.entries(FEATURES).filter(([, { kind }]) => kind === "shortcut");
  deepEqual(listed.map(([name]) => name), SHORTCUTS);
  ok(WORKER_FILES["upstream/availability.py"].includes(`"${SHORTCUTS_OFF_VARIABLE}"`));
});

Deno.test("shortcuts: the worker reads the warm client's report of loading", () => {
  const source = WORKER_FILES["programs/warm_client.py"];
  const [, line = ""] = /^LOADING_REPORT = b'(.*)\\n'$/m.exec(source) ?? [];
  deepEqual(progressIn(line), { phase: "loading" });
});

Deno.test("shortcuts: the worker recognizes the crashes that the programs survive", () => {
  const printing = Object.entries(WORKER_FILES).filter(([, source]) => survivedCrashIn(source));
  deepEqual(printing.map(([name]) => name), ["programs/warm_client.py"]);
});

Deno.test("shortcuts: all stages and the standby learn which are off", () => {
  const executables = {
    programs: { "sleap-nn": { path: "sleap-nn", python: "python", version: "0.3.5" } },
    self: { executable: "self", leading: [] },
    shortcutsOff: ["parallel_tracking", "frame_cache"] as const,
    frameCacheBytes: 1,
  };
  const paths = { inputOf: (path: string) => path, output: "out", texts: "in", names: "names" };
  for (const spec of [sleapNn.trial, sleapNn.trialPrediction?.(true)]) {
    ok(spec !== undefined);
    const stages = stagesOf(sleapNn.jobOf(spec), paths, executables);
    for (const { command: { environment: { set } } } of stages) {
      equal(set[SHORTCUTS_OFF_VARIABLE], "parallel_tracking,frame_cache");
      equal(set[FRAME_CACHE_VARIABLE], undefined);
    }
    deepEqual(serverCommand(stages, executables, "warm"), standbyCommand(executables, "warm"));
  }
});
