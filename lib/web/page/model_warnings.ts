/** Turns the warnings of the Models table into footnotes. Pure. */

import type { PageTrainedModel } from "./model.ts";

/** Returns each model's error with a mark if it has a warning, and each distinct warning once. */
export function withFootnotes(
  models: readonly Pick<PageTrainedModel, "error" | "warning">[],
): { readonly errors: string[]; readonly footnotes: string[] } {
  const warnings = [...new Set(models.map(({ warning }) => warning))].filter(Boolean);
  const markOf = (warning: string) => `[${warnings.indexOf(warning) + 1}]`;
  return {
    errors: models.map(({ error, warning }) => warning ? `${error} ${markOf(warning)}` : error),
    footnotes: warnings.map((warning) => `${markOf(warning)} Warning: ${warning}`),
  };
}
