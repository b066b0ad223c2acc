/** Renders the commands' parsers as Markdown, describing shared options once. */

import type { DocEntry } from "@optique/core/doc";
import { formatMessage, type Message } from "@optique/core/message";
import { getDocPage } from "@optique/core/parser";
import { formatUsage, formatUsageTerm, type UsageTerm } from "@optique/core/usage";
import type { Command, CommandEntry } from "../../lib/cli/command/command.ts";
import { listChoices } from "../../lib/cli/command/help_page.ts";
import { COMMAND_ALIASES, COMMANDS } from "../../lib/cli/command_list.ts";
import { STAND_IN_NAMES } from "../../lib/cli/dispatch.ts";
import { EXIT, EXIT_MEANINGS } from "../../lib/cli/terminal/exit_code.ts";

/** An option or argument. Arguments have no `flag`. */
interface Item {
  readonly flag: string | undefined;
  readonly line: string;
}

/** Options that commands take together, and that the reference therefore lists once. */
const OPTION_SETS: Readonly<Record<string, readonly string[]>> = {
  job: [
    ...["--run-name", "--worker", "--priority", "--min-gpu-memory", "--time", "--output"],
    ...["--mount", "--map", "--dry-run", "--no-cache", "--wait", "--no-wait", "--reattach"],
    ...["--failover-after", "--no-failover", "--detach", "--notify"],
  ],
  room: [
    ...["--server", "--ca", "--invite-file", "--room-id", "--token-file", "--secret-file"],
    ...["--rtc", "--verbose", "--log-level"],
  ],
};

/** Renders every public command, the aliases, the shared options and the exit codes. */
export async function commandReference(): Promise<string> {
  const commands = await Promise.all(
    COMMANDS.filter(({ isHidden }) => !isHidden).map(async (entry) => ({
      ...entry,
      ...await entry.load(),
    })),
  );
  const shared = sharedLines(commands.flatMap(listItems));
  const meanings = new Map(Object.entries(EXIT_MEANINGS));
  return [
    commands.map(({ name }) => `[${name}](#${name})`).join(", "),
    ...commands.flatMap((command) => renderCommand(command, shared)),
    "## Aliases",
    renderAliases(),
    "## Shared options",
    ...Object.entries(OPTION_SETS).map(([name, flags]) =>
      `The _${name} options_ are ${renderFlags(flags)}.`
    ),
    shared.join("\n"),
    "## Exit codes",
    Object.entries(EXIT).map(([name, code]) => `- \`${code}\`: ${meanings.get(name)}`).join("\n"),
  ].join("\n\n");
}

function renderAliases(): string {
  return [
    ...[...COMMAND_ALIASES].map(([alias, words]) => `- \`${alias}\`: \`${words.join(" ")}\``),
    ...STAND_IN_NAMES.map((name) =>
      `- \`${name}\`: Runs [that program's commands](sleap.md#scripts) on a worker`
    ),
  ].join("\n");
}

function renderFlags(flags: readonly string[]): string {
  return flags.map((flag) => `\`${flag}\``).join(", ");
}

/** Lists shared flags, with a set's name in place of its flags if all of them are present. */
function renderShared(flags: readonly string[]): string {
  const sets = Object.entries(OPTION_SETS).filter(([, set]) =>
    set.every((flag) => flags.includes(flag))
  );
  const rest = flags.filter((flag) => !sets.some(([, set]) => set.includes(flag)));
  return [...sets.map(([name]) => `${name} options`), renderFlags(rest)].filter(Boolean).join(", ");
}

function renderCommand(command: CommandEntry & Command, shared: readonly string[]): string[] {
  const items = listItems(command);
  const flags = items.filter(({ line }) => shared.includes(line)).flatMap(({ flag }) => flag ?? []);
  const usage = command.parser.usage.filter((term) => !isOptionalFlag(term));
  return [
    `## ${command.name}`,
    `\`${formatUsage(command.name, usage).trim()}\`: ${command.purpose}.`,
    items.map(({ line }) => line).filter((line) => !shared.includes(line)).join("\n"),
    flags.length === 0 ? "" : `[Shared](#shared-options): ${renderShared(flags)}`,
  ];
}

function isOptionalFlag(term: UsageTerm): boolean {
  return /^\[[[(]*-/.test(formatUsageTerm(term));
}

/** Picks each flag's most common description, if at least two commands use it. */
function sharedLines(items: readonly Item[]): string[] {
  const options = items.filter(({ flag }) => flag !== undefined);
  return [...Map.groupBy(options, ({ flag }) => flag).values()].flatMap((uses) =>
    [...Map.groupBy(uses, ({ line }) => line)]
      .filter(([, same]) => same.length > 1)
      .sort(([, a], [, b]) => b.length - a.length)
      .slice(0, 1)
      .map(([line]) => line)
  ).sort();
}

function listItems({ parser }: Command): Item[] {
  const entries = getDocPage(parser)?.sections.flatMap(({ entries }) => entries) ?? [];
  return entries.map(renderItem)
    .sort((a, b) => Number(a.flag !== undefined) - Number(b.flag !== undefined));
}

function renderItem({ term, description = [], choices, default: initial }: DocEntry): Item {
  const words = [
    renderMessage(description),
    ...(choices ? [`(choices: ${listChoices(choices)})`] : []),
    ...(initial ? [`(default: ${renderMessage(initial)})`] : []),
  ];
  return {
    flag: term.type === "option" ? term.names.at(-1) : undefined,
    line: `- \`${formatUsageTerm(term)}\`: ${words.join(" ")}`,
  };
}

/** Escapes Markdown syntax outside code spans. */
function renderMessage(message: Message): string {
  return formatMessage(message, { quotes: false })
    .replace(/`[^`]*`|[*<>~]/g, (match) => match.length === 1 ? `\\${match}` : match);
}
