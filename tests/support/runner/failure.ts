/** Explains the failures of a run: each test's name, its error and the command that repeats it. */

import { shellWord } from "../../../lib/os/shell_word.ts";
import { filesOf, type Run } from "./division.ts";
import type { Case } from "./report.ts";

/** Starts the list of failures. The CI scripts look for this line. */
export const FAILURES_HEADING = "Failed tests:";

/** Of a long error, the start has the message, and the end has a program's last output. */
const HEAD_LINES = 20;
const TAIL_LINES = 25;
const LINE_LENGTH_MAX = 400;

/** A failed test, or a process that has failed outside its tests. */
export interface TestFailure {
  readonly name: string;
  readonly error: string;
  /** The runner's arguments that select it. */
  readonly args: readonly string[];
  /** The folder with the output of the programs that its process has started. */
  readonly logs?: string | undefined;
}

/** Returns one failure for each test in which `errorOf` finds an error, also in a step. */
export function failedTests(
  run: Run,
  cases: readonly Case[],
  errorOf: (one: Case) => string | undefined,
): TestFailure[] {
  const files = filesOf(run);
  return [...Map.groupBy(cases, ({ file, test }) => `${file}\n${test}`).values()].flatMap((own) => {
    const errors = own.flatMap((one) => {
      const error = errorOf(one);
      return error === undefined ? [] : one.isStep ? `${one.name}: ${error}` : error;
    });
    const [first] = own;
    if (first === undefined || errors.length === 0) return [];
    // A helper may declare the tests of several files.
    const args = ["--filter", first.test, ...files.includes(first.file) ? [first.file] : files];
    return { name: `${first.test} (${first.file})`, error: errors.join("\n"), args };
  });
}

/** Returns the lines that list the failures. `command` starts the runner. */
export function failureLines(failures: readonly TestFailure[], command: string): string[] {
  return failures.length === 0 ? [] : [
    FAILURES_HEADING,
    ...failures.flatMap(({ name, error, args, logs }) => [
      `\nFAILED ${name}`,
      ...shorten(error).map((line) => `    ${line}`),
      ...logs === undefined ? [] : [`  Logs: ${logs}`],
      `  Repeat: ${[command, ...args.map(shellWord)].join(" ")}`,
    ]),
    "",
  ];
}

function shorten(text: string): string[] {
  const lines = text.trim().split("\n").map((line) => line.slice(0, LINE_LENGTH_MAX));
  const omitted = lines.length - HEAD_LINES - TAIL_LINES;
  return omitted > 1 ? lines.toSpliced(HEAD_LINES, omitted, `[${omitted} more lines]`) : lines;
}
