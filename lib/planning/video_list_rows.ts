/**
 * Tells the videos in a table from the titles, notes, headers and totals around them. A skipped video
 * would be missing from a study, so a row that could be either is doubtful.
 */

import { unquote } from "../base/text.ts";
import { videoExtensions } from "../base/video_type.ts";

const MEDIA_PATH = new RegExp(`\\.(${videoExtensions("scanned", "tiff", "hdf5")}|slp|zip)$`, "i");
const COMMON = videoExtensions("common");
/** A mistyped extension, a video's name followed by a remark, or a folder. */
const PATH_LIKE = new RegExp(
  String.raw`\S\.[a-z]\w{0,3}$|\S\.(${COMMON})\b|^(?![\d/]+(\s|$))\S*[\\/]|[\\/]$`,
  "i",
);
/** A video's extension, even if it is mistyped or followed by a remark. */
const VIDEO_LIKE = /\S\.(av|m[4jkopt]|sl|we?b?m)\w{0,2}(\s|$)/i;
const HEADER =
  /^((vid[eé]o|file|path|name|recording|movie|clip|input|folder|full|text|string|unit)s?[ _./-]?)+$/i;
const TOTAL =
  /^((grand |sub)?totals?|sum|summe|gesamt|count|mean|average)([\s:=(].*)?$|^n ?[=:] ?\d+$|^\d+ (videos?|files?|rows?|recordings?)\b/i;
/** A unit in brackets, a labelled note, a footnote, a sentence, or mere punctuation. */
const REMARK = /^[(\[].*[)\]]$|:(\s|$)|^\*|\s.*[.!]$|^[^\p{L}\p{N}]+$/u;
const NUMBER = /^[-+]?\d[\d.,:/ -]*%?$/;
/** A formula's error in any language, such as `#N/A`, `#BEZUG!` or `#¿NOMBRE?`. */
const FORMULA_ERROR = /^#[¡¿]?\p{Lu}[\p{Lu}/_]*0?[!?]?$/u;
/** A cell with this many words is a note, unless the videos have such names too. */
const NOTE_WORDS_MIN = 4;

type Row = readonly string[];

/** The rows of a list, by their cells in the column of videos. */
interface SortedRows {
  readonly paths: string[];
  /** The first text of each row that is left out. A lone header is not worth mentioning. */
  readonly skipped: string[];
  /** The first cell that is no path, but could be meant as one. */
  readonly doubtful: string | undefined;
}

/** Returns whether a cell has the extension of a video or of labels. */
export function isMediaPath(cell: string): boolean {
  return MEDIA_PATH.test(unquote(cell));
}

/** What a row that starts with `#` and names no file stands for. An `unclear` one must be mentioned. */
type HashRow = "comment" | "unclear" | "missing_video";

/**
 * Returns a classifier for such rows in a list of these `paths`. A spreadsheet's error looks like a
 * comment, and so does every row if the videos are named like `#12_maze.mp4`.
 */
export function hashRowsAmong(
  paths: readonly string[],
  exists: (cell: string) => boolean,
): (cell: string) => HashRow {
  const hasHashNames = paths.some((path) =>
    /^#|[\\/]#[^\\/]*$/.test(unquote(path)) && exists(path)
  );
  return (cell) => {
    if (!hasHashNames) return FORMULA_ERROR.test(cell) ? "unclear" : "comment";
    const isVideo = /^#[^\s#]/.test(cell) && isMediaPath(cell) && !exists(cell.slice(1));
    return isVideo ? "missing_video" : "unclear";
  };
}

/** @param exists Returns whether a cell names a file or folder. */
export function sortListRows(
  rows: readonly Row[],
  column: number,
  exists: (cell: string) => boolean,
): SortedRows {
  const cells = rows.map((row) => row[column] ?? "");
  const firstMedia = cells.findIndex(isMediaPath);
  const header = cells.findIndex((cell) => HEADER.test(cell));
  // A header such as "videos" may also be the name of a folder.
  const isPath = cells.map((cell, at) =>
    isMediaPath(cell) ||
    !(at < firstMedia && (at === 0 || at === header)) && cell !== "" && exists(cell)
  );
  const first = isPath.indexOf(true);
  const last = isPath.lastIndexOf(true);
  const paths = cells.filter((_, at) => isPath[at]);
  const data = rows.filter((_, at) => isPath[at]);
  const shapes = new Set(paths.map(shapeOf));
  const extensions = [...new Set(paths.flatMap((path) => MEDIA_PATH.exec(path)?.[0] ?? []))];
  const wordsMax = [...shapes].reduce((most, shape) => Math.max(most, wordsIn(shape)), 0);
  const values = new Set(data.flatMap((row) => valuesOf(row, column)));
  const resemblesVideo = (cell: string) =>
    !HEADER.test(cell) && PATH_LIKE.test(cell) || shapes.has(shapeOf(cell)) && /\d/.test(cell) ||
    extensions.some((extension) => exists(cell + extension));
  // The first row is usually a header, which may look like a path: `video.file`, `Date/Video`.
  const isVideoOnTop = (cell: string) =>
    VIDEO_LIKE.test(cell) || /[\\/]$/.test(cell) ||
    /\d/.test(cell) && shapes.has(shapeOf(cell.replace(/\.\w*$/, ""))) ||
    !HEADER.test(cell) && extensions.some((extension) => exists(cell + extension));
  const isSkipped = (row: Row, cell: string, at: number): boolean => {
    if (cell === "") return true;
    if (at === 0) return header >= 0 && header < first || !isVideoOnTop(cell);
    if (first < 0 || first < at && at < last || resemblesVideo(cell)) return false;
    if (at < first && at <= header) return true;
    if (at > last && (TOTAL.test(cell) || NUMBER.test(cell) && isCount(row, cell, paths.length))) {
      return true;
    }
    const beside = valuesOf(row, column);
    if (beside.some((value) => values.has(value))) return false;
    if (REMARK.test(cell) || wordsIn(cell) >= Math.max(NOTE_WORDS_MIN, wordsMax + 2)) return true;
    if (at > last) return false;
    // Words above a column of numbers are a header in any language.
    const isHeaderRow = (one: Row) =>
      HEADER.test(one[column] ?? "") ||
      one.some((text, index) => text !== "" && !NUMBER.test(text) && values.has(`${index} 0`));
    return rows.slice(at, first).some(isHeaderRow);
  };
  const others = rows.map((row, at) => ({ row, at, cell: cells[at] ?? "" }))
    .filter(({ at, cell }) => !isPath[at] && !cell.startsWith("#"));
  const above = others.filter(({ at }) => at < first);
  const [usual] = above.filter(({ at, cell }) =>
    (at === header || above.length === 1) && !resemblesVideo(cell)
  );
  const hashRow = hashRowsAmong(paths, exists);
  const unclear = rows.filter(({ [column]: cell = "" }, at) =>
    !isPath[at] && cell.startsWith("#") && hashRow(cell) !== "comment"
  );
  return {
    paths,
    skipped: [...unclear, ...others.filter((one) => one !== usual).map(({ row }) => row)]
      .flatMap((row) => row.find((cell) => cell !== "") ?? []),
    doubtful: others.find(({ row, cell, at }) => !isSkipped(row, cell, at))?.cell,
  };
}

function isCount(row: Row, cell: string, videos: number): boolean {
  return Number(cell) === videos || row.some((text) => TOTAL.test(text));
}

/** `day1/Trial_07.mp4` and `trial_8` have the same shape. */
function shapeOf(cell: string): string {
  return unquote(cell).replace(/^.*[\\/](?=.)/, "").replace(MEDIA_PATH, "").replace(/\d+/g, "0")
    .toLowerCase();
}

/** Returns the other cells with their columns. All numbers count as equal. */
function valuesOf(row: Row, column: number): string[] {
  return row.flatMap((cell, at) =>
    at === column || !/[\p{L}\p{N}]/u.test(cell)
      ? []
      : `${at} ${NUMBER.test(cell) ? 0 : cell.replace(/\d+/g, "0")}`
  );
}

function wordsIn(text: string): number {
  return text.split(/\s+/).length;
}
