/**
 * Remembers which quality flags a job's tasks have, so that a list of jobs need not read all their
 * measurements. Each file is only a cache, and is written again if it is missing or damaged.
 */

import { dirname, join } from "node:path";
import { z } from "zod";
import type { JobId } from "../../base/id.ts";
import { replaceText } from "../../results/staging_file.ts";
import { jobFileStamps, type JobStamps } from "../../files/job_file_index.ts";
import { fileStampSync } from "../../os/disk/file_stamp.ts";
import { unlessMissing } from "../../os/folder_content.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import { jobIdSchema } from "../../protocol/name/name.ts";
import { QUALITY_FLAG_KINDS, type QualityFlagKind } from "../../sleap/quality/video_quality.ts";

/** The flags of each task, or null if it has no measurements. Shards count as one, under their job. */
export type TaskFlags = ReadonlyMap<JobId, readonly QualityFlagKind[] | null>;

const savedSchema = z.array(z.tuple([jobIdSchema, z.array(z.enum(QUALITY_FLAG_KINDS)).nullable()]));

/** The flags that one installation knows. */
export class SavedFlags {
  readonly #folder: string;
  readonly #stamps = new Map<JobId, string | undefined>();
  #folderStamp: string | undefined;

  constructor(folder: string) {
    this.#folder = join(folder, "flags");
  }

  /** Returns a function that gives the stamp of a job's flags. Replacing a file also changes its folder. */
  stamper(): (jobId: JobId) => string | undefined {
    const folderStamp = fileStampSync(this.#folder);
    if (folderStamp === undefined || folderStamp !== this.#folderStamp) this.#stamps.clear();
    this.#folderStamp = folderStamp;
    return (jobId) => {
      const stamp = this.#stamps.get(jobId) ?? fileStampSync(this.#pathOf(jobId));
      this.#stamps.set(jobId, stamp);
      return stamp;
    };
  }

  stamps(): JobStamps {
    return jobFileStamps(this.#folder, ".json");
  }

  async read(jobId: JobId): Promise<TaskFlags> {
    const text = await unlessMissing(Deno.readTextFile(this.#pathOf(jobId)));
    const saved = decodeJson(text ?? "[]", savedSchema);
    return new Map(saved.ok ? saved.value : []);
  }

  /**
   * Replaces the flags of some tasks. A task keeps its flags if its measurements have since gone.
   *
   * @throws {Error} If the disk fails.
   */
  async add(jobId: JobId, flags: TaskFlags): Promise<void> {
    const path = this.#pathOf(jobId);
    const old = await this.read(jobId);
    const all = new Map(old);
    for (const [id, kinds] of flags) all.set(id, kinds ?? old.get(id) ?? null);
    const text = JSON.stringify([...all]);
    if (text === JSON.stringify([...old])) return;
    await Deno.mkdir(dirname(path), { recursive: true, mode: 0o700 });
    await replaceText(path, text);
  }

  #pathOf(jobId: JobId): string {
    return join(this.#folder, `${jobId}.json`);
  }
}
