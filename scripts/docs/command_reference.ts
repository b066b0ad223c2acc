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

/** Options that commands take together, and that the reference therefore describes once. */
interface OptionSet {
  readonly name: string;
  readonly lines: readonly string[];
}

/** The flags of each set, and a command that has their descriptions. */
const OPTION_SETS = [{
  name: "Job",
  command: "train",
  flags: [
    ...["--run-name", "--worker", "--priority", "--min-gpu-memory", "--time", "--output"],
    ...["--mount", "--map", "--dry-run", "--no-cache", "--wait", "--no-wait", "--reattach"],
    ...["--failover-after", "--no-failover", "--detach", "--notify"],
  ],
}, {
  name: "Room",
  command: "status",
  flags: [
    ...["--server", "--ca", "--invite-file", "--room-id", "--token-file", "--secret-file"],
    ...["--rtc", "--verbose", "--log-level"],
  ],
}, {
  name: "Worker",
  command: "worker",
  flags: [
    ...["--name", "--folder", "--gpu", "--gpu-memory", "--gpu-model", "--tag", "--runner"],
    ...["--sleap-nn", "--install-trainer", "--untried", "--no-standby", "--sandbox", "--mount"],
    ...["--cache-max", "--keep-results-days", "--inputs-max", "--drain-timeout", "--leave-jobs"],
    ...["--direct-port", "--no-direct"],
  ],
}];

/** The options that the reference describes outside their commands' sections. */
interface SharedOptions {
  readonly sets: readonly OptionSet[];
  readonly otherLines: readonly string[];
}

/** Renders every public command, the aliases, the shared options and the exit codes. */
export async function commandReference(): Promise<string> {
  const commands = await Promise.all(
    COMMANDS.filter(({ isHidden }) => !isHidden).map(async (entry) => ({
      ...entry,
      ...await entry.load(),
    })),
  );
  const shared = sharedOptions(commands);
  const meanings = new Map(Object.entries(EXIT_MEANINGS));
  return [
    commands.map(({ name }) => `[${name}](#${name})`).join(", "),
    ...commands.flatMap((command) => renderCommand(command, shared)),
    "## Aliases",
    renderAliases(),
    "## Shared options",
    ...shared.sets.flatMap(({ name, lines }) => [`### ${name} options`, lines.join("\n")]),
    "### Other options",
    shared.otherLines.join("\n"),
    "## Exit codes",
    Object.entries(EXIT).map(([name, code]) => `- \`${code}\`: ${meanings.get(name)}`).join("\n"),
  ].join("\n\n");
}

function renderAliases(): string {
  return [
    ...[...COMMAND_ALIASES].map(([alias, words]) => `- \`${alias}\`: \`${words.join(" ")}\``),
    `- ${STAND_IN_NAMES.map((name) => `\`${name}\``).join(", ")}: ` +
    "Run [that program's commands](sleap.md#scripts) on a worker",
  ].join("\n");
}

function renderCommand(command: CommandEntry & Command, shared: SharedOptions): string[] {
  const items = listItems(command);
  const lines = items.map(({ line }) => line);
  const sets = shared.sets.filter((set) => set.lines.every((line) => lines.includes(line)));
  const rest = items.filter(({ line }) => !sets.some((set) => set.lines.includes(line)));
  const links = [
    ...sets.map(({ name }) => `[${name.toLowerCase()} options](${setAnchor(name)})`),
    ...rest.flatMap(({ flag, line }) => {
      const anchor = sharedAnchor(line, shared);
      return anchor === undefined ? [] : `[\`${flag}\`](${anchor})`;
    }),
  ];
  const own = rest.filter(({ line }) => sharedAnchor(line, shared) === undefined);
  const usage = command.parser.usage.filter((term) => !isOptionalFlag(term));
  return [
    `## ${command.name}`,
    `\`${formatUsage(command.name, usage).trim()}\`: ${command.purpose}.`,
    own.map(({ line }) => line).join("\n"),
    links.length === 0 ? "" : `Shared: ${links.join(", ")}`,
  ];
}

function setAnchor(name: string): string {
  return `#${name.toLowerCase()}-options`;
}

/** Returns the anchor of the section that has `line`, if it describes a shared option. */
function sharedAnchor(line: string, { sets, otherLines }: SharedOptions): string | undefined {
  const set = sets.find(({ lines }) => lines.includes(line));
  if (set) return setAnchor(set.name);
  return otherLines.includes(line) ? setAnchor("Other") : undefined;
}

function sharedOptions(commands: readonly (CommandEntry & Command)[]): SharedOptions {
  const sets = OPTION_SETS.map(({ name, command, flags }) => {
    const items = commands.filter((entry) => entry.name === command).flatMap(listItems);
    const lines = flags.map((flag) => {
      const item = items.find((item) => item.flag === flag);
      if (!item) throw new Error(`${command} has no ${flag}. Update OPTION_SETS.`);
      return item.line;
    });
    return { name, lines };
  });
  const others = commands.flatMap(listItems)
    .filter(({ line }) => !sets.some(({ lines }) => lines.includes(line)));
  return { sets, otherLines: repeatedLines(others) };
}

function isOptionalFlag(term: UsageTerm): boolean {
  return /^\[[[(]*-/.test(formatUsageTerm(term));
}

/** Picks each flag's most common description, if at least two commands use it. */
function repeatedLines(items: readonly Item[]): string[] {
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
  const text = renderMessage(description);
  const choiceList = choices && listChoices(choices);
  const words = [
    text,
    ...(choiceList && !namesAll(text, choiceList) ? [`(choices: ${choiceList})`] : []),
    ...(initial ? [`(default: ${renderMessage(initial)})`] : []),
  ];
  return {
    flag: term.type === "option" ? term.names.at(-1) : undefined,
    line: `- \`${formatUsageTerm(term)}\`: ${words.join(" ")}`,
  };
}

/** Returns whether `text` explains every choice, in the form `list: …` or `a table (csv)`. */
function namesAll(text: string, choiceList: string): boolean {
  return choiceList.split(", ").every((choice) =>
    new RegExp(`\\b${RegExp.escape(choice)}(:| \\()|\\(${RegExp.escape(choice)}\\)`).test(text)
  );
}

/** Escapes Markdown syntax outside code spans. */
function renderMessage(message: Message): string {
  return formatMessage(message, { quotes: false })
    .replace(/`[^`]*`|[*<>~]/g, (match) => match.length === 1 ? `\\${match}` : match);
}
