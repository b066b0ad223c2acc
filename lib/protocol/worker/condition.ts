/** Evaluates a query's condition on one property, by the property's declared type. */

import { type PropertyType, propertyType } from "./property.ts";
import type { Condition } from "./query.ts";
import type { Property } from "./worker.ts";

/** A version's release numbers, and the suffix after them. */
const VERSION = /^v?(\d+(?:\.\d+)*)(\.?(?:a|b|rc|dev|post).*|[-+].+)?$/i;
/** The suffixes of builds that follow their release. Any other marks a pre-release. */
const LATER_BUILD = /^(\+|[-.]?post)/i;

/** Whether the property `name`, which has `value`, meets a condition. A bare value means `$eq`. */
export function satisfies(
  name: string,
  value: Property | undefined,
  wanted: Property | Condition,
): boolean {
  const type = propertyType(name);
  const { $eq, $ne, $gte, $lte, $gt, $lt, $in } = conditionOf(wanted);
  const equals = (operand: Property) => isEqual(type, value, operand);
  if ($eq !== undefined && !equals($eq)) return false;
  if ($ne !== undefined && equals($ne)) return false;
  if ($in !== undefined && !$in.some(equals)) return false;
  const order = type === "version" ? versionOrder : plainOrder;
  if ($gte !== undefined && !(order(value, $gte) >= 0)) return false;
  if ($lte !== undefined && !(order(value, $lte) <= 0)) return false;
  if ($gt !== undefined && !(order(value, $gt) > 0)) return false;
  if ($lt !== undefined && !(order(value, $lt) < 0)) return false;
  return true;
}

/** Whether `text` can be compared as a version. */
export function isVersion(text: string): boolean {
  return VERSION.test(text);
}

function conditionOf(wanted: Property | Condition): Condition {
  const isBare = typeof wanted !== "object" || wanted === null || Array.isArray(wanted);
  return isBare ? { $eq: wanted } : wanted;
}

function isEqual(
  type: PropertyType | undefined,
  value: Property | undefined,
  operand: Property,
): boolean {
  if (JSON.stringify(value) === JSON.stringify(operand)) return true;
  if (type === "version") return versionOrder(value, operand) === 0;
  return type === "list" && Array.isArray(value) && value.some((item) => item === operand);
}

/** Returns NaN, which fails every comparison, if the two values cannot be ordered. */
function plainOrder(value: Property | undefined, bound: Property): number {
  if (typeof value === "number" && typeof bound === "number") return value - bound;
  if (typeof value !== "string" || typeof bound !== "string") return NaN;
  return value < bound ? -1 : value > bound ? 1 : 0;
}

/** Compares number by number, and a missing one is 0. Returns NaN unless both are versions. */
function versionOrder(value: Property | undefined, bound: Property): number {
  const one = parseVersion(value);
  const other = parseVersion(bound);
  if (one === undefined || other === undefined) return NaN;
  for (let at = 0; at < Math.max(one.numbers.length, other.numbers.length); at++) {
    const difference = (one.numbers[at] ?? 0) - (other.numbers[at] ?? 0);
    if (difference !== 0) return difference;
  }
  return one.stage - other.stage || one.suffix.localeCompare(other.suffix, "en", { numeric: true });
}

/** Accepts a number too, because a filter in JSON may give `12.4` as one. */
function parseVersion(value: Property | undefined) {
  if (typeof value !== "string" && typeof value !== "number") return undefined;
  const [, release, suffix = ""] = VERSION.exec(String(value)) ?? [];
  if (release === undefined) return undefined;
  const stage = suffix === "" ? 0 : LATER_BUILD.test(suffix) ? 1 : -1;
  return { numbers: release.split(".").map(Number), stage, suffix };
}
