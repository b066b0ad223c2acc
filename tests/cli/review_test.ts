/** Tests what `review` takes without an argument on a computer that has only trained. */

import { doesNotMatch, equal, match } from "node:assert/strict";
import { cpSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { enter } from "../../lib/cli/dispatch.ts";
import { jobsFolderIn } from "../../lib/settings/setting.ts";
import { LocalStore } from "../../lib/client/local/local_store.ts";
import { newJobId } from "../../lib/os/random_ids.ts";
import { borrowResultReader } from "../../lib/sleap/labels/result_reader.ts";
import { Laptop } from "../client/study/study_scene.ts";
import { ROOM } from "../signaling/rooms/rooms_world.ts";
import { withFolder } from "../support/condition.ts";
import { fakeIo } from "./fake_io.ts";

/** Runs `review` in `folder/name`, as a colleague whose only job is a training. */
async function review(folder: string, name: string) {
  const home = join(folder, "colleague");
  const id = newJobId();
  const request_facts = {
    submitted_at: "",
    sleap_rtc_version: "1",
    options: { kind: "train" },
    worker_videos: [],
    inputs: { files: [] },
    models: { files: [] },
    videos: { files: [] },
  };
  const labels = join(folder, "mice/labels.slp");
  new LocalStore(jobsFolderIn(home)).addTask(
    { version: 1, job_id: id, room_id: ROOM, run_name: "run", submitted_at_ms: 1, is_batch: false },
    { id, name: "mice", package: labels, output_folder: join(folder, "mice/model"), request_facts },
  );
  const io = fakeIo({ env: { SLEAP_RTC_HOME: home } });
  const start = Deno.cwd();
  Deno.chdir(join(folder, name));
  try {
    const code = await enter(["review", "--output", "r.slp"], io);
    return { code, text: [...io.outLines, ...io.errLines].join("\n") };
  } finally {
    Deno.chdir(start);
  }
}

Deno.test("review takes a copied study's predictions, and not an unrelated training", () =>
  withFolder(async (folder) => {
    await using _reader = borrowResultReader();
    const videoPath = join(folder, "flies/videos/a.mp4");
    await new Laptop(join(folder, "ann")).track(join(folder, "flies/results/a"), "flies", {
      videoPath,
    });
    cpSync(join(folder, "flies"), join(folder, "copy"), { recursive: true });
    const { code, text } = await review(folder, "copy");
    equal(code, 0, text);
    match(text, /^Wrote \d+ frames? from 1 video to r\.slp/);
  }));

Deno.test("review outside a study does not name a training", () =>
  withFolder(async (folder) => {
    mkdirSync(join(folder, "notes"));
    const { code, text } = await review(folder, "notes");
    equal(code, 2);
    doesNotMatch(text, /job-/);
    match(text, /no predictions to review/);
  }));
