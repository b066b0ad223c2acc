/** Writes the proofreading copies of one folder, and records what each was made from. */

import { dirname, resolve } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import type { JobId } from "../../base/id.ts";
import { moveIfAbsent } from "../../results/safe_move.ts";
import { withStagingFile } from "../../results/staging_file.ts";
import { digestFile } from "../../files/transfer/file_digest.ts";
import { readParts, writeFully } from "../../os/file_bytes.ts";
import { randomName } from "../../os/random_ids.ts";
import { borrowResultReader } from "../../sleap/labels/result_reader.ts";
import type { SuggestedSwap } from "../../sleap/quality/suggested_swaps.ts";
import type { VideoQuality } from "../../sleap/quality/video_quality.ts";
import { saveReview } from "../local/seen_results.ts";
import { taskOf } from "../study/core/job_record.ts";
import {
  counts,
  currentOf,
  isStaleCopy,
  type RecordingView,
} from "../study/core/recording_state.ts";
import { addCopyLink, type CopyRecord } from "../study/core/study_records.ts";
import type { Version } from "../study/core/verdict.ts";
import { recordedPath } from "../study/local_paths.ts";
import { faultOf, ifPresent } from "../study/study_disk.ts";
import type { StudyState } from "../study/study_state.ts";
import { changeFolderRecord } from "../study/study_upkeep.ts";
import { unreadableText, versionProblem } from "../study/study_warnings.ts";
import { setFileAside } from "../study/tracking/replaced_results.ts";
import { hasModel, hasSeekNumbers } from "./core/prediction_request.ts";
import { droppedFramesReason, frameNumbers, hasEvenSavedTimes } from "./frame_numbers.ts";
import { findMovedVideos } from "./moved_videos.ts";
import { requestOf } from "./prediction_origin.ts";

const ID_LENGTH = 12;

interface WantedCopy {
  readonly predictions: string;
  /** The version that the user has named. Its own suggestions are kept if it has the poses that count. */
  readonly reviewed: string | undefined;
  readonly file: string;
  /** Whether the user has asked for a new file of this name. */
  readonly isNew: boolean;
  /** The quality of each of its videos. */
  readonly rows: readonly VideoQuality[];
}

/** What became of one video. */
export type CopyOutcome =
  /** `videos` has the first file of each of the copy's videos. */
  | { readonly type: "written"; readonly base: Version; readonly videos: readonly string[] }
  | { readonly type: "kept"; readonly file: string }
  | { readonly type: "left_out"; readonly reason: string };

/** Disposal saves the record, so an interrupted review also records the copies that it has written. */
export class CopyWriter implements AsyncDisposable {
  readonly #folder: string;
  readonly #study: StudyState;
  readonly #reader = borrowResultReader();
  readonly #records = new Map<string, CopyRecord>();
  /** The folders of the predictions that have a copy here. */
  readonly #sources = new Set<string>();
  /** Those predictions, by the task that has made them. */
  readonly #byTask = new Map<JobId, string>();
  readonly #warn: (warning: string) => void;

  /** @param warn Is told if the predictions' folder is read-only. */
  constructor(folder: string, study: StudyState, warn: (warning: string) => void) {
    this.#warn = warn;
    this.#folder = folder;
    this.#study = study;
  }

  /**
   * Copies the version that counts, unless the video has a copy that is edited or current.
   *
   * @throws {LabelsRefused} If that version is unreadable.
   */
  async copy(
    { predictions, reviewed, file, isNew, rows }: WantedCopy,
    frames: readonly SuggestedSwap[],
  ): Promise<CopyOutcome> {
    const { disk } = this.#study;
    const video = await this.#study.video(predictions);
    const whole = await this.#study.recording(predictions);
    const record = await ifPresent(disk.folderRecord(this.#folder));
    const isListed = !isNew && (record?.copies[recordedPath(this.#folder, file)] !== undefined ||
      whole.runs.some(({ copies }) => copies.some(({ path }) => path === file)));
    const found = await disk.file(file);
    const own = found.state === "unknown" ? faultOf(file, found) : undefined;
    const fault = video.verdict.type === "unreadable" ? video.verdict.fault : own;
    const isThere = found.state === "present";
    if (fault && !(isListed && isThere)) return { type: "left_out", reason: unreadableText(fault) };
    const renamed = isListed && whole.files.find(({ path }) => dirname(path) === dirname(file));
    const kept = isThere ? file : renamed && renamed.path;
    const stale = kept && !isNew && isStaleCopy(whole, kept, frames.length > 0) ? kept : undefined;
    if (kept && !stale) {
      const base = video.files.find((one) => one.path === predictions && !one.isCorrected);
      if (!isListed) this.#records.set(file, await this.#describe(video, predictions, base));
      this.#addSource(video, predictions);
      return { type: "kept", file: kept };
    }
    const named = video.files.find(({ path }) => path === reviewed);
    // If no version counts, a new folder starts from the one that the user has named. A folder that
    // already lists a copy gets no second one, even if the user has moved the first away.
    const takesNamed = video.file === null ? !isListed : named && counts(video, named.sha256);
    const base = takesNamed && !stale ? named : currentOf(stale ? whole : video);
    if (base === undefined) {
      return { type: "left_out", reason: versionProblem(video) ?? "It cannot be read." };
    }
    const written = await this.#write(
      { source: base.path, predictions, file, stale },
      frames,
      rows,
    );
    if (written.type !== "written") return written;
    const { sha256, videos } = written;
    const search = rows.some((row) => row.possibleSwaps) ? {} : { is_unsearched: true } as const;
    this.#records.set(file, {
      ...await this.#describe(video, predictions, base),
      sha256,
      ...search,
    });
    this.#addSource(video, predictions);
    return { type: "written", base, videos };
  }

  /**
   * The predictions' own folder names this one too, so that a study finds its copies anywhere. So does
   * this computer, for predictions that leave their folder.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#reader[Symbol.asyncDispose]();
    if (this.#records.size + this.#sources.size === 0) return;
    const folder = this.#folder;
    const { known } = this.#study.disk;
    let id = randomName(ID_LENGTH);
    await changeFolderRecord(known, folder, (own) => {
      id = own.id ??= id;
      for (const [file, record] of this.#records) own.copies[recordedPath(folder, file)] = record;
    });
    for (const source of this.#sources) {
      const link = { link: recordedPath(source, folder), id, place: folder };
      await changeFolderRecord(known, source, (own) => addCopyLink(own, link)).catch(
        (error: unknown) => {
          const cause = `Cannot record where the copies are: ${errorMessage(error)}`;
          this.#warn(`${cause}. Export them from their own folder.`);
        },
      );
    }
    saveReview(known.records, { folder, id }, this.#byTask);
  }

  #addSource(video: RecordingView, predictions: string): void {
    if (video.predictions !== undefined) this.#sources.add(dirname(predictions));
    const task = taskOf(video.run.job);
    if (task !== undefined) this.#byTask.set(task, predictions);
  }

  /** @param base The file that the copy was made from, if that is known. */
  async #describe(
    video: RecordingView,
    predictions: string,
    base: Version | undefined,
  ): Promise<CopyRecord> {
    const { jobId, video: tracked, scope, results } = base?.run ?? video.run;
    const signature = base && await ifPresent(this.#study.disk.signature(base.path));
    return {
      source: recordedPath(this.#folder, predictions),
      run: jobId,
      video: scope === "video" ? tracked?.fingerprint : undefined,
      origin_sha256: results[0]?.sha256,
      base: base && {
        file: recordedPath(this.#folder, base.path),
        sha256: base.sha256,
        poses: signature?.digest ?? base.sha256,
        sample: signature?.sample ?? [],
        is_corrected: base.isCorrected,
      },
    };
  }

  async #hasEvenSavedTimes(predictions: string): Promise<boolean> {
    const { scan } = await this.#study.around(dirname(predictions));
    return await hasEvenSavedTimes(await this.#study.video(predictions), scan.home);
  }

  /** Keeps a copy that has appeared or was saved meanwhile. */
  #write(
    { source, predictions, file, stale }: Record<"source" | "predictions" | "file", string> & {
      readonly stale: string | undefined;
    },
    frames: readonly SuggestedSwap[],
    rows: readonly VideoQuality[],
  ) {
    const { labels } = this.#reader;
    return withStagingFile(file, async (copy) => {
      // This names the source, and not the copy, if it is unreadable.
      await labels.requireSelfContained([source]);
      await copyContent(source, copy);
      const request = await requestOf(predictions);
      const moved = await findMovedVideos(source, request, { labels, study: this.#study });
      const videos = await labels.addSuggestions({ copy, source, frames, moved });
      for (const { video, videoIndex } of rows) {
        const path = videos[videoIndex ?? 0];
        if (!path || hasSeekNumbers(video, request)) continue;
        const numbers = await frameNumbers(resolve(dirname(source), path));
        if (numbers.type === "same") continue;
        // Poses that no job has predicted have the numbers of the user's own file, and SLEAP shows both alike.
        if (numbers.type === "absent" && !hasModel(request)) continue;
        // A study saves the times of one video for each recording.
        const mayBeSaved = numbers.type === "absent" && videos.length === 1;
        if (mayBeSaved && await this.#hasEvenSavedTimes(predictions)) continue;
        // The copy is exported in place of the predictions, so its frames must keep their numbers.
        const reason = numbers.type === "shifted" ? droppedFramesReason(path) : numbers.reason;
        return { type: "left_out", reason } as const;
      }
      const { sha256 } = await digestFile(copy);
      if (stale !== undefined) {
        if (!await this.#study.disk.isUnchanged(stale)) {
          return { type: "kept", file: stale } as const;
        }
        await setFileAside(stale, "earlier");
      }
      if (!await moveIfAbsent(copy, file)) return { type: "kept", file } as const;
      return { type: "written", sha256, videos: videos.map((video) => video ?? file) } as const;
    });
  }
}

/** Permissions are not copied, because people protect their predictions from changes. */
async function copyContent(source: string, copy: string): Promise<void> {
  using target = await Deno.create(copy);
  for await (const part of readParts(source)) await writeFully(target, part);
}
