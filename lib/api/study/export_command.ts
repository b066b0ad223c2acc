/** Formats the command that exports files as they are. */

import { shellWord } from "../../os/shell_word.ts";

/** @param maxTracks That of the job that tracked them. Another number would export every file again. */
export function exportCommand(
  input: string,
  formats: readonly string[],
  maxTracks: unknown,
): string {
  const flags = [...new Set(formats)].map((format) => `--export ${format}`).join(" ");
  const animals = typeof maxTracks === "number" ? ` --max-tracks ${maxTracks}` : "";
  return `sleap-rtc track ${shellWord(input)} ${flags}${animals}`;
}
