/**
 * Keeps the frames of a prediction that has failed or was lost: as a partial result, and for its next run.
 *
 * A merge runs only after all its shards have succeeded. A shard that fails therefore ends like one that
 * was stopped, and leaves its error among its results. The merge joins the frames of all shards, and then
 * fails with that error.
 */

import { join } from "node:path";
import { z } from "zod";
import type { JobFolder } from "../../files/jobs/job_folder.ts";
import { describeFolder } from "../../files/transfer/file_digest.ts";
import { syncTree } from "../../keeper/file_linking.ts";
import { pathExistsSync } from "../../os/disk/existence.ts";
import { diskErrorMessage } from "../../os/disk/hiccup.ts";
import { readText } from "../../os/disk/text_file.ts";
import { writeWhole } from "../../os/disk/whole_file.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import type { JobSpec } from "../../protocol/job/job_spec.ts";
import { runnerJobOf } from "../../sleap/runner/registry.ts";
import { FRAMES_CHECKPOINT_NAME, PARTIAL_PREFIX } from "../../sleap/runner/result_files.ts";
import type { Executables } from "../../sleap/runner/runner_command.ts";
import { SHARD_DESCRIPTION, SHARD_FAILURE, shardFolders } from "../../sleap/runner/shard_files.ts";
import { failed } from "../core/jobs/verdict.ts";
import type { Verdict } from "../core/slot/slot_input.ts";
import { addRecords } from "./lost_records.ts";
import { hasRecords, nameUnfinishedResults, takePartialMark } from "./partial_results.ts";
import { addWarning } from "./result_paths.ts";

const failureSchema = z.object({ exit_code: z.int().nullable(), reason: z.string() });
const FAILURE_TEXT = { what: "error of a shard", bytesMax: 16 * 1024 };

type Failed = Extract<Verdict, { type: "failed" }>;

export function isMerge(spec: JobSpec): boolean {
  return spec["shards"] !== undefined && spec["shard"] === undefined;
}

/**
 * Returns the verdict to report, once the worker has decided that a failure does not move the job.
 *
 * @throws {Error} If the job's folder cannot be read or written.
 */
export async function keepFrames(
  folder: JobFolder,
  { spec, executables, remark }: {
    readonly spec: JobSpec;
    readonly executables: Executables;
    readonly remark: (text: string) => void;
  },
  reviewed: Verdict,
): Promise<Verdict> {
  const isShort = reviewed.type === "done" ? reviewed.isStoppedEarly : reviewed.type === "failed";
  const verdict = (isShort && isMerge(spec) ? await shardFailure(folder, spec) : undefined) ??
    reviewed;
  if (verdict.type !== "failed" && verdict.type !== "lost") return verdict;
  const { isShard, keptFrames } = runnerJobOf(spec);
  const isResumable = keptFrames?.(executables).kept === "always";
  if (isShard && verdict.type === "failed") return await passOn(folder, spec, verdict);
  if (!isShard) nameUnfinishedResults(folder, isResumable);
  // A failure may yet count as a loss, if the worker is shutting down. A merge gets its shards again.
  if (isResumable && !isMerge(spec)) {
    const name = (isShard ? "" : PARTIAL_PREFIX) + FRAMES_CHECKPOINT_NAME;
    await addRecords(folder, join(folder.output, name)).catch((error: unknown) =>
      remark(`Another run would repeat the last frames: ${diskErrorMessage(error)}`)
    );
  }
  const hasFrames = verdict.type === "failed" && isResumable && hasRecords(folder);
  return hasFrames ? { ...verdict, hasFrames } : verdict;
}

/** Returns the failure of the first shard of a merge that has one. */
async function shardFailure({ inputs }: JobFolder, spec: JobSpec): Promise<Failed | undefined> {
  const path = shardFolders(Number(spec["shards"]))
    .map((shard) => join(inputs, shard, SHARD_FAILURE)).find((path) => pathExistsSync(path));
  if (path === undefined) return undefined;
  const decoded = decodeJson(await readText(path, FAILURE_TEXT), failureSchema);
  return decoded.ok
    ? failed(decoded.value.exit_code, decoded.value.reason)
    : failed(null, `A shard has failed, and its error cannot be read: ${decoded.reason}`);
}

/** A shard that has not described its frames cannot be merged, and so fails its job at once. */
async function passOn(folder: JobFolder, spec: JobSpec, failure: Failed): Promise<Verdict> {
  const { output } = folder;
  const isDescribed = pathExistsSync(join(output, SHARD_DESCRIPTION));
  // A trainer that exits with 0 has failed the worker's own checks, so its frames are in doubt.
  if (!isDescribed || failure.exitCode === null || failure.exitCode === 0) return failure;
  // One that has failed only after its last frame has done its work.
  const isStoppedEarly = takePartialMark(folder);
  if (isStoppedEarly) {
    const shard = `Shard ${Number(spec["shard"]) + 1} of ${spec["shards"]}`;
    const reason = `${shard} failed: ${failure.reason}`;
    const text = JSON.stringify({ exit_code: failure.exitCode, reason });
    await writeWhole(join(output, SHARD_FAILURE), text);
    // A job or a merge of version 0.8.0 ignores that file, and passes on only the warnings.
    await addWarning(folder, reason);
  }
  const results = await describeFolder(output);
  await syncTree(output);
  return { type: "done", results, isStoppedEarly };
}
