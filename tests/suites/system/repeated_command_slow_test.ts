/** Tests what the same command does while its job is still open. */

import { deepEqual, equal, match, notEqual } from "node:assert/strict";
import { join } from "node:path";
import type { Program } from "../../../lib/demo/lab/program.ts";
import { HANG_MS, waitFor } from "./harness/condition.ts";
import { trackerScene } from "./harness/slow_tracker.ts";
import { endsWith, onStage } from "./harness/stage.ts";

/** Returns the job's ID, from the first of these events. */
async function jobAt(command: Program, ...events: string[]): Promise<string> {
  const line = await command.line(({ event }) => events.includes(String(event)), "a job", HANG_MS);
  return String(line["job_id"]);
}

function says(command: Program, text: string): Promise<void> {
  return waitFor(text, () => Object.values(command.text).join().includes(text));
}

async function kill(command: Program): Promise<void> {
  command.signal("SIGKILL");
  await command.status;
}

Deno.test("e2e: the same command follows its open job, unless a program or the files ask for another", () =>
  onStage("auto", async (stage) => {
    const scene = await trackerScene(stage, ["a.mp4", "b.mp4", "c.mp4"], 1);
    const [a = "", b = "", c = ""] = scene.videos;
    await stage.worker("gpu", scene.trainer);
    // The default destination is the project beside the videos.
    await Deno.writeTextFile(join(stage.folder, "videos", "project.slp"), "");
    const track = (video: string, ...more: string[]) =>
      stage.lab.start(["track", video, "--model", scene.model, ...more]);

    // A program that is killed during its upload continues that job.
    await Deno.truncate(c, 100e6);
    const uploading = track(c, "--json");
    const abandoned = await jobAt(uploading, "leased");
    await kill(uploading);
    const resumed = await endsWith(track(c, "--json"), 0, HANG_MS);
    match(resumed.stderr, new RegExp(`already submitted ${abandoned}`));

    // So does one with an output folder, also if both begin at once, and the job then starts.
    await Deno.writeTextFile(scene.hold, "");
    const named = ["--json", "--output", join(stage.folder, "out")];
    const first = track(a, ...named);
    const second = track(a, ...named);
    const running = await jobAt(first, "started", "waiting");
    equal(await jobAt(second, "started", "waiting"), running);
    await Promise.race([first, second].map((command) => jobAt(command, "started")));
    await kill(first);

    // Otherwise a program gets another job, and a person the newest one.
    const ids: string[] = [];
    for (const _time of [1, 2]) {
      const command = track(b, "--json");
      ids.push(await jobAt(command, "handed_over"));
      await kill(command);
    }
    notEqual(ids[0], ids[1]);
    const typed = await endsWith(track(b, "--dry-run"), 0, HANG_MS);
    equal(typed.stderr.includes("already submitted"), false);
    const person = track(b);
    await says(person, `already submitted ${ids[1]}`);
    await kill(person);

    // A changed video is another job.
    await Deno.writeTextFile(b, "again");
    const changed = track(b);
    await says(changed, "is queued");
    await Deno.remove(scene.hold);
    equal((await endsWith(changed, 0, HANG_MS)).stderr.includes("already submitted"), false);
    await endsWith(second, 0, HANG_MS);
    deepEqual((await scene.predictedOn()).filter((name) => name !== "b.mp4"), ["c.mp4", "a.mp4"]);
  }));
