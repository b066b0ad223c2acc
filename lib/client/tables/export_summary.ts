/** Ends a pass of an export: writes the index and the combined table, and reports on the study. */

import { join } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import { sha256OfText } from "../../files/transfer/file_digest.ts";
import { COMBINED_NAME, INDEX_NAME, TABLES_FOLDER } from "../study/core/file_names.ts";
import {
  jobResultOf,
  type RecordingState,
  recordingViewOf,
} from "../study/core/recording_state.ts";
import type { DecidedStudy } from "../study/core/study.ts";
import { judgeExports, judgeTables } from "../study/saved_exports.ts";
import { StudyDisk } from "../study/study_disk.ts";
import { updateRecords } from "../study/study_upkeep.ts";
import { type CombinedStep, planCombined } from "./core/combined_plan.ts";
import type { ExportPlan } from "./core/export_plan.ts";
import { accountForFiles } from "./core/file_accounts.ts";
import { hasOpenQuestions, openQuestions } from "./core/open_questions.ts";
import { type ReadyRow, recordingNames, type RecordingRow } from "./core/table_rows.ts";
import type { ExportContext, ExportReport } from "./export_contract.ts";
import { changeWarnings, coverageWarnings } from "./export_warnings.ts";
import { problemLines } from "./problem_text.ts";
import { renewFacts } from "./recording_facts.ts";
import { findRecordingModels } from "../study/recording_model.ts";
import type { StudyFiles } from "./study_files.ts";
import type { TableChanges } from "./table_folder.ts";
import { indexCsv, indexRow } from "./table_index.ts";
import { removeOldWork } from "./work_folder.ts";

export type SummaryContext = Omit<ExportContext, "run"> & Required<Pick<ExportContext, "store">>;

/** A plan that has been carried out, and the snapshot that it was made from. */
export interface AppliedPlan {
  readonly study: DecidedStudy;
  readonly plan: ExportPlan;
  readonly dropped: readonly RecordingRow[];
  readonly files: StudyFiles;
  readonly disk: StudyDisk;
}

/** What a pass has done, and what it leaves to a worker. */
export interface ExportSummary {
  readonly report: ExportReport;
  readonly plan: ExportPlan;
  readonly toMeasure: readonly ReadyRow[];
}

const COMBINED_NOTES: Partial<Record<CombinedStep["type"], string>> = {
  leave: `${COMBINED_NAME} was not renewed, and shows the study as it was before.`,
  postpone: `${COMBINED_NAME} will be written once nothing stops the export.`,
};

/** @param changes Those of all passes so far. */
export async function summarize(
  applied: AppliedPlan,
  changes: TableChanges,
  context: SummaryContext,
): Promise<ExportSummary> {
  const { study, plan, files, disk } = applied;
  const { ledger } = plan;
  const { home } = study.scan;
  const hasChanged = changes.written.size + changes.removed.size > 0;
  const upkeepWarnings = await keepRecords(applied, hasChanged);
  const toMeasure = await renewFacts(plan, { ...context, home, disk });
  const models = await findRecordingModels(disk, plan.rows, home);
  const rows = [...models].map(([row, { name: model }]) => indexRow(row, { home, ledger, model }));
  const hasIndex = await files.saveIndex(indexCsv(rows, ledger.formats, home), ledger);
  const questions = openQuestions(study, plan.rows);
  const awaited = plan.rows.filter(({ problem, last }) => problem?.type === "unfinished" && !last);
  const arrived = plan.rows.filter(({ problem }) => !problem);
  const isSettled = !hasOpenQuestions(questions) &&
    arrived.length + awaited.length === plan.rows.length;
  const step = planCombined(ledger, await disk.sha256(join(home, COMBINED_NAME)), {
    names: isSettled ? arrived.map(({ name }) => name) : undefined,
    awaited: awaited.map(({ name }) => name),
    digestOf: sha256OfText,
  });
  const isBlocked = step.type === "write" &&
    !await files.writeCombined(step, ledger, context.signal);
  const combined = isBlocked ? "blocked" : step.type;
  await files.save(ledger);
  await removeOldWork(home, plan).catch((error: unknown) =>
    upkeepWarnings.push(`Cannot remove the leftovers of earlier exports: ${errorMessage(error)}`)
  );
  const blocked = [...plan.blocked];
  if (!hasIndex) blocked.push(join(home, INDEX_NAME));
  if (combined === "blocked") blocked.push(join(home, COMBINED_NAME));
  const accounts = accountForFiles(study, { ...applied, rows: plan.rows, questions });
  const renewed = rows.filter(({ tables }) =>
    Object.values(tables).some((one) => changes.written.has(one))
  );
  const isRenewed = combined === "write" || combined === "current";
  const note = isRenewed && awaited.length > 0
    ? `${COMBINED_NAME} still lacks the poses of ${recordingNames(awaited)}.`
    : COMBINED_NOTES[combined];
  const report: ExportReport = {
    folder: join(home, TABLES_FOLDER),
    index: join(home, INDEX_NAME),
    combined: isRenewed ? join(home, COMBINED_NAME) : null,
    hasCombined: combined === "write",
    recordings: rows,
    written: [...changes.written],
    removed: [...changes.removed.difference(changes.written)],
    warnings: [
      ...hasChanged ? changeWarnings(models, renewed, [...changes.retired]) : [],
      ...coverageWarnings(plan, rows, { study, files: accounts }),
      ...note ? [note] : [],
      ...upkeepWarnings,
    ],
    files: accounts,
    problems: await problemLines(plan.rows, { study, disk, questions, blocked }),
  };
  return { report, plan, toMeasure };
}

/** Records the corrections that were seen, and lists new tables in the quality tables. */
async function keepRecords(
  { study, plan, disk }: AppliedPlan,
  hasChanged: boolean,
): Promise<string[]> {
  await using after = hasChanged ? new StudyDisk(disk.known) : undefined;
  const now = after ?? disk;
  const states: RecordingState[] = [];
  for (const { name, recording } of plan.rows) {
    if (recording === undefined || recording.verdict.type === "unreadable") continue;
    const { runs, files: [first, second] } = recording;
    if (!hasChanged && first?.isCorrected === false && second === undefined) continue;
    for (const run of runs) {
      const view = jobResultOf(recordingViewOf(recording, run), study);
      const exports = await judgeExports(now, view);
      const tables = await judgeTables(now, view, { ...study, ledger: plan.ledger }, name);
      states.push({ ...view, exports, tables });
    }
  }
  return await updateRecords(disk.known, states);
}
