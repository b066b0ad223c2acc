/** Does all of an export that needs no worker: it scans the study, decides, and carries the plan out. */

import { join, resolve } from "node:path";
import { badInput, UsageError } from "../../base/usage_error.ts";
import { shownPath } from "../../os/shown_path.ts";
import { EXPORT_FORMATS } from "../../sleap/runner/prediction_export.ts";
import { TABLES_RECORD } from "../../sleap/runner/result_files.ts";
import { count } from "../../text/amount.ts";
import { someNames } from "../../text/name_list.ts";
import { saveSightings } from "../local/seen_results.ts";
import { COMBINED_NAME } from "../study/core/file_names.ts";
import { otherStudiesIn } from "../study/core/scan.ts";
import type { DecidedStudy } from "../study/core/study.ts";
import { faultOf, StudyDisk } from "../study/study_disk.ts";
import { wholeTree } from "../study/study_folders.ts";
import { readStudy } from "../study/study_scan.ts";
import { sightingsOf } from "../study/study_upkeep.ts";
import { unreadableText } from "../study/study_warnings.ts";
import { FileBusy } from "./busy_file.ts";
import { updatedLedger, withChoices, withConfirmedVideos, withDrops } from "./core/answers.ts";
import { withCombinedWish } from "./core/combined_plan.ts";
import { type ExportPlan, planExport } from "./core/export_plan.ts";
import { proposedPairs } from "./core/open_questions.ts";
import { isReady, listRows } from "./core/table_rows.ts";
import { findUntrackedVideos, type UntrackedVideo } from "./core/untracked_videos.ts";
import { type ExportSummary, summarize, type SummaryContext } from "./export_summary.ts";
import type { ExportOptions } from "./export_types.ts";
import { pairLines, refusedChoiceText } from "./question_text.ts";
import { StudyFiles } from "./study_files.ts";
import { readSubmittedVideos } from "./submitted_videos.ts";
import { TableDrafts } from "./table_drafts.ts";
import { applyPlan, type TableChanges } from "./table_folder.ts";
import { readStock } from "./table_stock.ts";

/** Names the progress while a study's files are read. */
export const STUDY_ROW = "study";
/** Higher: an export keeps up for longer with a proofreader who saves, or with a busy watch. */
const ROUNDS_MAX = 3;

/** The passes of one export. */
export class ExportPasses implements AsyncDisposable {
  /** The files that were sent to a worker, each with the reason if its export has failed. */
  readonly sent = new Map<string, string | undefined>();
  /** They hold for the whole export, and not only for its last pass. */
  readonly warnings = new Set<string>();
  /** The files that have started to count as corrections. */
  readonly corrections = new Set<string>();
  readonly #home: string;
  #options: ExportOptions;
  readonly #context: SummaryContext;
  readonly #drafts: TableDrafts;
  readonly #changes: TableChanges = { written: new Set(), removed: new Set(), retired: new Set() };
  /** The files that could not be replaced or removed. They count as unknown from then on. */
  readonly #busy = new Set<string>();
  /** They stay open, so that all passes share one reader. */
  readonly #disks = new AsyncDisposableStack();
  #rounds = 0;
  #mayAsk = true;

  constructor(home: string, options: ExportOptions, context: SummaryContext) {
    this.#home = home;
    this.#options = options;
    this.#context = context;
    this.#drafts = new TableDrafts(context);
  }

  /** @throws {UsageError} If the study has no recording, its ledger is unknown, or an answer is invalid. */
  async run(): Promise<ExportSummary> {
    const { show } = this.#context;
    using progress = new DisposableStack();
    progress.defer(() => show(STUDY_ROW, undefined));
    for (this.#rounds = 0;;) {
      show(STUDY_ROW, { phase: "loading" });
      const summary = await this.#pass().catch((error: unknown) => {
        if (!(error instanceof FileBusy) || this.#busy.has(error.path)) throw error;
        this.#busy.add(error.path);
      });
      if (summary !== undefined) return summary;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#disks.disposeAsync();
  }

  /** Returns `undefined` if tables are left for another pass. */
  async #pass(): Promise<ExportSummary | undefined> {
    const home = this.#home;
    const { store, signal, show, tell } = this.#context;
    const disk = this.#disks.use(new StudyDisk(store.predictions, { signal, busy: this.#busy }));
    const tree = await wholeTree(disk, home);
    const { saved, ...found } = await readStudy(disk, { home, tree }, { isThorough: true });
    if (saved.state === "unknown") {
      throw badInput(unreadableText(faultOf(join(home, TABLES_RECORD), saved)));
    }
    // This lets the jobs follow a study that has moved, before they are read.
    saveSightings(store.records, sightingsOf(found.recordings));
    const warn = (warning: string) => void this.warnings.add(warning);
    const submitted = await readSubmittedVideos(found, { store, disk, warn });
    const untracked = findUntrackedVideos(found, submitted);
    if (saved.state === "absent" && !hasResults(found, untracked)) throw noRecordings(found);
    const study = await this.#withOptions(found, untracked, disk);
    const files = new StudyFiles(home, saved.state === "present" ? saved.value : undefined, disk);
    if (study.recordings !== found.recordings) await files.save(study.ledger);
    // The ledger has the answers now, and their names may pass to other recordings.
    this.#options = { ...this.#options, use: [], drop: [] };

    // An answer may have shown that a video was tracked after all.
    const { rows, dropped } = listRows(study, findUntrackedVideos(study, submitted));
    const stock = await readStock(rows, { disk, study, sent: this.sent });
    const planWithDrafts = () => {
      this.#drafts.addTo(stock, study);
      return planExport(study, rows, stock);
    };
    let plan = planWithDrafts();
    let left = 0;
    if (unwritten(plan).length > 0) {
      show(STUDY_ROW, undefined);
      left = await this.#drafts.write(unwritten(plan), disk, home);
      show(STUDY_ROW, { phase: "loading" });
      plan = planWithDrafts();
    }
    await applyPlan(plan, { home, files, disk }, this.#changes);
    for (const file of newCorrections(plan, home)) this.corrections.add(file);
    if (left > 0) tell(`Writing tables: ${count(left, "recording")} to go`);
    if (left > 0 || unwritten(plan).length > 0 && ++this.#rounds < ROUNDS_MAX) return undefined;
    return await summarize({ study, plan, dropped, files, disk }, this.#changes, this.#context);
  }

  /** @throws {UsageError} If an answer names nothing that it can settle. */
  async #withOptions(
    found: DecidedStudy,
    untracked: readonly UntrackedVideo[],
    disk: StudyDisk,
  ): Promise<DecidedStudy> {
    const home = this.#home;
    const { use = [], drop = [], formats, maxTracks, combined: isAsked = false } = this.#options;
    let study = drop.length > 0 ? withDrops(found, untracked, drop) : found;
    if (use.length > 0) {
      const paths = await Promise.all(use.map((path) => disk.spelled(home, resolve(path))));
      const choices = withChoices(study, paths);
      if (choices.type === "unreadable") throw badInput(unreadableText(choices.fault));
      if (choices.type !== "chosen") throw new UsageError(refusedChoiceText(choices));
      if (choices.overruled.length > 0) this.warnings.add(overruledText(choices.overruled));
      study = choices.study;
    }
    if (this.#mayAsk) study = await this.#withConfirmedPairs(study);
    const combined = await disk.sha256(join(home, COMBINED_NAME));
    const ledger = withCombinedWish(updatedLedger(study), combined, isAsked);
    const wanted = new Set(formats?.length ? formats : ledger.formats);
    if (ledger.combined) wanted.add("csv");
    ledger.formats = EXPORT_FORMATS.filter((format) => wanted.has(format));
    ledger.animals = maxTracks ?? ledger.animals;
    return { ...study, ledger };
  }

  /** Asks once. Without an answer, the report lists the pairs and the command that confirms them. */
  async #withConfirmedPairs(study: DecidedStudy): Promise<DecidedStudy> {
    const { confirm, show } = this.#context;
    const pairs = proposedPairs(study);
    this.#mayAsk = false;
    if (confirm === undefined || pairs.length === 0) return study;
    show(STUDY_ROW, undefined);
    if (!await confirm(pairLines(pairs))) return study;
    return withConfirmedVideos(study, pairs.map(({ outlier }) => outlier));
  }
}

function unwritten({ rows }: ExportPlan) {
  return rows.filter(isReady).filter(({ toWrite }) => toWrite.length > 0);
}

/** Returns the corrected files that had no table, or one from another file or from the predictions. */
function newCorrections({ rows }: ExportPlan, home: string): string[] {
  return rows.flatMap(({ file, last, isHeld }) => {
    const hasCounted = last?.entry.corrected && resolve(home, last.entry.source) === file?.path;
    return file?.isCorrected && !isHeld && !hasCounted ? file.path : [];
  });
}

function overruledText([first = "", ...others]: readonly string[]): string {
  const more = others.length > 0 ? ` and ${count(others.length, "more file")}` : "";
  return `The corrections in ${shownPath(first)}${more} no longer count.`;
}

function hasResults(
  { recordings, outliers }: DecidedStudy,
  untracked: readonly UntrackedVideo[],
): boolean {
  return recordings.length + untracked.length > 0 ||
    outliers.some(({ reason }) => reason === "unlinked");
}

function noRecordings({ scan, faults: [fault] }: DecidedStudy): UsageError {
  if (fault !== undefined) return badInput(unreadableText(fault));
  const folder = shownPath(scan.home) === "." ? "This folder" : shownPath(scan.home);
  const others = otherStudiesIn(scan).map(shownPath);
  if (others.length > 0) {
    return badInput(
      `${folder} holds only separate studies. Name one of them: ${someNames(others)}.`,
    );
  }
  return badInput(
    `${folder} has no results that cover one whole video each. Name the folder of a study. ` +
      "To export labels, or a file with several videos, run `sleap-rtc track FILES --export csv`.",
  );
}
