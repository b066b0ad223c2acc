/** Renders the reference of a worker's properties from their declarations. */

import { PROPERTIES } from "../../lib/protocol/worker/property.ts";

/** Renders a Markdown table with a row for each property. */
export function propertyReference(): string {
  const rows = Object.entries(PROPERTIES)
    .map(([name, [type, meaning]]) => `| \`${name}\` | ${type} | ${meaning} |`);
  return ["| Property | Type | Meaning |", "| - | - | - |", ...rows].join("\n");
}
