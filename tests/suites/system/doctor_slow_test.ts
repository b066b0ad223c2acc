/**
 * Tests `doctor` with real processes: it saturates each path and disconnects without harming the
 * lab.
 */

import { match } from "node:assert/strict";
import { endsWith, onStage } from "./harness/stage.ts";

Deno.test("e2e: doctor measures each path without harming the server or the worker", () =>
  onStage("auto", async (stage) => {
    await stage.worker("gpu");
    for (let times = 0; times < 3; times++) {
      const { stdout } = await endsWith(stage.lab.start(["doctor"]), 0);
      match(stdout, /Connected to gpu through the server, .* MB\/s/);
    }
    // This fails if the server has crashed.
    await endsWith(stage.lab.start(["discover"]), 0);
  }));
