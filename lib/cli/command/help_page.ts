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
    "--frames",
    "--resume",
    "--replace",
    ...JOB_OPTIONS,
  ],
  run: JOB_OPTIONS,
  worker: WORKER_OPTIONS,
  up: ["--room-name", "--port", "--public-url", ...WORKER_OPTIONS],
  signal: ["--port", "--host", "--public-url", "--data"],
};

const ADVANCED_JOB_OPTIONS = [
  ...["--server", "--ca", "--invite-file", "--room-id", "--token-file", "--secret-file"],
  ...["--rtc", "--legacy", "--reattach", "--failover-after", "--no-failover", "--log-level"],
  ...["--runner", "--trainer-version", "--no-cache", "--wait", "--no-wait", "--time"],
];

/**
 * The options that a command's help lists only with `--all`. They concern connections and
 * administration, or have a simpler alternative, as `--export` has in the command `export`.
 */
export const ADVANCED_OPTIONS: Readonly<Record<string, readonly string[]>> = {
  train: ADVANCED_JOB_OPTIONS,
  track: [...ADVANCED_JOB_OPTIONS, "--shards", "--model-digest", "--export"],
};

/** `brief` has only the common options, `usual` all but the advanced ones, and `complete` all. */
export type HelpLevel = "brief" | "usual" | "complete";

/** Returns how much help the arguments `words` of the command `name` ask for. */
export function helpLevel(name: string, words: readonly string[]): HelpLevel {
  if (words.includes("--all")) return "complete";
  if (name in COMMON_OPTIONS && !words.includes("--help")) return "brief";
  return name in ADVANCED_OPTIONS ? "usual" : "complete";
}

/** A longer option gets a line of its own, so that it does not narrow every description. */
const TERM_COLUMNS_MAX = 24;

interface HelpLayout {
  readonly columns: number;
  readonly isColored: boolean;
  readonly level: HelpLevel;
}

/** Returns the sections of the help of the command `name`, each after an empty line. */
export function optionLines(
  name: string,
  page: DocPage,
  { columns, isColored, level }: HelpLayout,
): string[] {
  const entries = page.sections.flatMap(({ entries }) => entries);
  const positional = entries.filter(({ term }) => term.type !== "option");
  const entriesOf = (flags: readonly string[] = []) =>
    flags.flatMap((flag) => entries.filter(named(flag)));
  const common = entriesOf(COMMON_OPTIONS[name]);
  const help = entriesOf(["--help"]);
  const omitted = level === "complete" ? [] : entriesOf(ADVANCED_OPTIONS[name]);
  const taken = new Set([...positional, ...common, ...help, ...omitted]);
  const others = page.sections
    .toSorted((one, other) => Number(one.title !== undefined) - Number(other.title !== undefined))
    .map(({ title = "Options", entries }) => ({
      title,
      entries: entries.filter((entry) => !taken.has(entry)),
    }));
  const sections = [
    { title: "Arguments", entries: positional },
    { title: "Common options", entries: common },
    ...level === "brief" ? [] : [...others, { title: "Help", entries: help }],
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
