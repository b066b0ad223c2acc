/** Tests the tables that this computer writes. `table_layout_slow_test.ts` compares them with sleap-io's. */

import { deepEqual, equal, rejects } from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Dataset, type File } from "h5wasm/node";
import { withSlashes } from "../../../../lib/os/platform/paths.ts";
import { ForeignLabels } from "../../../../lib/sleap/labels/foreign_labels.ts";
import { readLossyFormats } from "../../../../lib/sleap/labels/tables/compat/lossy_formats.ts";
import { PoseCsv } from "../../../../lib/sleap/labels/tables/core/pose_csv.ts";
import { TableUnwritable } from "../../../../lib/sleap/labels/tables/core/table_result.ts";
import { writeTable } from "../../../../lib/sleap/labels/tables/table_writer.ts";
import { LabelTable } from "../../../../lib/sleap/labels/slp/label_table.ts";
import { withLabelsFile } from "../../../../lib/sleap/labels/slp/labels_file.ts";
import { LabelsRefused } from "../../../../lib/sleap/labels/slp/refusal.ts";
import { withFolder } from "../../../support/condition.ts";

const PREDICTIONS = fileURLToPath(new URL("../../../fixtures/predictions.slp", import.meta.url));

function targetsIn(folder: string) {
  return {
    csv: { format: "csv", path: join(folder, "a.csv") },
    h5: { format: "h5", path: join(folder, "a.h5") },
  } as const;
}

/** Writes the tables of predictions that have `value` in the first row of a column, such as `frames.video`. */
async function writeChanged(folder: string, place: string, value: number): Promise<unknown> {
  const path = join(folder, "changed.slp");
  const [table = "", column = ""] = place.split(".");
  await Deno.copyFile(PREDICTIONS, path);
  await withLabelsFile(path, "a", (file) => {
    LabelTable.open(file, table)?.rewrite(
      column,
      [column],
      (_, row) => row === 0 ? value : undefined,
    );
  });
  const { csv, h5 } = targetsIn(folder);
  await writeTable(path, csv, () => {});
  return await writeTable(path, h5, () => {});
}

Deno.test("a pose without a track has an empty cell in the CSV file, and a further track in the other", () =>
  withFolder(async (folder) => {
    deepEqual(await writeChanged(folder, "instances.track", -1), { type: "written" });
    const { csv, h5 } = targetsIn(folder);
    deepEqual(Deno.readTextFileSync(csv.path).split("\n", 3), [
      "track,frame_idx,instance.score,head.score,head.x,head.y,tail.score,tail.x,tail.y",
      ",0,0.8999999761581421,1.0,20.5,16.0,1.0,11.5,20.0",
      "track_1,0,0.8999999761581421,1.0,20.5,44.0,1.0,11.5,48.0",
    ]);
    const firstFrame = await withLabelsFile(
      h5.path,
      "r",
      (file) => new Dataset(file.file_id, "/tracks").slice([[], [], [], [0, 1]]),
    );
    const tracked = [NaN, NaN, NaN, NaN, 20.5, 11.5, 44, 48, 20.5, 11.5, 72, 76];
    deepEqual(firstFrame, Float64Array.of(...tracked, 20.5, 11.5, 16, 20));
  }));

Deno.test("an analysis file has the same bytes on another day", () =>
  withFolder(async (folder) => {
    const { h5 } = targetsIn(folder);
    await writeTable(PREDICTIONS, h5, () => {});
    const first = Deno.readFileSync(h5.path);
    using stack = new DisposableStack();
    stack.adopt(Date.now, (now) => Date.now = now);
    Date.now = () => Date.UTC(2020, 0);
    await writeTable(PREDICTIONS, h5, () => {});
    deepEqual(Deno.readFileSync(h5.path), first);
  }));

Deno.test("an analysis file names the video where it is now, if that is known", () =>
  withFolder(async (folder) => {
    const { h5 } = targetsIn(folder);
    for (const video of [undefined, join(folder, "käfig.mp4")]) {
      await writeTable(PREDICTIONS, { ...h5, video }, () => {});
      const named = await withLabelsFile(
        h5.path,
        "r",
        (file) => new Dataset(file.file_id, "/video_path").value,
      );
      equal(named, withSlashes(video ?? "videos/arena.mp4"));
    }
  }));

Deno.test("an analysis file ends with its video, whatever the header claims, and loses no pose", () =>
  withFolder(async (folder) => {
    const { h5 } = targetsIn(folder);
    const path = join(folder, "half.slp");
    await Deno.copyFile(PREDICTIONS, path);
    await withLabelsFile(path, "a", (file) => {
      LabelTable.open(file, "frames")?.rewrite("frame_idx", ["frame_idx"], (_, row) => row >> 1);
    });
    const lengthWith = async (frames?: number) => {
      await writeTable(path, { ...h5, frames }, () => {});
      const read = (file: File) => new Dataset(file.file_id, "/track_occupancy").shape?.[0];
      return await withLabelsFile(h5.path, "r", read);
    };
    deepEqual([await lengthWith(), await lengthWith(60), await lengthWith(1)], [100, 60, 50]);
  }));

Deno.test("a name that a spreadsheet would run gets an apostrophe, and others stay as they are", () => {
  const csv = new PoseCsv({
    skeleton: { name: "", parts: ["=2+2", "a-b"], edges: [], symmetries: [] },
    tracks: ["+/+", "@a", "-1", "wt/+", "a,b"].map((name) => ({ name, isUntracked: false })),
    lastFrame: 0,
    slotsOf: (stored) => [...stored],
  });
  equal(
    csv.header,
    `track,frame_idx,instance.score,"'=2+2.score","'=2+2.x","'=2+2.y",a-b.score,a-b.x,a-b.y\n`,
  );
  const pose = { frame: 0, score: -0.5, trackingScore: 0, points: new Float64Array() };
  deepEqual(
    [0, 1, 2, 3, 4].map((slot) => csv.line({ ...pose, slot }).replace(",0,-0.5,,,,,,\n", "")),
    [`"'+/+"`, `"'@a"`, `"'-1"`, "wt/+", '"a,b"'],
  );
});

Deno.test("a frame that is listed twice keeps the poses of both entries", () =>
  withFolder(async (folder) => {
    await writeChanged(folder, "frames.frame_idx", 1);
    const rows = Deno.readTextFileSync(targetsIn(folder).csv.path).match(/^\w+,[01],/gm);
    deepEqual(rows, [
      "track_0_duplicate,1,",
      "track_1_duplicate,1,",
      "track_2,1,",
      "track_0,1,",
      "track_1,1,",
    ]);
  }));

for (
  const [place, value, formats] of [
    ["instances.track", 0, []],
    ["instances.track", -1, ["h5"]],
    ["instances.track", 1, ["h5"]],
    ["frames.frame_idx", 1, ["h5", "mp4"]],
  ] as const
) {
  Deno.test(`with ${value} in ${place}, earlier releases lost poses in [${formats}]`, () =>
    withFolder(async (folder) => {
      await writeChanged(folder, place, value);
      deepEqual(await readLossyFormats(join(folder, "changed.slp")), formats);
    }));
}

for (const place of ["frames.instance_id_end", "instances.track", "instances.point_id_end"]) {
  Deno.test(`a file is refused if its ${place} refers to nothing`, () =>
    withFolder((folder) => rejects(writeChanged(folder, place, 1_000_000), LabelsRefused)));
}

Deno.test("a fault is blamed on the right file, and spares the queued queries", () =>
  withFolder(async (folder) => {
    const cut = join(folder, "cut.slp");
    await Deno.writeFile(cut, Deno.readFileSync(PREDICTIONS).subarray(0, -100));
    await using labels = new ForeignLabels();
    const [, , written] = await Promise.all([
      rejects(labels.writeTable(cut, targetsIn(folder).h5), LabelsRefused),
      rejects(labels.writeTable(PREDICTIONS, targetsIn(join(folder, "gone")).csv), TableUnwritable),
      labels.writeTable(PREDICTIONS, targetsIn(folder).h5),
    ]);
    equal(written.type, "written");
  }));

Deno.test("a full disk fails either table", { ignore: Deno.build.os !== "linux" }, async () => {
  for (const format of ["csv", "h5"] as const) {
    await rejects(writeTable(PREDICTIONS, { format, path: "/dev/full" }, () => {}), {
      name: "TableUnwritable",
      message: /no space left/i,
    });
  }
});

Deno.test("disposal stops the writing", () =>
  withFolder(async (folder) => {
    const labels = new ForeignLabels();
    const stopped = rejects(labels.writeTable(PREDICTIONS, targetsIn(folder).h5), {
      name: "AbortError",
    });
    await labels[Symbol.asyncDispose]();
    await stopped;
    deepEqual(readdirSync(folder), []);
  }));

Deno.test("an outline has what the file records, and null for the rest", async () => {
  await using labels = new ForeignLabels();
  deepEqual(await labels.outline(PREDICTIONS), {
    bodyParts: ["head", "tail"],
    fps: null,
    videoFrames: 100,
    origin: null,
    source: null,
    frames: 100,
    hasPredictions: true,
    hasLabels: false,
    isSparse: false,
  });
});
