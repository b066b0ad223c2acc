/** Formats text tables that adapt to the screen's width. */

import { cleanText, fitText, paint, widthOf } from "../../text/terminal_text.ts";

/** A column's heading, priority and cells. */
export interface Column<Row> {
  readonly head: string;
  /** On a narrow screen, columns with the highest number are dropped first. 0 is never dropped. */
  readonly droppedAt: number;
  /** The width to which its cells are shortened before any column is dropped. Default: not at all. */
  readonly widthMin?: number;
  readonly align?: "left" | "right";
  /** Returns the cell's text. The table sanitizes it. */
  cell(row: Row): string;
}

/** Spaces between columns. */
const GAP = 2;
/** Minimum width that the first column is truncated to. */
const COLUMN_WIDTH_MIN = 8;

/** Truncates a name, so that a long one cannot push out a column. A path keeps its end. */
export function fitName(name: string, columns: number): string {
  const text = cleanText(name);
  return /[/\\]/.test(text) ? fitEnd(text, columns) : fitText(text, columns);
}

function fitEnd(text: string, columns: number): string {
  const reverse = (text: string) => [...text].reverse().join("");
  return reverse(fitText(reverse(text), columns));
}

/** Keeps both ends of a name, because those of one study or lab often differ only at the end. */
function fitMiddle(text: string, columns: number): string {
  if (widthOf(text) <= columns || /[/\\]/.test(text)) return fitName(text, columns);
  const end = fitEnd(text, Math.ceil(columns / 2)).slice(1);
  return fitText(text, columns - widthOf(end)) + end;
}

/**
 * Fits the rows into `columns` by shortening names, then dropping low-priority columns, then
 * truncating the first one.
 */
export function tableLines<Row>(
  rows: readonly Row[],
  spec: readonly Column<Row>[],
  { columns, isColored }: { readonly columns: number; readonly isColored: boolean },
): string[] {
  let shown = spec.map((column) => {
    const cells = rows.map((row) => cleanText(column.cell(row)));
    const width = cells.reduce((most, cell) => Math.max(most, widthOf(cell)), widthOf(column.head));
    return { ...column, cells, fullWidth: width, width: Math.min(width, column.widthMin ?? width) };
  });
  const total = () => shown.reduce((sum, { width }) => sum + width + GAP, 0) - GAP;
  while (total() > columns) {
    const droppedAt = Math.max(...shown.map((column) => column.droppedAt));
    if (droppedAt === 0) break;
    shown = shown.filter((column) => column.droppedAt !== droppedAt);
  }
  for (const column of shown.toSorted((one, other) => one.droppedAt - other.droppedAt)) {
    if (column.width === column.fullWidth) continue;
    column.width = Math.min(column.fullWidth, column.width + Math.max(0, columns - total()));
    column.cells = column.cells.map((cell) => fitMiddle(cell, column.width));
  }
  const surplus = Math.max(0, total() - columns);
  const padded = shown.map(({ head, align, cells, width: whole }, index) => {
    const cut = index === 0 ? Math.min(whole, Math.max(COLUMN_WIDTH_MIN, whole - surplus)) : whole;
    const width = Math.max(cut, widthOf(head));
    const pad = (text: string, shownAs = text) => {
      const space = " ".repeat(width - widthOf(text));
      return align === "right" ? space + shownAs : shownAs + space;
    };
    return [
      pad(head, paint(head, "bold", isColored)),
      ...cells.map((cell) => pad(fitText(cell, cut))),
    ];
  });
  return Array.from(
    { length: rows.length + 1 },
    (_, line) => padded.map((cells) => cells[line]).join(" ".repeat(GAP)).trimEnd(),
  );
}
