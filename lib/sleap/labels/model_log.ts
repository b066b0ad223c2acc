/** Reads how far a model was trained, from the log in its folder. */

import { join } from "node:path";
import { type EpochRow, TrainingLogParser } from "../runner/training_log.ts";
import { MODEL_LOG_NAME } from "../runner/result_files.ts";

/** Maximum size of a log to read into memory: 10,000 epochs with a hundred metrics. */
const LOG_BYTES_MAX = 32 * 1024 ** 2;

/** Returns the last finished epoch, or `undefined` if the log has none, is missing or is too large. */
export async function readLastEpoch(modelFolder: string): Promise<EpochRow | undefined> {
  const path = join(modelFolder, MODEL_LOG_NAME);
  try {
    if ((await Deno.stat(path)).size > LOG_BYTES_MAX) return undefined;
    const parser = new TrainingLogParser();
    const entries = [...parser.push(await Deno.readTextFile(path)), ...parser.end()];
    return entries.flatMap((entry) => entry.kind === "row" && entry.row.isOver ? entry.row : [])
      .at(-1);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw error;
  }
}
