/** Reads and writes the line records of LCOV reports. */

/** The coverage of one source file. */
export interface FileCoverage {
  /** Identifies the text that was measured. */
  readonly version: string | undefined;
  /** Whether each line with code was executed, by line number. */
  readonly lines: ReadonlyMap<number, boolean>;
}

/** Reads each file of a report, by the path that the report gives. */
export function parseLcov(report: string): Map<string, FileCoverage> {
  const files = new Map<string, FileCoverage>();
  for (const record of report.split("end_of_record")) {
    const path = /^SF:(.+)$/m.exec(record)?.[1];
    if (path === undefined) continue;
    const lines = record.matchAll(/^DA:(\d+),(\d+)/gm)
      .map(([, line, count]) => [Number(line), Number(count) > 0] as const);
    files.set(path, { version: /^VER:(.+)$/m.exec(record)?.[1], lines: new Map(lines) });
  }
  return files;
}

/** Writes a report in which each executed line has a count of 1. */
export function formatLcov(files: ReadonlyMap<string, FileCoverage>): string {
  return [...files].flatMap(([path, { version, lines }]) => [
    `SF:${path}`,
    ...version === undefined ? [] : [`VER:${version}`],
    ...[...lines].map(([line, isExecuted]) => `DA:${line},${Number(isExecuted)}`),
    "end_of_record\n",
  ]).join("\n");
}

/** Marks more lines as executed. Numbers of lines without code are ignored. */
export function addLines(file: FileCoverage, executed: readonly number[]): FileCoverage {
  const added = new Set(executed);
  const lines = [...file.lines].map(([line, was]) => [line, was || added.has(line)] as const);
  return { ...file, lines: new Map(lines) };
}

/** Adds the lines that an earlier run executed, unless the file has changed since. */
export function addEarlier(file: FileCoverage, earlier: FileCoverage | undefined): FileCoverage {
  if (earlier === undefined || earlier.version !== file.version) return file;
  return addLines(file, [...earlier.lines].flatMap(([line, was]) => was ? [line] : []));
}
