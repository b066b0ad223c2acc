/**
 * Keeps the quality table of exported files up to date.
 *
 * A hidden index beside the table lists the measurements behind each row, so that exporting some files
 * keeps the rows of the others. It also has the table's digest, so that an edited table is left alone.
 */

import { basename, dirname, join, relative, resolve } from "node:path";
import { z } from "zod";
import { mayExistSync } from "../../os/disk/existence.ts";
import { probeSync } from "../../os/disk/probe.ts";
import { saveWithoutOverwriting } from "../../results/safe_move.ts";
import { replaceText } from "../../results/staging_file.ts";
import { sha256OfText } from "../../files/transfer/file_digest.ts";
import { mapInGroups } from "../../os/in_groups.ts";
import { withSlashes } from "../../os/platform/paths.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import { readQualityRecord } from "../../sleap/quality/quality_record.ts";
import { assessQuality, type QualityInput } from "../../sleap/quality/quality_rules.ts";
import { QUALITY_TABLE } from "../../sleap/runner/result_files.ts";
import type { QualityFlagKind } from "../../sleap/quality/video_quality.ts";
import { counts } from "../study/core/recording_state.ts";
import { readTable, studyCsv, withoutStudyColumns } from "../study/study_columns.ts";
import type { StudyState } from "../study/study_state.ts";

const INDEX_NAME = ".sleap-rtc-quality-index.json";
const indexSchema = z.object({
  table: z.string().regex(/^quality[\w.]*\.csv$/),
  sha256: z.string(),
  /** Paths are relative to the index. */
  rows: z.array(z.object({ name: z.string(), predictions: z.string(), measured: z.string() })),
});

/** One file of a table. */
export interface QualitySource {
  readonly name: string;
  readonly predictions: string;
  /** The path of its measurements. */
  readonly measured: string;
  /** Set if they were already read, or if the file has failed. */
  readonly input?: QualityInput;
  /** Whether the file has changed since they were taken. */
  readonly isEditedSince?: boolean;
}

/** How a table is renewed. */
export interface TableRenewal {
  readonly ignored: readonly QualityFlagKind[];
  readonly state: StudyState;
  /** Returns the files of a table that a batch has written, unless it was edited. */
  recognize(path: string): Promise<readonly QualitySource[] | undefined>;
}

/** Returns whether an export has written a table in `folder`. */
export function hasRenewedTable(folder: string): boolean {
  return mayExistSync(join(folder, INDEX_NAME));
}

/** Adds or updates the rows of `sources` in the table of `folder`. Returns its path. */
export async function renewQualityTable(
  folder: string,
  sources: readonly QualitySource[],
  { ignored, state, recognize }: TableRenewal,
): Promise<string> {
  const usual = join(folder, QUALITY_TABLE);
  const index = await readIndex(folder);
  const adopted = index.unedited === usual ? undefined : await recognize(usual);
  const earlier = [...adopted ?? [], ...index.rows].filter((row) =>
    probeSync(row.predictions).state !== "absent"
  );
  const merged = await oneForEachRecording(mergeSources([...earlier, ...sources]), state);
  const assessed = assessQuality(await mapInGroups(merged, readTableSource), ignored);
  const text = studyCsv(await state.addTo(assessed), folder);
  const replaced = adopted ? usual : mayExistSync(usual) ? index.unedited : undefined;
  if (replaced !== undefined) await replaceText(replaced, text);
  const path = replaced ?? await saveWithoutOverwriting(usual, "export", text);
  const within = (file: string) => withSlashes(relative(folder, file));
  const rows = merged.map(({ name, predictions, measured }) => (
    { name, predictions: within(predictions), measured: within(measured) }
  ));
  await replaceText(
    join(folder, INDEX_NAME),
    JSON.stringify({ table: basename(path), sha256: tableDigest(text), rows }),
  );
  return path;
}

/** Returns the input of the quality rules for a file. */
export async function readTableSource(
  { name, predictions, measured, input }: QualitySource,
): Promise<QualityInput> {
  if (input !== undefined) return { ...input, video: name };
  const files = mayExistSync(measured) ? [{ path: basename(measured) }] : [];
  const record = await readQualityRecord({ folder: dirname(measured), files });
  return { video: name, taskId: undefined, predictions, record };
}

/** A file keeps its row's name and position. Measurements from before an edit replace no others. */
function mergeSources(sources: readonly QualitySource[]): QualitySource[] {
  const rows = new Map<string, QualitySource>();
  for (const source of sources) {
    const old = rows.get(source.predictions);
    if (old && source.isEditedSince) continue;
    rows.set(source.predictions, { ...source, name: (old ?? source).name });
  }
  return [...rows.values()];
}

/** Keeps one row for each recording: that of the file that counts, if it has one. */
async function oneForEachRecording(
  rows: readonly QualitySource[],
  state: StudyState,
): Promise<QualitySource[]> {
  const kept = new Map<string, { row: QualitySource; rank: number }>();
  for (const row of rows) {
    const key = await state.recordingKey(row.predictions);
    const video = await state.video(row.predictions);
    const own = video.files.find(({ path }) => path === row.predictions);
    const isCurrent = own !== undefined && counts(video, own.sha256);
    const rank = Number(isCurrent) + Number(video.file === row.predictions);
    if (rank > (kept.get(key)?.rank ?? -1)) kept.set(key, { row, rank });
  }
  return [...kept.values()].map(({ row }) => row);
}

function tableDigest(table: string): string {
  return sha256OfText(withoutStudyColumns(table));
}

/** Without a readable index, the table counts as edited. */
async function readIndex(folder: string): Promise<{ rows: QualitySource[]; unedited?: string }> {
  if (!hasRenewedTable(folder)) return { rows: [] };
  const index = decodeJson(await Deno.readTextFile(join(folder, INDEX_NAME)), indexSchema);
  if (!index.ok) return { rows: [] };
  const path = join(folder, index.value.table);
  const rows = index.value.rows.map(({ name, predictions, measured }) => (
    { name, predictions: resolve(folder, predictions), measured: resolve(folder, measured) }
  ));
  const isUnedited = tableDigest(await readTable(path) ?? "") === index.value.sha256;
  return { rows, ...isUnedited && { unedited: path } };
}
