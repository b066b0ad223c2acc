/** Stores the times that a worker has seen, in its folder. */

import { join } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import type { Log } from "../../base/log.ts";
import { MINUTE_MS } from "../../base/time.ts";
import { pathExistsSync } from "../../os/disk/existence.ts";
import { writeWhole } from "../../os/disk/whole_file.ts";
import { modifiedMs } from "../../os/folder_content.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import { advanced, type ClockRecord, clockRecordSchema, GAP_MS_MIN } from "../core/clock_gaps.ts";

const FILE_NAME = "clock.json";
/** The least interval between writes, since a batch causes a sweep every few tasks. */
const REST_MS = 10 * MINUTE_MS;
/** The record by which nothing has aged. */
const UNKNOWN: ClockRecord = { seen_at_ms: 0, gaps: [] };

/** Returns the stored record. Earlier releases kept none, so their last start stands in for it. */
export async function readClock(folder: string): Promise<ClockRecord | undefined> {
  const path = join(folder, FILE_NAME);
  if (pathExistsSync(path)) {
    const record = decodeJson(await Deno.readTextFile(path), clockRecordSchema);
    return record.ok ? record.value : UNKNOWN;
  }
  const startedMs = await modifiedMs(join(folder, "incarnation"));
  return startedMs === undefined ? undefined : { seen_at_ms: startedMs, gaps: [] };
}

/** Records the time, reports a gap, and returns the new record. A failing disk is only logged. */
export async function recordClock(folder: string, nowMs: number, log: Log): Promise<ClockRecord> {
  let record = advanced(UNKNOWN, nowMs);
  try {
    const last = await readClock(folder);
    record = advanced(last, nowMs);
    const stepMs = nowMs - (last?.seen_at_ms ?? nowMs);
    if (stepMs > GAP_MS_MIN) {
      const message =
        `The worker last saw the clock at ${new Date(nowMs - stepMs).toISOString()}. ` +
        "It was off, or the clock has jumped, so the time since then does not count towards the " +
        "age of downloaded results and records.";
      log.write("info", message, { event: "clock_gap" });
    }
    const path = join(folder, FILE_NAME);
    if (Math.abs(stepMs) >= REST_MS || !pathExistsSync(path)) {
      await writeWhole(path, JSON.stringify(record));
    }
  } catch (error) {
    log.write("warning", `Cannot record the time, which expiry depends on: ${errorMessage(error)}`);
  }
  return record;
}
