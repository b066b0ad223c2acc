/** Parses a trainer's `training_log.csv` incrementally, from text that the caller reads. */

/** One row of the log. Missing and non-finite numbers are null. */
export interface EpochRow {
  /** Counted from 0, as the trainer writes it. */
  readonly epoch: number;
  /**
   * Null in sleap-nn's first row. In recent versions, later rows have the previous epoch's loss.
   */
  readonly trainLoss: number | null;
  readonly valLoss: number | null;
  readonly learningRate: number | null;
  /** Whether a loss is `nan` or `inf`. */
  readonly isDiverged: boolean;
  /** Whether the row completes an epoch. Older versions first log a validation before training. */
  readonly isOver: boolean;
  /** The other numeric columns, by name. */
  readonly metrics: Readonly<Record<string, number>>;
}

export type LogEntry =
  | { readonly kind: "row"; readonly row: EpochRow }
  | { readonly kind: "unreadable"; readonly reason: string };

/** Maximum line length. Higher: a trainer can use more of our memory; lower: many metrics fail. */
export const LOG_LINE_LENGTH_MAX = 64 * 1024;

/**
 * The loss columns. Recent versions of sleap-nn (seen with 0.3.5) use a slash, and write each row
 * after validation, before the epoch's training loss is aggregated.
 */
const TRAIN_LOSS = { older: "train_loss", recent: "train/loss" } as const;
const VAL_LOSS = { older: "val_loss", recent: "val/loss" } as const;
const NAMED_COLUMNS: readonly string[] = ["epoch", "learning_rate"]
  .concat(Object.values(TRAIN_LOSS), Object.values(VAL_LOSS));

/** Parses the log in chunks, regardless of their boundaries. */
export class TrainingLogParser {
  #columns: readonly string[] | undefined;
  #rest = "";
  #isSkipping = false;

  /** Returns the entries for the lines that `text` completes. */
  push(text: string): LogEntry[] {
    const lines = (this.#rest + text).split("\n");
    this.#rest = lines.pop() ?? "";
    const entries = lines.flatMap((line) => this.#line(line));
    if (this.#rest.length > LOG_LINE_LENGTH_MAX) {
      this.#rest = "";
      if (!this.#isSkipping) entries.push(tooLong());
      this.#isSkipping = true;
    }
    return entries;
  }

  /** Returns the entry for a last line that has no newline. */
  end(): LogEntry[] {
    const line = this.#rest;
    this.#rest = "";
    return this.#line(line);
  }

  #line(raw: string): LogEntry[] {
    if (this.#isSkipping) {
      this.#isSkipping = false;
      return [];
    }
    const line = raw.replace(/\r$/, "");
    if (line.length > LOG_LINE_LENGTH_MAX) return [tooLong()];
    if (line.trim() === "") return [];
    const cells = cellsOf(line);
    // A trainer that resumes writes its header again, perhaps with other metrics.
    if (cells[0] === "epoch") {
      this.#columns = cells;
      return [];
    }
    return [entryOf(cells, this.#columns)];
  }
}

function entryOf(cells: readonly string[], columns: readonly string[] | undefined): LogEntry {
  if (columns === undefined) return unreadable("The header does not start with `epoch`", cells);
  if (cells.length !== columns.length) {
    return unreadable(`The row has ${cells.length} columns instead of ${columns.length}`, cells);
  }
  const byName = new Map(columns.map((column, index) => [column, cells[index] ?? ""]));
  const epoch = numberOf(byName.get("epoch"));
  if (epoch === null || !Number.isSafeInteger(epoch) || epoch < 0) {
    return unreadable("The epoch is not a whole number of 0 or more", cells);
  }
  const metrics = columns.flatMap((column): [string, number][] => {
    const value = NAMED_COLUMNS.includes(column) ? null : numberOf(byName.get(column));
    return value === null ? [] : [[column, value]];
  });
  const isRecent = byName.has(VAL_LOSS.recent);
  const style = isRecent ? "recent" : "older";
  const trainCell = byName.get(TRAIN_LOSS[style]);
  const valCell = byName.get(VAL_LOSS[style]);
  const trainLoss = numberOf(trainCell);
  const isDiverged = [trainCell, valCell].some(isNonFinite);
  return {
    kind: "row",
    row: {
      epoch,
      trainLoss,
      valLoss: numberOf(valCell),
      learningRate: numberOf(byName.get("learning_rate")),
      isDiverged,
      isOver: isRecent || isDiverged || trainLoss !== null,
      metrics: Object.fromEntries(metrics),
    },
  };
}

function numberOf(cell: string | undefined): number | null {
  if (cell === undefined || cell.trim() === "") return null;
  const value = Number(cell);
  return Number.isFinite(value) ? value : null;
}

function isNonFinite(cell: string | undefined): boolean {
  return /^\s*[-+]?(nan|inf|infinity)\s*$/i.test(cell ?? "");
}

/** Splits a CSV line. A quoted cell may contain commas and doubled quotes (RFC 4180). */
function cellsOf(line: string): string[] {
  if (!line.includes('"')) return line.split(",").map((cell) => cell.trim());
  const cells = line.matchAll(/(?:^|,)(?:"((?:[^"]|"")*)"|([^,]*))/g);
  return [...cells].map(([, quoted, plain]) =>
    quoted?.replaceAll('""', '"') ?? plain?.trim() ?? ""
  );
}

function tooLong(): LogEntry {
  return {
    kind: "unreadable",
    reason: `The line is longer than ${LOG_LINE_LENGTH_MAX} characters`,
  };
}

function unreadable(wanted: string, cells: readonly string[]): LogEntry {
  return {
    kind: "unreadable",
    reason: `${wanted}: ${JSON.stringify(cells.join(",")).slice(0, 200)}`,
  };
}
