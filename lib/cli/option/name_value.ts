/** Values that name a job or a worker. Parsers cannot wait for names, so they only say which are wanted. */

import type { Suggestion } from "@optique/core/parser";
import { string, type ValueParser } from "@optique/core/valueparser";

/** What is named. */
export type NameKind = "JOB" | "WORKER";

/** No word of a command line can have this in it. */
const MARK = "\0";

/** A name, which shells can complete. */
export function nameValue(kind: NameKind): ValueParser<"sync", string> {
  return {
    ...string({ metavar: kind }),
    suggest: (typed) => [{ kind: "literal", text: typed + MARK + kind }],
  };
}

/** The kind of name that `suggestion` stands for; undefined where it is an ordinary one. */
export function nameKindOf(suggestion: Suggestion): NameKind | undefined {
  if (suggestion.kind !== "literal") return undefined;
  return (["JOB", "WORKER"] as const).find((kind) => suggestion.text.endsWith(MARK + kind));
}
