/** Tests the scales and colors of the loss plot. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { stripVTControlCharacters } from "node:util";
import { plotLines } from "../../../lib/cli/view/plot.ts";

const SIZE = { epoch: 4, columns: 60, height: 4, isColored: false };

Deno.test("a plot spans the largest to the smallest loss, and fits the width", () => {
  const lines = plotLines([[4, 3, 2, 1], []], SIZE);
  equal(lines.length, 6);
  match(lines[0] ?? "", /^ +4\.000 ┼─+╮$/);
  match(lines[2] ?? "", /^ +2\.000 ┤ /);
  match(lines[4] ?? "", /^ +1\.000 ┤ +╰─+$/);
  ok(lines.every((line) => line.length <= SIZE.columns));
});

Deno.test("a plot ends with its legend, between its first and last epoch", () => {
  const footer = (size: Partial<typeof SIZE>) => {
    const line = plotLines([[4, 3, 2, 1], [8, 6, 5, 5]], { ...SIZE, ...size }).at(-1) ?? "";
    ok(stripVTControlCharacters(line).length <= (size.columns ?? SIZE.columns));
    return line.trim();
  };
  match(footer({}), /^epoch 1 +─ train {2}log scale +4$/);
  match(footer({ epoch: 24 }), /^epoch 21 .* 24$/);
  ok(footer({ isColored: true }).includes("\u001b[36m─ train"));
  ok(footer({ isColored: true }).includes("\u001b[33m─ validation"));
  equal(
    stripVTControlCharacters(footer({ isColored: true, columns: 44 })),
    "─ train  ─ validation  log scale",
  );
});

Deno.test("the scale is logarithmic unless a loss is not positive", () => {
  const scale = (losses: readonly number[]) =>
    plotLines([losses, []], SIZE).slice(0, -1).map((line) => line.trim().split(" ")[0]);
  deepEqual(scale([1, 1e-2, 1e-4]), ["1.000", "0.1000", "0.01000", "0.001000", "1.00e-4"]);
  deepEqual(scale([16, 2, 1]), ["16.00", "8.000", "4.000", "2.000", "1.000"]);
  deepEqual(scale([1, 0.5, 0]), ["1.000", "0.7500", "0.5000", "0.2500", "0.000"]);
});

Deno.test("empty data, NaN or a narrow screen gives no plot", () => {
  deepEqual(plotLines([[], []], SIZE), []);
  deepEqual(plotLines([[1, NaN], []], SIZE), []);
  deepEqual(plotLines([[2, 1], []], { ...SIZE, columns: 15 }), []);
});

Deno.test("two curves share a scale in color, and only the first is drawn without color", () => {
  const curves = [[4, 3, 2, 1], [8, 6, 5, 5]] as const;
  const colored = plotLines(curves, { ...SIZE, isColored: true }).slice(0, -1);
  match(colored[0] ?? "", /8\.000/);
  const text = colored.join("");
  ok(text.includes("\u001b[36m") && text.includes("\u001b[33m"), text);
  deepEqual(plotLines(curves, SIZE), plotLines([curves[0], []], SIZE));
  const alone = plotLines([[], [2, 1]], { ...SIZE, isColored: true }).slice(0, -1).join("");
  ok(alone.includes("\u001b[33m"), alone);
});

Deno.test("a plot fits, falls as the loss falls, and needs two values", () => {
  const plot = (losses: number[], columns = 60) =>
    plotLines([losses, []], { epoch: losses.length, columns, height: 5, isColored: false });
  const lines = plot([1, 0.5, 0.25, 0.1]);
  deepEqual([lines.length, lines.every((line) => line.length <= 60)], [7, true]);
  deepEqual([lines[0], lines[5]].map((line) => parseFloat(line ?? "")), [1, 0.1]);
  deepEqual([plot([1]), plot([1, NaN, Infinity]), plot([1, 2], 10)], [[], [], []]);
});
