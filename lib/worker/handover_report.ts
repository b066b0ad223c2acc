/** The file in which a drained worker tells `sleap-rtc drain` how far its handover has got. */

import { join } from "node:path";
import { z } from "zod";
import { copiesText, singleCopySchema } from "../keeper/core/single_copy.ts";
import { writeWhole } from "../os/disk/whole_file.ts";
import { removeIfPresent } from "../os/file_removal.ts";
import { readJsonFile } from "../os/json_file.ts";

const reportSchema = z.object({
  is_copying: z.boolean(),
  /** The data that no worker that stays has. */
  only_here: z.array(singleCopySchema),
});
/** The state of a worker's handover. */
export type HandoverReport = z.infer<typeof reportSchema>;

export const HANDED_OVER = "No model, waiting job or result is stored only on this worker";
const KEPT_RESULTS = "Results stay until `sleap-rtc results JOB` downloads them, " +
  "even the finished videos and models of a cancelled job.";

/** Returns the warning about what would be lost with the worker, or `undefined` if nothing would. */
export function lossWarning({ only_here }: HandoverReport): string | undefined {
  if (only_here.length === 0) return undefined;
  const why = only_here.some(({ kind }) => kind === "results") ? `${KEPT_RESULTS} ` : "";
  return `No worker that stays has a copy of ${copiesText(only_here)}. ${why}` +
    "Do not delete this worker's folder until `sleap-rtc drain` no longer lists them.";
}

export class HandoverFile {
  readonly #path: string;

  /** @param folder The worker's folder. */
  constructor(folder: string) {
    this.#path = join(folder, "handover.json");
  }

  /** @throws {Error} If the file is invalid. */
  read(): Promise<HandoverReport | undefined> {
    return readJsonFile(this.#path, reportSchema, `the worker file ${this.#path}`);
  }

  /** Writes the report, unless the file has it already. */
  async write(report: HandoverReport): Promise<void> {
    const text = JSON.stringify(report);
    if (text !== JSON.stringify(await this.read())) await writeWhole(this.#path, `${text}\n`);
  }

  /** A drained worker writes the file again within a second. */
  async remove(): Promise<void> {
    await removeIfPresent(this.#path);
  }
}
