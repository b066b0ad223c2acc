/** Tests the text in the page's tables. */

import { deepEqual } from "node:assert/strict";
import { wrappablePieces } from "../../../lib/web/page/line_breaks.ts";
import { withFootnotes } from "../../../lib/web/page/model_warnings.ts";

Deno.test("only long words may wrap, at their separators if they have any", () => {
  const table: [text: string, pieces: string[]][] = [
    ["", []],
    ["track on bench-1", ["track on bench-1"]],
    ["day1/cage_2.0001.mp4", ["day1/", "cage_", "2.", "0001.mp4"]],
    ["in C:\\lab\\..\\videos now", ["in ", "C:\\", "lab\\..\\", "videos", " now"]],
    ["x".repeat(30), ["x".repeat(14), "x".repeat(14), "xx"]],
    ["e\u0301".repeat(15), ["e\u0301".repeat(14), "e\u0301"]],
  ];
  for (const [text, pieces] of table) deepEqual(wrappablePieces(text), pieces);
});

Deno.test("models with the same warning share one footnote", () => {
  const models = ["Too good.", "", "No metrics.", "Too good."].map((warning) => ({
    error: "2 px",
    warning,
  }));
  deepEqual(withFootnotes(models), {
    errors: ["2 px [1]", "2 px", "2 px [2]", "2 px [1]"],
    footnotes: ["[1] Warning: Too good.", "[2] Warning: No metrics."],
  });
});
