/** Renders the commands' parsers as Markdown, describing shared options once. */

import type { DocEntry } from "@optique/core/doc";
import { formatMessage, type Message } from "@optique/core/message";
import { getDocPage } from "@optique/core/parser";
import { formatUsage, formatUsageTerm, type UsageTerm } from "@optique/core/usage";
import type { Command, CommandEntry } from "../../lib/cli/command/command.ts";
import { listChoices } from "../../lib/cli/command/help_page.ts";
import { COMMANDS } from "../../lib/cli/command_list.ts";
import { EXIT, EXIT_MEANINGS } from "../../lib/cli/terminal/exit_code.ts";

/** An option or argument. Arguments have no `flag`. */
interface Item {
  readonly flag: string | undefined;
  readonly line: string;
}

/** Renders every public command, the shared options and the exit codes. */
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
    "## Shared options",
    shared.join("\n"),
    "## Exit codes",
    Object.entries(EXIT).map(([name, code]) => `- \`${code}\`: ${meanings.get(name)}`).join("\n"),
  ].join("\n\n");
}

function renderCommand(command: CommandEntry & Command, shared: readonly string[]): string[] {
  const items = listItems(command);
  const flags = items.filter(({ line }) => shared.includes(line)).map(({ flag }) => `\`${flag}\``);
  const usage = command.parser.usage.filter((term) => !isOptionalFlag(term));
  return [
    `## ${command.name}`,
    `\`${formatUsage(command.name, usage).trim()}\`: ${command.purpose}.`,
    items.map(({ line }) => line).filter((line) => !shared.includes(line)).join("\n"),
    flags.length === 0 ? "" : `[Shared](#shared-options): ${flags.join(" ")}`,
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
