/** Tests that a batch's page and ZIP cover its whole study, and that the ZIP names what it lacks. */

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { basename, join } from "node:path";
import { Failure } from "../../lib/base/failure.ts";
import type { JobId } from "../../lib/base/id.ts";
import { UsageError } from "../../lib/base/usage_error.ts";
import { StudyState } from "../../lib/client/study/study_state.ts";
import { readWholeStudy } from "../../lib/client/study/whole_study.ts";
import type { JobView } from "../../lib/client/view/task_view.ts";
import { newJobId } from "../../lib/os/random_ids.ts";
import { assessQuality } from "../../lib/sleap/quality/quality_rules.ts";
import type { ResultSources } from "../../lib/web/archive_entries.ts";
import { archiveDownload, archiveOutline } from "../../lib/web/browser_download.ts";
import { shownStudy } from "../../lib/web/shown_study.ts";
import { edit, Laptop, write } from "../client/study/study_scene.ts";
import { measured } from "../sleap/quality/sample_measures.ts";
import { withFolder } from "../support/condition.ts";
import { unzip } from "./unzip.ts";

const SUMMARIES = ["tables-combined.csv", "tables-index.csv"];

const NO_WORKER: ResultSources = {
  jobs: {
    downloaded: () => Promise.resolve(undefined),
    proofreading: () => Promise.resolve(undefined),
  },
  remote: {
    results: () => Promise.reject(new Failure("no_worker", "gpu is offline")),
    resultStream: () => Promise.reject(new Failure("no_worker", "gpu is offline")),
  },
};

function doneJob(jobId: JobId, input: string): JobView {
  return {
    jobId,
    input,
    state: "succeeded",
    isOurs: true,
    tasks: [],
    worker: undefined,
    position: undefined,
    owner: undefined,
    runName: undefined,
    startedAtMs: undefined,
    epochs: undefined,
    queueStatus: undefined,
  };
}

/** An exported study. The batch has tracked `wk1/a` and `wk1/b`, and another job `wk2/c`. */
class Study {
  readonly home: string;
  readonly laptop: Laptop;
  readonly tasks = new Map<string, JobId>();

  constructor(folder: string) {
    this.home = join(folder, "mice");
    this.laptop = new Laptop(join(folder, "laptop"));
  }

  static async in(folder: string): Promise<Study> {
    const study = new Study(folder);
    for (const video of ["wk1/a", "wk1/b", "wk2/c"]) await study.track(video);
    await study.laptop.tables(study.home, { combined: true });
    return study;
  }

  async track(video: string): Promise<void> {
    const taskId = newJobId();
    this.tasks.set(video, taskId);
    const videoPath = join(this.home, `${video}.mp4`);
    await this.laptop.track(join(this.home, video), basename(video), {
      videoPath,
      taskId,
      isBare: true,
    });
  }

  predictions(video: string): string {
    return join(this.home, `${video}.predictions.slp`);
  }

  async open() {
    const own = [...this.tasks].filter(([video]) => video.startsWith("wk1/"));
    await using state = new StudyState(this.laptop.store.predictions);
    const rows = await state.addTo(assessQuality(own.map(([video, taskId]) => (
      { ...measured(`${video}.mp4`), taskId, predictions: this.predictions(video) }
    ))));
    const job = doneJob(newJobId(), "wk1");
    const pages = new Map(this.tasks.values().map((id) => [id, id]));
    const study = shownStudy(rows, await readWholeStudy(job.jobId, rows, this.laptop.store), pages);
    const shown = { job, tasks: own.map(([video, id]) => doneJob(id, `${video}.mp4`)) };
    const zip = await unzip(await (await archiveDownload(shown, study, NO_WORKER)).bytes());
    return {
      zip,
      study,
      videos: study.rows.map(({ video }) => video).sort(),
      tables: [...zip.keys()].filter((name) => name.startsWith("tables")).sort(),
      stale: zip.get("STALE-FILES.txt")?.trim().split("\n").slice(2).sort() ?? [],
    };
  }
}

function tablesOf(...videos: string[]): string[] {
  return videos.map((video) => `tables/${video}.csv`);
}

function unmatched(...names: string[]): string[] {
  return names.map((name) => `${name}: does not match the study's current results`);
}

Deno.test("a batch has the videos, tables, index and combined table of its whole study", () =>
  withFolder(async (folder) => {
    const mice = await Study.in(folder);
    await mice.track("pilot/p");
    await Deno.mkdir(join(mice.home, "pilot", "tables"));
    await mice.laptop.tables(join(mice.home, "pilot"));
    const { videos, zip, study } = await mice.open();
    deepEqual(videos, ["wk1/a.mp4", "wk1/b.mp4", "wk2/c.mp4"]);
    equal(study.rows[0]?.taskId, mice.tasks.get("wk2/c"));
    equal(study.rows[0]?.figures?.framesRead, 1_000);
    deepEqual([...zip.keys()].sort(), [
      ...SUMMARIES,
      ...tablesOf("wk1/a", "wk1/b", "wk2/c"),
      "wk1/a.mp4/a.predictions.slp",
      "wk1/b.mp4/b.predictions.slp",
      "wk2/c.mp4/c.predictions.slp",
    ]);
  }));

Deno.test("a ZIP names each table that is stale, edited, deleted or not written yet", () =>
  withFolder(async (folder) => {
    const mice = await Study.in(folder);
    edit(mice.predictions("wk1/b"), [3]);
    const corrected = await mice.open();
    deepEqual(corrected.tables, tablesOf("wk1/a", "wk2/c"));
    deepEqual(corrected.stale, [
      ...unmatched(...SUMMARIES),
      "tables/wk1/b.csv: stale: not made from the version that counts",
    ]);

    await mice.laptop.tables(mice.home);
    deepEqual((await mice.open()).stale, []);

    await mice.track("wk3/d");
    const grown = await mice.open();
    equal(grown.zip.has("wk3/d.mp4/d.predictions.slp"), true);
    deepEqual(grown.stale, [...unmatched(...SUMMARIES), "wk3/d.mp4: has no current table"]);

    await mice.laptop.tables(mice.home);
    write(join(mice.home, "tables/wk1/a.csv"), "edited");
    await Deno.remove(join(mice.home, "tables/wk2/c.csv"));
    deepEqual((await mice.open()).stale, [
      ...unmatched(...SUMMARIES),
      "tables/wk1/a.csv: edited or replaced after the export",
      "tables/wk2/c.csv: missing, or cannot be checked",
    ]);
  }));

Deno.test("a ZIP leaves out an index or combined table that is edited, or older than the tables", () =>
  withFolder(async (folder) => {
    const mice = await Study.in(folder);
    const path = join(mice.home, ".sleap-rtc-tables.json");
    const combined = await Deno.readTextFile(join(mice.home, "tables-combined.csv"));
    const before = JSON.parse(await Deno.readTextFile(path));
    edit(mice.predictions("wk2/c"), [3]);
    await mice.laptop.tables(mice.home);
    // An export that cannot replace the combined table leaves this.
    const after = JSON.parse(await Deno.readTextFile(path));
    write(path, JSON.stringify({ ...after, combined: before.combined }));
    write(join(mice.home, "tables-combined.csv"), combined);
    deepEqual((await mice.open()).stale, unmatched("tables-combined.csv"));

    write(join(mice.home, "tables-index.csv"), "video;csv\r\n");
    const { stale, tables } = await mice.open();
    deepEqual([stale, tables], [unmatched(...SUMMARIES), tablesOf("wk1/a", "wk1/b", "wk2/c")]);
  }));

Deno.test("a recording whose results have gone is listed, before and after the next export", () =>
  withFolder(async (folder) => {
    const mice = await Study.in(folder);
    await Deno.remove(join(mice.home, "wk2"), { recursive: true });
    for (
      const reason of [/^wk2\/c.mp4: its results cannot be read/, /^wk2\/c.mp4: .* as lost\n$/]
    ) {
      const { videos, tables, zip } = await mice.open();
      deepEqual(videos, ["wk1/a.mp4", "wk1/b.mp4", "wk2/c.mp4"]);
      deepEqual(tables, tablesOf("wk1/a", "wk1/b"));
      match(zip.get("not-included.txt") ?? "", reason);
      await mice.laptop.tables(mice.home);
    }
  }));

Deno.test("a study's ZIP has no file that it reaches through a link", () =>
  withFolder(async (folder) => {
    const mice = await Study.in(folder);
    await Deno.rename(join(mice.home, "wk2"), join(folder, "private"));
    await Deno.symlink(join(folder, "private"), join(mice.home, "wk2"), { type: "junction" });
    const { zip } = await mice.open();
    deepEqual([...zip.keys()].filter((name) => name.startsWith("wk2")), []);
    match(zip.get("not-included.txt") ?? "", /^wk2\/c.mp4: /);
  }));

Deno.test("a job without any available result has no ZIP, and its page says why", async () => {
  const shown = { job: doneJob(newJobId(), "day1"), tasks: [doneJob(newJobId(), "a.mp4")] };
  deepEqual(await archiveOutline(shown, { rows: [] }, NO_WORKER), {
    hasResults: false,
    omissions: ["a.mp4: gpu is offline"],
  });
  await rejects(archiveDownload(shown, { rows: [] }, NO_WORKER), UsageError);
});
