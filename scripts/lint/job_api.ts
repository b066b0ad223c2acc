/**
 * Keeps the front ends on `lib/api`: it is their only way to jobs, models, results and studies. The
 * rule lists what else they may import, so a new module is closed to them until it is listed.
 */

import { isPure } from "./purity.ts";
import { type Fault, rule } from "./rule.ts";
import { isRelative, onMention, targetOf } from "./specifier.ts";

const FRONT_ENDS = ["lib/cli/", "lib/drop_in/", "lib/downloader/", "lib/web/", "lib/demo/"];

/** Open to every front end, as are types and pure code. */
const OPEN = [
  ...FRONT_ENDS,
  "lib/api/",
  // How a job is described, and how it is shown.
  "lib/planning/job_description.ts",
  "lib/planning/unconfirmed_videos.ts",
  "lib/client/view/",
  // A room's members, workers, ledger and timelines.
  "lib/remote/room/",
  "lib/remote/record/",
  // The other programs that a command starts.
  "lib/service/",
  "lib/load/",
  "lib/legacy/",
  "lib/worker/",
  "lib/pool/",
  "lib/doctor/",
  "signaling/",
  // Foundations.
  "lib/files/",
  "lib/net/",
  "lib/settings/",
  "lib/sleap/",
  "lib/os/",
  "lib/protocol/",
  "deno.json",
];

/** These prepare a job from another program's command line or for its protocol, with `lib/planning`. */
const TRANSLATORS = ["lib/drop_in/", "lib/cli/legacy/"];

function isTypeOnly(node: Deno.lint.Node): boolean {
  return node.type === "TSImportType" ||
    (node.type === "ImportDeclaration" && node.importKind === "type");
}

function isIn(prefixes: readonly string[], path: string): boolean {
  return prefixes.some((prefix) => path.startsWith(prefix));
}

function jobApiFault(importer: string, specifier: string): Fault | undefined {
  if (!isIn(FRONT_ENDS, importer) || !isRelative(specifier)) return undefined;
  const target = targetOf(importer, specifier);
  if (isIn(OPEN, target) || isPure(target)) return undefined;
  if (isIn(TRANSLATORS, importer) && target.startsWith("lib/planning/")) return undefined;
  return {
    message: `A front end may import only types from ${target}`,
    hint: "Use Room, Job, LocalJobs or Planner in lib/api, and add a method if it is missing",
  };
}

/** Forbids front ends to import the code behind `lib/api`. */
export const jobApi: Deno.lint.Rule = rule((path, report) =>
  onMention(({ specifier, node }) => {
    if (specifier === undefined || isTypeOnly(node)) return;
    const fault = jobApiFault(path, specifier);
    if (fault !== undefined) report(fault, node);
  })
);
