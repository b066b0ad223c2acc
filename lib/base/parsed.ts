/** The result of parsing a value that a user typed. */

import { quote } from "./text.ts";

/** A value, or complete sentences that say what is wrong and what to type instead. */
export type Parsed<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly reason: string };

/** Refuses `text`. `problem` continues the sentence that begins with the quoted text. */
export function refuse(text: string, problem: string): Parsed<never> {
  return { ok: false, reason: `${quote(text)} ${problem}` };
}
