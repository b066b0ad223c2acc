/** Answers a job's owner with the trainer's live files, or with a part of one result. */

import { closeSync, fstatSync, readSync } from "node:fs";
import { join } from "node:path";
import { base64 } from "@scure/base";
import type { JobFolder } from "../../files/jobs/job_folder.ts";
import {
  LIVE_MODELS_MAX,
  type LiveModel,
  liveModelSchema,
  previewName,
} from "../../protocol/job/live_folder.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import { type JobPeek, type JobPeeked, PEEK_BYTES_MAX } from "../../protocol/link/job_message.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import { openTrainerFile } from "../trainer/trainer_file.ts";

/**
 * Answers an authorized request.
 *
 * @param results Set if the job has succeeded. No other file of its output is served.
 * @throws {Error} If a file is a link, cannot be read, or is invalid.
 */
export function answerPeek(
  { request_id, job_id, file, offset = 0 }: JobPeek,
  folder: Pick<JobFolder, "live" | "output">,
  results: Manifest | undefined,
): JobPeeked {
  const answer = { type: "job_peeked", request_id, job_id } as const;
  const paths = results?.files.map(({ path }) => path);
  if (file === undefined) {
    return { ...answer, models: liveModels(folder.live), ...(paths && { results: paths }) };
  }
  const part = typeof file !== "string"
    ? readPart(join(folder.live, `${file.model}.${previewName(file)}`), offset)
    : paths?.includes(file) && readPart(join(folder.output, file), offset);
  return part ? { ...answer, part: { size: part.size, data: base64.encode(part.bytes) } } : answer;
}

function liveModels(folder: string): LiveModel[] {
  const models: LiveModel[] = [];
  for (let number = 1; number <= LIVE_MODELS_MAX; number++) {
    const part = readPart(join(folder, `${number}.json`), 0);
    if (part === undefined) break;
    const decoded = decodeJson(new TextDecoder().decode(part.bytes), liveModelSchema);
    if (!decoded.ok) throw new Error(`Invalid live file ${number}.json: ${decoded.reason}`);
    models.push(decoded.value);
  }
  return models;
}

function readPart(path: string, offset: number): { size: number; bytes: Uint8Array } | undefined {
  const file = openTrainerFile(path);
  if (file === undefined) return undefined;
  try {
    const { size } = fstatSync(file);
    const bytes = new Uint8Array(Math.max(0, Math.min(size - offset, PEEK_BYTES_MAX)));
    const length = bytes.length === 0 ? 0 : readSync(file, bytes, 0, bytes.length, offset);
    return { size, bytes: bytes.subarray(0, length) };
  } finally {
    closeSync(file);
  }
}
