/** Plots loss curves as text. This is the only module that imports `asciichart`. */

import { stripVTControlCharacters } from "node:util";
import asciichart from "asciichart";
import { formatLoss } from "../../text/amount.ts";
import { paint } from "../../text/terminal_text.ts";

/** Width of the axis labels. */
const SCALE_COLUMNS = 12;
const COLUMNS_MAX = 72;
/** Fits the legend. */
const COLUMNS_MIN = 32;
const CURVES = [["train", "cyan"], ["validation", "yellow"]] as const;

/** The space available for a plot. */
export interface PlotSize {
  readonly columns: number;
  readonly height: number;
  /** Without colour, curves cannot be told apart, so only the first is drawn. */
  readonly isColored: boolean;
}

/**
 * Plots the losses up to `epoch` in `height` + 1 lines, followed by a legend between the first and the
 * last epoch. Non-finite values are skipped, and a curve needs at least two values. The scale is
 * logarithmic unless a value is not positive: on a linear one, a falling loss looks like an L.
 */
export function plotLines(
  curves: readonly [train: readonly number[], validation: readonly number[]],
  { epoch, columns, height, isColored }: PlotSize & { readonly epoch: number },
): string[] {
  const drawable = CURVES.map(([name, color], index) => (
    { name, color, values: curves[index]?.filter(Number.isFinite) ?? [] }
  )).filter(({ values }) => values.length >= 2).slice(0, isColored ? curves.length : 1);
  const width = Math.min(COLUMNS_MAX, columns - SCALE_COLUMNS);
  if (drawable.length === 0 || width < COLUMNS_MIN) return [];
  const isLogarithmic = drawable.every(({ values }) => values.every((value) => value > 0));
  const drawn = drawable.map(({ values }) =>
    resampleCurve(isLogarithmic ? values.map(Math.log10) : values, width)
  );
  const text: string = asciichart.plot(drawn, {
    height,
    ...(isColored ? { colors: drawable.map(({ color }) => asciichart[color]) } : {}),
    format: (value: number) =>
      formatLoss(isLogarithmic ? 10 ** value : value).padStart(SCALE_COLUMNS - 2),
  });
  const first = `epoch ${Math.max(1, epoch + 1 - Math.max(...curves.map(({ length }) => length)))}`;
  const legend = drawable.map(({ name, color }) => paint(`─ ${name}`, color, isColored))
    .concat(isLogarithmic ? "log scale" : []).join("  ");
  const space = width - `${first}${stripVTControlCharacters(legend)}${epoch}`.length;
  const gap = " ".repeat(Math.max(0, space) / 2);
  const axis = space < 4 ? legend : `${first}${gap}${legend}${gap}${epoch}`;
  return [...text.split("\n").map((line) => line.trimEnd()), " ".repeat(SCALE_COLUMNS - 1) + axis];
}

/**
 * Resamples to `width` columns, averaging if there are more values and repeating if there are
 * fewer.
 */
export function resampleCurve(values: readonly number[], width: number): number[] {
  return Array.from({ length: width }, (_, column) => {
    const start = Math.floor(column * values.length / width);
    const end = Math.max(start + 1, Math.floor((column + 1) * values.length / width));
    const part = values.slice(start, end);
    return part.reduce((sum, value) => sum + value, 0) / part.length;
  });
}
