/** Describes why a value in a user's file does not match its schema, without quoting the value. */

import type { z } from "zod";
import { quote } from "../../base/text.ts";

const TYPES: Readonly<Record<string, string>> = {
  string: "text",
  number: "a number",
  int: "a whole number",
  boolean: "true or false",
  array: "a list",
  object: "a section",
  record: "a section",
};
const COUNTED: Readonly<Record<string, string>> = { string: "characters", array: "entries" };

/** Returns a sentence about `subject`, such as "max_epochs must be at least 1." */
export function schemaProblem(subject: string, issue: z.core.$ZodIssue | undefined): string {
  return `${subject} ${issue === undefined ? "is not valid" : predicate(issue)}.`;
}

function predicate(issue: z.core.$ZodIssue): string {
  switch (issue.code) {
    case "invalid_type":
      if (issue.message.endsWith("received undefined")) return "is missing";
      return `must be ${TYPES[issue.expected] ?? issue.expected}`;
    case "invalid_value":
      return `must be one of ${issue.values.join(", ")}`;
    case "too_big":
      return issue.origin in COUNTED
        ? `must have at most ${issue.maximum} ${COUNTED[issue.origin]}`
        : `must be ${issue.inclusive ? "at most" : "less than"} ${issue.maximum}`;
    case "too_small":
      if (issue.origin in COUNTED) {
        return issue.minimum === 1 ? "must not be empty" : "is too short";
      }
      return `must be ${issue.inclusive ? "at least" : "greater than"} ${issue.minimum}`;
    case "unrecognized_keys":
      return `has the unknown key ${quote(issue.keys[0] ?? "")}`;
    default:
      return issue.message.startsWith("Must be ")
        ? issue.message.replace("Must", "must")
        : `is not valid. ${issue.message.replace(/\.$/, "")}`;
  }
}
