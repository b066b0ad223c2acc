/** Writes tables for spreadsheets. */

/** Returns whether a spreadsheet would take this text for a formula. */
export function isFormula(text: string): boolean {
  return /^[=+\-@\t\r]/.test(text);
}

/** Returns a relative path that needs no apostrophe, with which a script could not open it. */
export function withoutFormula(relativePath: string): string {
  return isFormula(relativePath) ? `./${relativePath}` : relativePath;
}

/** Quotes text, and escapes it against formula injection. Null is an empty cell. */
export function csvCell(value: string | number | null): string {
  if (typeof value !== "string") return `${value ?? ""}`;
  return `"${isFormula(value) ? "'" : ""}${value.replaceAll('"', '""')}"`;
}
