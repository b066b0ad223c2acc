/** The `usage` command: shows GPU hours by person and week. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { withDefault } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import { integer } from "@optique/core/valueparser";
import { count } from "../text/amount.ts";
import { HOUR_MS } from "../base/time.ts";
import { weekStarts } from "../remote/record/week.ts";
import { WEEKS_KEPT } from "../mesh/ledger/ledger.ts";
import { type PersonUsage, sumOver, usageByPerson } from "../mesh/ledger/usage.ts";
import { jsonText } from "../text/terminal_text.ts";
import { defineCommand } from "./command/command.ts";
import { ledgerFor, recordOptions } from "./record/ledger_access.ts";
import { EXIT, WORKER_EXITS } from "./terminal/exit_code.ts";
import type { Io } from "./terminal/io.ts";
import { localTime } from "./terminal/local_time.ts";
import { type Column, tableLines } from "./view/table.ts";

const parser = merge(
  object("Period", {
    weeks: withDefault(
      option("--weeks", integer({ min: 1, max: WEEKS_KEPT, metavar: "N" }), {
        description: message`Number of weeks to show, including this week`,
      }),
      4,
    ),
  }),
  recordOptions,
);

export const usageCommand = defineCommand({
  examples: ["sleap-rtc usage", "sleap-rtc usage --weeks 52 --json"],
  exits: WORKER_EXITS,
  parser,
  async run(flags, io) {
    const { records, staleBecause } = await ledgerFor(flags, io);
    const starts = weekStarts(Date.now(), flags.weeks);
    const usage = usageByPerson(records, starts, Date.now());
    const weeks = starts.map((atMs) => localTime(atMs, "day"));
    if (flags.json) {
      const people = usage.map(({ person, gpuMs, heldMs, jobs }) => ({
        person,
        gpu_hours: gpuMs.map((ms) => ms / HOUR_MS),
        held_hours: heldMs / HOUR_MS,
        jobs,
      }));
      io.out(jsonText({ weeks, people, stale: staleBecause !== undefined }));
    } else for (const line of usageLines(usage, weeks, io)) io.out(line);
    return EXIT.ok;
  },
});

/** Formats the table. A narrow screen drops the oldest weeks, but the total still includes them. */
export function usageLines(
  usage: readonly PersonUsage[],
  weeks: readonly string[],
  screen: Pick<Io, "columns" | "isColored">,
): string[] {
  if (usage.length === 0) return [`No GPU time was used since ${weeks[0]}`];
  const totalOf = ({ gpuMs }: PersonUsage) => sumOver(gpuMs, (ms) => ms);
  const columns: Column<PersonUsage>[] = [
    { head: "PERSON", droppedAt: 0, cell: ({ person }) => person },
    ...weeks.map((head, week): Column<PersonUsage> => ({
      head,
      droppedAt: 2 * (weeks.length - week) - 1,
      align: "right",
      cell: ({ gpuMs }) => hoursText(gpuMs[week] ?? 0),
    })),
    { head: "TOTAL", droppedAt: 0, align: "right", cell: (row) => hoursText(totalOf(row)) },
    { head: "JOBS", droppedAt: 2, align: "right", cell: ({ jobs }) => String(jobs) },
    { head: "HELD", droppedAt: 2, align: "right", cell: ({ heldMs }) => hoursText(heldMs) },
  ];
  const total = `${hoursText(sumOver(usage, totalOf))} GPU hours in ${count(weeks.length, "week")}`;
  return [...tableLines(usage, columns, screen), "", total];
}

function hoursText(durationMs: number): string {
  const hours = durationMs / HOUR_MS;
  return hours === 0 ? "0" : hours < 0.1 ? "<0.1" : hours.toFixed(1);
}
