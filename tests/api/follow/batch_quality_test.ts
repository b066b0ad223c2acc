/** Tests that a batch's quality table grows with the batch, and never replaces a user's work. */

import { deepEqual, equal } from "node:assert/strict";
import { basename, join } from "node:path";
import { appendQualityTable, saveQualityTable } from "../../../lib/api/follow/batch_quality.ts";
import type { QualityInput } from "../../../lib/sleap/quality/quality_rules.ts";
import { withoutResults } from "../../../lib/sleap/quality/result_quality.ts";
import { measured, PICTURE } from "../../sleap/quality/sample_measures.ts";
import { withFolder } from "../../support/condition.ts";

const [A, B] = [measured("a.mp4"), measured('b "2",.mp4')];
/** Flagged only once the batch has three videos. */
const DARK = measured("dark.mp4", { picture: { ...PICTURE, brightness: 20 } });

async function save(folder: string, ...inputs: QualityInput[]): Promise<string> {
  return basename(await saveQualityTable(join(folder, "quality.csv"), "job-1", inputs));
}

Deno.test("an unedited table is replaced as videos finish, are retried or are added", () =>
  withFolder(async (folder) => {
    const names = [
      await save(folder, DARK, { ...B, ...withoutResults("queued") }),
      await save(folder, DARK, { ...B, ...withoutResults("failed") }),
      await save(folder, DARK, B),
      await save(folder, A, B, DARK),
      await save(folder, A, B, DARK),
    ];
    deepEqual(new Set(names), new Set(["quality.csv"]));
    const text = await Deno.readTextFile(join(folder, "quality.csv"));
    equal(text.trimEnd().split("\r\n").length, 4);
    equal([...Deno.readDirSync(folder)].length, 1);
  }));

Deno.test("a watch appends its predicted videos to a table that still has our columns", () =>
  withFolder(async (folder) => {
    const path = join(folder, "quality.csv");
    const append = async (video: QualityInput) => {
      const inputs = [{ ...video, predictions: "saved.slp" }, {
        ...B,
        ...withoutResults("failed"),
      }];
      return basename(await appendQualityTable(path, "job-1", inputs));
    };
    deepEqual([await append(A), await append(DARK)], ["quality.csv", "quality.csv"]);
    const text = await Deno.readTextFile(path);
    deepEqual(text.match(/^[^,\r\n]+/gm), ["video", '"a.mp4"', '"dark.mp4"']);
    await Deno.writeTextFile(path, `notes,${text}`);
    equal(await append(A), "quality.job-1.csv");
  }));

const KEPT: Readonly<Record<string, (text: string) => string>> = {
  "an edited table": (text) => text.replace(",,,,", ',"checked",,,'),
  "a table of other videos": (text) => text.replace("a.mp4", "c.mp4"),
  "another file": () => "notes",
  "an empty file": () => "",
};
for (const [name, edit] of Object.entries(KEPT)) {
  Deno.test(`${name} keeps the name quality.csv`, () =>
    withFolder(async (folder) => {
      const path = join(folder, await save(folder, A));
      const edited = edit(await Deno.readTextFile(path));
      await Deno.writeTextFile(path, edited);
      equal(await save(folder, A, B), "quality.job-1.csv");
      equal(await Deno.readTextFile(path), edited);
    }));
}
