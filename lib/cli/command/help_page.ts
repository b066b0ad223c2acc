/** Lays out a command's options for `--help`, with the common ones first. */

import type { DocEntry, DocPage } from "@optique/core/doc";
import { formatMessage, type Message } from "@optique/core/message";
import { formatUsageTerm } from "@optique/core/usage";
import { paint, wrapText } from "../../text/terminal_text.ts";

const WORKER_OPTIONS = ["--name", "--gpu", "--mount", "--sleap-nn"];
const JOB_OPTIONS = ["--output", "--detach", "--worker", "--dry-run"];

/** The options that most people need, for commands that have many. */
export const COMMON_OPTIONS: Readonly<Record<string, readonly string[]>> = {
  train: ["--config", "--epochs", "--predict", "--run-name", ...JOB_OPTIONS],
  track: [
    "--model",
    "--after",
    "--tracking",
    "--max-tracks",
    "--export",
    "--frames",
    "--resume",
    ...JOB_OPTIONS,
  ],
  run: JOB_OPTIONS,
  worker: WORKER_OPTIONS,
  up: ["--room-name", "--port", "--public-url", ...WORKER_OPTIONS],
  signal: ["--port", "--host", "--public-url", "--data"],
};

/** A longer option gets a line of its own, so that it does not narrow every description. */
const TERM_COLUMNS_MAX = 24;

interface HelpLayout {
  readonly columns: number;
  readonly isColored: boolean;
  readonly isBrief: boolean;
}

/**
 * Returns the sections of the help of the command `name`, each after an empty line. A brief help has
 * only the arguments and the common options.
 */
export function optionLines(
  name: string,
  page: DocPage,
  { columns, isColored, isBrief }: HelpLayout,
): string[] {
  const entries = page.sections.flatMap(({ entries }) => entries);
  const positional = entries.filter(({ term }) => term.type !== "option");
  const common = (COMMON_OPTIONS[name] ?? []).flatMap((flag) => entries.filter(named(flag)));
  const help = entries.filter(named("--help"));
  const moved = new Set([...positional, ...common, ...help]);
  const others = page.sections
    .toSorted((one, other) => Number(one.title !== undefined) - Number(other.title !== undefined))
    .map(({ title = "Options", entries }) => ({
      title,
      entries: entries.filter((entry) => !moved.has(entry)),
    }));
  const sections = [
    { title: "Arguments", entries: positional },
    { title: "Common options", entries: common },
    ...isBrief ? [] : [...others, { title: "Help", entries: help }],
  ].filter(({ entries }) => entries.length > 0);
  const lengths = sections.flatMap(({ entries }) => entries.map((entry) => termOf(entry).length));
  const width = Math.max(0, ...lengths.filter((length) => length <= TERM_COLUMNS_MAX));
  return sections.flatMap(({ title, entries }) => [
    "",
    paint(`${title}:`, "bold", isColored),
    ...entries.flatMap((entry) => entryLines(entry, width, columns)),
  ]);
}

function named(flag: string): (entry: DocEntry) => boolean {
  return ({ term }) => term.type === "option" && term.names.some((name) => name === flag);
}

function termOf({ term }: DocEntry): string {
  return formatUsageTerm(term, { optionsSeparator: ", ", context: "doc" });
}

function entryLines(entry: DocEntry, width: number, columns: number): string[] {
  const term = termOf(entry);
  const indent = " ".repeat(width + 4);
  const lines = wrapText(describe(entry), columns - indent.length).map((line) => line.trimStart());
  const head = term.length > width ? term : `${term.padEnd(width)}  ${lines.shift() ?? ""}`;
  return [`  ${head}`, ...lines.map((line) => indent + line)].map((line) => line.trimEnd());
}

/** Joins an option's choices with commas. Optique would join them in the user's language. */
export function listChoices(choices: Message): string {
  return choices.flatMap((term) => term.type === "value" ? [term.value] : []).join(", ");
}

function describe({ description = [], choices, default: initial }: DocEntry): string {
  const plain = (message: Message) => formatMessage(message, { quotes: false });
  return [
    plain(description),
    ...choices ? [`(choices: ${listChoices(choices)})`] : [],
    ...initial ? [`(default: ${plain(initial)})`] : [],
  ].join(" ");
}
