/** Writes the proofreading copies of one folder, and records what each was made from. */

import { dirname } from "node:path";
import { moveIfAbsent } from "../../remote/run/safe_move.ts";
import { withStagingFile } from "../../remote/run/staging_file.ts";
import { digestFile } from "../../files/transfer/file_digest.ts";
import { readParts, writeFully } from "../../os/file_bytes.ts";
import { randomName } from "../../os/random_ids.ts";
import { borrowResultReader } from "../../sleap/labels/result_reader.ts";
import type { SuggestedSwap } from "../../sleap/quality/suggested_swaps.ts";
import { recordedPath } from "../study/local_paths.ts";
import type { CopyRecord } from "../study/core/study_records.ts";
import type { PoseFile } from "../study/core/recording_state.ts";
import type { StudyState } from "../study/study_state.ts";
import { changeFolderRecord } from "../study/study_upkeep.ts";
import { unreadableText, versionProblem } from "../study/study_warnings.ts";
import { findMovedVideos } from "./moved_videos.ts";
import { requestOf } from "./prediction_origin.ts";
import { copiesListedIn } from "../study/core/copy_links.ts";
import { describeCopy } from "../study/core/record_upkeep.ts";

const ID_LENGTH = 12;

interface WantedCopy {
  readonly predictions: string;
  /** The version that the user has named. Its own suggestions are kept if it has the poses that count. */
  readonly reviewed: string | undefined;
  readonly file: string;
  /** Whether the user has asked for a new file of this name. */
  readonly isNew: boolean;
}

/** What became of one video. */
export type CopyOutcome =
  /** `videos` has the first file of each of the copy's videos. */
  | { readonly type: "written"; readonly base: PoseFile; readonly videos: readonly string[] }
  | { readonly type: "kept"; readonly file: string }
  | { readonly type: "left_out"; readonly reason: string };

/** Disposal saves the record, so an interrupted review also records the copies that it has written. */
export class CopyWriter implements AsyncDisposable {
  readonly #folder: string;
  readonly #study: StudyState;
  readonly #reader = borrowResultReader();
  readonly #records = new Map<string, CopyRecord>();

  constructor(folder: string, study: StudyState) {
    this.#folder = folder;
    this.#study = study;
  }

  /**
   * Copies the version that counts, unless the video has its copy.
   *
   * @throws {LabelsRefused} If that version is unreadable.
   */
  async copy(
    { predictions, reviewed, file, isNew }: WantedCopy,
    frames: readonly SuggestedSwap[],
  ): Promise<CopyOutcome> {
    const folder = this.#folder;
    const study = this.#study;
    const video = { ...await study.video(predictions), predictions };
    const isListed = !isNew && (await study.decide(copiesListedIn, folder)).byPath.has(file);
    const fault = video.unreadable[0] ??
      await study.decide((inventory) => inventory.ifUnknown("file", file));
    const isThere = await study.ifPresent("file", file) !== undefined;
    if (fault && !(isListed && isThere)) return { type: "left_out", reason: unreadableText(fault) };
    if (isThere) {
      const base = video.files.find(({ path, isCorrected }) =>
        path === predictions && !isCorrected
      );
      if (!isListed) {
        this.#records.set(file, await study.decide(describeCopy, video, { folder, base }));
      }
      return { type: "kept", file };
    }
    const renamed = isListed && video.files.find(({ path }) => dirname(path) === dirname(file));
    if (renamed) return { type: "kept", file: renamed.path };
    const named = video.files.find(({ path }) => path === reviewed);
    // If no version counts, a new folder starts from the one that the user has named. A folder from
    // which the video's copy was archived gets no twin of it.
    const base = named?.counts || video.file === null && !isListed
      ? named
      : video.files.find(({ path }) => path === video.file);
    if (base === undefined) {
      return { type: "left_out", reason: versionProblem(video) ?? "It cannot be read." };
    }
    const written = await this.#write({ source: base.path, predictions, file }, frames);
    if (written === undefined) return { type: "kept", file };
    this.#records.set(file, {
      ...await study.decide(describeCopy, video, { folder, base }),
      sha256: written.sha256,
      ...video.superseded.length > 0 && { lacks_corrections: true },
    });
    return { type: "written", base, videos: written.videos };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#reader[Symbol.asyncDispose]();
    if (this.#records.size === 0) return;
    const folder = this.#folder;
    await changeFolderRecord(this.#study, {
      folder,
      apply: (own) => {
        own.id ??= randomName(ID_LENGTH);
        for (const [file, record] of this.#records) own.copies[recordedPath(folder, file)] = record;
      },
    });
  }

  /** Returns `undefined` if the copy has appeared meanwhile. */
  #write(
    { source, predictions, file }: Record<"source" | "predictions" | "file", string>,
    frames: readonly SuggestedSwap[],
  ) {
    const { labels } = this.#reader;
    return withStagingFile(file, async (copy) => {
      // This names the source, and not the copy, if it is unreadable.
      await labels.requireSelfContained([source]);
      await copyContent(source, copy);
      const moved = await findMovedVideos(source, await requestOf(predictions), labels);
      const videos = await labels.addSuggestions({ copy, source, frames, moved });
      const { sha256 } = await digestFile(copy);
      if (!await moveIfAbsent(copy, file)) return undefined;
      return { sha256, videos: videos.map((video) => video ?? file) };
    });
  }
}

/** Permissions are not copied, because people protect their predictions from changes. */
async function copyContent(source: string, copy: string): Promise<void> {
  using target = await Deno.create(copy);
  for await (const part of readParts(source)) await writeFully(target, part);
}
