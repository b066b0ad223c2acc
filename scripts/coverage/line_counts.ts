/** Counts the covered lines in each area of the source. */

import type { FileCoverage } from "./lcov.ts";

/** Line counts of an area. */
export interface LineCounts {
  readonly covered: number;
  readonly lines: number;
}

/** A part of the source, by path prefix. */
export interface Area {
  readonly name: string;
  readonly prefix: string;
  readonly goalPercent?: number;
}

/** The mesh includes the election and the room state. */
export const AREAS: readonly Area[] = [
  { name: "mesh", prefix: "lib/mesh/", goalPercent: 95 },
  { name: "election", prefix: "lib/mesh/election/", goalPercent: 95 },
  { name: "room state", prefix: "lib/mesh/replica/", goalPercent: 95 },
  { name: "signaling", prefix: "signaling/", goalPercent: 95 },
  { name: "whole", prefix: "" },
];

/** Adds up the files of an area. */
export function areaCounts(files: ReadonlyMap<string, FileCoverage>, area: Area): LineCounts {
  const lines = [...files].filter(([path]) => path.startsWith(area.prefix))
    .flatMap(([, file]) => [...file.lines.values()]);
  return { covered: lines.filter((isExecuted) => isExecuted).length, lines: lines.length };
}

/** One line of the report. The percentage is rounded down, so that it never reaches a goal by rounding. */
export function formatArea({ name, goalPercent }: Area, { covered, lines }: LineCounts): string {
  const percent = Math.floor(1_000 * covered / lines) / 10;
  const verdict = goalPercent === undefined
    ? ""
    : `, ${percent >= goalPercent ? "meets" : "misses"} the goal of ${goalPercent}%`;
  return `${name.padEnd(11)}${
    percent.toFixed(1).padStart(5)
  }%  ${covered} of ${lines} lines${verdict}`;
}
