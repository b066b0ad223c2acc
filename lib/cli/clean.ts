/** The `clean` command: shows and frees the disk space that jobs use on this computer. */

import { object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { multiple, optional } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import { string } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import { measureJobData } from "../api/job_data.ts";
import { formatBytes } from "../text/amount.ts";
import { UsageError } from "../base/usage_error.ts";
import type { UsageEntry } from "../keeper/disk_usage.ts";
import type { UsageKind } from "../keeper/retention_pass.ts";
import { freeBytes } from "../os/disk_space.ts";
import { cleanText, jsonText } from "../text/terminal_text.ts";
import { defineCommand } from "./command/command.ts";
import { EXIT } from "./terminal/exit_code.ts";
import type { Io } from "./terminal/io.ts";
import { jsonOption, toggle } from "./terminal/toggle.ts";
import { tableLines } from "./view/table.ts";

const LABELS: Readonly<Record<UsageKind, string>> = {
  cache: "Cached inputs",
  fetched: "Downloaded or cancelled jobs",
  unfetched: "Results not yet downloaded",
  live: "Active jobs",
  backups: "Failover backups",
  models: "Published models",
  temporary: "Partial uploads",
  records: "Job records",
  allocations: "Ended Slurm jobs",
};
/** Unfetched jobs listed per folder. `--json` lists all. */
const LISTED_MAX = 10;

const parser = object({
  dryRun: toggle("--dry-run", message`Show disk use without removing anything`),
  folder: optional(option("--folder", path({ metavar: "FOLDER", type: "directory" }), {
    description:
      message`Clean only this worker or pool folder (default: all in the data folder and settings, and those of worker.slurm)`,
  })),
  discard: multiple(option("--discard", string({ metavar: "JOB_ID" }), {
    description:
      message`Also remove this job's results, even if nobody has downloaded them (repeatable)`,
  })),
  json: jsonOption,
});

export const cleanCommand = defineCommand({
  examples: [
    "sleap-rtc clean --dry-run",
    "sleap-rtc clean",
    "sleap-rtc clean --discard job-abcdefghijkl --json",
  ],
  exits: [],
  parser,
  async run({ dryRun, folder, discard, json }, io) {
    const usage = await measureJobData(folder, discard, { env: io.env, warn: io.err }).catch(
      explainDiskError,
    );
    const entries = [...usage.values()].flat();
    if (!dryRun) {
      for (const { remove } of entries) await remove?.().catch(explainDiskError);
    }
    const folders = await Promise.all([...usage].map((pair) => summarize(...pair)));
    const totals = totalBytes(entries);
    if (json) io.out(jsonText({ dry_run: dryRun, ...totals, folders } satisfies CleanJson));
    else {
      for (const line of folders.flatMap((each) => folderLines(each, dryRun, io))) io.out(line);
      const amount = `${formatBytes(totals.freed_bytes)} of ${formatBytes(totals.bytes)}`;
      if (entries.length === 0) {
        io.out("No job data found. If a worker uses --folder, pass the same folder here.");
      } else io.out(dryRun ? `Would free ${amount}. Nothing was removed.` : `Freed ${amount}.`);
    }
    return EXIT.ok;
  },
});

function explainDiskError(cause: unknown): never {
  if (
    !(cause instanceof Deno.errors.PermissionDenied) && !/EACCES|EPERM|EROFS/.test(String(cause))
  ) throw cause;
  throw new UsageError(
    `${String(cause)}. Run \`sleap-rtc clean\` as the user that runs the worker.`,
    {
      cause,
    },
  );
}

function totalBytes(entries: readonly UsageEntry[]): { bytes: number; freed_bytes: number } {
  const sum = (some: readonly UsageEntry[]) => some.reduce((total, { bytes }) => total + bytes, 0);
  return { bytes: sum(entries), freed_bytes: sum(entries.filter(({ remove }) => remove)) };
}

/** The output of `clean --json`. */
export interface CleanJson {
  readonly dry_run: boolean;
  readonly bytes: number;
  readonly freed_bytes: number;
  readonly folders: readonly FolderSummary[];
}

interface FolderSummary {
  readonly folder: string;
  readonly free_bytes: number;
  readonly usage: readonly { kind: UsageKind; bytes: number; freed_bytes: number }[];
  /** The unfetched results that stay, largest first. */
  readonly unfetched: readonly { job_id: string; bytes: number; expires_at_ms: number | null }[];
}

async function summarize(folder: string, entries: readonly UsageEntry[]): Promise<FolderSummary> {
  const usage = [...Map.groupBy(entries, ({ kind }) => kind)]
    .map(([kind, group]) => ({ kind, ...totalBytes(group) }))
    .sort((one, other) => other.bytes - one.bytes);
  const unfetched = entries.flatMap(({ kind, runId, bytes, remove }) =>
    kind === "unfetched" && runId && !remove ? { job_id: runId, bytes, expires_at_ms: null } : []
  ).sort((one, other) => other.bytes - one.bytes);
  return { folder, free_bytes: await freeBytes(folder), usage, unfetched };
}

function folderLines(
  { folder, free_bytes, usage, unfetched }: FolderSummary,
  isDryRun: boolean,
  io: Io,
): string[] {
  if (usage.length === 0) return [];
  const size = { droppedAt: 0, align: "right" } as const;
  const table = tableLines(usage, [
    { head: "DATA", droppedAt: 0, cell: ({ kind }) => LABELS[kind] },
    { ...size, head: "SIZE", cell: ({ bytes }) => formatBytes(bytes) },
    { ...size, head: isDryRun ? "CAN FREE" : "FREED", cell: (row) => formatBytes(row.freed_bytes) },
  ], io);
  const kept = unfetched.slice(0, LISTED_MAX).map(({ job_id, bytes }) =>
    `  ${job_id}  ${formatBytes(bytes)}`
  );
  if (kept.length > 0) kept.unshift("", "Kept until downloaded (remove with --discard JOB_ID):");
  if (unfetched.length > LISTED_MAX) {
    kept.push(`  and ${unfetched.length - LISTED_MAX} more (see --json)`);
  }
  return [`${cleanText(folder)} (${formatBytes(free_bytes)} free)`, ...table, ...kept, ""];
}
