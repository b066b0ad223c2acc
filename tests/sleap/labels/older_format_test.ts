/** Tests the conversion of labels in format 3 for sleap-io 0.9, and what a job would lose by it. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { join } from "node:path";
import fc from "fast-check";
import { Dataset, File } from "h5wasm/node";
import { surveyFormat } from "../../../lib/sleap/labels/slp/format_loss.ts";
import { writeOlderFormat } from "../../../lib/sleap/labels/slp/older_format.ts";
import { readSkeletons } from "../../../lib/sleap/labels/slp/skeleton_list.ts";
import type { LabelsUse } from "../../../lib/sleap/runner/labels_use.ts";
import { withFolder } from "../../support/condition.ts";
import { sized } from "../../support/test_size.ts";
import { randomProject, randomStyle } from "./random_project.ts";
import { type MadeProject, writeFormat2, writeFormat3 } from "./slp_formats.ts";
import { projectWith } from "./state_project.ts";

const POINT_RANGE_AT = 7;
const USES: readonly LabelsUse[] = ["visible", "truth", "all"];

/** Returns the rows as sleap-io 0.9 reads them: by the position of each column. */
function contentOf(path: string): unknown {
  const file = new File(path, "r");
  try {
    const rowsOf = (name: string) => {
      const table = file.keys().includes(name) ? file.get(name) : undefined;
      const rows = table instanceof Dataset && table.shape?.[0] ? table.to_array() : [];
      return [rows].flat().map((row) => [row].flat().map(Number));
    };
    const points = [rowsOf("points"), rowsOf("pred_points")];
    // The points of a skipped pose may stay in their table, so ranges are compared by their content.
    const instances = rowsOf("instances").map((row) => [
      row.toSpliced(POINT_RANGE_AT, 2),
      points[row[1] ?? 0]?.slice(row[POINT_RANGE_AT], row[POINT_RANGE_AT + 1]),
    ]);
    return [rowsOf("frames"), rowsOf("negative_frames"), instances, readSkeletons(file)];
  } finally {
    file.close();
  }
}

Deno.test("converted labels equal those that were written in format 2", () =>
  withFolder(async (folder) => {
    const source = join(folder, "source.slp");
    const target = join(folder, "target.slp");
    const expected = join(folder, "expected.slp");
    const property = fc.asyncProperty(randomProject, randomStyle, async (project, style) => {
      await writeFormat3(source, project, style);
      await writeFormat2(expected, project);
      await writeOlderFormat({ source, target }, new Map());
      deepEqual(contentOf(target), contentOf(expected));
    });
    await fc.assert(property, { numRuns: sized(20, 300) });
  }));

/** Returns the loss of each use, after `change` has added to the file. */
function lossesOf(project: MadeProject, change?: (file: File) => void): Promise<string[]> {
  return withFolder(async (folder) => {
    const path = join(folder, "labels.slp");
    await writeFormat3(path, project);
    const file = new File(path, "a");
    change?.(file);
    file.close();
    const losses: string[] = [];
    for (const use of USES) losses.push((await surveyFormat(path, use))?.loss ?? "");
    return losses;
  });
}

const addTable = (name: string) => (file: File) =>
  void file.create_group(name).create_dataset({ name: "video", data: [0], dtype: "<q" });

Deno.test("a job loses only the states of points that it uses", async () => {
  deepEqual(await lossesOf(projectWith("absent")), ["", "", ""]);
  const occluded = '1 occluded point ("tail" in frame index 7 of mice.mp4)';
  deepEqual(await lossesOf(projectWith("occluded")), ["", "", occluded]);
  const unlabelled = '1 unlabelled point ("tail" in frame index 8 of mice.mp4)';
  deepEqual(await lossesOf(projectWith("occluded", "unlabelled")), ["", unlabelled, unlabelled]);
  const [, many = ""] = await lossesOf(projectWith(...Array(5).fill("unlabelled")));
  match(many, /^5 unlabelled points \(.* 7 .* 8 .* 9 of mice\.mp4 and 2 more\)$/);
});

/** Returns the project with poses that a reader must skip. */
function skipped(project: MadeProject): MadeProject {
  const frames = project.frames.map((frame) => (
    { ...frame, poses: frame.poses.map((pose) => ({ ...pose, type: "unknown" as const })) }
  ));
  return { ...project, frames };
}

Deno.test("the points of a skipped pose are no loss", async () => {
  deepEqual(await lossesOf(skipped(projectWith("unlabelled"))), ["", "", ""]);
});

Deno.test("a table that the copy lacks is a loss, unless the job is known to ignore it", async () => {
  const project = projectWith("visible");
  const lostBy = async (name: string, given = project) =>
    (await lossesOf(given, addTable(name))).map((loss) => loss === `the table "${name}"`);
  deepEqual(await lostBy("masks"), [true, true, true]);
  deepEqual(await lostBy("of_a_later_release"), [true, true, true]);
  deepEqual(await lostBy("identity"), [false, true, true]);
  deepEqual(await lostBy("rois"), [false, false, true]);
  deepEqual(await lostBy("preview"), [false, false, false]);
  deepEqual(await lostBy("bboxes"), [false, false, false]);
  deepEqual(await lostBy("bboxes", skipped(project)), [true, true, true]);
  const losses = await lossesOf(project, addTable("instances/metadata"));
  deepEqual(losses, ["", "", "metadata of its instances"]);
});

Deno.test("videos that sleap-io 0.9 would confuse are a loss", async () => {
  const project = projectWith("visible");
  const embedded = (number: number) => ({ filename: ".", dataset: `video${number}/video` });
  const lossWith = async (...videos: MadeProject["videos"]) =>
    (await lossesOf({ ...project, videos }))[0] ?? "";
  match(await lossWith(embedded(1), embedded(0)), /^embedded videos/);
  equal(await lossWith(embedded(0), embedded(5)), "");
  equal(await lossWith(embedded(5)), "");
});

Deno.test("labels in format 2 need no conversion", () =>
  withFolder(async (folder) => {
    const path = join(folder, "labels.slp");
    await writeFormat2(path, projectWith("occluded"));
    ok(await surveyFormat(path, "all") === undefined);
  }));
