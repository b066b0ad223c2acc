/**
 * Finds the Python behind a wrapper script, and the environment that the script sets up for it.
 *
 * The script runs once, when the worker starts. Jobs then start that Python directly with those
 * variables, so any of our programs can run in it, with every fix and shortcut. Running the script for
 * each program would not do: `conda run` holds back the output that a job answers, a stop signal ends
 * the script before the trainer has saved, and the sandbox hides the files of a module system.
 */

import { delimiter } from "node:path";
import { type InstalledProgram, WRAPPER_VARIABLE } from "../../sleap/runner/runner_command.ts";
import { sleapNn } from "../../sleap/runner/sleap_nn.ts";
import { wrapperVariables } from "../core/wrapper_variables.ts";
import { type Launch, type LaunchOptions, launchPython } from "./trainer_launch.ts";
import { programHead } from "../../sleap/programs/trainer_python.ts";
import { packagesIn } from "./trainer_version.ts";

const GIVE_REAL = "or give the environment's own sleap-nn with --sleap-nn";

/** The installation behind a script with the warnings for its owner, or why jobs cannot reach it. */
export type Unwrapped =
  | { readonly trainer: InstalledProgram; readonly warnings: readonly string[] }
  | { readonly fault: string };

/** Examines the `launch` of the program at `path`, and checks that a job would get the same sleap-nn. */
export async function unwrapTrainer(
  path: string,
  { given, folder, version, report, failure }: Launch,
  options: LaunchOptions,
): Promise<Unwrapped> {
  if (report === undefined) {
    return {
      fault: failure === undefined
        ? "It does not start sleap-nn with the arguments and the PYTHONPATH that it gets. Pass both " +
          `on: end it with \`exec sleap-nn "$@"\`, remove \`env -i\` and Python's -E or -I, and ` +
          `write PYTHONPATH=FOLDER${delimiter}$PYTHONPATH, ${GIVE_REAL}.`
        : `With --version, it ${failure}. Fix that, and name any variables that it needs in the ` +
          `setting worker.pass_variables, ${GIVE_REAL}.`,
    };
  }
  const { python } = report;
  if (report.package === null) {
    return { fault: `It starts ${python}, which has no sleap-nn. Install it there, ${GIVE_REAL}.` };
  }
  if (report.args.length > 1) {
    const added = report.args.filter((arg) => arg !== "--version").join(" ");
    return { fault: `It adds arguments, which jobs would not get. Remove \`${added}\`.` };
  }
  const { withheld, set, unset } = wrapperVariables({
    before: given,
    after: report.variables,
    script: await programHead(path),
    folder,
    passed: options.passed,
  });
  const wrapper = { set: { ...set, [WRAPPER_VARIABLE]: path }, unset };
  const direct = (await launchPython(python, wrapper, options)).report;
  if (direct?.system !== report.system) {
    return {
      fault: `It starts ${python} in a container, on another computer or as another user. Run ` +
        `the worker there too, ${GIVE_REAL}.`,
    };
  }
  if (direct.package !== report.package) {
    return {
      fault: `Without it, ${python} does not import ${report.package}. Install that package ` +
        "with pip, or add the folder around it to PYTHONPATH in the script.",
    };
  }
  const limits = Object.keys(report.limits)
    .filter((name) => report.limits[name] !== direct.limits[name]);
  return {
    trainer: {
      path,
      python,
      wrapper,
      ...await releaseIn(direct.import_path, version),
      ...!direct.has_transformers && { lacksTransformers: true },
    },
    warnings: wrapperWarnings(path, withheld, limits),
  };
}

/** The metadata beside a script may belong to another installation, so only the import path counts. */
async function releaseIn(
  importPath: readonly string[],
  printed: string | undefined,
): Promise<Partial<InstalledProgram>> {
  for (const packageFolder of importPath) {
    const [first, ...leftovers] = await packagesIn(packageFolder, sleapNn.name);
    if (first === undefined) continue;
    const { version, isFromSource } = first;
    if (leftovers.length > 0 || (printed ?? version) !== version) break;
    return { version, packageFolder, ...isFromSource && { isFromSource } };
  }
  return printed === undefined ? {} : { version: printed, isVersionReported: true };
}

function wrapperWarnings(
  path: string,
  withheld: readonly string[],
  limits: readonly string[],
): string[] {
  const warnings: string[] = [];
  if (withheld.length > 0) {
    warnings.push(
      `Jobs do not get the secrets in ${withheld.toSorted().join(", ")} from ${path}. If they ` +
        "need one, and every member may read it, name it in the setting worker.pass_variables.",
    );
  }
  if (limits.length > 0) {
    warnings.push(
      `Jobs get the variables of ${path}, but not its ${limits.join(" or ")}. Set that for the ` +
        "worker itself, whose jobs inherit it.",
    );
  }
  return warnings;
}
