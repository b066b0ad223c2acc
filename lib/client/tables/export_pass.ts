/** Does all of an export that needs no worker: it observes the study, plans, and carries the plan out. */

import { join, resolve } from "node:path";
import { SECOND_MS } from "../../base/time.ts";
import { badInput, type UsageError } from "../../base/usage_error.ts";
import { pathExistsSync } from "../../os/disk/existence.ts";
import { systemClock } from "../../os/clock.ts";
import type { PhaseCount } from "../../protocol/job/progress.ts";
import { EXPORT_FORMATS } from "../../sleap/runner/prediction_export.ts";
import { ProgressMeter } from "../../sleap/runner/progress_meter.ts";
import { shownPath } from "../../os/shown_path.ts";
import { count } from "../../text/amount.ts";
import { someNames } from "../../text/name_list.ts";
import { BUSY } from "../study/core/inventory.ts";
import { sightingsOf } from "../study/core/record_upkeep.ts";
import { tableName, type TablesRecord } from "../study/core/study_records.ts";
import { otherStudiesIn, type SurveyedStudy, surveyStudy } from "../study/core/study_survey.ts";
import { StudyState } from "../study/study_state.ts";
import { unreadableText } from "../study/study_warnings.ts";
import { TABLES_RECORD } from "../../sleap/runner/result_files.ts";
import { FileBusy } from "./busy_file.ts";
import { type ExportPlan, planExport } from "./core/export_plan.ts";
import type { ReadyRecording } from "./core/study_listing.ts";
import { type Draft, draftKey } from "./core/table_sources.ts";
import {
  type AppliedPlan,
  type ExportSummary,
  summarize,
  type SummaryContext,
} from "./export_summary.ts";
import type { ExportOptions } from "./export_types.ts";
import { StudyFiles } from "./study_files.ts";
import { readSubmittedVideos } from "./submitted_videos.ts";
import { writeDraft } from "./table_drafts.ts";
import { applyPlan, type TableChanges } from "./table_folder.ts";
import { workPlaceOf } from "./work_folder.ts";

/** Names the progress while a study's files are read. */
export const STUDY_ROW = "study";
/** Names the progress through all recordings. */
const ALL_TABLES = "tables";
/** How long drafts are written before they are put in place. Higher: an interruption loses more work. */
const WRITING_MS = 15 * SECOND_MS;
/** Higher: an export keeps up for longer with a proofreader who saves, or with a busy watch. */
const ROUNDS_MAX = 3;

/** A study, and the snapshot in which it was listed. */
export interface ObservedStudy {
  readonly study: SurveyedStudy;
  readonly state: StudyState;
}

/** The passes of one export. */
export class ExportPasses implements AsyncDisposable {
  /** The files that were sent to a worker, each with the reason if its export has failed. */
  readonly sent = new Map<string, string | undefined>();
  /** They hold for the whole export, and not only for its last pass. */
  readonly warnings = new Set<string>();
  /** The files that have started to count as corrections. */
  readonly corrections = new Set<string>();
  /** The absolute paths whose videos the user has accepted with `--use`. */
  chosen: readonly string[] = [];
  #options: ExportOptions;
  readonly #context: SummaryContext;
  readonly #meter = new ProgressMeter();
  #recordingsWritten = 0;
  readonly #drafts = new Map<string, Draft>();
  readonly #changes: TableChanges = { written: new Set(), removed: new Set(), retired: new Set() };
  /** The files that could not be replaced or removed. They count as unknown from then on. */
  readonly #busy = new Set<string>();
  readonly #observers = new AsyncDisposableStack();
  #observed: ObservedStudy;

  constructor(observed: ObservedStudy, options: ExportOptions, context: SummaryContext) {
    this.#observed = observed;
    this.#options = options;
    this.#context = context;
  }

  get observed(): ObservedStudy {
    return this.#observed;
  }

  /** Lists the study anew, after its files may have changed. */
  async observe(): Promise<void> {
    const { study: { home }, state: old } = this.#observed;
    const state = new StudyState(old.known, { signal: this.#context.signal, isThorough: true });
    for (const subject of this.#busy) state.inventory.add({ kind: "sha256", subject }, BUSY);
    this.#observers.use(state.observer);
    this.#observed = { state, study: await state.decide(surveyStudy, home, true) };
  }

  /** @throws {UsageError} If the study has no recording, its record is unknown, or `drop` names nothing. */
  async run(): Promise<ExportSummary> {
    const { show } = this.#context;
    using row = new DisposableStack();
    row.defer(() => show(STUDY_ROW, undefined));
    show(STUDY_ROW, { phase: "loading" });
    for (let rounds = 0;;) {
      let plan: ExportPlan;
      try {
        const applied = await this.#planAndApply();
        plan = applied.plan;
        if (plan.toWrite.size === 0 || rounds === ROUNDS_MAX) {
          return await summarize(applied, this.#changes, this.#context);
        }
      } catch (error) {
        if (!(error instanceof FileBusy) || this.#busy.has(error.path)) throw error;
        this.#busy.add(error.path);
        await this.observe();
        continue;
      } finally {
        this.#forgetUsedDrafts();
      }
      show(STUDY_ROW, undefined);
      const left = await this.#writeDrafts(plan);
      show(STUDY_ROW, { phase: "loading" });
      if (left === 0) rounds++;
      else this.#context.tell(`Writing tables: ${count(left, "recording")} to go`);
      // A draft counts only if its file is still the same afterwards.
      await this.observe();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#observers.disposeAsync();
  }

  async #planAndApply(): Promise<AppliedPlan> {
    const { study, state } = this.#observed;
    const { home } = study;
    const path = join(home, TABLES_RECORD);
    const fault = await state.decide((inventory) => inventory.ifUnknown("tablesRecord", path));
    if (fault !== undefined) throw badInput(unreadableText(fault));
    const saved = await state.ifPresent("tablesRecord", path);
    // This lets the jobs follow a study that has moved, before they are read.
    await state.known.seen.add(sightingsOf(study.recordings.map((one) => one.state)));
    const warn = (warning: string) => void this.warnings.add(warning);
    const plan = await state.decide(planExport, study, {
      ...this.#options,
      use: this.chosen,
      saved,
      submitted: await readSubmittedVideos(study, this.#context.store, warn),
      drafts: this.#drafts,
      sent: this.sent,
      workPlaceOf: (recording: ReadyRecording) => workPlaceOf(recording, home),
    });
    if (plan.recordings.length === 0 && saved === undefined) throw noRecordings(plan);
    const files = new StudyFiles(home, saved, state);
    await applyPlan(plan, { files, state }, this.#changes);
    for (const file of newCorrections(plan, saved)) this.corrections.add(file);
    // The record has these now, and their names may pass to other recordings.
    this.#options = { ...this.#options, drop: [] };
    return { plan, files, state };
  }

  /** A draft is gone once it has become a table, or once a pass has ended. */
  #forgetUsedDrafts(): void {
    for (const [key, draft] of this.#drafts) {
      if (draft.type === "written" && !pathExistsSync(draft.path)) this.#drafts.delete(key);
    }
  }

  /** Returns the number of recordings that it has had no time for. */
  async #writeDrafts({ toWrite, study: { home } }: ExportPlan): Promise<number> {
    const { borrowResultReader } = await import("../../sleap/labels/result_reader.ts");
    const first = await this.#observed.state.observer.labels();
    // Its thread starts only if a recording needs both formats.
    await using second = borrowResultReader("second format");
    const { signal, show } = this.#context;
    const endMs = performance.now() + WRITING_MS;
    let left = toWrite.size;
    using rows = new DisposableStack();
    rows.defer(() => show(ALL_TABLES, undefined));
    for (const [recording, formats] of toWrite) {
      const done = this.#recordingsWritten++;
      const all = { phase: "exporting", done, total: done + left, unit: "videos" } as const;
      if (all.total > 1) show(ALL_TABLES, this.#meter.take(all, systemClock.now()));
      const outcomes = await Promise.allSettled(formats.map(async (format, at) => {
        const labels = at === 0 ? first : second.labels;
        const row = `${recording.name}.${format}`;
        const meter = new ProgressMeter();
        const onProgress = (count: PhaseCount) => show(row, meter.take(count, systemClock.now()));
        const draft = await writeDraft(recording, format, { home, labels, signal, onProgress })
          .finally(() => show(row, undefined));
        this.#drafts.set(draftKey(recording, format), draft);
      }));
      const failure = outcomes.find((outcome) => outcome.status === "rejected");
      if (failure !== undefined) throw failure.reason;
      left--;
      if (performance.now() > endMs) break;
    }
    return left;
  }
}

/** Returns the corrected files that had no table, or one from another file or from the predictions. */
function newCorrections(
  { recordings, study: { home } }: ExportPlan,
  saved: TablesRecord | undefined,
): string[] {
  return recordings.flatMap(({ file, earlier, tables }) => {
    if (!file?.isCorrected || tables === undefined) return [];
    if (earlier === undefined) return file.path;
    const { name, known: { source, predictions } } = earlier;
    const inputs = EXPORT_FORMATS.flatMap((one) =>
      saved?.tables[tableName(name, one)]?.input ?? []
    );
    const isOther = inputs.length === 0 || resolve(home, source ?? predictions) !== file.path;
    return isOther || inputs.includes(file.tracking.downloaded ?? "") ? file.path : [];
  });
}

function noRecordings({ study, unreadable: [fault] }: ExportPlan): UsageError {
  if (fault !== undefined) return badInput(unreadableText(fault));
  const folder = shownPath(study.home) === "." ? "This folder" : shownPath(study.home);
  const others = otherStudiesIn(study).map(shownPath);
  if (others.length > 0) {
    return badInput(
      `${folder} holds only separate studies. Name one of them: ${someNames(others)}.`,
    );
  }
  return badInput(
    `${folder} has no results of \`sleap-rtc track\`. Name the folder of a study. ` +
      "To export other .slp files, run `sleap-rtc track FILES --export csv`.",
  );
}
