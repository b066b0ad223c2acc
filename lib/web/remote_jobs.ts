/** Reads the previews, results and curves of this person's jobs from workers, without a download. */

import type { Room } from "../api/room.ts";
import type { RunPeek } from "../client/tasks/run_peek.ts";
import { errorMessage } from "../base/error_message.ts";
import { Failure } from "../base/failure.ts";
import type { JobId } from "../base/id.ts";
import { readTextStream, TextFileError } from "../os/disk/text_file.ts";
import type { PreviewId } from "../protocol/job/live_folder.ts";
import type { ProgressSummary } from "../protocol/link/progress_message.ts";
import { cleanText } from "../text/terminal_text.ts";
import type { ResultFiles } from "../sleap/labels/result_text.ts";
import type { PagePreviews } from "./page/job_model.ts";

/** The requests of one dashboard. Each method throws a `Failure` if no worker answers. */
export class RemoteJobs implements AsyncDisposable {
  readonly #room: Room;
  readonly #closed = new AbortController();
  /** Requests for one job run one at a time, because each needs a session and a link. */
  readonly #turns = new Map<JobId, Promise<unknown>>();

  constructor(room: Room) {
    this.#room = room;
  }

  /** Returns which epochs have previews, or why that is not known. */
  async previews(id: JobId): Promise<PagePreviews> {
    try {
      const { runId, models } = await this.#ask(id, (peek, signal) => peek.overview(signal));
      return { runId, models: models.map(({ previews }) => ({ previews })), problem: "" };
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      return { runId: "", models: [], problem: cleanText(errorMessage(error)) };
    }
  }

  /** Returns a checked PNG, or `undefined` if there is no such preview. */
  preview(id: JobId, preview: PreviewId): Promise<Uint8Array | undefined> {
    return this.#ask(id, (peek, signal) => peek.preview(preview, signal));
  }

  /** Returns the results of a job that has succeeded. Their texts are fetched when they are read. */
  async results(id: JobId): Promise<ResultFiles | undefined> {
    const { results } = await this.#ask(id, (peek, signal) => peek.overview(signal));
    return results && {
      folder: "",
      files: results.map((path) => ({ path })),
      readText: async (path, kind) => {
        const bytes = await this.#ask(
          id,
          (peek, signal) => peek.result(path, kind.bytesMax, signal),
        );
        if (bytes === undefined) throw new TextFileError(`The worker no longer has ${path}`);
        return await readTextStream(ReadableStream.from([bytes]), path, kind);
      },
    };
  }

  /** Streams one result. It does not take a turn, because a browser may read it slowly. */
  async resultStream(
    id: JobId,
    path: string,
    bytesMax: number,
  ): Promise<ReadableStream<Uint8Array>> {
    return (await this.#room.jobWithId(id).peek()).resultStream(
      path,
      bytesMax,
      this.#closed.signal,
    );
  }

  /** Returns the last summary of each model before model `number`, by replaying a run's events. */
  earlierModels(runId: JobId, number: number): Promise<ProgressSummary[]> {
    return this.#ask(runId, (peek, signal) => peek.earlierModels(number, signal));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed.abort(new Failure("no_worker", "The dashboard has stopped"));
    await Promise.all(this.#turns.values());
  }

  #ask<T>(id: JobId, work: (peek: RunPeek, signal: AbortSignal) => Promise<T>): Promise<T> {
    const answer = Promise.resolve(this.#turns.get(id))
      .then(async () => work(await this.#room.jobWithId(id).peek(), this.#closed.signal));
    const turn = Promise.allSettled([answer]).then(() => {
      if (this.#turns.get(id) === turn) this.#turns.delete(id);
    });
    this.#turns.set(id, turn);
    return answer;
  }
}
