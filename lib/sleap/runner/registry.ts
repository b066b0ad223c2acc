/** The list of runners. To add one, create a file in this folder and list it here. */

import type { JobSpec } from "../../protocol/job/job_spec.ts";
import { command } from "./command.ts";
import { demo } from "./demo.ts";
import type { Runner, RunnerJob } from "./runner.ts";
import { sleapNn } from "./sleap_nn.ts";

/** All runners. The first that supports a kind of job is its default. */
export const RUNNERS: readonly Runner[] = [sleapNn, demo, command];

/** A worker consults a running job's specification at every event, and validating it is slow. */
const interpreted = new WeakMap<JobSpec, RunnerJob>();

/** Returns the runner with that name, if this version has one. */
export function runnerCalled(name: string): Runner | undefined {
  return RUNNERS.find((runner) => runner.name === name);
}

/**
 * Interprets `spec` with its runner.
 *
 * @throws {Error} If the runner is unknown or rejects the specification.
 */
export function runnerJobOf(spec: JobSpec): RunnerJob {
  const runner = runnerCalled(spec.runner);
  if (runner === undefined) {
    const known = RUNNERS.map(({ name }) => name).join(", ");
    throw new Error(`Unknown runner ${spec.runner} (available: ${known})`);
  }
  return interpreted.getOrInsertComputed(spec, () => runner.jobOf(spec));
}

/** Returns whether the paths of a job's results include a model of any runner. */
export function includesModel(paths: readonly string[]): boolean {
  const names = paths.map((path) => path.slice(path.lastIndexOf("/") + 1));
  return RUNNERS.some(({ modelFiles }) => modelFiles?.isModel(names.filter(modelFiles.isNeeded)));
}
