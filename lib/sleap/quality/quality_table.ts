/** Formats the quality table as CSV, as JSON and as sentences. */

import { csvCell } from "../../text/csv.ts";
import type { QualityFigures, QualityFlag, VideoQuality } from "./video_quality.ts";

const FIGURES = [
  ["frames_expected", "framesExpected"],
  ["frames_read", "framesRead"],
  ["animals_per_frame", "animalsPerFrame"],
  ["missing_points", "missingPoints"],
  ["score_mean", "scoreMean"],
  ["score_p5", "scoreP5"],
  ["jumps", "jumps"],
  ["tracks", "tracks"],
  ["track_breaks", "trackBreaks"],
] as const satisfies readonly (readonly [string, keyof QualityFigures])[];

/** The figures whose columns follow `flag_names`. */
const LATER_FIGURES = [
  ["complete_frames", "completeFrames"],
  ["dropped_detections", "droppedDetections"],
  ["possible_swaps", "possibleSwaps"],
  ["swap_frames", "swapFrames"],
] as const satisfies readonly (readonly [string, keyof QualityFigures])[];

/** Returns each flag's reason and worst range, such as `the picture is blank … (frames 10-49)`. */
export function flagsText(flags: readonly QualityFlag[]): string {
  return flags.map(({ reason, ranges: [worst, ...others] }) => {
    if (worst === undefined) return reason;
    const [first, last] = worst;
    const frames = first === last ? `frame ${first}` : `frames ${first}-${last}`;
    return `${reason} (${others.length > 0 ? "worst: " : ""}${frames})`;
  }).join("; ");
}

/** The columns that a table has besides those of every release. */
export interface QualityColumns {
  readonly hasFlagNames: boolean;
  /** How many figures follow `flag_names`. */
  readonly laterFigures: number;
}

const ALL_COLUMNS: QualityColumns = { hasFlagNames: true, laterFigures: LATER_FIGURES.length };
const EARLIER_COLUMNS: readonly QualityColumns[] = [
  { hasFlagNames: true, laterFigures: 3 },
  { hasFlagNames: true, laterFigures: 0 },
  { hasFlagNames: false, laterFigures: 0 },
];

/** Returns the columns of a table that an earlier release has written, or else the current ones. */
export function columnsOf(table: string): QualityColumns {
  return EARLIER_COLUMNS.find((columns) => table.startsWith(qualityCsv([], columns))) ??
    ALL_COLUMNS;
}

/** Returns the table as CSV. The worst range has two columns: spreadsheets read `1-12` as a date. */
export function qualityCsv(
  rows: readonly VideoQuality[],
  columns = ALL_COLUMNS,
): string {
  const { hasFlagNames, laterFigures } = columns;
  const later = LATER_FIGURES.slice(0, laterFigures);
  const head = [
    "video",
    ...FIGURES.map(([name]) => name),
    "flags",
    "worst_first",
    "worst_last",
    "unmeasured",
    ...hasFlagNames ? ["flag_names"] : [],
    ...later.map(([name]) => name),
  ];
  return `${head.join(",")}\r\n${rows.map((row) => qualityLine(row, columns)).join("")}`;
}

/** Returns one row of the CSV, with its line ending. */
export function qualityLine(
  { video, figures, flags, unmeasured }: VideoQuality,
  { hasFlagNames, laterFigures } = ALL_COLUMNS,
): string {
  const cells = [
    video,
    ...FIGURES.map(([, key]) => figures?.[key] ?? null),
    flagsText(flags) || null,
    ...flags.flatMap(({ ranges }) => ranges)[0] ?? [null, null],
    unmeasured ?? null,
    ...hasFlagNames ? [flags.map(({ kind }) => kind).join(" ") || null] : [],
    ...LATER_FIGURES.slice(0, laterFigures).map(([, key]) => figures?.[key] ?? null),
  ];
  return `${cells.map(csvCell).join(",")}\r\n`;
}

/** Returns a row for JSON output. */
export function qualityJson(row: VideoQuality): Readonly<Record<string, unknown>> {
  return {
    video: row.video,
    file: row.predictions ?? null,
    ...Object.fromEntries(
      [...FIGURES, ...LATER_FIGURES].map(([name, key]) => [name, row.figures?.[key] ?? null]),
    ),
    flags: row.flags,
    swap_places: row.possibleSwaps ?? null,
    unmeasured: row.unmeasured ?? null,
    proofreading: row.proofreading ?? null,
  };
}

/** Returns whether any video was measured. Otherwise there is no table to show. */
export function isAnyMeasured(rows: readonly VideoQuality[]): boolean {
  return rows.some(({ figures }) => figures !== undefined);
}
