/** Runs `export`, and prints its outcome. The room is loaded only if a worker has work to do. */

import { basename } from "node:path";
import type { ExportReport } from "../../client/tables/export_contract.ts";
import { count } from "../../text/amount.ts";
import { systemClock } from "../../os/clock.ts";
import { shownPath } from "../../os/shown_path.ts";
import { cleanText, jsonText } from "../../text/terminal_text.ts";
import { EXIT } from "../terminal/exit_code.ts";
import type { Io } from "../terminal/io.ts";
import { PhaseScreen } from "../view/phase_screen.ts";
import { localJobsOf } from "./job_option.ts";
import type { ExportFlags } from "./table_job.ts";
import type { StudyFile } from "../../client/tables/core/file_accounts.ts";

/** @throws {UsageError | Failure} If a recording has no current table. */
export async function exportTables(flags: ExportFlags, io: Io): Promise<number> {
  using screen = new PhaseScreen(io, systemClock, flags);
  await (await localJobsOf(io)).export(flags, {
    signal: io.interruption(),
    tell: (note) => io.err(cleanText(note)),
    show: (name, progress) => screen.show(name, progress),
    async ignoredFlags() {
      const { loadConfig } = await import("../../settings/config.ts");
      return (await loadConfig({}, io.env)).get("ignore_flags")?.value ?? [];
    },
    confirm: io.ask && io.isErrTerminal && !flags.json ? (pairs) => askAbout(pairs, io) : undefined,
    run: async (job) => (await import("./table_job.ts")).followTableJob(job, flags, io),
  }, (report) => printReport(report, flags, io));
  return EXIT.ok;
}

async function askAbout(pairs: readonly string[], io: Io): Promise<boolean> {
  printLines(pairs, io);
  return /^y(es)?$/i.test(await io.ask?.("Is that right? [y/N] ", { isSecret: false }) ?? "");
}

function printLines(lines: readonly string[], io: Io): void {
  for (const line of lines) io.err(line.replace(/\S.*/s, (text) => cleanText(text)));
}

/** Returns whether the user has seen the report's problems. */
function printReport(report: ExportReport, flags: ExportFlags, io: Io): boolean {
  const { problems, jobError, hasCombined: _, ...fields } = report;
  for (const warning of report.warnings) io.err(`Warning: ${cleanText(warning)}`);
  if (flags.verbose && !flags.json) printLines(report.files.map(accountLine), io);
  if (flags.json) io.out(jsonText(fields));
  else if (jobError === undefined) {
    const changes = changeText(report);
    if (problems.length === 0) io.out(cleanText(summaryText(report, changes)));
    else if (changes !== "") io.out(changes);
    printLines(problems, io);
  }
  return !flags.json;
}

function accountLine({ file, state, reason, recording }: StudyFile): string {
  const owner = recording === null ? "" : `, ${recording}`;
  return `${shownPath(file)}: ${state.replace("_", " ")} (${reason}${owner})`;
}

function changeText({ written, removed, hasCombined, combined }: ExportReport): string {
  const made = [
    ...written.length > 0 ? [count(written.length, "table")] : [],
    ...hasCombined && combined ? [basename(combined)] : [],
  ];
  return [
    ...made.length > 0 ? [`Wrote ${made.join(" and ")}.`] : [],
    ...removed.length > 0 ? [`Removed ${count(removed.length, "old table")}.`] : [],
  ].join(" ");
}

function summaryText({ folder, recordings }: ExportReport, changes: string): string {
  const corrected = recordings.filter(({ corrected }) => corrected).length;
  const flagged = recordings.filter(({ flags }) => flags?.length).length;
  const notes = [
    ...corrected > 0 ? [`${corrected} of them corrected`] : [],
    ...flagged > 0 ? [`${flagged} flagged in the index`] : [],
  ];
  const contents = [count(recordings.length, "recording"), ...notes].join(", ");
  return changes === ""
    ? `The folder ${shownPath(folder)} is up to date: ${contents}.`
    : `${changes} The folder ${shownPath(folder)} has ${contents}.`;
}
