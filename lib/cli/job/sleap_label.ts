/** Opens predictions in SLEAP, or prints the command that does. */

import type { SavedResults } from "../../results/result_folder.ts";
import { shellWord } from "../../os/shell_word.ts";
import { shownPath } from "../../os/shown_path.ts";
import { predictionsIn } from "../../sleap/labels/result_contents.ts";
import { findProgram } from "../../sleap/programs/trainer_search.ts";
import type { Io } from "../terminal/io.ts";
import type { PathStyle } from "../terminal/output_style.ts";

/** Search locations for SLEAP itself, which a laptop may have without sleap-nn. */
const SLEAP = {
  name: "sleap",
  besides: ["sleap-label", "sleap-nn"],
  tools: ["sleap", "sleap-connect"],
  advice: "install SLEAP there",
};

/**
 * Returns one line per predictions file, with the command that opens it.
 *
 * @param proofread The file that counts after proofreading, in place of the first predictions.
 */
export function viewingHints(
  results: SavedResults,
  proofread?: string | null,
  showPath: PathStyle = shownPath,
): string[] {
  const files = predictionsIn(results);
  return (proofread ? files.with(0, proofread) : files).map((file) =>
    `To view them in SLEAP: ${labelCommand(showPath(file))}`
  );
}

/** Opens predictions in a detached SLEAP process, or prints the command if SLEAP is not found. */
export async function openInSleap(file: string, io: Io): Promise<void> {
  const sleap = await findProgram(SLEAP, io.env);
  if (sleap === undefined) {
    io.err(
      `SLEAP was not found on this computer. On a computer with SLEAP, run: ${labelCommand(file)}`,
    );
    return;
  }
  const quiet = { stdin: "null", stdout: "null", stderr: "null" } as const;
  new Deno.Command(sleap, { args: ["label", file], detached: true, ...quiet }).spawn().unref();
  io.err(`Opened in SLEAP: ${labelCommand(shownPath(file))}`);
}

/** Returns the `sleap label` command, quoted for this platform's shell. */
function labelCommand(file: string): string {
  return `sleap label ${shellWord(file)}`;
}
