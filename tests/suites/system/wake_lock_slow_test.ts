/** Tests that a worker and its client keep their computers awake, with a stand-in for GNOME's inhibitor. */

import { equal } from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../support/condition.ts";
import { HANG_MS } from "./harness/condition.ts";
import { endsWith, onStage } from "./harness/stage.ts";

/** Skips its three options and their values, and runs the rest as a command. */
const INHIBITOR = '#!/bin/sh\necho on >>"$0.log"\nshift 6\n"$@"\necho off >>"$0.log"\n';

/** Creates a desktop in `folder`, and returns its variables and a reader of its inhibitor's log. */
async function desktop(folder: string) {
  const program = join(folder, "gnome-session-inhibit");
  await Deno.mkdir(folder);
  await Deno.writeTextFile(program, INHIBITOR, { mode: 0o755 });
  return {
    env: { XDG_CURRENT_DESKTOP: "GNOME", PATH: `${folder}:${Deno.env.get("PATH")}` },
    log: () => existsSync(`${program}.log`) ? readFileSync(`${program}.log`, "utf8") : "",
  };
}

Deno.test("e2e: a job keeps both computers awake, until their programs end in any way", {
  ignore: Deno.build.os !== "linux",
}, () =>
  onStage("auto", async (stage) => {
    const gpu = await desktop(join(stage.folder, "gpu"));
    const laptop = await desktop(join(stage.folder, "laptop"));
    const demo = ["--runner", "demo", "--json"];
    const worker = stage.lab.start(["worker", "--gpu-memory", "8000", ...demo], gpu.env);
    await worker.line(({ event }) => event === "ready", "its ready line", HANG_MS);
    equal(gpu.log(), "");

    const train = ["train", await stage.package(), "--epochs", "1", "--output", stage.results];
    await endsWith(stage.lab.start([...train, ...demo], laptop.env), 0, HANG_MS);
    await until("the laptop's release", () => laptop.log().endsWith("on\noff\n"), HANG_MS);

    worker.signal("SIGKILL");
    await until("the worker's release", () => gpu.log().endsWith("on\noff\n"), HANG_MS);
  }));
