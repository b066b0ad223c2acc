/** Formats numbers and JSON as Python does, so that tables equal those of sleap-io. */

import { asciiJson } from "../../core/ascii_json.ts";

const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]|[^\s{}[\],:"]+/g;
const JSON_FLOAT = /^-?\d+[.eE]/;

/** Returns Python's `repr` of a float. */
export function pythonFloat(value: number): string {
  const size = Math.abs(value);
  if (size >= 1e-4 && size < 1e16) return Number.isInteger(value) ? `${value}.0` : `${value}`;
  if (Number.isNaN(value)) return "nan";
  if (size === Infinity) return value < 0 ? "-inf" : "inf";
  if (size === 0) return Object.is(value, -0) ? "-0.0" : "0.0";
  return value.toExponential().replace(/e-(\d)$/, "e-0$1");
}

/** Nested lists of strings. */
export type Texts = string | readonly Texts[];

/** Returns Python's `json.dumps` of strings. */
export function pythonJson(value: Texts): string {
  return typeof value === "string" ? asciiJson(value) : `[${value.map(pythonJson).join(", ")}]`;
}

/**
 * Returns the members of a JSON object, each as Python would write it again. `JSON.parse` would
 * turn 30.0 into 30, reorder numeric keys, and refuse Python's `NaN`.
 */
export function jsonMembers(json: string): Map<string, string> {
  const members = new Map<string, string>();
  let member: string[] = [];
  let depth = 0;
  for (const [token] of json.matchAll(JSON_TOKEN)) {
    if (depth === 1 && (token === "," || token === "}")) {
      const [key, _colon, ...value] = member;
      if (key !== undefined) members.set(JSON.parse(key), value.join(""));
      member = [];
    } else if (depth > 0) member.push(pythonToken(token));
    if (token === "{" || token === "[") depth++;
    if (token === "}" || token === "]") depth--;
  }
  return members;
}

/** The inverse of {@linkcode jsonMembers}. */
export function jsonObject(members: ReadonlyMap<string, string>): string {
  return `{${[...members].map(([key, json]) => `${pythonJson(key)}: ${json}`).join(", ")}}`;
}

/** Rewrites each string in a JSON text. */
export function mapStrings(json: string, rewrite: (text: string) => string): string {
  return json.replace(
    JSON_TOKEN,
    (token) => token.startsWith('"') ? pythonJson(rewrite(JSON.parse(token))) : token,
  );
}

function pythonToken(token: string): string {
  if (token === "," || token === ":") return `${token} `;
  if (token.startsWith('"')) return pythonJson(JSON.parse(token));
  return JSON_FLOAT.test(token) ? pythonFloat(Number(token)) : token;
}

/** Orders strings by code point, as Python does. JavaScript compares UTF-16 units. */
export function compareCodePoints(first: string, second: string): number {
  let at = 0;
  while (at < first.length && first[at] === second[at]) at++;
  return (first.codePointAt(at) ?? -1) - (second.codePointAt(at) ?? -1);
}
