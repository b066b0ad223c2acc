/**
 * Chooses among a worker's installations of sleap-nn. The worker binds each job to one version when
 * it is asked, and writes that into the specification, so that every later step uses the same one.
 */

import type { JobSpec } from "../../protocol/job/job_spec.ts";
import type { RunnerJob } from "./runner.ts";
import type { Executables, InstalledProgram } from "./runner_command.ts";
import { sleapNn } from "./sleap_nn.ts";
import { compareVersions, isSupported } from "./sleap_nn_version.ts";

type Installations = Pick<Executables, "programs" | "otherTrainers">;

/** Returns the usable installations, the default first. Only the default may lack a version. */
export function trainersOf({ programs, otherTrainers = [] }: Installations): InstalledProgram[] {
  const first = programs[sleapNn.name];
  return first ? [first, ...otherTrainers.filter(({ version }) => version !== undefined)] : [];
}

/** Returns the first installation of each version, with the newest as the default. */
export function rankInstallations(installed: readonly InstalledProgram[]): Installations {
  return inOrder(
    installed
      .filter(({ version }, at) => installed.findIndex((one) => one.version === version) === at)
      .toSorted((one, other) => compareVersions(other.version ?? "", one.version ?? "")),
  );
}

/** Makes `version` the default, if it is installed. */
export function withTrainer<Given extends Installations>(
  executables: Given,
  version: string | undefined,
): Given {
  const trainers = trainersOf(executables);
  const chosen = trainers.find((trainer) => trainer.version === version);
  if (chosen === undefined || chosen === trainers[0]) return executables;
  return { ...executables, ...inOrder([chosen, ...trainers.filter((one) => one !== chosen)]) };
}

/** Returns the only version that may run a job, if it has one. */
export function pinnedVersion(spec: JobSpec): string | undefined {
  const version = spec["trainer_version"];
  return typeof version === "string" ? version : undefined;
}

/** Returns the version of a job that {@linkcode bindTrainer} has seen. */
export function boundVersion(spec: JobSpec): string | undefined {
  return spec.run?.chosen_trainer ?? pinnedVersion(spec);
}

/** Returns whether a run continues from a checkpoint: its owner's, or that of an earlier run. */
export function isResuming(spec: JobSpec): boolean {
  const { epochs = 0, has_frames = false } = spec.run?.resumed ?? {};
  return epochs > 0 || has_frames ||
    (spec["resume_ckpt"] ?? spec["next_resume_ckpts"]) !== undefined;
}

/**
 * Binds a job to the version that it prefers, or else to the newest that accepts it. A version that
 * has failed its self-test comes last, and only explains the refusal. The job stays unbound if no
 * version accepts it. The signed part of a specification is never changed.
 */
export function bindTrainer(
  spec: JobSpec,
  executables: Installations,
  isBroken: (version: string) => boolean,
): JobSpec {
  if (spec.runner !== sleapNn.name || sleapNn.faultOf(spec) !== undefined) return spec;
  const versions = trainersOf(executables).flatMap(({ version }) => version ?? []);
  const rank = (version: string) =>
    2 * Number(isBroken(version)) + Number(version !== spec.run?.preferred_trainer);
  const accepts = (version: string) =>
    sleapNn.jobOf(spec).refusal(withTrainer(executables, version)) === undefined;
  const hasChoice = versions.length > 1;
  const chosen = hasChoice
    ? versions.toSorted((one, other) => rank(one) - rank(other)).find(accepts)
    : versions[0];
  if (spec.run === undefined) {
    return hasChoice && chosen !== undefined ? { ...spec, trainer_version: chosen } : spec;
  }
  const { chosen_trainer: _earlier, ...run } = spec.run;
  return { ...spec, run: { ...run, ...(chosen !== undefined && { chosen_trainer: chosen }) } };
}

/** Returns why the version that a job is bound to, or else the default, cannot run it. */
export function trainerRefusal(
  job: RunnerJob,
  spec: JobSpec,
  executables: Installations,
): string | undefined {
  const refusal = job.refusal(withTrainer(executables, boundVersion(spec)));
  const pinned = pinnedVersion(spec);
  const hasPinned = trainersOf(executables).some(({ version }) => version === pinned);
  if (refusal === undefined || pinned === undefined || !hasPinned) return refusal;
  return `With --trainer-version ${pinned}: ${refusal}`;
}

/** Returns what a job's log says about its version; `undefined` if there is nothing to explain. */
export function trainerRemark(spec: JobSpec, executables: Installations): string | undefined {
  const version = boundVersion(spec);
  const preferred = spec.run?.preferred_trainer;
  if (spec.runner !== sleapNn.name || version === undefined) return undefined;
  if (isResuming(spec) && preferred !== undefined && preferred !== version) {
    const work = spec.run?.resumed?.has_frames ? "prediction starts over" : "training continues";
    const change = `The checkpoint is from sleap-nn ${preferred}, but the ${work} with ${version}.`;
    if (!isSupported(preferred)) return change;
    return `${change} To keep the version next time, run \`sleap-rtc trainer install ${preferred}\` ` +
      "on a worker and restart it.";
  }
  return trainersOf(executables).length > 1 ? `Using sleap-nn ${version}` : undefined;
}

function inOrder([first, ...others]: readonly InstalledProgram[]): Installations {
  return {
    programs: first === undefined ? {} : { [sleapNn.name]: first },
    ...(others.length > 0 && { otherTrainers: others }),
  };
}
