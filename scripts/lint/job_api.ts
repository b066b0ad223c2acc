/** Keeps the front ends on the job API: they submit, follow and end jobs only through `Room` and `Job`. */

import { type Fault, rule } from "./rule.ts";
import { isRelative, onMention, targetOf } from "./specifier.ts";

const FRONT_ENDS = ["lib/cli/", "lib/drop_in/", "lib/web/", "lib/demo/"];

/** The folders that implement jobs. */
const INTERNALS = [
  "lib/client/submit/",
  "lib/client/follow/",
  "lib/client/tasks/",
  "lib/client/connection/",
  "lib/client/local/",
  "lib/keeper/",
  "lib/remote/run/",
  "lib/results/",
];

/** Exceptions in those folders that do not act on jobs: rules, wording and local file formats. */
const PASSIVE = [
  "lib/client/local/usual_names.ts",
  "lib/keeper/core/",
  "lib/keeper/disk_usage.ts",
  "lib/results/provenance.ts",
  "lib/remote/run/queue_status.ts",
  "lib/remote/run/refusal.ts",
  "lib/remote/run/request_info.ts",
  "lib/results/result_layout.ts",
  "lib/remote/run/message_groups.ts",
];

function isTypeOnly(node: Deno.lint.Node): boolean {
  return node.type === "TSImportType" ||
    (node.type === "ImportDeclaration" && node.importKind === "type");
}

function jobApiFault(importer: string, specifier: string): Fault | undefined {
  const isIn = (prefixes: readonly string[], path: string): boolean =>
    prefixes.some((prefix) => path.startsWith(prefix));
  if (!isIn(FRONT_ENDS, importer) || !isRelative(specifier)) return undefined;
  const target = targetOf(importer, specifier);
  if (!isIn(INTERNALS, target) || isIn(PASSIVE, target)) return undefined;
  return {
    message: `A front end may import only types from ${target}`,
    hint: "Use a method of Room or Job in lib/api, and add one if it is missing",
  };
}

/** Forbids front ends to import the code behind `Room` and `Job`. */
export const jobApi: Deno.lint.Rule = rule((path, report) =>
  onMention(({ specifier, node }) => {
    if (specifier === undefined || isTypeOnly(node)) return;
    const fault = jobApiFault(path, specifier);
    if (fault !== undefined) report(fault, node);
  })
);
