/** The formats that a worker can export predictions in. */

interface ExportType {
  /** Names it in help text. */
  readonly title: string;
  /** Replaces the `.slp` of the predictions. `export_predictions.py` repeats those that it writes. */
  readonly ending: string;
  /** What it takes from the video. It can do without the frames' `times`, but not their `pictures`. */
  readonly reads?: "times" | "pictures";
}

const FORMATS = {
  csv: { title: "a table", ending: ".csv" },
  h5: { title: "a SLEAP analysis file", ending: ".analysis.h5" },
  nwb: { title: "Neurodata Without Borders", ending: ".nwb", reads: "times" },
  mp4: { title: "a video with skeletons", ending: ".rendered.mp4", reads: "pictures" },
} satisfies Record<string, ExportType>;

/** A format besides SLEAP's own, named by the extension of its files, such as `csv`. */
export type ExportFormat = keyof typeof FORMATS;
export const EXPORT_TYPES: Readonly<Record<ExportFormat, ExportType>> = FORMATS;
export const EXPORT_FORMATS: readonly ExportFormat[] = Object.keys(FORMATS)
  .filter((name): name is ExportFormat => name in FORMATS);

export const TABLE_FORMATS = ["csv", "h5"] as const;
/** A format that this program writes itself, also on a laptop. sleap-io writes the others. */
export type TableFormat = typeof TABLE_FORMATS[number];

export function isTableFormat(format: string): format is TableFormat {
  return TABLE_FORMATS.some((one) => one === format);
}

/** Lists the formats for help text, as in `a table (csv) or a SLEAP analysis file (h5)`. */
export function exportChoices(): string {
  const choices = EXPORT_FORMATS.map((format) => `${EXPORT_TYPES[format].title} (${format})`);
  return `${choices.slice(0, -1).join(", ")} or ${choices.at(-1)}`;
}

/** Returns whether a format is a video with skeletons. */
export function isRendered(format: ExportFormat): boolean {
  return EXPORT_TYPES[format].reads === "pictures";
}

/**
 * The revision of the writers. Raise it when a fix means that earlier exports must be renewed.
 * Since revision 1, they hold the poses that SLEAP shows, and NWB has a row for every frame.
 * Since revision 2, a pose without a track of its own gets a further one, and NWB states no false start.
 */
export const EXPORT_REVISION = 2;

/** Returns whether a job's specification asks for any export. */
export function hasExports({ export: formats }: Readonly<Record<string, unknown>>): boolean {
  return Array.isArray(formats) && formats.length > 0;
}

/** Returns whether a job's specification asks for an export that reads this from the video. */
export function exportsRead(
  part: "times" | "pictures",
  { export: formats }: Readonly<Record<string, unknown>>,
): boolean {
  return Array.isArray(formats) &&
    EXPORT_FORMATS.some((format) =>
      EXPORT_TYPES[format].reads === part && formats.includes(format)
    );
}

/** Returns whether a job's specification asks for a video with skeletons. */
export function rendersVideo(spec: Readonly<Record<string, unknown>>): boolean {
  return exportsRead("pictures", spec);
}

/** Begins the warning about an export whose process did not finish. */
export function exportLoss(format: ExportFormat): string {
  return `The ${format} export is missing`;
}

/** Returns whether a job's specification exports and measures its input as it is, without a GPU. */
export function isExportOnly(spec: Readonly<Record<string, unknown>>): boolean {
  return spec["export_only"] === true;
}

/** Returns the format of an exported file. */
export function exportFormatOf(path: string): ExportFormat | undefined {
  return EXPORT_FORMATS.find((format) => path.endsWith(`.${format}`));
}
