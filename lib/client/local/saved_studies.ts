/**
 * Remembers all videos that a resumed batch has named. Its submission has only the new ones, and a
 * command that finds nothing new has no submission at all.
 */

import { join } from "node:path";
import { z } from "zod";
import type { JobId } from "../../base/id.ts";
import { sha256OfBytes } from "../../files/transfer/file_digest.ts";
import { writeWhole } from "../../os/disk/whole_file.ts";
import { namesIn } from "../../os/folder_content.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import { jobIdSchema } from "../../protocol/name/name.ts";
import type { JobRecords } from "../../results/job_records.ts";
import { relocationOf } from "./moved_folders.ts";

const savedStudySchema = z.object({
  /** The job of the last command, which exists only if it had new videos. */
  job_id: jobIdSchema,
  saved_at_ms: z.number(),
  /** Identifies the command's inputs and output. */
  source: z.string(),
  /** Each video as the user named it, and the path that the names of its results begin with. */
  videos: z.array(z.object({
    name: z.string(),
    stem: z.string(),
    /** The path of a file that is only exported. */
    exported: z.string().exactOptional(),
  })),
});
/** The videos of one command. */
export type SavedStudy = z.infer<typeof savedStudySchema>;

/** The studies of one installation. Repeating a command replaces its file. */
export class SavedStudies {
  readonly #folder: string;
  readonly #records: JobRecords;

  constructor(records: JobRecords) {
    this.#folder = join(records.folder, "studies");
    this.#records = records;
  }

  /** @throws {Error} If the disk fails. */
  async save(study: SavedStudy): Promise<void> {
    // One list or folder may be used again for other videos.
    const key = new TextEncoder().encode(`${study.source} ${study.videos[0]?.stem}`);
    await Deno.mkdir(this.#folder, { recursive: true, mode: 0o700 });
    await writeWhole(join(this.#folder, `${sha256OfBytes(key)}.json`), JSON.stringify(study));
  }

  /**
   * Yields the studies one at a time. A damaged file is skipped, and the next `--resume` replaces it.
   *
   * @param job The job whose moves apply to their paths.
   */
  async *all(job: JobId): AsyncGenerator<SavedStudy> {
    const relocate = relocationOf(this.#records.notesOn(job).moves);
    for (const name of await namesIn(this.#folder)) {
      if (!name.endsWith(".json")) continue;
      try {
        const text = await Deno.readTextFile(join(this.#folder, name));
        const study = decodeJson(text, savedStudySchema);
        if (!study.ok) continue;
        const videos = relocate && study.value.videos.map(({ name, stem, exported }) => (
          {
            name: relocate(name),
            stem: relocate(stem),
            ...exported && { exported: relocate(exported) },
          }
        ));
        yield { ...study.value, ...videos && { videos } };
      } catch (error) {
        // Another command may have just pruned it.
        if (!(error instanceof Deno.errors.NotFound)) throw error;
      }
    }
  }
}
