/** The formats that a worker can export predictions in. */

/** The export formats, besides SLEAP's own file. */
export const EXPORT_FORMATS = ["csv", "h5", "nwb", "mp4"] as const;
/** A CSV table, SLEAP's analysis file, Neurodata Without Borders, or the video with skeletons. */
export type ExportFormat = typeof EXPORT_FORMATS[number];

/**
 * The revision of the worker's writers. Raise it when a fix means that earlier exports must be renewed.
 * Since revision 1, they hold the poses that SLEAP shows, and NWB has a row for every frame.
 */
export const EXPORT_REVISION = 1;

/** Returns whether a job's specification asks for any export. */
export function hasExports({ export: formats }: Readonly<Record<string, unknown>>): boolean {
  return Array.isArray(formats) && formats.length > 0;
}

/** Returns whether a job's specification asks for a video with skeletons. */
export function rendersVideo({ export: formats }: Readonly<Record<string, unknown>>): boolean {
  return Array.isArray(formats) && formats.includes("mp4");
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
