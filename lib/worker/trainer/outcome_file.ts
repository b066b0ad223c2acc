/** The file in a task's output to which its stages append their outcomes, one JSON object a line. */

import { constants } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { pathExistsSync } from "../../os/disk/existence.ts";
import { isAbsence } from "../../os/disk/probe.ts";
import {
  OUTCOMES_MAX,
  type StageOutcome,
  stageOutcomeSchema,
} from "../../protocol/job/stage_outcome.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import { OUTCOMES_NAME } from "../../sleap/runner/result_files.ts";

const BYTES_MAX = 64 * 1024;

/** @param path Absent in the orders of earlier releases, which would deliver the file as a result. */
export async function appendOutcome(
  path: string | undefined,
  outcome: StageOutcome,
): Promise<void> {
  if (path === undefined) return;
  await Deno.writeTextFile(path, `${JSON.stringify(outcome)}\n`, { append: true });
}

/** Returns the outcomes in an output folder, and removes their file. */
export async function takeOutcomes(output: string): Promise<StageOutcome[]> {
  const path = join(output, OUTCOMES_NAME);
  const outcomes = await readOutcomes(path);
  if (outcomes !== undefined) await Deno.remove(path);
  return outcomes ?? [];
}

/** Returns the outcomes of a run so far, or none if they have been taken. */
export async function peekOutcomes(output: string): Promise<StageOutcome[]> {
  try {
    return await readOutcomes(join(output, OUTCOMES_NAME)) ?? [];
  } catch (error) {
    if (isAbsence(error)) return [];
    throw error;
  }
}

/** Returns `undefined` if there is no such file. A full disk may have cut a line. */
async function readOutcomes(path: string): Promise<StageOutcome[] | undefined> {
  // The job may have left a link of this name, to any file of the worker.
  if (!pathExistsSync(path) || !(await Deno.lstat(path)).isFile) return undefined;
  const lines = (await readStart(path)).split("\n");
  return lines.flatMap((line) => {
    const decoded = decodeJson(line, stageOutcomeSchema);
    return decoded.ok ? [decoded.value] : [];
  }).slice(-OUTCOMES_MAX);
}

async function readStart(path: string): Promise<string> {
  // A running job may have replaced the file with a pipe since the check.
  await using file = await open(
    path,
    constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK,
  );
  const { buffer, bytesRead } = await file.read(new Uint8Array(BYTES_MAX), 0, BYTES_MAX, 0);
  return new TextDecoder().decode(buffer.subarray(0, bytesRead));
}
