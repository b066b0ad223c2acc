/** Parses `--property` conditions, such as `cuda_version>=12` and `gpu_model in A5000,A6000`. */

import { quote } from "../../base/text.ts";
import { isVersion } from "../../protocol/worker/condition.ts";
import { PROPERTIES, type PropertyType, propertyType } from "../../protocol/worker/property.ts";
import type { Condition, Filters } from "../../protocol/worker/query.ts";
import type { Property } from "../../protocol/worker/worker.ts";
import { UsageError } from "../../base/usage_error.ts";

const OPERATORS = {
  ">=": "$gte",
  "<=": "$lte",
  "!=": "$ne",
  ">": "$gt",
  "<": "$lt",
  "=": "$eq",
  "in": "$in",
} as const;
type Operator = keyof typeof OPERATORS;
type Scalar = Extract<Property, string | number | boolean>;

const SUGGESTIONS_MAX = 4;
const TEXT = { fits: (value: Scalar) => typeof value === "string", expected: "text" };
/** The values with which each type of property can be compared. */
const OPERANDS: Record<PropertyType, { fits(value: Scalar): boolean; expected: string }> = {
  text: TEXT,
  list: TEXT,
  version: { fits: (value) => isVersion(String(value)), expected: "a version such as 12.4" },
  number: { fits: (value) => typeof value === "number", expected: "a number without a unit" },
  boolean: { fits: (value) => typeof value === "boolean", expected: "true or false" },
};

/**
 * Parses conditions into a filter that requires all of them.
 *
 * @throws {UsageError} If a condition is malformed, or repeats an operator for the same property.
 */
export function propertyFilter(conditions: readonly string[]): Filters["properties"] {
  if (conditions.length === 0) return undefined;
  const properties = new Map<string, Condition>();
  for (const text of conditions) {
    const { name, operator, value } = parse(text);
    const known = properties.get(name) ?? {};
    const key = OPERATORS[operator];
    if (known[key] !== undefined) {
      throw new UsageError(`--property has two ${operator} conditions on ${name}. Leave one out.`);
    }
    properties.set(name, { ...known, [key]: value });
  }
  return Object.fromEntries(properties);
}

/**
 * Returns a warning for each condition that does not fit the declared properties. These are not
 * errors, because workers of other versions may have other properties.
 */
export function conditionWarnings(conditions: readonly string[]): string[] {
  return conditions.map(parse).flatMap(({ name, operator, value }) => {
    const type = propertyType(name);
    if (type === undefined) {
      const similar = Object.keys(PROPERTIES).filter((one) => one.includes(name.toLowerCase()));
      const next = similar.length === 0 || similar.length > SUGGESTIONS_MAX
        ? "`sleap-rtc discover --json` lists each worker's properties."
        : `Did you mean ${similar.join(" or ")}?`;
      return `${name} is not a known property. ${next}`;
    }
    if (isOrdering(operator) && (type === "list" || type === "boolean")) {
      return `${name} is a ${type}, which has no order. Compare it with =, != or in.`;
    }
    const { fits, expected } = OPERANDS[type];
    const unfit = [value].flat().find((one) => !fits(one));
    return unfit === undefined ? [] : `${name} needs ${expected}, not ${quote(String(unfit))}.`;
  });
}

function parse(
  text: string,
): { name: string; operator: Operator; value: Scalar | Scalar[] } {
  const [, member, choices] = /^([A-Za-z0-9_.-]{1,64})\s+in\s+(\S.*)$/s.exec(text) ?? [];
  if (member !== undefined && choices !== undefined) {
    const value = choices.split(",").map((choice) => operandOf(member, "in", choice.trim()));
    return { name: member, operator: "in", value };
  }
  const match = /^([A-Za-z0-9_.-]{1,64})\s*(>=|<=|!=|>|<|=)\s*([^<>=!\s].*)$/s.exec(text);
  const [, name, operator, value] = match ?? [];
  if (
    name === undefined || operator === undefined || value === undefined || !isOperator(operator)
  ) {
    throw new UsageError(
      `--property: ${
        quote(text)
      } is not a condition. Write it in quotes, like "gpu_model=A5000", "cuda_version>=12" or "gpu_index in 0,1".`,
    );
  }
  return { name, operator, value: operandOf(name, operator, value.trim()) };
}

function isOperator(text: string): text is Operator {
  return Object.hasOwn(OPERATORS, text);
}

function isOrdering(operator: Operator): boolean {
  return operator !== "=" && operator !== "!=" && operator !== "in";
}

/** The property's type comes first: the version 12.10 is not 12.1, and a worker may be named 4090. */
function operandOf(name: string, operator: Operator, text: string): Scalar {
  const type = propertyType(name);
  if (type === "text" || type === "version" || type === "list") return text;
  if (!isOrdering(operator) && (text === "true" || text === "false")) return text === "true";
  return /^-?\d+(\.\d+)?$/.test(text) ? Number(text) : text;
}
