/** Puts the pictures of a folder in the order of their numbers, if they are the frames of one video. */

import { compareKeys, mayCountSeries, type NameField, varyingFields } from "./name_field.ts";

const NATURALLY = new Intl.Collator("en", { numeric: true });

export type PictureOrder =
  | { readonly type: "ordered"; readonly names: readonly string[] }
  /** The names differ in more than numbers. `examples` has the first name of each series. */
  | { readonly type: "mixed"; readonly examples: readonly string[] }
  /** Each picture may be a series of its own. `examples` has all names. */
  | { readonly type: "uncounted"; readonly examples: readonly string[] }
  /** The numbers may belong to several series, or allow several orders. */
  | { readonly type: "unclear"; readonly examples: readonly string[] };

/**
 * The names of a series differ only in one counter, in times, or in both. Pictures whose names share
 * neither their text nor their numbers are stills, which any order suits.
 *
 * @example
 * ```ts
 * import { deepEqual } from "node:assert/strict";
 * deepEqual(orderPictures(["a10.png", "A9.PNG"]), { type: "ordered", names: ["A9.PNG", "a10.png"] });
 * ```
 */
export function orderPictures(given: readonly string[]): PictureOrder {
  const names = given.toSorted(NATURALLY.compare);
  const series = [...Map.groupBy(names, (name) => folded(name).replace(/\d+/g, "0")).values()];
  if (series.length === 1) return orderSeries(names);
  const numbers = names.flatMap((name) => name.replace(/\.\w+$/, "").match(/\d+/g)?.join() ?? []);
  const areStills = series.length === names.length && new Set(numbers).size === numbers.length;
  if (areStills) return { type: "ordered", names };
  return { type: "mixed", examples: series.flatMap((alike) => alike.slice(0, 1)) };
}

function folded(name: string): string {
  return name.normalize().toLowerCase();
}

function orderSeries(names: readonly string[]): PictureOrder {
  const fields = varyingFields(names.map(folded));
  const counters = fields.filter(({ isTime }) => !isTime);
  if (counters.length > 1 || fields.some(({ isAmbiguous }) => isAmbiguous)) {
    return { type: "unclear", examples: [...names.slice(0, 1), ...names.slice(-1)] };
  }
  if (mayCountSeries(names.map(folded))) return { type: "uncounted", examples: names };
  const stepIn = ({ keys }: NameField, from: number, to: number) =>
    compareKeys(keys[to] ?? [], keys[from] ?? []);
  // Pictures may share a time, but a counter that repeats is that of a camera or a trial.
  const [leader] = [...counters, ...fields];
  const rise = (from: number, to: number) => leader === undefined ? 0 : stepIn(leader, from, to);
  const order = [...names.keys()].toSorted((one, other) => rise(other, one));
  const namesAt = (places: readonly number[]) => places.flatMap((at) => names[at] ?? []);
  for (const [place, to] of order.entries()) {
    const from = order[place - 1];
    if (from === undefined) continue;
    if (rise(from, to) === 0 || fields.some((field) => stepIn(field, from, to) < 0)) {
      return { type: "unclear", examples: namesAt([from, to]) };
    }
  }
  return { type: "ordered", names: namesAt(order) };
}
