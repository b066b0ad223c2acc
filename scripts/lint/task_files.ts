/** Keeps a laptop's files about its tasks behind one reader, so that all commands get the same answer. */

import { type Fault, rule } from "./rule.ts";

const READER = "lib/client/local/";

/** For each name that opens such a file, the other code that may use it, and why. */
const USERS: Readonly<Record<string, readonly string[]>> = {
  // Keepers write the journals, and prune them.
  TaskStore: ["lib/keeper/"],
  // A run's record is written while the run is followed, and pruned with the journals.
  JobRecords: [
    "lib/remote/run/",
    "lib/client/follow/task_driver.ts",
    "lib/keeper/retention_pass.ts",
  ],
  // A download creates and removes its staging folder.
  stagingFolder: ["lib/results/result_folder.ts"],
  // These read what a result was made from, and not whether a task has finished.
  readProvenance: [
    "lib/results/provenance.ts",
    "lib/results/completed_results.ts",
    "lib/client/review/prediction_origin.ts",
    "lib/client/submit/stopped_predictions.ts",
    "lib/client/study/",
    "lib/client/watch/saved_recordings.ts",
  ],
  trackingRecord: ["lib/client/study/", "lib/client/review/prediction_origin.ts"],
};

function taskFileFault(path: string, name: string): Fault | undefined {
  if (!path.startsWith("lib/") || !Object.hasOwn(USERS, name)) return undefined;
  if ([READER, ...USERS[name] ?? []].some((prefix) => path.startsWith(prefix))) return undefined;
  return {
    message: `Only ${READER} may read a task's state with ${name}`,
    hint: "Call LocalTasks.read, and add to LocalTask what it lacks",
  };
}

/** Forbids other code to import or access those names. */
export const taskFiles: Deno.lint.Rule = rule((path, report) => {
  const check = (node: Deno.lint.Node) => {
    const fault = node.type === "Identifier" ? taskFileFault(path, node.name) : undefined;
    if (fault !== undefined) report(fault, node);
  };
  return {
    ImportSpecifier: ({ imported }) => check(imported),
    MemberExpression: ({ property }) => check(property),
  };
});
