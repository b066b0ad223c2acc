/**
 * Remembers where this computer has last seen the predictions of each task, and their corrections. A
 * job can then follow its study after a move, and knows that a new download would lack corrections.
 */

import { dirname, join } from "node:path";
import pLimit from "p-limit";
import { z } from "zod";
import type { JobId } from "../../base/id.ts";
import { writeWhole } from "../../os/disk/whole_file.ts";
import { unlessMissingSync } from "../../os/folder_content.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";

const sightingSchema = z.object({
  predictions: z.string(),
  /** The file with the corrections, and its digest unless several files were in conflict. */
  corrected: z.object({ file: z.string(), sha256: z.string().optional() }).optional(),
});
/** The absolute paths at which one task's results were seen. */
export type Sighting = z.infer<typeof sightingSchema>;

const savedSchema = z.record(z.string(), sightingSchema);

/** A change reads a file and then replaces it, so one that overlapped would undo it. */
const inTurn = pLimit(1);

/** The sightings of one installation, in a file for each job. */
export class SeenResults {
  readonly #folder: string;

  constructor(jobsFolder: string) {
    this.#folder = join(jobsFolder, "seen");
  }

  /** Returns the sightings of a job's tasks, by their IDs. A damaged file is replaced by the next save. */
  read(job: JobId): Readonly<Record<string, Sighting>> {
    const text = unlessMissingSync(() => Deno.readTextFileSync(this.#pathOf(job)));
    const saved = decodeJson(text ?? "{}", savedSchema);
    return saved.ok ? saved.value : {};
  }

  /**
   * Saves sightings. Another download of a task does not replace the sighting of its corrections.
   *
   * @throws {Error} If the disk fails.
   */
  async add(sightings: ReadonlyMap<JobId, Sighting>): Promise<void> {
    for (const [job, own] of Map.groupBy(sightings, ([task]) => parentJobId(task))) {
      await inTurn(async () => {
        const old = this.read(job);
        const news = own.filter(([task, { predictions, corrected }]) =>
          corrected || !old[task]?.corrected || old[task].predictions === predictions
        );
        const text = JSON.stringify({ ...old, ...Object.fromEntries(news) });
        if (text !== JSON.stringify(old)) await this.#write(job, text);
      });
    }
  }

  async #write(job: JobId, text: string): Promise<void> {
    await Deno.mkdir(dirname(this.#pathOf(job)), { recursive: true, mode: 0o700 });
    await writeWhole(this.#pathOf(job), text);
  }

  #pathOf(job: JobId): string {
    return join(this.#folder, `${job}.json`);
  }
}
