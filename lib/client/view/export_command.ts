/** Formats the commands that messages suggest for a study. */

import { shellWord } from "../../os/shell_word.ts";
import { shownPath } from "../../os/shown_path.ts";
import { cleanText } from "../../text/terminal_text.ts";

/** Returns the command that exports the study of a folder, in these formats if CSV is not the only one. */
export function exportCommand(folder: string, formats: readonly string[] = []): string {
  const flags = formats.every((format) => format === "csv")
    ? []
    : [...new Set(formats)].map((format) => `--format ${format}`);
  const study = shownPath(folder) === "." ? [] : [shellWord(shownPath(folder))];
  return cleanText(["sleap-rtc export", ...study, ...flags].join(" "));
}

/** Returns the option that makes a version count. */
export function useFlag(path: string): string {
  return `--use ${shellWord(shownPath(path))}`;
}
