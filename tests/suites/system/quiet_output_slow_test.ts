/** Tests how many lines everyday commands print without a terminal, and that the detail stays available. */

import assert from "node:assert/strict";
import { basename, dirname, join } from "node:path";
import { namesIn } from "../../../lib/os/folder_content.ts";
import { trackerScene } from "./harness/slow_tracker.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";

const PROGRESS = /: finished on |^Waiting for a free worker|^Training started/;

/** Returns the lines of both streams, without progress. */
async function printedLines({ lab }: Stage, args: readonly string[]): Promise<string[]> {
  const { stdout, stderr } = await endsWith(lab.start(args), 0);
  return `${stdout}${stderr}`.trimEnd().split("\n").filter((line) => !PROGRESS.test(line));
}

Deno.test("e2e: track on three videos prints at most ten lines, with relative paths", () =>
  onStage("auto", async (stage) => {
    const { trainer } = await trackerScene(stage, ["a.mp4", "b.mp4", "c.mp4"], 1);
    await stage.worker("gpu", trainer);
    const track = (...more: string[]) =>
      printedLines(stage, ["track", "videos", "--model", "model", ...more]);
    const lines = await track();
    assert.ok(lines.length <= 10, lines.join("\n"));
    assert.ok(lines.every((line) => !line.includes(stage.folder)), lines.join("\n"));
    assert.match(lines.join("\n"), /^Done: 3 videos, .* predictions in videos.predictions$/m);
    for (const flag of ["--dry-run", "--verbose"]) {
      const detailed = (await track("--output", "again", flag)).join("\n");
      assert.match(detailed, /^Model model\nTotal size: .*has space for the whole batch/ms);
    }
  }));

Deno.test("e2e: train --detach prints at most five lines, and its log has the rest", () =>
  onStage("auto", async (stage) => {
    await stage.worker("gpu");
    const train = ["train", await stage.package(), "--runner", "demo", "--epochs", "1", "--detach"];
    const lines = await printedLines(stage, train);
    assert.ok(lines.length <= 5, lines.join("\n"));
    assert.match(lines[0] ?? "", /^job-[a-z2-7]+$/);
    assert.ok(lines.includes("Detached. You can switch this computer off."), lines.join("\n"));
    await endsWith(stage.lab.start(["follow"]), 0);

    const detailed = (await printedLines(stage, [...train, "--verbose"])).join("\n");
    assert.match(detailed, /^Labels .*^Reserved for .*^Stored on gpu.*^To cancel it: /ms);
    await endsWith(stage.lab.start(["follow"]), 0);
    const [, log = ""] = /^Log: (.+)$/m.exec(detailed) ?? [];
    const names = await namesIn(dirname(log));
    const first = join(dirname(log), names.find((name) => name !== basename(log)) ?? "");
    assert.match(await Deno.readTextFile(first), /^Labels .*^Chose gpu.*^Reserved for /ms);
  }));
