/** Checks where a review goes, and describes what it lacks. */

import { resolve } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import { Failure } from "../../base/failure.ts";
import { count } from "../../text/amount.ts";
import { UsageError } from "../../base/usage_error.ts";
import type { VideoQuality } from "../../sleap/quality/video_quality.ts";
import { isVisibleSync, pathExistsSync } from "../../os/disk/existence.ts";

/** @throws {UsageError} If `output` exists, or is not the name of a project. */
export function newProjectPath(output: string): string {
  if (!/(?<!\.pkg)\.slp$/.test(output)) {
    throw new UsageError(`--output must name a .slp file that is not a .pkg.slp, not ${output}.`);
  }
  if (pathExistsSync(output)) throw reviewExists(output);
  return resolve(output);
}

export function reviewExists(output: string): UsageError {
  return new UsageError(`${output} already exists, and is never changed. Choose another --output.`);
}

export function reviewWriteError(output: string, cause: unknown): Error {
  if (cause instanceof UsageError) return cause;
  const message = `Cannot write ${output} (${errorMessage(cause)}). Choose another --output.`;
  return new Failure("no_place", message, { cause });
}

export function unpredictedWarnings(rows: readonly VideoQuality[]): string[] {
  const absent = rows.filter(({ predictions }) => predictions === undefined);
  return absent.slice(0, 1).map(({ video }) =>
    `Left out ${count(absent.length, "video")} without predictions, such as ${video}.`
  );
}

/** @param folder Where relative paths start. */
export function unavailableVideoWarnings(videos: readonly string[], folder: string): string[] {
  const absent = [...new Set(videos)].filter((path) => !isVisibleSync(resolve(folder, path)));
  return absent.slice(0, 1).map((first) =>
    `SLEAP will ask for ${count(absent.length, "video")} not found here, such as ${first}.`
  );
}
