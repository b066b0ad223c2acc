/** Writes tables for spreadsheets. */

/** Quotes text, and escapes it against formula injection. Null is an empty cell. */
export function csvCell(value: string | number | null): string {
  if (typeof value !== "string") return `${value ?? ""}`;
  return `"${value.replace(/^[=+\-@\t\r]/, "'$&").replaceAll('"', '""')}"`;
}
