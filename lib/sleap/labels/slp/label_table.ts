/**
 * Reads and changes the numeric columns of a table in an `.slp` file in slices, so that memory use is
 * constant. It supports all three table layouts, and supplies the columns that format 3 leaves out.
 */

import { Dataset, type File, Group, Module } from "h5wasm/node";
import { IMPLIED_COLUMNS, type ImpliedValue } from "../core/pose_columns.ts";
import { damaged } from "./hdf5_number.ts";
import { stringAttribute } from "./label_texts.ts";
import { LabelsRefused } from "./refusal.ts";

/** Maximum rows. Higher: untrusted labels take longer to read; lower: very large projects fail. */
export const TABLE_ROWS_MAX = 50_000_000;
/**
 * Maximum row size. SLEAP's rows have about 100 bytes. Higher: untrusted labels use more memory.
 */
const ROW_BYTES_MAX = 1_024;
/** Rows per read. Higher: more memory; lower: more reads. */
const SLICE_ROWS = 65_536;
/**
 * Rows per read if the chunks are larger. Higher: more memory; lower: chunks are read repeatedly.
 */
const SLICE_ROWS_MAX = 1024 ** 2;
/** Maximum size of a chunk, which HDF5 reads whole. Higher: untrusted labels use more memory. */
const CHUNK_BYTES_MAX = 64 * 1024 ** 2;

const INTEGER = 0;
const FLOAT = 1;
/** h5py writes booleans as an enumeration of one byte. */
const ENUM = 8;

/** The location and type of a numeric column. */
interface Column {
  readonly dataset: Dataset;
  readonly type: number;
  readonly signed: boolean;
  readonly littleEndian: boolean;
  /** In bytes: the size of a value, its offset in the row, and the size of a row. */
  readonly size: number;
  readonly offset: number;
  readonly rowBytes: number;
}

export class LabelTable {
  readonly rows: number;
  /** Whether it has one dataset per column. sleap-io then applies the rules of format 3 to it. */
  readonly isColumnar: boolean;
  readonly #name: string;
  readonly #stored: Group | Dataset;
  readonly #columns: ReadonlyMap<string, Column>;

  private constructor(
    name: string,
    stored: Group | Dataset,
    { rows, columns }: { readonly rows: number; readonly columns: ReadonlyMap<string, Column> },
  ) {
    this.#name = name;
    this.#stored = stored;
    this.isColumnar = stored instanceof Group;
    this.rows = rows;
    this.#columns = columns;
  }

  /**
   * Opens the table `name`, or returns `undefined` if the file has none.
   *
   * SLEAP and sleap-io write a compound dataset, or a group with one dataset per column. SLEAP's
   * web app writes a plain matrix, with the column names in an attribute.
   *
   * @param rowsMax A higher limit for naturally long tables, such as the predicted points.
   * @throws {LabelsRefused} If the table is too large, or its columns differ in length.
   */
  static open(file: File, name: string, rowsMax = TABLE_ROWS_MAX): LabelTable | undefined {
    const table = file.keys().includes(name) ? file.get(name) : null;
    const columns = new Map<string, Column>();
    if (table instanceof Group) {
      for (const key of table.keys()) {
        const dataset = file.get(`${name}/${key}`);
        if (dataset instanceof Dataset) columns.set(key, columnOf(dataset, dataset.metadata));
      }
    } else if (table instanceof Dataset) {
      const { compound_type: compound, size } = table.metadata;
      for (const member of compound?.members ?? []) {
        columns.set(member.name, columnOf(table, member, member.offset, size));
      }
      const names = compound === undefined ? columnNames(table) : [];
      names.forEach((key, index) =>
        columns.set(key, columnOf(table, table.metadata, index * size, names.length * size))
      );
    } else return undefined;
    const datasets = [...columns.values()].map(({ dataset }) => dataset);
    const lengths = datasets.map(({ shape }) => shape?.[0] ?? 0);
    const rows = datasets.length === 0 ? 0 : Math.min(...lengths);
    // The groups of masks and regions also hold their shapes, in a longer buffer.
    if (IMPLIED_COLUMNS.has(name) && lengths.some((length) => length !== rows)) {
      throw damaged(`the columns of its ${name} differ in length`);
    }
    const chunkBytes = Math.max(0, ...datasets.map(chunkBytesOf));
    if (rows <= rowsMax && chunkBytes <= CHUNK_BYTES_MAX) {
      return new LabelTable(name, table, { rows, columns });
    }
    throw new LabelsRefused(
      `The labels' ${name} table is too large: ${rows} rows (maximum ${rowsMax}) in chunks ` +
        `of ${chunkBytes} bytes (maximum ${CHUNK_BYTES_MAX}); save the labels again in SLEAP`,
    );
  }

  /** Returns whether the file stores the column. An implied one can be read although it does not. */
  has(column: string): boolean {
    return this.#columns.has(column);
  }

  /** Returns whether the stored column can hold a negative number. */
  isSigned(name: string): boolean {
    const column = this.#columns.get(name);
    return column !== undefined && (column.type === FLOAT || column.signed);
  }

  /** Returns a string attribute of the table. */
  attribute(name: string): string | undefined {
    return stringAttribute(this.#stored, name);
  }

  /** Rounds a read's `rows` to whole chunks, because each read decompresses a chunk again. */
  alignedRows(rows: number): number {
    const chunks = this.#columns.values().map(({ dataset }) => dataset.metadata.chunks?.[0] ?? 1);
    const chunkRows = Math.max(1, ...chunks);
    return Math.min(SLICE_ROWS_MAX, chunkRows * Math.max(1, Math.floor(rows / chunkRows)));
  }

  /**
   * Yields the columns `names` in slices. The arrays of one slice have the same length.
   *
   * @throws {LabelsRefused} If a column is missing or not numeric.
   */
  slices(...names: string[]): Generator<readonly Float64Array[]> {
    return this.slicesBetween([0, this.rows], ...names);
  }

  /** Like {@linkcode slices}, for the rows from `start` up to `end` that exist. */
  *slicesBetween(
    [start, end]: readonly [start: number, end: number],
    ...names: string[]
  ): Generator<readonly Float64Array[]> {
    const columns = names.map((name) => this.#source(name));
    const step = this.alignedRows(SLICE_ROWS);
    const stop = Math.min(end, this.rows);
    for (let from = Math.max(0, start); from < stop; from += step) {
      yield readColumns(columns, [from, Math.min(from + step, stop)], []);
    }
  }

  /** Reads rows that exist. The result overwrites those arrays of `spare` that have its length. */
  read(
    rows: readonly [start: number, end: number],
    names: readonly string[],
    spare: readonly Float64Array[],
  ): Float64Array[] {
    return readColumns(names.map((name) => this.#source(name)), rows, spare);
  }

  /**
   * Changes the column `name`. The file must be open for writing.
   *
   * @param valueOf Gets a row's values of `inputs`, and returns `undefined` to leave the row as it is.
   */
  rewrite(
    name: string,
    inputs: readonly string[],
    valueOf: (values: readonly number[], row: number) => number | undefined,
  ): void {
    if (this.rows === 0) return;
    const column = this.#numbers(name);
    let from = 0;
    for (const slice of this.slices(...inputs)) {
      const values = Array.from(
        slice[0] ?? [],
        (_, at) => valueOf(slice.map((input) => input[at] ?? 0), from + at),
      );
      const range = [from, from += values.length] as const;
      if (values.every((value) => value === undefined)) continue;
      withRows(column.dataset, range, column.rowBytes, (bytes, save) => {
        for (const [at, value] of values.entries()) {
          if (value !== undefined) writeNumber(bytes, column, at, value);
        }
        save();
      });
    }
  }

  #source(name: string): Column | ImpliedValue {
    const isImplied = this.isColumnar && !this.has(name);
    const implied = isImplied ? IMPLIED_COLUMNS.get(this.#name)?.[name] : undefined;
    return implied ?? this.#numbers(name);
  }

  #numbers(name: string): Column {
    const column = this.#columns.get(name);
    const isNumber = column?.type === INTEGER && [1, 2, 4, 8].includes(column.size) ||
      column?.type === ENUM && column.size === 1 ||
      column?.type === FLOAT && [2, 4, 8].includes(column.size);
    if (column !== undefined && isNumber && hasSuchRows(column)) return column;
    throw new LabelsRefused(
      `The labels' ${this.#name} table has no numeric column ${name}; save the labels again ` +
        "in SLEAP",
    );
  }
}

/** Returns whether the file has a table or list `name` that is not empty, in any layout. */
export function hasRows(file: File, name: string): boolean {
  const table = file.keys().includes(name) ? file.get(name) : null;
  const members = table instanceof Group
    ? table.keys().map((key) => file.get(`${name}/${key}`))
    : [table];
  return members.some((column) => column instanceof Dataset && (column.shape?.[0] ?? 0) > 0);
}

/** Yields the values of the columns `names` in each row. A missing table has no rows. */
export function* rowsOf(
  table: LabelTable | undefined,
  names: readonly string[],
): Generator<number[]> {
  if (table === undefined || table.rows === 0) return;
  for (const columns of table.slices(...names)) {
    for (let row = 0; row < (columns[0]?.length ?? 0); row++) {
      yield columns.map((column) => column[row] ?? 0);
    }
  }
}

function columnOf(
  dataset: Dataset,
  { type, size, signed, littleEndian }: Omit<Column, "dataset" | "offset" | "rowBytes">,
  offset = 0,
  rowBytes = size,
): Column {
  return { dataset, type, size, signed, littleEndian, offset, rowBytes };
}

/** Returns the column names that SLEAP's web app stores, if their count matches the table. */
function columnNames(table: Dataset): string[] {
  const names = JSON.parse(stringAttribute(table, "field_names") ?? "[]");
  return Array.isArray(names) && names.length === table.shape?.[1] ? names.map(String) : [];
}

/** Whether the file's rows have the expected size. Longer ones would overflow the read buffer. */
function hasSuchRows({ dataset: { shape, metadata }, rowBytes }: Column): boolean {
  const [, ...widths] = shape ?? [];
  const bytes = widths.reduce((product, width) => product * width, metadata.size);
  return widths.length <= 1 && bytes === rowBytes && bytes <= ROW_BYTES_MAX;
}

function chunkBytesOf({ metadata: { chunks, size } }: Dataset): number {
  return (chunks ?? []).reduce((product, count) => product * count, size);
}

/**
 * Calls `take` with the rows' raw bytes, since the library would create an object for each field.
 * The view is into the library's memory and is freed afterwards; copies would pile up until
 * collected. `save` writes the bytes back.
 */
function withRows(
  dataset: Dataset,
  [from, to]: readonly [from: number, to: number],
  rowBytes: number,
  take: (bytes: DataView, save: () => void) => void,
): void {
  const bytes = (to - from) * rowBytes;
  const width = dataset.shape?.[1];
  const [count, offset, strides] = [[to - from, width], [from, 0], [1, 1]].map((range) =>
    range.slice(0, width === undefined ? 1 : 2).map((part) => BigInt(part ?? 0))
  );
  const place = Module._malloc(bytes);
  if (place === 0) {
    throw new LabelsRefused(`Not enough memory to read the labels (${bytes} bytes needed)`);
  }
  try {
    const rows = [count ?? null, offset ?? null, strides ?? null, BigInt(place)] as const;
    Module.get_dataset_data(dataset.file_id, dataset.path, ...rows);
    take(
      new DataView(Module.HEAPU8.buffer, place, bytes),
      () => Module.set_dataset_data(dataset.file_id, dataset.path, ...rows),
    );
  } finally {
    Module._free(place);
  }
}

/** Reads each dataset once, however many of the columns it has. */
function readColumns(
  columns: readonly (Column | ImpliedValue)[],
  [from, to]: readonly [from: number, to: number],
  spare: readonly Float64Array[],
): Float64Array[] {
  const targets = columns.map((column, at) => {
    const old = spare[at];
    return { column, numbers: old?.length === to - from ? old : new Float64Array(to - from) };
  });
  const rowSizes = new Map<Dataset, number>();
  for (const { column, numbers } of targets) {
    if (typeof column === "object") rowSizes.set(column.dataset, column.rowBytes);
    else if (column !== "row") numbers.fill(column);
    else for (let at = 0; at < numbers.length; at++) numbers[at] = from + at;
  }
  for (const [dataset, rowBytes] of rowSizes) {
    withRows(dataset, [from, to], rowBytes, (bytes) => {
      for (const { column, numbers } of targets) {
        const isHere = typeof column === "object" && column.dataset === dataset;
        if (isHere) copyNumbers(bytes, column, numbers);
      }
    });
  }
  return targets.map(({ numbers }) => numbers);
}

function copyNumbers(bytes: DataView, column: Column, numbers: Float64Array): void {
  const { rowBytes, offset, type, size, littleEndian } = column;
  const rows = numbers.length;
  if (type === FLOAT && size === 8 && rowBytes === 8 && littleEndian) {
    // A column of format 3 needs no conversion. WebAssembly's memory is little-endian and aligned.
    numbers.set(new Float64Array(bytes.buffer, bytes.byteOffset, rows));
    return;
  }
  // Most numbers are coordinates, and a call would allocate each of them.
  if (type === FLOAT && size > 2) {
    for (let row = 0; row < rows; row++) {
      const at = row * rowBytes + offset;
      numbers[row] = size === 4
        ? bytes.getFloat32(at, littleEndian)
        : bytes.getFloat64(at, littleEndian);
    }
    return;
  }
  const read = numberReader(bytes, column);
  for (let row = 0; row < rows; row++) numbers[row] = read(row * rowBytes + offset);
}

function writeNumber(bytes: DataView, column: Column, row: number, value: number): void {
  const { type, size, littleEndian: isLittle } = column;
  const at = row * column.rowBytes + column.offset;
  if (type === FLOAT && size === 2) bytes.setFloat16(at, value, isLittle);
  else if (type === FLOAT) bytes[size === 4 ? "setFloat32" : "setFloat64"](at, value, isLittle);
  else if (size === 8) bytes.setBigInt64(at, BigInt(value), isLittle);
  else bytes[size === 4 ? "setInt32" : size === 2 ? "setInt16" : "setInt8"](at, value, isLittle);
}

/** For integers, and floats of half precision. */
function numberReader(
  bytes: DataView,
  { type, size, signed, littleEndian: isLittle }: Column,
): (at: number) => number {
  if (type === FLOAT) return (at) => bytes.getFloat16(at, isLittle);
  if (size === 1) return signed ? (at) => bytes.getInt8(at) : (at) => bytes.getUint8(at);
  if (size === 2) {
    return signed ? (at) => bytes.getInt16(at, isLittle) : (at) => bytes.getUint16(at, isLittle);
  }
  if (size === 4) {
    return signed ? (at) => bytes.getInt32(at, isLittle) : (at) => bytes.getUint32(at, isLittle);
  }
  // A BigInt would be allocated for each number.
  const high = isLittle ? 4 : 0;
  const low = 4 - high;
  return signed
    ? (at) => bytes.getInt32(at + high, isLittle) * 2 ** 32 + bytes.getUint32(at + low, isLittle)
    : (at) => bytes.getUint32(at + high, isLittle) * 2 ** 32 + bytes.getUint32(at + low, isLittle);
}
