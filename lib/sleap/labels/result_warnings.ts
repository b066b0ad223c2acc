/** Reads the warnings of a job that succeeded, such as a missing file or a smaller batch. */

import { TextFileError } from "../../os/disk/text_file.ts";
import { cleanText } from "../../text/terminal_text.ts";
import { isWarningsFile } from "../runner/result_files.ts";
import { readResultText, type ResultFiles } from "./result_text.ts";

const WARNINGS_TEXT = { what: "list of warnings", bytesMax: 1024 ** 2 };
const WARNINGS_MAX = 20;

/** Returns the warnings among a job's results, each a sentence that is safe to print. */
export async function readWarnings(results: ResultFiles): Promise<string[]> {
  const warnings: string[] = [];
  for (const { path } of results.files.filter(({ path }) => isWarningsFile(path))) {
    const text = await readResultText(results, path, WARNINGS_TEXT).catch((error: unknown) => {
      if (error instanceof TextFileError) return error.message;
      throw error;
    });
    warnings.push(...text.split(/\r?\n/).filter((line) => line !== "").slice(0, WARNINGS_MAX));
  }
  return warnings.map((warning) => cleanText(warning));
}
