/** Identifies a study's files by their content. A file whose stamp is unchanged is not read again. */

import { memoized } from "../../base/memoized.ts";
import { digestFile } from "../../files/transfer/file_digest.ts";
import { stampOf } from "../../os/disk/file_stamp.ts";
import { fingerprintFile } from "../../sleap/labels/fingerprint.ts";
import {
  type PoseDifference,
  type PoseSignature,
  sharePoses,
} from "../../sleap/labels/core/pose_signature.ts";
import type { ResultReader } from "../../sleap/labels/result_reader.ts";
import { LabelsRefused } from "../../sleap/labels/training_package/refusal.ts";
import { nameOf } from "../../sleap/runner/foreign_path.ts";
import type { KnownPrediction, KnownPredictions } from "../local/known_predictions.ts";
import { fileInfo } from "./study_folders.ts";

/** The same errors as `node:fs` reports them. */
const UNREADABLE: readonly unknown[] = ["ENOENT", "EACCES"];

/** A snapshot of files. Each answer is `undefined` for a file that is absent or unreadable. */
export class FileContents implements AsyncDisposable {
  readonly #known: KnownPredictions;
  #reader: Promise<ResultReader> | undefined;

  constructor(known: KnownPredictions) {
    this.#known = known;
  }

  readonly sha256 = memoized((path: string): Promise<string | undefined> =>
    this.#fact(path, "sha256", async () => (await digestFile(path)).sha256)
  );

  readonly signature = memoized((path: string): Promise<PoseSignature | undefined> =>
    this.#fact(path, "signature", async () => (await this.#labels()).poseSignature(path))
  );

  readonly fingerprint = memoized((path: string): Promise<string | undefined> =>
    this.#fact(path, "fingerprint", () => fingerprintFile(path))
  );

  /** Returns the first file of each video that an `.slp` file refers to. */
  readonly videoFiles = memoized((path: string): Promise<string[] | undefined> =>
    this.#fact(path, "videos", async () => {
      const [listed = []] = await (await this.#labels()).listVideos([path]);
      return listed.map(({ files: [first = ""] }) => first);
    })
  );

  /** Returns the name of a file's first video. Its folder and format may differ between computers. */
  async videoName(path: string): Promise<string | undefined> {
    const [first] = await this.videoFiles(path) ?? [];
    return first && recordingName(first);
  }

  /** Returns the frame rate that an `.slp` file records for its first video. SLEAP 1.4 records none. */
  async frameRate(path: string): Promise<number | undefined> {
    return await unlessUnreadable(async () => (await this.#labels()).frameRate(path));
  }

  /** Returns the frames in which two files show different poses or tracks. */
  async difference(path: string, other: string): Promise<PoseDifference | undefined> {
    const [info, sha256] = [fileInfo(path), await this.sha256(other)];
    if (info === undefined || sha256 === undefined) return undefined;
    const { differences } = this.#known.get(path, stampOf(info));
    const found = differences?.[sha256] ??
      await unlessUnreadable(async () => (await this.#labels()).poseDifference(path, other));
    if (found !== undefined && differences?.[sha256] === undefined) {
      this.#known.add(path, stampOf(info), { differences: { ...differences, [sha256]: found } });
    }
    return found;
  }

  /** Returns a digest of a file's poses, or of its bytes if those cannot be compared. */
  async poses(path: string): Promise<string | undefined> {
    return (await this.signature(path))?.digest ?? await this.sha256(path);
  }

  async hasLabels(path: string): Promise<boolean> {
    const count = await this.#fact(
      path,
      "count",
      async () => (await this.#labels()).countPredictions(path),
    );
    return count?.hasLabels === true;
  }

  /** Returns whether two files come from the same predictions. */
  async areRelated(one: string, other: string): Promise<boolean | undefined> {
    const first = await this.signature(one);
    const second = first && await this.signature(other);
    if (first === undefined || second === undefined) return undefined;
    if (first.sample.length > 0 && second.sample.length > 0) {
      return sharePoses(first.sample, second.sample);
    }
    return await this.videoName(one) === await this.videoName(other);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#known.save();
    await (await this.#reader)?.[Symbol.asyncDispose]();
  }

  /** An unchanged study needs no reader, and loading one takes as long as checking a hundred videos. */
  async #labels(): Promise<ResultReader["labels"]> {
    this.#reader ??= import("../../sleap/labels/result_reader.ts").then((module) =>
      module.borrowResultReader()
    );
    return (await this.#reader).labels;
  }

  async #fact<Name extends keyof KnownPrediction>(
    path: string,
    name: Name,
    read: () => Promise<NonNullable<KnownPrediction[Name]>>,
  ): Promise<KnownPrediction[Name] | undefined> {
    const info = fileInfo(path);
    return info &&
      await unlessUnreadable(() => this.#known.fact({ path, stamp: stampOf(info) }, name, read));
  }
}

async function unlessUnreadable<Value>(read: () => Promise<Value>): Promise<Value | undefined> {
  try {
    return await read();
  } catch (error) {
    const { NotFound, PermissionDenied } = Deno.errors;
    if ([LabelsRefused, NotFound, PermissionDenied].some((kind) => error instanceof kind)) return;
    if (error instanceof Error && "code" in error && UNREADABLE.includes(error.code)) return;
    throw error;
  }
}

/** Returns `cage1` for the path of `cage1.mp4` or of `cage1.predictions.slp`, from any system. */
export function recordingName(path: string): string {
  return nameOf(path).replace(/\.predictions\.slp$|\.[^.]+$/i, "").normalize();
}
