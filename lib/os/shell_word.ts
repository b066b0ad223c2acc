/** Quotes the words of commands that are printed for the user to paste. */

import { cleanText } from "../text/terminal_text.ts";

/** Quotes `text` as one shell word, if needed. */
export function shellWord(text: string): string {
  const clean = cleanText(text);
  const isWindows = Deno.build.os === "windows";
  // zsh replaces a word that starts with `=` by the path of a command.
  if ((isWindows ? /^[\w@+=:,./\\-]+$/ : /^(?!=)[\w@+=:,./-]+$/).test(clean)) return clean;
  return isWindows ? `"${clean}"` : `'${clean.replaceAll("'", `'\\''`)}'`;
}
