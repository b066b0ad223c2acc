/** Fails unless the reports in a folder show that every test ran: `deno task check-shards FOLDER`. */

import { globSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { allTestFiles, divideTests, GATE_TESTS, ROOT } from "./division.ts";
import { findGaps, runReportSchema } from "./shard_report.ts";

const [folder, ...extra] = Deno.args.filter((arg) => arg !== "--except-gate");
if (folder === undefined || extra.length > 0) {
  process.stderr.write("Usage: deno task check-shards [--except-gate] FOLDER\n");
  process.exit(2);
}
const reports = globSync("**/*.json", { cwd: folder }).map((name) =>
  runReportSchema.parse(JSON.parse(Deno.readTextFileSync(join(folder, name))))
);
const files = Deno.args.includes("--except-gate")
  ? divideTests(ROOT).slow.filter((file) => !GATE_TESTS.includes(file))
  : allTestFiles(ROOT);
const gaps = findGaps(files, reports);
const summary = gaps.length === 0
  ? `Every test of ${files.length} files ran and passed, according to ${reports.length} reports`
  : `FAILED: ${gaps.length} problems in the ${reports.length} reports of ${folder}`;
process.stdout.write([...gaps, summary, ""].join("\n"));
process.exitCode = gaps.length === 0 ? 0 : 1;
