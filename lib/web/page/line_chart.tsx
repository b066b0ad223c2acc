/** Draws a line chart with axes, a legend and zoom. This is the only importer of uPlot. */

import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import Plot from "uplot";

/** One line. Its points are in the order of x; null leaves a gap. */
export interface ChartLine {
  readonly label: string;
  readonly points: readonly (readonly [x: number, y: number | null])[];
}

interface ChartProps {
  readonly xLabel: string;
  readonly yLabel: string;
  readonly lines: readonly ChartLine[];
}

/** These are legible in both themes. A canvas cannot use the style sheet's colours. */
export const LINE_COLOURS = ["#7d76f2", "#e08a1e", "#14a577", "#d957a5", "#2a9fd8", "#d9534f"];
/** These tell apart the lines that share a colour. */
const DASHES = [[], [10, 5], [2, 4], [10, 4, 2, 4]];
const AXIS = {
  stroke: "#7d849f",
  font: "12px Inter, sans-serif",
  labelFont: "12px Inter, sans-serif",
  labelSize: 18,
  grid: { stroke: "#7d849f30", width: 1 },
  ticks: { show: false },
};
const HEIGHT = 280;

/** Dragging zooms in. The two number fields do the same by keyboard or touch. */
export function LineChart({ xLabel, yLabel, lines }: ChartProps): VNode {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<Plot>(null);
  const [zoom, setZoom] = useState<{ readonly from?: number; readonly to?: number }>({});
  const [wantsLog, setLog] = useState(true);
  const mayLog = lines.every(({ points }) => points.every(([, y]) => y === null || y > 0));
  const isLog = mayLog && wantsLog;
  const labels = lines.map(({ label }) => label).join("\n");
  useEffect(() => {
    const element = box.current;
    if (element === null) return undefined;
    const chart = plot.current = new Plot(
      {
        width: element.clientWidth,
        height: HEIGHT,
        scales: {
          x: { time: false },
          y: { distr: isLog ? 3 : 1 },
        },
        axes: [
          { ...AXIS, label: xLabel, size: 30, incrs: WHOLE_STEPS },
          {
            ...AXIS,
            label: yLabel,
            size: 56,
            values: (_, ticks) => ticks.map((tick) => tick === null ? "" : shortNumber(tick)),
          },
        ],
        series: [
          { label: xLabel },
          ...lines.map(({ label }, index) => ({
            label,
            stroke: LINE_COLOURS[index % LINE_COLOURS.length] ?? "",
            width: 2,
            dash: DASHES[Math.floor(index / LINE_COLOURS.length) % DASHES.length] ?? [],
            value: (_: Plot, value: number | null) => value === null ? "-" : shortNumber(value),
          })),
        ],
        cursor: { drag: { setScale: false }, bind: { dblclick: () => () => (setZoom({}), null) } },
        hooks: {
          setSelect: [(chart) => {
            const { left, width } = chart.select;
            if (width === 0) return;
            const from = chart.posToVal(left, "x");
            const to = chart.posToVal(left + width, "x");
            setZoom({ from: Math.floor(from), to: Math.ceil(to) });
            chart.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
          }],
        },
      },
      [[], ...lines.map(() => [])],
      element,
    );
    const sizing = new ResizeObserver(() =>
      chart.setSize({ width: element.clientWidth, height: HEIGHT })
    );
    sizing.observe(element);
    return () => {
      sizing.disconnect();
      chart.destroy();
    };
  }, [labels, isLog]);
  const xs = lines.flatMap(({ points }) => [points[0]?.[0] ?? [], points.at(-1)?.[0] ?? []].flat());
  const [first, last] = xs.length === 0 ? [0, 1] : [Math.min(...xs), Math.max(...xs)];
  useEffect(() => {
    plot.current?.batch((chart: Plot) => {
      chart.setData(Plot.join(
        lines.map(({ points }) => [points.map(([x]) => x), points.map(([, y]) => y)]),
      ));
      const min = zoom.from ?? first;
      chart.setScale("x", { min, max: Math.max(zoom.to ?? last, min + 1) });
    });
  }, [lines, isLog, zoom]);
  const bound = (key: "from" | "to", label: string, unset: number) => (
    <label>
      {label}{" "}
      <input
        type="number"
        placeholder={String(unset)}
        value={zoom[key] ?? ""}
        onInput={({ currentTarget: { valueAsNumber } }) => {
          const { [key]: _, ...rest } = zoom;
          setZoom(Number.isNaN(valueAsNumber) ? rest : { ...rest, [key]: valueAsNumber });
        }}
      />
    </label>
  );
  return (
    <div class="lines">
      <div ref={box} />
      <div class="controls muted">
        {bound("from", "From", first)}
        {bound("to", "To", last)}
        <button type="button" onClick={() => setZoom({})}>Reset zoom</button>
        {mayLog && (
          <button type="button" aria-pressed={isLog} onClick={() => setLog(!isLog)}>
            Log scale
          </button>
        )}
      </div>
    </div>
  );
}

/** Epochs have no fractions. */
const WHOLE_STEPS = Array.from({ length: 9 }, (_, power) => [1, 2, 5].map((n) => n * 10 ** power))
  .flat();

function shortNumber(value: number): string {
  const rounded = Number(value.toPrecision(3));
  return rounded !== 0 && Math.abs(rounded) < 0.001 ? rounded.toExponential() : String(rounded);
}
