/** Parses a command line as Click, sleap-nn's parser, does. The caller supplies the options. */

import { quote } from "../base/text.ts";
import { UsageError } from "../base/usage_error.ts";
import { LOCAL_VARIABLE } from "../sleap/runner/inherited_variable.ts";

/** The advice for a feature that only a local trainer supports. */
export const RUN_LOCALLY = `set ${LOCAL_VARIABLE}=1 to run on this computer`;

/** The options of one command. */
export interface ClickGrammar {
  /** Maps each option's name, with underscores for dashes, to its number of values. */
  readonly options: Readonly<Record<string, number>>;
  /** Maps other spellings, as typed, to option names. */
  readonly aliases: Readonly<Record<string, string>>;
}

/** A parsed command line. */
export interface ClickLine {
  /** The values of each given option, in order. */
  readonly options: ReadonlyMap<string, readonly string[]>;
  readonly positionals: readonly string[];
}

/** @throws {UsageError} If an option is unknown or has the wrong number of values. */
export function readClickLine(args: readonly string[], grammar: ClickGrammar): ClickLine {
  const arities = new Map(Object.entries(grammar.options));
  const options = new Map<string, string[]>();
  const positionals: string[] = [];
  const rest = [...args];
  for (let word; (word = rest.shift()) !== undefined;) {
    const [, typed, attached] = /^(--[^=]+)(?:=(.*))?$/s.exec(word) ?? /^(-\w)(.+)?$/s.exec(word) ??
      [];
    if (typed === undefined) {
      positionals.push(...word === "--" ? rest.splice(0) : [word]);
      continue;
    }
    const name = grammar.aliases[typed] ?? typed.slice(2).replaceAll("-", "_");
    const arity = arities.get(name);
    if (arity === undefined) {
      throw new UsageError(
        `Workers do not support the option ${quote(typed)}. Check its spelling, or ${RUN_LOCALLY}.`,
      );
    }
    const values = attached === undefined ? [] : [attached];
    values.push(...rest.splice(0, arity - values.length));
    if (values.length !== arity) {
      const wanted = ["no value", "a value"][arity] ?? `${arity} values`;
      throw new UsageError(`${typed} takes ${wanted}.`);
    }
    // The later of `--flag` and `--no-flag` wins.
    options.delete(name.startsWith("no-") ? name.slice("no-".length) : `no-${name}`);
    options.set(name, [...options.get(name) ?? [], ...values]);
  }
  return { options, positionals };
}
