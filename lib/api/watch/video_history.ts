/**
 * Finds what a watched video needs, from the records that every job leaves: its submission, its task
 * journal, and the provenance of its predictions.
 *
 * A task is in the journal before any worker hears of it. A video without one there has therefore
 * never run, and a video with one is not submitted again, whether or not the room can be asked.
 */

import { extname } from "node:path";
import type { JobId } from "../../base/id.ts";
import {
  provenancePathOf,
  readProvenance,
  type RequestFacts,
} from "../../client/job/provenance.ts";
import {
  failureReason,
  isClosedTask,
  type Task,
  taskState,
} from "../../keeper/core/task_record.ts";
import { TaskStore } from "../../keeper/task_store.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { fingerprintFile } from "../../sleap/labels/fingerprint.ts";
import type { RoomOptions } from "../connection/job_context.ts";
import { LocalStore } from "../connection/local_store.ts";
import { VideoPlace } from "../requests/video_place.ts";
import type { SubmittedTask } from "../view/submission_record.ts";

/** What a video needs. */
export type VideoNeed =
  | { readonly type: "submit"; readonly place: VideoPlace }
  | { readonly type: "follow"; readonly place: VideoPlace; readonly taskId: JobId }
  /** `note` says why it has no predictions, or why they may be wrong. */
  | { readonly type: "nothing"; readonly note?: string };

/** This computer's records at one moment. */
export class VideoHistory {
  /** The last task for each stem of results. */
  readonly #entries: ReadonlyMap<string | undefined, SubmittedTask>;
  readonly #journals: TaskStore;
  readonly #tasks = new Map<JobId, Task>();

  private constructor(entries: readonly SubmittedTask[], { jobsFolder, log }: RoomOptions) {
    this.#entries = new Map(entries.map((entry) => [entry.stem, entry]));
    this.#journals = new TaskStore(jobsFolder, log);
  }

  /** @param tell Receives a note about each unreadable record. */
  static async read(options: RoomOptions, tell: (note: string) => void): Promise<VideoHistory> {
    const submissions = await new LocalStore(options.jobsFolder).submissions(tell);
    const entries = submissions.toReversed()
      .filter(({ room_id }) => room_id === options.room.roomId)
      .flatMap(({ tasks }) => tasks.filter(({ error }) => error === undefined));
    return new VideoHistory(entries, options);
  }

  /**
   * @param stem The usual prefix of its results.
   * @throws {Error} If the video or its results cannot be read.
   */
  async needOf(file: string, stem: string): Promise<VideoNeed> {
    const place = await this.#placeOf(file, stem);
    if (await place.isFilled()) {
      if (!await hasChanged(file, await requestBehind(place))) return { type: "nothing" };
      const note = `${file} has changed since it was tracked. To track it again, move ` +
        `${place.predictions} away and restart the watch.`;
      return { type: "nothing", note };
    }
    const entry = this.#entries.get(place.stem);
    const task = entry && this.#taskOf(entry.id);
    if (entry === undefined || task === undefined) return { type: "submit", place };
    const hasFailed = taskState(task) === "failed";
    if (!hasFailed && !isClosedTask(task)) return { type: "follow", place, taskId: entry.id };
    // A recording that has paused for longer than the settling time was submitted too early.
    if (await hasChanged(file, entry.request_facts)) return { type: "submit", place };
    if (!hasFailed) return { type: "nothing" };
    const note = `Skipping ${file}, which has failed (${failureReason(task)}). To try again, run ` +
      `\`sleap-rtc rerun ${parentJobId(entry.id)} --failed\`.`;
    return { type: "nothing", note };
  }

  /** Keeps `a.avi` from the results of `a.mp4`. Unlike in a batch, the first keeps its short name. */
  async #placeOf(file: string, stem: string): Promise<VideoPlace> {
    const [short, long] = [new VideoPlace(stem), new VideoPlace(stem + extname(file))];
    if (this.#entries.has(long.stem) || await long.isFilled()) return long;
    const owner = this.#entries.get(stem)?.package ??
      (await requestBehind(short))?.inputs.files[0]?.path;
    const isOther = owner !== undefined && extname(owner) !== extname(file);
    return isOther ? long : short;
  }

  #taskOf(id: JobId): Task | undefined {
    // The store gives each journal only once.
    for (const task of this.#journals.read(parentJobId(id))) this.#tasks.set(task.info.id, task);
    return this.#tasks.get(id);
  }
}

async function requestBehind({ predictions }: VideoPlace): Promise<RequestFacts | undefined> {
  return (await readProvenance(provenancePathOf(predictions)))?.request;
}

/** Reads a video only if its time differs, so that a restart does not sample a whole archive. */
async function hasChanged(file: string, request: RequestFacts | undefined): Promise<boolean> {
  const [recorded] = request?.inputs.files ?? [];
  if (recorded === undefined) return false;
  const { size, mtime } = await Deno.stat(file);
  if (size !== recorded.bytes) return true;
  return mtime?.toISOString() !== recorded.modified &&
    await fingerprintFile(file) !== recorded.fingerprint;
}
