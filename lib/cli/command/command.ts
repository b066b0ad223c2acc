/** Defines a subcommand: parses its arguments, prints its help, and maps errors to exit codes. */

import type { DocPage } from "@optique/core/doc";
import { runParser } from "@optique/core/facade";
import type { Parser } from "@optique/core/parser";
import { formatUsage, type Usage, type UsageTerm } from "@optique/core/usage";
import type { JobId } from "../../base/id.ts";
import { containsInvite, safeMessage } from "../../base/text.ts";
import { journalPrefix } from "../../os/journal.ts";
import { expandPath } from "../../os/platform/wildcards.ts";
import { cleanText } from "../../text/terminal_text.ts";
import { expandPathArguments, resolvePathArguments } from "../option/path_arguments.ts";
import {
  EXIT,
  EXIT_MEANINGS,
  exitCodeOfInterruption,
  type ExitName,
} from "../terminal/exit_code.ts";
import type { Io } from "../terminal/io.ts";
import { errorObject, printUsageErrorJson } from "./error_object.ts";
import { type FailureReport, failureReportOf } from "./failure_report.ts";
import { type HelpLevel, helpLevel, optionLines } from "./help_page.ts";
import { packArguments, unpackArguments } from "./long_line.ts";
import { withRoomFlags } from "./room_hint.ts";

/** Optique can only customize its built-in errors one option at a time. */
const PARSER_ERROR_REWRITES: readonly (readonly [RegExp, string])[] = [
  [/Expected a (\S+), but too few arguments\./, "Missing argument $1."],
  [/Expected at least 1 values?, but got only 0\./, "A required argument is missing."],
  [/Expected an? (?:argument|option), but got end of input\./, "A required argument is missing."],
  [/Expected an argument, but got an option: (.*)\./, "Unknown option $1."],
  [/Expected a valid integer, but got (.*)\./, "$1 is not a whole number."],
  [/Expected a safe integer .*?, but got (\S+)\. .*/, "$1 has too many digits."],
  [/Expected a valid number, but got (.*)\./, "$1 is not a number. Write it like 0.5."],
  [
    /Expected a value greater than or equal to (.*?), but got (.*)\./,
    "$2 is too small. Use at least $1.",
  ],
  [
    /Expected a value less than or equal to (.*?), but got (.*)\./,
    "$2 is too large. Use at most $1.",
  ],
  [/Expected one of (.*?), but got (.*)\./, "$2 is not valid. The choices are $1."],
];

/** The declaration of a subcommand. */
export interface CommandDefinition<T extends object> {
  /** Complete command lines. */
  readonly examples: readonly string[];
  /** A sentence after the examples, which names the command that usually follows. */
  readonly nextStep?: string;
  /** Exit codes besides those that all commands share. */
  readonly exits: readonly ExitName[];
  readonly parser: Parser<"sync", T, unknown>;
  /** Whether it runs until it is stopped. It then gets absolute paths, and leaves its start folder. */
  isLongRunning?(args: readonly string[]): boolean;
  /** Runs the command. A thrown error is printed and determines the exit code. */
  run(flags: T, io: Io): Promise<number>;
}

export interface Command {
  readonly parser: Parser<"sync", object, unknown>;
  /** Parses the arguments after the subcommand's name, runs it, and returns the exit code. */
  execute(args: readonly string[], io: Io, title: CommandTitle): Promise<number>;
}

export type CommandTitle = Pick<CommandEntry, "name" | "purpose">;

/** A lazily loaded command. */
export interface CommandEntry {
  readonly name: string;
  /** One-line summary for the overview and the command's help. */
  readonly purpose: string;
  /** Set for daily work and a lab's setup. The short overview lists these, and must fit a screen. */
  readonly isMain?: true;
  /** Set if even the complete overview omits it. */
  readonly isHidden?: true;
  /**
   * Set if it starts with the permissions to run programs and load native code, which it needs to
   * start trainers, inspect processes, open peer links or call AWS. It may drop them afterwards.
   */
  readonly keepsRights?: true;
  load(): Promise<Command>;
}

const COMMON_EXITS: readonly ExitName[] = ["ok", "usage", "fault", "interrupted"];
const SECRET_FLAG = /^--(invite|token|secret)(=|$)/;
/** Minimum width of help text. Any narrower and descriptions wrap after every word. */
const HELP_COLUMNS_MIN = 60;
const BRIEF_EXAMPLES = 3;
/** Maximum number of options and values in a command line. A list of files counts as five. */
const WORDS_MAX = 400;
const PARSER_ERROR_LENGTH_MAX = 1_000;

export function defineCommand<T extends object>(definition: CommandDefinition<T>): Command {
  return {
    parser: definition.parser,
    execute: (args, io, title) => execute({ ...title, ...definition }, args, io),
  };
}

async function execute<T extends object>(
  definition: CommandTitle & CommandDefinition<T>,
  args: readonly string[],
  io: Io,
): Promise<number> {
  const refuse = (refusal: string) => {
    printUsageErrorJson(refusal, args, io);
    io.err(`Error: ${refusal}`);
    return EXIT.usage;
  };
  const secret = secretProblem(args);
  if (secret !== undefined) return refuse(secret);
  let words: string[];
  try {
    const { usage } = definition.parser;
    words = expandPathArguments(args, usage, (typed) => expandPath(typed));
    if (definition.isLongRunning?.(args)) {
      words = resolvePathArguments(words, usage);
      io.leaveStartFolder();
      io.printInBackground?.();
    }
    words = packArguments(words);
  } catch (error) {
    return await printFailure(error, { json: args.includes("--json") }, io);
  }
  const tooLong = lengthProblem(words);
  if (tooLong !== undefined) return refuse(tooLong);
  let ended: number | undefined;
  let parserError = "";
  const flags = runParser(definition.parser, `sleap-rtc ${definition.name}`, words, {
    colors: io.isColored,
    help: {
      option: { names: ["--help", "-h"] },
      onShow: (_exitCode, page) => {
        const level = helpLevel(definition.name, words);
        for (const line of helpLines(definition, page, io, level)) io.out(line);
        ended = EXIT.ok;
      },
    },
    aboveError: "none",
    // The parser's own help page is replaced by ours.
    stdout: () => {},
    stderr: (text) => {
      const shown = rewordParserError(safeMessage(text)).slice(0, PARSER_ERROR_LENGTH_MAX);
      parserError += `${shown}\n`;
      io.err(shown);
    },
    onError: () => void (ended = EXIT.usage),
  });
  if (ended !== undefined) {
    if (ended === EXIT.ok) return ended;
    printUsageErrorJson(parserError, args, io);
    io.err(`See \`sleap-rtc ${definition.name} --help\``);
    return ended;
  }
  try {
    return await definition.run(unpackArguments(flags), io);
  } catch (error) {
    // The reader has closed the pipe, so the error cannot be printed.
    if (error instanceof Deno.errors.BrokenPipe) throw error;
    return await printFailure(error, flags, io);
  }
}

/**
 * Prints a command's error and returns its exit code.
 *
 * @param jobId The job that the error is about, if the command acts on several.
 */
export async function printFailure(
  error: unknown,
  flags: object,
  io: Io,
  jobId?: JobId,
): Promise<number> {
  const isJson = "json" in flags && flags.json === true;
  const interruption = io.interruption();
  const report = interruption.aborted
    ? {
      exitCode: exitCodeOfInterruption(interruption),
      kind: "interrupted",
      message: "Interrupted",
    }
    : withHint(withJob(await failureReportOf(error), jobId), flags);
  if (isJson) io.out(errorObject(report));
  if (interruption.aborted) io.err(report.message);
  else printError(report.message, io);
  const isVerbose = "verbose" in flags && flags.verbose === true;
  if (
    isVerbose && report.kind === "fault" && error instanceof Error && error.stack !== undefined
  ) {
    for (const line of safeMessage(error.stack).split("\n")) io.err(cleanText(line));
  }
  return report.exitCode;
}

/** Prints the error that ends a command. */
export function printError(message: string, io: Io): void {
  io.reportService?.({ phase: { type: "failed", message } });
  io.err(`${journalPrefix("error", io.env)}Error: ${message}`);
}

function withJob(report: FailureReport, id: JobId | undefined): FailureReport {
  if (id === undefined) return report;
  const message = report.message.includes(id) ? report.message : `${id}: ${report.message}`;
  return { ...report, message, job: { ...report.job, id } };
}

/** Adds this command's room flags to the commands that the message suggests. */
function withHint(report: FailureReport, flags: object): FailureReport {
  return { ...report, message: withRoomFlags(report.message, flags) };
}

/** Returns an error message if an argument is a secret. The message never quotes it. */
function secretProblem(args: readonly string[]): string | undefined {
  const reason = "other users of this computer can read command lines";
  for (const word of args) {
    const flag = SECRET_FLAG.exec(word)?.[1];
    if (flag !== undefined) {
      return `There is no --${flag} option, because ${reason}. Use --${flag}-file FILE, or - for standard input.`;
    }
    if (containsInvite(word)) {
      return `Do not pass an invite as an argument: ${reason}. Run \`sleap-rtc join\` and paste it, or use --invite-file FILE. If this computer is shared, ask for a new invite.`;
    }
  }
  return undefined;
}

function lengthProblem(words: readonly string[]): string | undefined {
  if (words.length <= WORDS_MAX) return undefined;
  return `The command has more than ${WORDS_MAX} options and values. Split it into several commands.`;
}

/** Returns the required terms, with `[OPTION]...` in place of all optional ones. */
function shortUsage(usage: Usage): Usage {
  const options: UsageTerm = { type: "literal", value: "[OPTION]..." };
  const isRequired = (term: UsageTerm) =>
    term.type === "multiple" ? term.min > 0 : term.type !== "optional";
  return [options, ...usage.filter(isRequired)];
}

function helpLines(
  definition: CommandTitle & Omit<CommandDefinition<object>, "run">,
  page: DocPage,
  { columns, isColored }: Io,
  level: HelpLevel,
): string[] {
  const { name, purpose, parser, examples, nextStep, exits } = definition;
  const isBrief = level === "brief";
  const codes = [...new Set([...COMMON_EXITS, ...exits])]
    .sort((one, other) => EXIT[one] - EXIT[other])
    .map((name) => `  ${String(EXIT[name]).padStart(3)}  ${EXIT_MEANINGS[name]}`);
  return [
    purpose,
    `Usage: ${formatUsage(`sleap-rtc ${name}`, shortUsage(parser.usage))}`,
    ...optionLines(name, page, {
      columns: Math.max(HELP_COLUMNS_MIN, columns),
      isColored,
      level,
    }),
    "",
    "Examples:",
    ...examples.slice(0, isBrief ? BRIEF_EXAMPLES : undefined).map((example) => `  ${example}`),
    "",
    ...nextStep === undefined ? [] : [nextStep, ""],
    ...isBrief
      ? [`Run \`sleap-rtc ${name} --help\` for more options and the exit codes.`]
      : ["Exit codes:", ...codes],
    ...level === "usual"
      ? ["", `Run \`sleap-rtc help --all ${name}\` for connection and administration options.`]
      : [],
  ];
}

/** Returns the error in plain English, or unchanged if it needs no rewording. */
function rewordParserError(text: string): string {
  // Optique has already wrapped the text to the terminal's width.
  const line = text.replaceAll("\n", "");
  const rewrite = PARSER_ERROR_REWRITES.find(([pattern]) => pattern.test(line));
  return rewrite === undefined ? text : line.replace(...rewrite);
}
