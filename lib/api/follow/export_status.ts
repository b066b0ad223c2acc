/** Names the exports that are missing or older than their predictions, and the command that renews them. */

import { existsSync, statSync } from "node:fs";
import { basename, dirname } from "node:path";
import { type Provenance, trackingRecord } from "../../client/job/provenance.ts";
import { digestFile } from "../../files/transfer/file_digest.ts";
import { mapInGroups } from "../../os/in_groups.ts";
import { shellWord } from "../../os/shell_word.ts";
import { cleanText } from "../../protocol/name/terminal_text.ts";
import { exportFormatOf } from "../../sleap/runner/prediction_export.ts";
import { isExportedFile } from "../../sleap/runner/result_files.ts";
import { exportedInput, exportPathsIn, ExportPlace } from "../local/export_place.ts";
import type { VideoPlace, VideoResults } from "../local/video_place.ts";
import type { BatchVideoView } from "../view/job_event.ts";
import { isExportPresent, savedExports } from "../local/export_history.ts";

/** An input of a batch, and its results if it has succeeded. */
interface PlacedResults {
  readonly place: VideoPlace;
  readonly results: VideoResults | undefined;
}

/** The names of a file's exports that need another job. */
interface DueExports {
  readonly place: ExportPlace;
  readonly missing: readonly string[];
  readonly stale: readonly string[];
  readonly maxTracks: unknown;
}

/** Adds the warnings about their exports to videos, and to exported files also those exports. */
export async function withExportStatus(
  videos: readonly BatchVideoView[],
  placed: readonly PlacedResults[],
): Promise<BatchVideoView[]> {
  const due = await mapInGroups(placed, dueInBatch);
  const byFolder = Map.groupBy(due.filter((one) => one !== undefined), folderOf);
  const advice = new Map([...byFolder].map(([folder, all]) => [folder, renewalAdvice(all)]));
  return videos.map((video, index) => {
    const [{ place, results } = {}, own] = [placed[index], due[index]];
    const exports = place instanceof ExportPlace && results && exportPathsIn(results);
    const warnings = [
      ...video.warnings ?? [],
      ...exports && place instanceof ExportPlace
        ? exports.flatMap((path) => keptWarning(place, path))
        : [],
      ...own ? [`${dueText(own)} ${advice.get(folderOf(own))}`] : [],
    ];
    return { ...video, ...exports && { exports }, ...warnings.length > 0 && { warnings } };
  });
}

function keptWarning(place: ExportPlace, path: string): string[] {
  const usual = place.usualPathOf(path);
  return usual === path ? [] : [cleanText(
    `${basename(usual)} was not replaced, because it was edited or comes from elsewhere. ` +
      `The current export is ${basename(path)}.`,
  )];
}

/** Returns the warning about the exports of a single job's predictions, if any are due. */
export async function dueExportsWarning(predictions: string): Promise<string | undefined> {
  const record = await trackingRecord(predictions);
  const due = record && await dueExports(new ExportPlace(predictions), record);
  return due && `${dueText(due)} ${renewalAdvice([due])}`;
}

async function dueInBatch({ place, results }: PlacedResults): Promise<DueExports | undefined> {
  if (results?.record === undefined || results.isUntouched) return undefined;
  return await dueExports(
    place instanceof ExportPlace ? place : new ExportPlace(place.predictions),
    results.record,
  );
}

/** @param record That of the job that is being reported. Only its own formats can be missing. */
async function dueExports(place: ExportPlace, record: Provenance): Promise<DueExports | undefined> {
  if (!existsSync(place.predictions)) return undefined;
  const saved = (await savedExports(place)).filter(({ path }) => isExportedFile(path));
  if (saved.length === 0) return undefined;
  const [input, { size, mtime }] = [exportedInput(record), statSync(place.predictions)];
  const isSame = input?.path === place.predictions && input.bytes === size &&
    input.modified === mtime?.toISOString();
  const current = isSame ? input.sha256 : (await digestFile(place.predictions)).sha256;
  const missing = new Set<string>();
  const stale = new Set<string>();
  for (const [format, all] of Map.groupBy(saved, ({ path }) => exportFormatOf(path))) {
    const isRequested = record.results.some(({ path }) => exportFormatOf(path) === format);
    // The newest export comes first.
    for (const file of all.filter(({ input_sha256 }) => input_sha256 === all[0]?.input_sha256)) {
      if (isExportPresent(dirname(place.stem), file)) {
        if (file.input_sha256 !== current) stale.add(file.path);
      } else if (isRequested) missing.add(file.path);
    }
  }
  if (missing.size + stale.size === 0) return undefined;
  const maxTracks = record.request.options["max_tracks"];
  return { place, missing: [...missing], stale: [...stale], maxTracks };
}

function folderOf({ place }: DueExports): string {
  return dirname(place.stem);
}

function dueText({ place, missing, stale }: DueExports): string {
  const sentence = (names: readonly string[], state: string) =>
    names.length === 0 ? [] : `${names.join(", ")} ${names.length === 1 ? "is" : "are"} ${state}.`;
  const older = `older than the edited ${basename(place.predictions)}`;
  return cleanText([sentence(missing, "missing"), sentence(stale, older)].flat().join(" "));
}

/** One command renews all exports of a folder. */
function renewalAdvice(all: readonly DueExports[]): string {
  const formats = new Set(
    all.flatMap(({ missing, stale }) => [...missing, ...stale].map(exportFormatOf)),
  );
  const flags = [...formats].map((format) => `--export ${format}`).join(" ");
  const [first] = all;
  if (!first?.place.isBesideSource) {
    return `To renew the exports, repeat the command with ${flags}.`;
  }
  const input = shellWord(all.length === 1 ? first.place.predictions : folderOf(first));
  const animals = typeof first.maxTracks === "number" ? ` --max-tracks ${first.maxTracks}` : "";
  return `To renew the exports, run: sleap-rtc track ${input} ${flags}${animals}`;
}
