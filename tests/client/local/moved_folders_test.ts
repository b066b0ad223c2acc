/** Tests that a job's recorded paths follow its study, and that a vanished folder is reported. */

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { cpSync, existsSync, renameSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { checkVanishedFolders } from "../../../lib/client/follow/vanished_folder.ts";
import type { JobId } from "../../../lib/base/id.ts";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { newJobId } from "../../../lib/os/random_ids.ts";
import { taskIdIn } from "../../../lib/protocol/job/task.ts";
import { borrowResultReader } from "../../../lib/sleap/labels/result_reader.ts";
import { withFolder } from "../../support/condition.ts";
import { ROOM } from "../../signaling/rooms/rooms_world.ts";
import { edit, Laptop, write } from "../study/study_scene.ts";

const at = (name: string) => join(Deno.cwd(), name);

/** Submits a batch of one video in `study`, and downloads it unless it is to stay unfinished. */
async function submit(
  laptop: Laptop,
  video: string,
  isFinished = true,
  submitted_at_ms = 1,
): Promise<JobId> {
  const job_id = newJobId();
  const path = write(at(`study/${video}.mp4`), video);
  const id = taskIdIn(job_id, 1);
  const stem = at(`study/tracked/${video}`);
  Deno.mkdirSync(dirname(stem), { recursive: true });
  laptop.store.addTask(
    {
      version: 1,
      job_id,
      room_id: ROOM,
      run_name: "run",
      submitted_at_ms,
      is_batch: true,
      description: { files: [path] },
    },
    { id, name: path, package: path, output_folder: `${stem}.predictions`, stem },
  );
  if (isFinished) await laptop.track(stem, "cage", { videoPath: path, taskId: id });
  return job_id;
}

function test(name: string, body: (laptop: Laptop, job: JobId) => Promise<void>): void {
  Deno.test(`a moved study: ${name}`, () =>
    withFolder(async (folder) => {
      await using _reader = borrowResultReader();
      using stack = new DisposableStack();
      stack.adopt(Deno.cwd(), Deno.chdir);
      Deno.chdir(folder);
      const laptop = new Laptop(at("home"));
      await body(laptop, await submit(laptop, "day1/a"));
    }));
}

const stemOf = async ({ store }: Laptop, job: JobId) =>
  (await store.submission(job))?.tasks[0]?.stem;

async function check({ store }: Laptop, job: JobId): Promise<string> {
  const said: string[] = [];
  await checkVanishedFolders(job, undefined, store, {
    ...SILENT_LOG,
    write: (_, text) => void said.push(text),
  });
  return said.join();
}

test("its jobs find it from within, and remember that", async (laptop, job) => {
  const top = at(".");
  const moved = at("paper");
  renameSync(at("study"), moved);
  Deno.chdir(moved);
  equal(await stemOf(laptop, job), join(moved, "tracked/day1/a"));
  Deno.chdir(top);
  deepEqual((await laptop.store.submission(job))?.description, {
    files: [join(moved, "day1/a.mp4")],
  });
  equal(await check(laptop, job), "");
  renameSync(moved, at("study"));
  equal(await stemOf(laptop, job), at("study/tracked/day1/a"));
});

test("an export there still misses the videos of a job without results", async (laptop, job) => {
  const unfinished = await submit(laptop, "day2/b", false);
  renameSync(at("study"), at("paper"));
  const { recordings } = await laptop.tables(at("paper"));
  deepEqual(recordings.map(({ name, problem }) => [name, problem]), [["day1/a", null], [
    "day2/b",
    "lost",
  ]]);
  deepEqual(
    [await stemOf(laptop, job), await stemOf(laptop, unfinished)],
    [at("paper/tracked/day1/a"), at("paper/tracked/day2/b")],
  );
});

test("a later job may use the old name", async (laptop, job) => {
  renameSync(at("study"), at("paper"));
  await laptop.tables(at("paper"));
  const later = await submit(laptop, "day2/b", false, Date.now() + 1_000);
  rmSync(at("study"), { recursive: true });
  deepEqual(
    [await stemOf(laptop, job), await stemOf(laptop, later)],
    [at("paper/tracked/day1/a"), at("study/tracked/day2/b")],
  );
});

test("another job's results at the same place are not taken for it", async (laptop, job) => {
  rmSync(at("study"), { recursive: true });
  await laptop.track(at("tracked/day1/a"), "cage");
  equal(await stemOf(laptop, job), at("study/tracked/day1/a"));
  match(await check(laptop, job), /day1 was moved or deleted, so it is created again/);
});

test("a folder that had corrections is not created again", async (laptop, job) => {
  edit(at("study/tracked/day1/a.predictions.slp"), [1]);
  await laptop.tables(at("study"));
  renameSync(at("study"), at("unknown"));
  await rejects(check(laptop, job), { kind: "no_place", message: /had corrections/ });
  equal(existsSync(at("study")), false);
});

test("two jobs that have used one folder each find their own", async (laptop, first) => {
  renameSync(at("study/tracked"), at("study/first"));
  const second = await submit(laptop, "day1/a", true, 2);
  renameSync(at("study"), at("moved"));
  await laptop.tables(at("moved"));
  for (const job of [first, second, first]) {
    equal(await stemOf(laptop, job), at(`moved/${job === first ? "first" : "tracked"}/day1/a`));
  }
});

test(
  "a job finds its results after another has taken their folder's name",
  async (laptop, first) => {
    renameSync(at("study/tracked"), at("study/first"));
    const second = await submit(laptop, "day1/a", true, 2);
    await laptop.tables(at("study"));
    deepEqual(
      [await stemOf(laptop, first), await stemOf(laptop, second)],
      [at("study/first/day1/a"), at("study/tracked/day1/a")],
    );
  },
);

test("a job stays with its results after an export of their copy", async (laptop, job) => {
  cpSync(at("study"), at("copy"), { recursive: true });
  await laptop.tables(at("copy"));
  equal(await stemOf(laptop, job), at("study/tracked/day1/a"));
});
