/** Ends a pass of an export: writes the index and the combined table, and reports on the study. */

import { join } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import { sha256OfText } from "../../files/transfer/file_digest.ts";
import { type RecordingState, withExports } from "../study/core/recording_state.ts";
import { COMBINED_NAME, INDEX_NAME, TABLES_FOLDER } from "../study/core/study_records.ts";
import { recordedFilesOf } from "../study/core/tracking.ts";
import { StudyState } from "../study/study_state.ts";
import { updateRecords } from "../study/study_upkeep.ts";
import { type CombinedStep, planCombined } from "./core/combined_plan.ts";
import { type ExportPlan, hasOpenQuestions } from "./core/export_plan.ts";
import { planFacts } from "./core/fact_plan.ts";
import { accountForFiles } from "./core/file_accounts.ts";
import { findRecordingModels } from "./core/recording_model.ts";
import type { ReadyRecording } from "./core/study_listing.ts";
import type { ExportContext, ExportReport } from "./export_contract.ts";
import { changeWarnings, coverageWarnings } from "./export_warnings.ts";
import { problemLines } from "./problem_text.ts";
import type { StudyFiles } from "./study_files.ts";
import type { TableChanges } from "./table_folder.ts";
import { indexCsv, indexRow } from "./table_index.ts";
import { removeOldWork, workPlaceOf } from "./work_folder.ts";

export type SummaryContext = Required<Omit<ExportContext, "run">>;

/** A plan that has been carried out, and the snapshot that it was made from. */
export interface AppliedPlan {
  readonly plan: ExportPlan;
  readonly files: StudyFiles;
  readonly state: StudyState;
}

/** What a pass has done, and what it leaves to a worker. */
export interface ExportSummary {
  readonly report: ExportReport;
  readonly plan: ExportPlan;
  readonly toMeasure: readonly ReadyRecording[];
}

const COMBINED_NOTE = `${COMBINED_NAME} was not renewed, and shows the study as it was before.`;

/** @param changes Those of all passes so far. */
export async function summarize(
  applied: AppliedPlan,
  changes: TableChanges,
  context: SummaryContext,
): Promise<ExportSummary> {
  const { plan, files, state } = applied;
  const { record, recordings, study: { home } } = plan;
  const hasChanged = changes.written.size + changes.removed.size > 0;
  const upkeepWarnings = await keepRecords(applied, hasChanged);
  const toMeasure = await completeFacts(applied, context);
  const models = await state.decide(findRecordingModels, recordings, home);
  const rows = [...models].map(([one, { name: model }]) => indexRow(one, { home, record, model }));
  const hasIndex = await files.saveIndex(indexCsv(rows, record.formats, home), record);
  const combined = await renewCombined(applied, context.signal);
  await files.save(record);
  await removeOldWork(home, recordings, record).catch((error: unknown) =>
    upkeepWarnings.push(`Cannot remove the leftovers of earlier exports: ${errorMessage(error)}`)
  );
  const blocked = [...plan.edited];
  if (!hasIndex) blocked.push(join(home, INDEX_NAME));
  if (combined === "blocked") blocked.push(join(home, COMBINED_NAME));
  const accounts = await state.decide(accountForFiles, plan);
  const renewed = rows.filter(({ tables }) =>
    Object.values(tables).some((one) => changes.written.has(one))
  );
  const report: ExportReport = {
    folder: join(home, TABLES_FOLDER),
    index: join(home, INDEX_NAME),
    combined: combined === "write" || combined === "current" ? join(home, COMBINED_NAME) : null,
    hasCombined: combined === "write",
    recordings: rows,
    written: [...changes.written],
    removed: [...changes.removed.difference(changes.written)],
    warnings: [
      ...hasChanged ? changeWarnings(models, renewed, [...changes.retired]) : [],
      ...coverageWarnings(plan, rows, accounts),
      ...combined === "leave" ? [COMBINED_NOTE] : [],
      ...upkeepWarnings,
    ],
    files: accounts,
    problems: await problemLines(plan, blocked, state),
  };
  return { report, plan, toMeasure };
}

/** Adds the facts to the plan's record. Returns the recordings that a worker has to measure. */
async function completeFacts(
  { plan, state }: AppliedPlan,
  { ignoredFlags, signal }: SummaryContext,
): Promise<readonly ReadyRecording[]> {
  const { home } = plan.study;
  const facts = await state.decide(
    planFacts,
    plan,
    (one: ReadyRecording) => workPlaceOf(one, home),
  );
  if (facts.toDescribe.size > 0) {
    const { renewFacts } = await import("./recording_facts.ts");
    const ignored = await ignoredFlags();
    await renewFacts(facts, { home, state, animals: plan.record.animals, ignored, signal });
  }
  return facts.toMeasure;
}

async function renewCombined(
  { plan, files, state }: AppliedPlan,
  signal: AbortSignal,
): Promise<CombinedStep["type"]> {
  const { record, recordings, study: { home } } = plan;
  const step = await state.decide(planCombined, {
    home,
    record,
    recordings,
    hasOpenQuestions: hasOpenQuestions(plan),
    digestOf: sha256OfText,
  });
  if (step.type === "write" && !await files.writeCombined(step, record, signal)) return "blocked";
  return step.type;
}

/** Records the corrections that were seen, and lists new tables in the quality tables. */
async function keepRecords({ plan, state }: AppliedPlan, hasChanged: boolean): Promise<string[]> {
  await using after = hasChanged ? new StudyState(state.known, { isThorough: true }) : undefined;
  const now = after ?? state;
  const states: RecordingState[] = [];
  for (const { state: own, problem } of plan.recordings) {
    if (own === undefined || problem?.type === "unreadable" || problem?.type === "other_video") {
      continue;
    }
    const isPlain = own.state === "untouched" && own.files.length + own.copies.length === 1;
    if (isPlain && !hasChanged) continue;
    if (own.trackings.length === 1) states.push(await now.decide(withExports, own));
    else {
      const files = own.trackings.flatMap((tracking) => recordedFilesOf(tracking).slice(0, 1));
      for (const file of files) states.push(await now.video(file));
    }
  }
  return await updateRecords(now, states);
}
