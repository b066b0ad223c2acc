/**
 * Offers the downloaded results of the previous job on the same package as a chunk source, so that
 * unchanged data is copied locally instead of downloaded. No other local file is offered, because
 * the worker learns which chunks this computer has.
 */

import { access, constants } from "node:fs/promises";
import { join } from "node:path";
import type { Sha256 } from "../../base/id.ts";
import { mayBeRevision } from "../../files/core/revision.ts";
import { listChunks } from "../../files/transfer/chunk_list.ts";
import type { ChunkSource } from "../../files/transfer/chunk_reuse.ts";
import { readIfPresent } from "../../os/file_bytes.ts";
import type { JobRecords } from "../../results/job_records.ts";
import { downloadPlace, type RunNotes } from "../../results/task_notes.ts";
import { arrangeResults } from "../../results/result_layout.ts";

/** Earlier results as a source of chunks. They may have been edited or removed since: every block is checked. */
export class EarlierResults implements ChunkSource {
  readonly #records: JobRecords;
  readonly #job: RunNotes | undefined;
  readonly #paths = new Map<Sha256, string>();

  /** @param job The job being downloaded. Without its record, there are no earlier results. */
  constructor(records: JobRecords, job: RunNotes | undefined) {
    this.#records = records;
    this.#job = job;
  }

  async hasChunks(): Promise<boolean> {
    const job = this.#job;
    if (job?.package === undefined) return false;
    // A record that cannot be read only costs bytes here; `jobs` reports it.
    const last = (await this.#records.runOutlines(() => {})).find((other) =>
      other.room_id === job.room_id && other.package === job.package && other.isDownloaded
    );
    const earlier = last && this.#records.notesOn(last.job_id).run;
    if (earlier?.home === undefined) return false;
    const { folder, layout = [] } = downloadPlace(earlier);
    for (
      const { path, sha256 } of arrangeResults(earlier.home.files, layout).filter(mayBeRevision)
    ) {
      const place = join(folder, path);
      const isReadable = await access(place, constants.R_OK).then(() => true, () => false);
      if (isReadable) this.#paths.set(sha256, place);
    }
    return this.#paths.size > 0;
  }

  async *chunks(beat: () => void): ReturnType<ChunkSource["chunks"]> {
    for (const [sha256, path] of this.#paths) {
      const lists = await Array.fromAsync(listChunks(path, beat));
      yield { sha256, chunks: Uint32Array.from(lists.flat(2)) };
    }
  }

  async read(sha256: Sha256, at: number, into: Uint8Array): Promise<void> {
    const path = this.#paths.get(sha256);
    if (path !== undefined) await readIfPresent(path, at, into);
  }
}
