/** Defines options that take no value. */

import { type Message, message } from "@optique/core/message";
import { withDefault } from "@optique/core/modifiers";
import type { Parser } from "@optique/core/parser";
import { flag } from "@optique/core/primitives";
import type { OptionName } from "@optique/core/usage";

/** An option that is true if it is given, and false otherwise. */
export function toggle(
  names: OptionName | readonly [short: OptionName, long: OptionName],
  description: Message,
): Parser<"sync", boolean, unknown> {
  const [first, ...others] = typeof names === "string" ? [names] as const : names;
  return withDefault(flag(first, ...others, { description }), false);
}

/** `--json`, for a command that prints a single result. */
export const jsonOption = toggle("--json", message`Print one JSON object`);
