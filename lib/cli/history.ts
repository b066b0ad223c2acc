/** The `history` command: lists a room's past jobs and who submitted them. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { optional, withDefault } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import { integer, string } from "@optique/core/valueparser";
import { type StateLabel, stateText } from "../client/view/state_label.ts";
import { formatDuration } from "../base/time.ts";
import { METER_MS } from "../mesh/ledger/accounting.ts";
import { jobOfRunId } from "../protocol/job/run.ts";
import { withSharedName } from "../protocol/job/shared_name.ts";
import { parentJobId } from "../protocol/job/task.ts";
import { matchNames } from "../text/name_encoding.ts";
import { namesAmong, workersNamed } from "../protocol/name/peer_name.ts";
import { cleanText, fitText, jsonText } from "../text/terminal_text.ts";
import type { LedgerRecord, RunRecord } from "../protocol/record/ledger_record.ts";
import { orderedKinds, type QualityFlagKind } from "../sleap/quality/video_quality.ts";
import { defineCommand } from "./command/command.ts";
import { localJobsOf } from "./job/job_option.ts";
import { ledgerFor, recordOptions } from "./record/ledger_access.ts";
import { EXIT, WORKER_EXITS } from "./terminal/exit_code.ts";
import type { Io } from "./terminal/io.ts";
import { localTime } from "./terminal/local_time.ts";
import { tableLines } from "./view/table.ts";

const parser = merge(
  object("Filter", {
    person: optional(option("--person", string({ metavar: "NAME" }), {
      description: message`Only this person's jobs`,
    })),
    worker: optional(option("--worker", string({ metavar: "NAME" }), {
      description: message`Only jobs on this worker`,
    })),
    last: withDefault(
      option("--last", integer({ min: 1, metavar: "N" }), {
        description: message`How many jobs to show`,
      }),
      20,
    ),
  }),
  recordOptions,
);

export const historyCommand = defineCommand({
  examples: ["sleap-rtc history", "sleap-rtc history --person ann --last 100 --json"],
  exits: WORKER_EXITS,
  parser,
  async run(flags, io) {
    const { records, staleBecause } = await ledgerFor(flags, io);
    const runs = pastRuns(records, flags, Date.now());
    const jobs = await withOwnFacts(runs.slice(0, flags.last), io);
    if (flags.json) {
      io.out(jsonText({ jobs, total: runs.length, stale: staleBecause !== undefined }));
    } else for (const line of historyLines(jobs, runs.length, io)) io.out(line);
    return EXIT.ok;
  },
});

/** A run; `unknown` if its worker stopped reporting while it ran. */
type PastRun = Omit<RunRecord, "kind" | "written_at_ms" | "state" | "is_named"> & {
  readonly state: RunRecord["state"] | "unknown";
  /** The quality flags of its predictions, or of its batch, if this computer has read them. */
  readonly flag_names?: readonly QualityFlagKind[];
};

/** Adds what only this computer knows of its jobs: their names and flags. */
async function withOwnFacts(runs: readonly PastRun[], io: Io): Promise<PastRun[]> {
  const local = await localJobsOf(io);
  const flagged: PastRun[] = [];
  for (const shared of runs) {
    const run = { ...shared, run_name: await local.runName(shared.job_id) ?? shared.run_name };
    const saved = local.flags(run.job_id);
    const own = isSummary(run)
      ? [...saved.keys()]
      : [jobOfRunId(run.job_id), parentJobId(run.job_id)];
    const known = own.map((id) => saved.get(id) ?? null).filter((kinds) => kinds !== null);
    const isKnown = known.length > 0 && (isSummary(run) || run.state === "done");
    flagged.push(isKnown ? { ...run, flag_names: orderedKinds(known.flat()) } : run);
  }
  return flagged;
}

/** The runs that match, newest first. */
export function pastRuns(
  records: readonly LedgerRecord[],
  { person, worker }: {
    readonly person?: string | undefined;
    readonly worker?: string | undefined;
  },
  nowMs: number,
): PastRun[] {
  const runs = records.filter((record) => record.kind === "run");
  const people = person === undefined
    ? undefined
    : matchNames(person, runs.map((run) => run.person));
  return runs
    .filter((run) => people?.includes(run.person) ?? true)
    .filter((run) => worker === undefined || workersNamed(worker, [run.worker]).length > 0)
    .sort((one, other) => other.started_at_ms - one.started_at_ms)
    .map(withSharedName)
    .map(({ kind: _, is_named: _isNamed, written_at_ms, ...run }) => {
      if (run.state !== "running") return run;
      const silentMs = Math.max(0, nowMs - written_at_ms);
      if (silentMs > 3 * METER_MS) return { ...run, state: "unknown" };
      return run.is_on_cpu ? run : { ...run, duration_ms: run.duration_ms + silentMs };
    });
}

function historyLines(runs: readonly PastRun[], total: number, screen: Io): string[] {
  if (runs.length === 0) return ["No jobs"];
  const nameOf = namesAmong(runs.map(({ worker }) => worker));
  const table = tableLines(runs, [
    { head: "JOB", droppedAt: 0, cell: jobCell },
    { head: "PERSON", droppedAt: 0, cell: ({ person }) => fitText(cleanText(person), 20) },
    { head: "STATE", droppedAt: 1, cell: stateCell },
    { head: "STARTED", droppedAt: 2, cell: (run) => localTime(run.started_at_ms, "minute") },
    { head: "TIME", droppedAt: 3, align: "right", cell: (run) => formatDuration(run.duration_ms) },
    { head: "WORKER", droppedAt: 4, cell: ({ worker }) => nameOf(worker) },
    { head: "RUN", droppedAt: 5, cell: ({ run_name }) => fitText(cleanText(run_name), 20) },
    { head: "GPUS", droppedAt: 6, align: "right", cell: ({ gpus }) => String(gpus) },
  ], screen);
  if (runs.length === total) return table;
  return [...table, "", `Showing ${runs.length} of ${total} jobs. Use --last N to show more.`];
}

function jobCell({ job_id, batch }: PastRun): string {
  return batch === undefined || batch.runs < 2 ? job_id : `${job_id} +${batch.runs - 1}`;
}

function stateCell(run: PastRun): string {
  const { state, batch, flag_names: flags = [] } = run;
  const counted = batch && isSummary(run) ? `${batch.succeeded}/${batch.runs} done` : undefined;
  return stateText({ state: counted ?? state satisfies StateLabel, isFlagged: flags.length > 0 });
}

/** Returns whether the record stands for several finished runs of a batch. */
function isSummary({ state, batch }: PastRun): boolean {
  return batch !== undefined && batch.runs > 1 && state !== "running" && state !== "unknown";
}
