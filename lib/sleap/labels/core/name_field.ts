/**
 * Reads the counters and times in names that differ only in their numbers.
 *
 * One name cannot tell whether `1.10` is a decimal, or `10-11-12` a time of day. So each number is
 * judged by its digits in all the names.
 */

const HOUR_S = 3_600;
const DAY_S = 24 * HOUR_S;
const COMPACT_DATE = /^(?:19|20)\d\d(?:0[1-9]|1[0-2])(?:0[1-9]|[12]\d|3[01])/;
const COMPACT_CLOCK = /^([01]\d|2[0-3])([0-5]\d)([0-5]\d)?(\d{3}|\d{6})?$/;
/** Seconds since 1970, or their thousandths, millionths or billionths. */
const UNIX_TIME = /^1\d{9}(?:\d{3}){0,3}$/;
const TIME_LABEL = /(?:^|[^a-z])(?:t|ts|time|timestamp)[-_=]?$/;
const TIME_UNIT = /^[ _]?(?:[mun]?s|sec)(?![a-z\d])/;
/** A hyphen that separates nothing may be a minus sign. */
const SIGN = /(?:^|[-_ =(])-$/;
/** The words that introduce a frame's number. */
const FRAME_LABEL =
  /(?:frame|image|img|picture|pic|photo|(?:^|[^a-z])(?:f|fr|im|t|time))[-_ =.#]*$/;
const ANY_LABEL = /\p{L}[-_ =.#]*$/u;
/** Only frames are expected in thousands, and padded for that. */
const PADDED_FOR_FRAMES = /^0\d{3,}$/;

/** How strongly the text around a number suggests that it counts frames. */
const FRAME_HINT = { otherWord: 0, time: 1, noWord: 2, frameWord: 3 } as const;

/** Numbers that order a name, the most significant first. */
type Key = readonly bigint[];

/** A counter or a time that varies among the names. */
export interface NameField {
  readonly isTime: boolean;
  /** For each name. */
  readonly keys: readonly Key[];
  /** Whether another plausible reading gives another order. */
  readonly isAmbiguous: boolean;
}

/** A field of the names, whether it varies or not. */
interface PlacedField extends NameField {
  /** The column that it begins with. */
  readonly first: Column;
}

/** The digits at one place of every name, and the text around them. */
interface Column {
  readonly before: string;
  readonly digits: readonly string[];
  readonly after: string;
}

/** A field, and the number of columns that it takes. */
interface Reading extends NameField {
  readonly width: number;
}

/** Returns the fields that vary. The names must be in lower case, and equal but for their numbers. */
export function varyingFields(names: readonly string[]): NameField[] {
  return fieldsOf(names).filter(varies);
}

/**
 * Returns whether the only number that varies may count cameras or wells, while a constant one is the
 * frame's, as in `cam1_0` and `cam2_0`. Of two numbers that look alike, the frame's usually comes last.
 */
export function mayCountSeries(names: readonly string[]): boolean {
  const fields = fieldsOf(names);
  const [counter, ...others] = fields.filter(varies);
  if (counter === undefined || counter.isTime || others.length > 0) return false;
  const hint = frameHint(counter);
  const isPadded = ({ first, isTime }: PlacedField) =>
    !isTime && first.digits.some((text) => PADDED_FOR_FRAMES.test(text));
  return fields.some((rival, at) => {
    if (rival === counter || isPadded(counter) && !isPadded(rival)) return false;
    const isTie = frameHint(rival) === hint && hint !== FRAME_HINT.otherWord;
    return isTie ? at > fields.indexOf(counter) : frameHint(rival) > hint;
  });
}

function frameHint({ isTime, first: { before, after } }: PlacedField): number {
  if (isTime) return FRAME_HINT.time;
  if (FRAME_LABEL.test(before)) return FRAME_HINT.frameWord;
  // A letter after the number makes it a quantity, such as `30fps`.
  return ANY_LABEL.test(before) || /^\p{L}/u.test(after) ? FRAME_HINT.otherWord : FRAME_HINT.noWord;
}

function varies({ keys }: NameField): boolean {
  return new Set(keys.map(String)).size > 1;
}

function fieldsOf(names: readonly string[]): PlacedField[] {
  const texts = names[0]?.split(/\d+/) ?? [];
  const rows = names.map((name) => name.match(/\d+/g) ?? []);
  const columns = texts.slice(1).map((after, at) => ({
    before: texts[at] ?? "",
    digits: rows.map((row) => row[at] ?? ""),
    after,
  }));
  const fields: PlacedField[] = [];
  for (let [first] = columns; first !== undefined; [first] = columns) {
    const whole = readDate(columns) ?? readClock(columns, "alone") ?? readNumber(first);
    const field = withFraction(whole, first, columns[whole.width]);
    // After a number, the text is a hyphen between two numbers.
    const isSigned = SIGN.test(first.before) &&
      (first.before !== "-" || columns.length === texts.length - 1);
    columns.splice(0, field.width);
    fields.push({ ...field, first, isAmbiguous: field.isAmbiguous || isSigned });
  }
  return fields;
}

/** Compares two keys of one field, for sorting. */
export function compareKeys(one: Key, other: Key): number {
  const at = one.findIndex((number, at) => number !== other[at]);
  return Math.sign(Number((one[at] ?? 0n) - (other[at] ?? 0n)));
}

function readNumber({ digits, after }: Column): Reading {
  const isTime = TIME_UNIT.test(after) ||
    digits.every((text) => UNIX_TIME.test(text) || text.length >= 12 && COMPACT_DATE.test(text));
  const keys = digits.map((text) => [BigInt(text)]);
  const parts = digits.map((text) => /^(\d\d)(\d\d)((?:20)?\d\d)$/.exec(text)?.slice(1) ?? []);
  const isAmbiguous = !isTime && mayHaveWrapped(digits) || mayEndInYear(parts, keys);
  return { isTime, keys, isAmbiguous, width: 1 };
}

/** Reads a date that starts with its year, and the time of day after it. */
function readDate(columns: readonly Column[]): Reading | undefined {
  const isCompact = columns[0]?.digits.every(({ length }) => length === 8);
  const width = isCompact ? 1 : 3;
  const parts = columns.slice(0, width);
  const dates = rowsOf(parts).map((row) => row.map((text) => text.padStart(2, "0")).join(""));
  const isDate = parts.length === width &&
    parts.slice(1).every(({ before }) => /^[-_. 年月]$/.test(before)) &&
    dates.every((date) => date.length === 8 && COMPACT_DATE.test(date));
  if (!isDate) return undefined;
  const days = dates.map((date) => [BigInt(date)]);
  const isAdjacent = /^(?:[-_. t日]{1,3}| at )$/.test(columns[width]?.before ?? "");
  const clock = isAdjacent ? readClock(columns.slice(width), dates) : undefined;
  if (clock === undefined) return { isTime: true, keys: days, isAmbiguous: false, width };
  return { ...clock, keys: joined(days, clock.keys), width: width + clock.width };
}

/** Reads a time of day. After `dates`, it may lack its seconds or its separators. */
function readClock(
  columns: readonly Column[],
  dates: readonly string[] | "alone",
): Reading | undefined {
  const isAlone = dates === "alone";
  const separator = isAlone ? /^[-.:hm]$/ : /^[-_.:hm]$/;
  for (const width of isAlone ? [3] : [3, 2, 1]) {
    const parts = columns.slice(0, width);
    const isSeparated = parts.slice(1)
      .every(({ before, digits }) => separator.test(before) && widthOf(digits) === 2);
    if (parts.length < width || !isSeparated) continue;
    const rows = rowsOf(parts);
    const texts = rows.map((row) => row.map((text) => text.padStart(2, "0")).join(""));
    if (widthOf(texts) === undefined || !texts.every((text) => COMPACT_CLOCK.test(text))) continue;
    if (width > 1 && texts[0]?.length !== 2 * width) continue;
    const clocks = texts.map((text) => COMPACT_CLOCK.exec(text)?.slice(1, 5) ?? []);
    const hours = clocks.map(([hour]) => Number(hour));
    // These are the first numbers of a counter, such as 000001.
    if (width === 1 && hours.every((hour) => hour === 0)) continue;
    const hasMeridiem = /^[\s_]?[ap]m(?![a-z])/.test(parts.at(-1)?.after ?? "");
    const seconds = clocks.map(([hour, minute, second = 0]) =>
      Number(hour) % (hasMeridiem ? 12 : 24) * HOUR_S + Number(minute) * 60 + Number(second)
    );
    const keys = seconds.map((second, at) => {
      const fraction = clocks[at]?.[3];
      return [second, ...fraction === undefined ? [] : [fraction]].map(BigInt);
    });
    const days = [...Map.groupBy(seconds, (_, at) => isAlone ? "" : dates[at]).values()];
    const mayHaveTwelveHours = !hasMeridiem && hours.every((hour) => hour >= 1 && hour <= 12);
    // Pictures that are over half a turn of the clock apart may be closer the other way round.
    const isAmbiguous = mayHaveTwelveHours && days.some((day) => spanOf(day) > DAY_S / 4) ||
      isAlone && (spanOf(seconds) > DAY_S / 2 || mayEndInYear(rows, keys));
    return { isTime: true, keys, isAmbiguous, width };
  }
  return undefined;
}

/** Joins `next` to the field before it, if it is that field's fraction and not a counter. */
function withFraction(whole: Reading, first: Column, next: Column | undefined): Reading {
  if (next === undefined) return whole;
  const { before, digits, after } = next;
  const asCounter = joined(whole.keys, digits.map((text) => [BigInt(text)]));
  const places = digits.reduce((most, { length }) => Math.max(most, length), 0);
  const keys = joined(whole.keys, digits.map((text) => [BigInt(text.padEnd(places, "0"))]));
  const field = { ...whole, isTime: true, keys, width: whole.width + 1 };
  const isPadded = widthOf(digits) !== undefined;
  if (whole.isTime && isPadded && places % 3 === 0 && /^[-_.,s]$/.test(before)) {
    const taken = new Set(asCounter.map(String));
    const counts = asCounter.some((key) =>
      taken.has(String(key.with(-1, (key.at(-1) ?? 0n) + 1n)))
    );
    return counts ? whole : field;
  }
  // Decimals of varying length do not end in zeros.
  if (!/^[.,]$/.test(before) || !isPadded && digits.some((text) => /\d0$/.test(text))) return whole;
  const values = keys.map((key) => Number(key.at(-2)) + Number(key.at(-1)) / 10 ** places);
  if (isEven(values) || !isPadded && digits.some((text) => /^0\d/.test(text))) return field;
  // Some programs write the milliseconds or nanoseconds of a Unix time without leading zeros.
  if (places < 3 && first.digits.every((text) => UNIX_TIME.test(text))) return field;
  if (!isSameOrder(keys, asCounter)) return { ...field, isAmbiguous: true };
  return whole.isTime || TIME_LABEL.test(first.before) || TIME_UNIT.test(after) ? field : whole;
}

/** Returns whether three numbers may be a date that ends in its year, and then have another order. */
function mayEndInYear(rows: readonly (readonly string[])[], keys: readonly Key[]): boolean {
  const numbers = rows.map((row) => row.map(Number));
  if (spanOf(numbers.map(([, , year = 0]) => year)) > 1) return false;
  const dayFirst = numbers.map(([day = 0, month = 0, year = 0]) => ({ year, month, day }));
  const monthFirst = numbers.map(([month = 0, day = 0, year = 0]) => ({ year, month, day }));
  return [dayFirst, monthFirst].some((dates) =>
    dates.every(({ month, day }) => month >= 1 && month <= 12 && day >= 1 && day <= 31) &&
    !isSameOrder(keys, dates.map(({ year, month, day }) => [year, month, day].map(BigInt)))
  );
}

/** Returns whether a counter may have started again, as from 9999 to 0001, or from 235959 to 000000. */
function mayHaveWrapped(digits: readonly string[]): boolean {
  const values = digits.map(Number);
  const gap = stepsOf(values).at(-1) ?? 0;
  const width = widthOf(digits) ?? 0;
  const cycles = [2 ** 16, ...width >= 3 ? [10 ** width] : [], ...width === 6 ? [240_000] : []];
  return cycles.some((cycle) =>
    values.every((value) => value < cycle) && gap > cycle / 4 && cycle - spanOf(values) < gap / 10
  );
}

/** Returns whether three or more values are about evenly spaced. */
function isEven(values: readonly number[]): boolean {
  const [least = 0, ...others] = stepsOf(values);
  return least > 0 && (others.at(-1) ?? Infinity) < 1.5 * least;
}

function isSameOrder(one: readonly Key[], other: readonly Key[]): boolean {
  const orderOf = (keys: readonly Key[]) =>
    [...keys.entries()].toSorted(([, a], [, b]) => compareKeys(a, b)).map(([at]) => at).join();
  return orderOf(one) === orderOf(other);
}

/** Returns the distances between neighbouring values, the smallest first. */
function stepsOf(values: readonly number[]): Float64Array {
  const sorted = Float64Array.from(values).sort();
  return sorted.subarray(1).map((value, at) => value - (sorted[at] ?? 0)).sort();
}

function spanOf(values: readonly number[]): number {
  return stepsOf(values).reduce((sum, step) => sum + step, 0);
}

/** Returns the length that all the texts have, if they have the same. */
function widthOf(texts: readonly string[]): number | undefined {
  const [width, ...others] = new Set(texts.map(({ length }) => length));
  return others.length === 0 ? width : undefined;
}

function rowsOf(columns: readonly Column[]): string[][] {
  return columns[0]?.digits.map((_, row) => columns.map(({ digits }) => digits[row] ?? "")) ?? [];
}

function joined(first: readonly Key[], second: readonly Key[]): Key[] {
  return first.map((key, at) => [...key, ...second[at] ?? []]);
}
