/** Writes CSV and analysis files on this computer, into a study's hidden folder. */

import { errorMessage } from "../../base/error_message.ts";
import { present } from "../../base/read_result.ts";
import { SECOND_MS } from "../../base/time.ts";
import { digestFile } from "../../files/transfer/file_digest.ts";
import { systemClock } from "../../os/clock.ts";
import { onAbort } from "../../os/deadline.ts";
import { pathExistsSync } from "../../os/disk/existence.ts";
import { unknownAfter } from "../../os/disk/probe.ts";
import { removeIfPresent } from "../../os/file_removal.ts";
import { mapInGroups } from "../../os/in_groups.ts";
import type { PhaseCount } from "../../protocol/job/progress.ts";
import type { ForeignLabels } from "../../sleap/labels/foreign_labels.ts";
import { missingTable, NO_FRAMES } from "../../sleap/labels/tables/core/table_result.ts";
import { LabelsRefused } from "../../sleap/labels/slp/refusal.ts";
import { isTableFormat, type TableFormat } from "../../sleap/runner/prediction_export.ts";
import { ProgressMeter } from "../../sleap/runner/progress_meter.ts";
import type { DecidedStudy } from "../study/core/study.ts";
import { READERS } from "../study/reader_pool.ts";
import { ifPresent, type StudyDisk } from "../study/study_disk.ts";
import type { PlannedRow, Stock, TableSource } from "./core/export_plan.ts";
import { isReady, type ReadyRow } from "./core/table_rows.ts";
import type { ExportContext } from "./export_contract.ts";
import { newTableRecord } from "./table_stock.ts";
import { newDraftPath } from "./work_folder.ts";

/** Names the progress through all recordings. */
const ALL_TABLES = "tables";
/** How long drafts are written before they are put in place. Higher: an interruption loses more work. */
const WRITING_MS = 15 * SECOND_MS;

/** A table that is ready to be moved into place, or the reason why it could not be written. */
type Draft = TableSource | { readonly failure: string };

/** The drafts of one export. A recording that has to wait for its name keeps them for the next pass. */
export class TableDrafts {
  readonly #context: Pick<ExportContext, "signal" | "show">;
  readonly #drafts = new Map<string, Draft>();
  readonly #meter = new ProgressMeter();
  #done = 0;

  constructor(context: Pick<ExportContext, "signal" | "show">) {
    this.#context = context;
  }

  /** Adds the drafts that have not become tables yet to the recordings' supplies. */
  addTo({ supplies }: Stock, { ledger }: DecidedStudy): void {
    for (const [row, supply] of this.#drafts.size > 0 ? supplies : []) {
      for (const format of ledger.formats.filter(isTableFormat)) {
        const draft = isReady(row) ? this.#drafts.get(keyOf(row, format)) : undefined;
        if (draft === undefined || supply.sources.has(format)) continue;
        if ("failure" in draft) supply.problem = { type: "export_failed", reason: draft.failure };
        else if (!draft.from || pathExistsSync(draft.from)) supply.sources.set(format, draft);
      }
    }
  }

  /**
   * Returns the number of recordings that it has had no time for.
   *
   * @throws {Error} If the folder cannot be written to, or the signal is aborted.
   */
  async write(
    rows: readonly (PlannedRow & ReadyRow)[],
    disk: StudyDisk,
    home: string,
  ): Promise<number> {
    const { show } = this.#context;
    const endMs = performance.now() + WRITING_MS;
    let left = rows.length;
    using progress = new DisposableStack();
    progress.defer(() => show(ALL_TABLES, undefined));
    const open = rows.values();
    const writers = Array.from({ length: READERS }, async () => {
      for (const row of open) {
        const done = this.#done;
        const all = { phase: "exporting", done, total: done + left, unit: "videos" } as const;
        if (all.total > 1) show(ALL_TABLES, this.#meter.take(all, systemClock.now()));
        await this.#writeRow(row, disk, home);
        this.#done++;
        left--;
        if (performance.now() > endMs) break;
      }
    });
    for (const outcome of await Promise.allSettled(writers)) {
      if (outcome.status === "rejected") throw outcome.reason;
    }
    return left;
  }

  async #writeRow(row: PlannedRow & ReadyRow, disk: StudyDisk, home: string): Promise<void> {
    const drafts = await mapInGroups(row.toWrite, async (format) => ({
      key: keyOf(row, format),
      draft: await disk.readers.use((labels) => this.#writeOne(row, format, { home, labels })),
    }));
    // A proofreader may have saved meanwhile, and the table could then have the poses of either version.
    if (!await disk.isUnchanged(row.file.path)) return;
    for (const { key, draft } of drafts) this.#drafts.set(key, draft);
  }

  async #writeOne(
    row: ReadyRow,
    format: TableFormat,
    { home, labels }: { readonly home: string; readonly labels: ForeignLabels },
  ): Promise<Draft> {
    const { signal, show } = this.#context;
    const name = `${row.name}.${format}`;
    const meter = new ProgressMeter();
    const onProgress = (count: PhaseCount) => show(name, meter.take(count, systemClock.now()));
    const path = await newDraftPath(home);
    try {
      const aborted = Promise.withResolvers<never>();
      using _listener = onAbort(signal, () => aborted.reject(signal.reason));
      const frames = format === "h5" ? await countFrames(row) : undefined;
      const wanted = { format, path, video: row.video.place, frames };
      const writing = labels.writeTable(row.file.path, wanted, onProgress);
      const outcome = await Promise.race([writing, aborted.promise]);
      if (outcome.type === "refused") return { failure: missingTable(format, outcome.reason) };
      if (outcome.type === "empty") {
        const warnings = [missingTable(format, NO_FRAMES)];
        return { record: { ...newTableRecord(row, null), warnings }, from: undefined };
      }
      const { sha256 } = await digestFile(path, () => signal.throwIfAborted());
      return { record: newTableRecord(row, sha256), from: path };
    } catch (error) {
      signal.throwIfAborted();
      await removeIfPresent(path);
      if (error instanceof LabelsRefused) return { failure: errorMessage(error) };
      throw error;
    } finally {
      show(name, undefined);
    }
  }
}

/** The study remembers the count of a video that it has once seen. */
async function countFrames({ video, last }: ReadyRow): Promise<number | undefined> {
  const clock = last?.entry.fingerprint === video.fingerprint ? last?.entry.clock : undefined;
  if (clock !== undefined || video.place === undefined) return clock?.frames;
  const { readFrameTimes } = await import("../../sleap/labels/videos/frame_timeline.ts");
  return (await ifPresent(readFrameTimes(video.place).then(present, unknownAfter)))?.length;
}

function keyOf({ file }: ReadyRow, format: TableFormat): string {
  return JSON.stringify([format, file.sha256, file.path]);
}
