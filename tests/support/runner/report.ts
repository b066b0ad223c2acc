/** Parses the JUnit report of `deno test`. */

/** A test, or a step of one. */
export interface Case {
  /** The file that declares it, which can be a helper of the test file. */
  readonly file: string;
  readonly name: string;
  /** The name of its test, which is its own unless it is a step. */
  readonly test: string;
  readonly isStep: boolean;
  readonly outcome: "passed" | "failed" | "skipped";
  readonly seconds: number;
  /** The message and stack of a failure. */
  readonly error: string | undefined;
}

/** The numbers of passed, failed and skipped tests. */
export interface Counts {
  readonly passed: number;
  readonly failed: number;
  /** The names of the skipped tests and steps. */
  readonly skipped: readonly string[];
}

const NOTHING: Counts = { passed: 0, failed: 0, skipped: [] };

/** Matches the tests of one file: its path, and their results. */
const SUITE = /<testsuite name="(?:\.\/)?([^"]*)"([\s\S]*?)<\/testsuite>/g;
/** Matches a test or step: its name, its other attributes, and its result. */
const CASE = /<testcase name="([^"]*)"([^>]*?)(?:\/>|>([\s\S]*?)<\/testcase>)/g;
/** Matches a failure: its message, and its details. */
const FAILURE = /<(failure|error)\b(?: message="([^"]*)")?[^>]*?(?:\/>|>([\s\S]*?)<\/\1>)/;

/**
 * Lists the tests in a report. Steps follow their test, in the same suite, as `test > step`. Tests
 * that `--filter` excluded are left out: the report marks them as skipped, but without a time.
 *
 * @throws {Error} If `report` is not a JUnit report.
 */
export function parseCases(report: string): Case[] {
  if (!report.includes("<testsuites")) {
    throw new Error(`Expected a JUnit report, got ${JSON.stringify(report.slice(0, 80))}`);
  }
  const cases: Case[] = [];
  for (const [, file = "", suite = ""] of report.matchAll(SUITE)) {
    const tests: string[] = [];
    for (const [, name = "", attributes = "", body = ""] of suite.matchAll(CASE)) {
      const time = / time="([\d.]+)"/.exec(attributes)?.[1];
      const failure = FAILURE.exec(body);
      const outcome = failure ? "failed" : body.includes("<skipped") ? "skipped" : "passed";
      if (outcome === "skipped" && time === undefined) continue;
      const parent = tests.find((test) => name.startsWith(`${test} &gt; `));
      if (parent === undefined) tests.push(name);
      cases.push({
        file,
        name: decode(name),
        test: decode(parent ?? name),
        isStep: parent !== undefined,
        outcome,
        seconds: Number(time ?? 0),
        error: failure ? decode(failure[3]?.trim() || failure[2] || "Failed") : undefined,
      });
    }
  }
  return cases;
}

/** Counts the tests. Steps count only if they were skipped. */
export function countCases(cases: readonly Case[]): Counts {
  const count = (wanted: Case["outcome"]) =>
    cases.filter(({ outcome, isStep }) => outcome === wanted && !isStep).length;
  const skipped = cases.filter(({ outcome }) => outcome === "skipped").map(({ name }) => name);
  return { passed: count("passed"), failed: count("failed"), skipped };
}

/** Adds up the seconds of the tests that each file declares. */
export function secondsByFile(cases: readonly Case[]): Record<string, number> {
  const sums: Record<string, number> = {};
  for (const { file, isStep, seconds } of cases) {
    if (!isStep) sums[file] = (sums[file] ?? 0) + seconds;
  }
  return sums;
}

/** Adds up the counts of several runs. */
export function sumOf(counts: readonly Counts[]): Counts {
  return counts.reduce((sum, { passed, failed, skipped }) => ({
    passed: sum.passed + passed,
    failed: sum.failed + failed,
    skipped: [...sum.skipped, ...skipped],
  }), NOTHING);
}

/** Returns the final summary line. */
export function summaryOf({ passed, failed }: Counts): string {
  return `${passed} passed, ${failed} failed`;
}

function decode(xml: string): string {
  const entities: Record<string, string> = { amp: "&", apos: "'", gt: ">", lt: "<", quot: '"' };
  return xml.replace(/&([a-z]+);/g, (entity, name) => entities[name] ?? entity);
}
