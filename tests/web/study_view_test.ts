/** Tests what the dashboard lists and offers of a study that is being proofread. */

import { deepEqual } from "node:assert/strict";
import { join } from "node:path";
import type { Proofreading } from "../../lib/sleap/quality/core/proofreading.ts";
import { assessQuality } from "../../lib/sleap/quality/quality_rules.ts";
import { withoutResults } from "../../lib/sleap/quality/result_quality.ts";
import { archivedFiles, offeredFiles, unreplacedFiles } from "../../lib/web/offered_files.ts";
import {
  matchingRows,
  qualitySummary,
  sortedRows,
  type TaskRow,
  taskRows,
} from "../../lib/web/page/task_rows.ts";
import { pageQualityOf } from "../../lib/web/quality_tables.ts";
import { write } from "../client/study/study_scene.ts";
import { framesFrom, measured } from "../sleap/quality/sample_measures.ts";
import { withFolder } from "../support/condition.ts";

Deno.test("a corrected video offers its corrections, and marks the files that lack them", () =>
  withFolder(async (folder) => {
    const names = ["a.predictions.slp", "a.predictions.csv"] as const;
    for (const inner of ["tracked", "proofread"]) {
      await Deno.mkdir(join(folder, inner));
      for (const name of names) await Deno.writeTextFile(join(folder, inner, name), "");
    }
    const offered = async (inner: string) =>
      (await offeredFiles({
        folder: join(folder, "tracked"),
        files: names.map((path) => ({ path })),
      }, {
        state: "corrected",
        file: join(folder, inner, names[0]),
        versions: [],
        exports: [
          { file: join(folder, "tracked", names[1]), state: "stale" },
          { file: join(folder, inner, names[1]), state: "current" },
        ],
      })).map(({ name, warning }) => [name, warning !== ""]);
    const own = names.map((name) => [name, true]);
    deepEqual(await offered("proofread"), [
      ...own,
      ...names.map((name) => [`corrected/${name}`, false]),
    ]);
    await Deno.symlink(join(folder, "proofread"), join(folder, "link"), { type: "junction" });
    deepEqual(await offered("link"), own);
  }));

Deno.test("a ZIP has the right files under the obvious names, and each table once", () =>
  withFolder(async (folder) => {
    const slp = "a.predictions.slp";
    const csv = "a.predictions.csv";
    const h5 = "a.predictions.analysis.h5";
    const at = (...names: string[]) => write(join(folder, ...names), "");
    const results = [slp, csv].map((name) => at("tracked", name));
    const file = at("proofread", slp);
    const offered = await offeredFiles({
      folder: join(folder, "tracked"),
      files: [{ path: slp }, { path: csv }],
    }, {
      state: "corrected",
      file,
      versions: [],
      exports: [
        { file: results[1] ?? "", state: "stale" },
        ...[csv, h5].map((name) => ({ file: at("proofread", name), state: "current" as const })),
        { file: at("tables/day1/a.csv"), state: "current", table: "tables/day1/a.csv" },
      ],
    });
    deepEqual(archivedFiles(offered).map(({ name, local }) => [name, local]), [
      [slp, file],
      [h5, at("proofread", h5)],
      ["tables/day1/a.csv", at("tables/day1/a.csv")],
    ]);
    deepEqual(unreplacedFiles(offered), []);
    const beforeExport = offered.filter(({ name, warning }) => warning || name.endsWith(".slp"));
    deepEqual(unreplacedFiles(beforeExport).map(({ name }) => name), [csv]);
  }));

Deno.test("a worker's files are marked if the corrected study has moved away", async () => {
  const offered = await offeredFiles(
    {
      folder: "job",
      files: [{ path: "predictions.slp" }, { path: "predictions.csv" }],
      readText: () => Promise.resolve(""),
    },
    { state: "corrected", file: null, versions: ["/gone/a.slp"], exports: [] },
  );
  deepEqual([offered.map(({ warning }) => warning !== ""), archivedFiles(offered)], [
    [true, true],
    [],
  ]);
});

Deno.test("a study's table is searched by words, and sorted by any column", () => {
  const proofreading: Proofreading = {
    state: "corrected",
    file: "b.slp",
    versions: [],
    exports: [{ file: "a.csv", state: "stale" }],
  };
  const likely = { ...framesFrom(0, 29), peak: 30 };
  const rows = taskRows(
    [],
    assessQuality([
      measured("cage10.mp4", { animal_counts: [{ animals: 1, ...framesFrom(0, 299) }] }),
      { ...measured("cage9.mp4", { possible_swaps: { count: 2, places: [] } }), proofreading },
      measured("Nest.mp4", { possible_swaps: { count: 30, likely, places: [] } }),
    ]).map((row) => pageQualityOf({ ...row, taskId: undefined })),
  );
  const names = (some: TaskRow[]) => some.map(({ name }) => name.slice(0, -4)).join();
  const sorted = (head: string, isDescending = false) =>
    names(sortedRows(rows, { head, isDescending }));
  deepEqual(
    [
      sorted("Input"),
      sorted("Details", true),
      sorted("Places to check"),
      sorted("Places to check", true),
    ],
    ["cage9,cage10,Nest", "Nest,cage10,cage9", "cage9,Nest,cage10", "Nest,cage9,cage10"],
  );
  deepEqual(
    ["nest", " cage STALE", "corrected", "cage flagged", ".*"].map((words) =>
      names(matchingRows(rows, words))
    ),
    ["Nest", "cage9", "cage9", "cage10", ""],
  );
});

Deno.test("the summary and the search agree on the flagged videos, and a failed one is not among them", () => {
  const rows = taskRows(
    [],
    assessQuality([
      { video: "broken.mp4", taskId: undefined, ...withoutResults("failed") },
      measured("lost.mp4", { animal_counts: [{ animals: 1, ...framesFrom(0, 299) }] }),
      measured("clean.mp4"),
    ]).map(pageQualityOf),
  );
  deepEqual(
    [qualitySummary(rows, false), matchingRows(rows, "flagged").map(({ name }) => name)],
    ["1 of 2 flagged, 1 not measured", ["lost.mp4"]],
  );
});
