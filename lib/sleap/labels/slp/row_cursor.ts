/** Reads the rows of a table in any order, with constant memory. Nearby rows are the fastest. */

import type { File } from "h5wasm/node";
import { LabelTable } from "./label_table.ts";
import { LabelsRefused } from "./refusal.ts";

/** Rows per read, while they are wanted in order. Higher: more memory; lower: more reads. */
const PAGE_ROWS = 4_096;
/** Likewise if each column is a dataset, because the library opens each of them again for a read. */
const COLUMNAR_PAGE_ROWS = 16_384;
/** Rows per read after a jump. Higher: frames that are stored out of order take longer. */
const JUMP_ROWS = 128;
/** Higher: more memory; lower: a file that was merged from more parts is read repeatedly. */
const PAGES_MAX = 4;
const NO_VALUES = new Float64Array();

interface Page {
  readonly start: number;
  readonly end: number;
  readonly columns: readonly Float64Array[];
}

export class RowCursor {
  readonly #table: LabelTable | undefined;
  readonly #columns: readonly string[];
  #page: Page = { start: 0, end: 0, columns: [] };
  /** The most recently used come first. */
  #pages: Page[] = [];
  #offset = 0;

  constructor(file: File, name: string, columns: readonly string[]) {
    this.#table = LabelTable.open(file, name, Infinity);
    this.#columns = columns;
  }

  /** @throws {LabelsRefused} If the table lacks the row or a column. */
  seek(row: number): void {
    if (!holds(this.#page, row)) this.#turnTo(row);
    this.#offset = row - this.#page.start;
  }

  /** Returns the current row's value in the column at this position of the constructor's list. */
  value(column: number): number {
    // With optional chaining, V8 would allocate each number.
    const values = this.#page.columns[column] ?? NO_VALUES;
    return values[this.#offset] ?? NaN;
  }

  #turnTo(row: number): void {
    const page = this.#pages.find((page) => holds(page, row)) ?? this.#read(row);
    this.#pages = [page, ...this.#pages.filter((other) => other !== page)];
    this.#page = page;
  }

  #read(row: number): Page {
    const table = this.#table;
    if (table === undefined || !(row >= 0 && row < table.rows)) {
      throw new LabelsRefused(
        "The labels refer to a pose that they lack. Save them again in SLEAP.",
      );
    }
    const jumpRows = table.alignedRows(JUMP_ROWS);
    const start = row - row % jumpRows;
    const isNext = this.#pages.some(({ end }) => end === start);
    const pageRows = table.isColumnar ? COLUMNAR_PAGE_ROWS : PAGE_ROWS;
    const rows = isNext ? table.alignedRows(pageRows) : jumpRows;
    const end = Math.min(start + rows, table.rows);
    // Old pages would wait for a full garbage collection, so the new one takes over their arrays.
    const evicted = this.#pages.length === PAGES_MAX ? this.#pages.pop() : undefined;
    return { start, end, columns: table.read([start, end], this.#columns, evicted?.columns ?? []) };
  }
}

function holds({ start, end }: Page, row: number): boolean {
  return row >= start && row < end;
}
