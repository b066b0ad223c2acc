/** Saves the quality table of a batch beside its predictions. */

import { basename, dirname, join } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import type { JobId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { csvCell } from "../../base/text/csv.ts";
import { saveWithoutOverwriting } from "../../client/job/safe_move.ts";
import { makeWhole } from "../../os/disk/whole_file.ts";
import { infoIfPresent } from "../../os/folder_content.ts";
import { commonFolder } from "../../os/platform/paths.ts";
import { assessQuality, type QualityInput } from "../../sleap/quality/quality_rules.ts";
import { isAnyMeasured, QUALITY_TABLE, qualityCsv } from "../../sleap/quality/quality_table.ts";
import { downloadedQuality, withoutResults } from "../../sleap/quality/result_quality.ts";
import type { VideoPlace } from "../requests/video_place.ts";
import type { BatchVideoView } from "../view/batch_event.ts";
import type { BatchQuality } from "../view/job_end.ts";

/** A larger file is not one of our tables. */
const TABLE_BYTES_MAX = 64 * 1024 ** 2;

/**
 * Assesses the videos that have a place. A table that cannot be written is only logged.
 *
 * @param isAppended Whether to add them to the table of earlier jobs, as a watch does.
 */
export async function saveBatchQuality(
  id: JobId,
  videos: readonly BatchVideoView[],
  places: readonly VideoPlace[],
  { log, isAppended }: { readonly log: Log; readonly isAppended?: boolean | undefined },
): Promise<BatchQuality> {
  const inputs: QualityInput[] = [];
  for (const [index, { name, state }] of videos.entries()) {
    const place = places[index];
    if (place === undefined) continue;
    const found = state === "succeeded"
      ? await downloadedQuality(await place.results())
      : withoutResults(state);
    inputs.push({ video: name, taskId: undefined, ...found });
  }
  const rows = assessQuality(inputs);
  if (!isAnyMeasured(rows)) return { rows, file: undefined };
  const wanted = join(tableFolder(places), QUALITY_TABLE);
  try {
    const save = isAppended ? appendQualityTable : saveQualityTable;
    return { rows, file: await save(wanted, id, inputs) };
  } catch (error) {
    log.write("warning", `Cannot write ${wanted}: ${errorMessage(error)}`);
    return { rows, file: undefined };
  }
}

/**
 * Writes the table at `path`, or else with `tag` before the extension. It replaces only an unedited
 * table of some of the same videos, as `--resume` finds. Returns the path used.
 */
export async function saveQualityTable(
  path: string,
  tag: string,
  inputs: readonly QualityInput[],
): Promise<string> {
  const text = qualityCsv(assessQuality(inputs));
  const old = await readTable(path) ?? text;
  if (old === text || old !== earlierTable(old, inputs)) {
    return await saveWithoutOverwriting(path, tag, text);
  }
  await makeWhole(path, (aside) => Deno.writeTextFile(aside, text));
  return path;
}

/**
 * Adds the videos that have predictions to the table at `path`; a failed one may be tried again.
 * A table with other columns is left alone, as in {@linkcode saveQualityTable}.
 */
export async function appendQualityTable(
  path: string,
  tag: string,
  inputs: readonly QualityInput[],
): Promise<string> {
  const rows = assessQuality(inputs).filter(({ predictions }) => predictions !== undefined);
  const [head, text, old] = [qualityCsv([]), qualityCsv(rows), await readTable(path)];
  if (!old?.startsWith(head) || !old.endsWith("\n")) {
    return await saveWithoutOverwriting(path, tag, text);
  }
  await Deno.writeTextFile(path, text.slice(head.length), { append: true });
  return path;
}

async function readTable(path: string): Promise<string | undefined> {
  const info = await infoIfPresent(path);
  return info?.isFile && info.size <= TABLE_BYTES_MAX ? await Deno.readTextFile(path) : undefined;
}

/** Returns the table that we would have written for the videos in `old`, in the states it shows. */
function earlierTable(old: string, inputs: readonly QualityInput[]): string {
  const lines = old.split("\r\n").slice(1);
  const [listed, byVideo] = [new Set(lines), new Map<string, QualityInput>()];
  for (const input of inputs) {
    const earlier = (["queued", "failed"] as const)
      .map((state) => ({ ...input, ...withoutResults(state) }))
      .find((one) => listed.has(qualityCsv(assessQuality([one])).split("\r\n")[1] ?? "")) ?? input;
    const [first] = assessQuality([earlier]);
    if (first !== undefined) byVideo.set(csvCell(first.video), earlier);
  }
  const named = lines.flatMap((line) => byVideo.get(/^"(?:[^"]|"")*"/.exec(line)?.[0] ?? "") ?? []);
  return qualityCsv(assessQuality(named));
}

/** Without `--output`, videos have their own `predictions` folders, whose parent is not ours. */
function tableFolder(places: readonly VideoPlace[]): string {
  const folders = places.map(({ stem }) => dirname(stem));
  const [first = "."] = folders;
  if (folders.every((folder) => basename(folder) === "predictions")) return first;
  return commonFolder(folders) ?? first;
}
