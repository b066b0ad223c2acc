/** Writes tables for spreadsheets. */

/** Returns whether a spreadsheet would take this text for a formula. */
export function isFormula(text: string): boolean {
  return /^[=+\-@\t\r]/.test(text);
}

/** Returns a relative path that needs no apostrophe, with which a script could not open it. */
export function withoutFormula(relativePath: string): string {
  return isFormula(relativePath) ? `./${relativePath}` : relativePath;
}

/** Puts an apostrophe before a formula, which makes a spreadsheet show it as text. */
export function asText(text: string): string {
  return isFormula(text) ? `'${text}` : text;
}

/** Quotes text, and escapes it against formula injection. Null is an empty cell. */
export function csvCell(value: string | number | null): string {
  if (typeof value !== "string") return `${value ?? ""}`;
  return `"${asText(value).replaceAll('"', '""')}"`;
}

/** Like {@linkcode csvCell}, but quotes only where it must, as pandas does. */
export function nameCell(name: string): string {
  return isFormula(name) || /[",\r\n]/.test(name) ? csvCell(name) : name;
}
