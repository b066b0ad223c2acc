/** Puts the pictures of a folder in the order of their numbers, if they are the frames of one video. */

/** A time of day, as in `2026-03-01_09-59-59.250`. Without a date, hour 00 may come first or last. */
const CLOCK =
  /(?<!\d)(?:\d{4}\D?\d\d\D?\d\d\D{1,4}\d\d\D?\d\d\D?\d\d|(?!00)\d\d[-.:]\d\d[-.:]\d\d)(?:[-_.,](?:\d{3}){1,2})?(?!\d)/g;
/** Seconds since 1970, with decimals. */
const UNIX_TIME = /(?<!\d)(\d{10})\.(\d{1,9})(?!\d)/g;
const NATURALLY = new Intl.Collator("en", { numeric: true });

export type PictureOrder =
  | { readonly type: "ordered"; readonly names: readonly string[] }
  /** `examples` has the first name of each series. */
  | { readonly type: "mixed"; readonly examples: readonly string[] };

interface Picture {
  readonly name: string;
  /** The name without its numbers, in lower case. */
  readonly pattern: string;
  readonly numbers: readonly bigint[];
}

/**
 * The names of a series differ only in numbers, and none of those ever falls. One that does, as in
 * `cam1_9.png` and `cam2_0.png`, starts another series. Pictures whose names all differ in more than
 * numbers are stills, which any order suits.
 *
 * @example
 * ```ts
 * import { deepEqual } from "node:assert/strict";
 * deepEqual(orderPictures(["a10.png", "A9.PNG"]), { type: "ordered", names: ["A9.PNG", "a10.png"] });
 * ```
 */
export function orderPictures(names: readonly string[]): PictureOrder {
  const plain = findSeries(names.map((name) => parsePicture(name, name)));
  if (plain.length === 1) return { type: "ordered", names: plain.flat() };
  const timed = findSeries(names.map((name) => parsePicture(name, withWholeTimes(name))));
  if (timed.length === 1) return { type: "ordered", names: timed.flat() };
  const examples = timed.flatMap((series) => series.slice(0, 1)).toSorted(NATURALLY.compare);
  const patterns = new Set(names.map((name) => parsePicture(name, name).pattern));
  if (patterns.size < names.length) return { type: "mixed", examples };
  return { type: "ordered", names: names.toSorted(NATURALLY.compare) };
}

/** Makes one number of each time, whose seconds would otherwise fall at every minute. */
function withWholeTimes(name: string): string {
  return name.replace(CLOCK, (time) => time.replace(/\D/g, ""))
    .replace(
      UNIX_TIME,
      (_, seconds: string, decimals: string) => seconds + decimals.padEnd(9, "0"),
    );
}

function parsePicture(name: string, text: string): Picture {
  return {
    name,
    pattern: text.normalize().toLowerCase().replace(/\d+/g, "0"),
    numbers: (text.match(/\d+/g) ?? []).map(BigInt),
  };
}

/** Returns the names of each series, in order. */
function findSeries(pictures: readonly Picture[]): string[][] {
  return [...Map.groupBy(pictures, ({ pattern }) => pattern).values()].flatMap((alike) => {
    const found: Picture[][] = [];
    for (const picture of alike.toSorted(compareNumbers)) {
      const series = found.findLast((earlier) => continues(earlier, picture));
      if (series === undefined) found.push([picture]);
      else series.push(picture);
    }
    return found.map((series) => series.map(({ name }) => name));
  });
}

function compareNumbers(one: Picture, other: Picture): number {
  const at = one.numbers.findIndex((number, at) => number !== other.numbers[at]);
  return Number((one.numbers[at] ?? 0n) - (other.numbers[at] ?? 0n));
}

/** `1.png` and `01.png` claim the same place, so one does not follow the other. */
function continues(series: readonly Picture[], { numbers }: Picture): boolean {
  const steps = series.at(-1)?.numbers.map((last, at) => (numbers[at] ?? 0n) - last) ?? [];
  return steps.every((step) => step >= 0n) && steps.some((step) => step > 0n);
}
