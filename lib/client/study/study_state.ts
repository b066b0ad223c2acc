/** Runs the decisions about a study, and answers their questions from the disk. */

import { resolve } from "node:path";
import { setImmediate } from "node:timers/promises";
import { present } from "../../base/read_result.ts";
import { badInput, type UsageError } from "../../base/usage_error.ts";
import { shownPath } from "../../os/shown_path.ts";
import type { VideoQuality } from "../../sleap/quality/video_quality.ts";
import type { KnownPredictions } from "../local/known_predictions.ts";
import {
  type Decision,
  type FactKind,
  Inventory,
  type PathFacts,
  type StudyHints,
} from "./core/inventory.ts";
import type { StudyJob } from "./core/job_record.ts";
import {
  jobResultOf,
  proofreadingOf,
  recordingOf,
  type RecordingState,
} from "./core/recording_state.ts";
import { recordedFilesOf } from "./core/tracking.ts";
import { trackingsOf } from "./core/tracking_lookup.ts";
import { localPaths } from "./local_paths.ts";
import { StudyObserver } from "./study_observer.ts";

/** Answers in one turn of the event loop. Higher: a slow disk delays other work for longer. */
const ANSWERS_PER_TURN = 64;

/** A snapshot, which observes each fact at most once. Take a new one after the files have changed. */
export class StudyState implements AsyncDisposable {
  readonly inventory: Inventory;
  readonly observer: StudyObserver;
  readonly known: KnownPredictions;
  readonly #signal: AbortSignal | undefined;
  #answers = 0;

  constructor(
    known: KnownPredictions,
    options: StudyHints & { readonly signal?: AbortSignal } = {},
  ) {
    this.inventory = new Inventory(localPaths(), options);
    this.observer = new StudyObserver(known);
    this.known = known;
    this.#signal = options.signal;
  }

  /** Runs one of the decisions in `core` to its end. All paths in `args` must be absolute. */
  async decide<Args extends unknown[], Result>(
    decision: (inventory: Inventory, ...args: Args) => Decision<Result>,
    ...args: Args
  ): Promise<Result> {
    const running = decision(this.inventory, ...args);
    for (;;) {
      const step = running.next();
      if (step.done) return step.value;
      this.inventory.add(step.value, await this.observer.observe(step.value));
      if (++this.#answers % ANSWERS_PER_TURN === 0) await setImmediate();
      this.#signal?.throwIfAborted();
    }
  }

  /** Returns one fact, if it is present. */
  ifPresent<Kind extends FactKind>(kind: Kind, path: string): Promise<PathFacts[Kind] | undefined> {
    return this.decide((inventory) => inventory.ifPresent(kind, path));
  }

  /** Returns the state of the recording that a file belongs to. */
  recording(file: string): Promise<RecordingState> {
    return this.decide(recordingOf, resolve(file));
  }

  /** Returns the state of a video as the job that made or exported `file` reports it. */
  video(file: string): Promise<RecordingState> {
    return this.decide(jobResultOf, resolve(file));
  }

  /** Returns the same text for all files of one recording. */
  async recordingKey(file: string): Promise<string> {
    const trackings = await this.decide(trackingsOf, resolve(file));
    return trackings.map((tracking) => recordedFilesOf(tracking)[0]).sort().join();
  }

  /** Adds the state of each video whose predictions are on this computer. */
  async addTo(rows: readonly VideoQuality[]): Promise<VideoQuality[]> {
    const all: VideoQuality[] = [];
    for (const row of rows) {
      const video = row.predictions && await this.video(row.predictions);
      all.push(video ? { ...row, proofreading: proofreadingOf(video) } : row);
    }
    return all;
  }

  /** Saves a second read of a record that the caller has. */
  addProvenance(path: string, record: StudyJob): void {
    this.inventory.add({ kind: "provenance", subject: path }, present(record));
  }

  /** @throws {UsageError} If a file has other content than in this snapshot. A user may save at any time. */
  async requireUnchanged(paths: readonly string[]): Promise<void> {
    await using now = new StudyObserver(this.known);
    for (const path of paths) {
      const found = await now.observe({ kind: "sha256", subject: path });
      if (found.state === "absent") continue;
      if (found.state === "unknown" || found.value !== await this.ifPresent("sha256", path)) {
        throw changedMeanwhile(path);
      }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.observer[Symbol.asyncDispose]();
  }
}

export function changedMeanwhile(path: string): UsageError {
  return badInput(`${shownPath(path)} has changed while this command was running. Repeat it.`);
}
