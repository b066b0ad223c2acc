/** Defines the options for submitting a job, which `train`, `track` and `run` share. */

import { message } from "@optique/core/message";
import { optional } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import { path } from "@optique/run/valueparser";
import { UsageError } from "../../base/usage_error.ts";
import { parseRunName } from "../../protocol/given_name.ts";
import { type JobDescription, parseDescription } from "../../planning/job_description.ts";
import { eventOptions } from "../option/client_option.ts";
import { failoverOptions } from "../option/failover_option.ts";
import { jobTimeOption } from "../option/lifetime_option.ts";
import { mapOption, mapsOf, sharedMountOption } from "../option/mount_option.ts";
import { nameValue } from "../option/name_value.ts";
import { gpuMemoryValue, typedValue, wordValue } from "../option/typed_value.ts";
import type { LinkFlags } from "../setup/link_setting.ts";
import { toggle } from "../terminal/toggle.ts";
import { reattachOption } from "./job_option.ts";

/** The options of every command that submits a job. */
export const submissionOptions = {
  runName: optional(option("--run-name", typedValue<string>("NAME", "", parseRunName), {
    description:
      message`Run name, which other members see (default: the name of the input file, which they do not)`,
  })),
  worker: optional(option("--worker", nameValue("WORKER"), {
    description:
      message`Worker to use, as shown by sleap-rtc discover (default: the best free worker)`,
  })),
  priority: optional(
    option("--priority", wordValue(["low", "normal", "high"], { metavar: "LEVEL" }), {
      description: message`Queue priority; high-priority hours are limited`,
    }),
  ),
  minGpuMemory: optional(option("--min-gpu-memory", gpuMemoryValue, {
    description:
      message`GPU memory that the job needs; lets it join other programs that leave this much free`,
  })),
  durationMs: jobTimeOption,
  output: optional(option("--output", path({ metavar: "FOLDER", type: "directory" }), {
    description:
      message`New folder for the results (default: models/ or predictions/ next to the project)`,
  })),
  mounts: sharedMountOption,
  maps: mapOption,
  dryRun: toggle(
    "--dry-run",
    message`Check the job and show which worker would run it, without uploading`,
  ),
  noCache: toggle("--no-cache", message`Upload all inputs, even if the worker has them cached`),
  wait: toggle("--wait", message`Wait in the queue if all suitable workers are busy (default)`),
  noWait: toggle("--no-wait", message`Exit with code 6 if no worker is free`),
  reattach: reattachOption,
  ...failoverOptions,
  ...eventOptions,
};

/** The flags of a submission, apart from the job's description. */
export interface SubmissionFlags extends LinkFlags {
  readonly mounts?: readonly string[];
  readonly dryRun: boolean;
  readonly json: boolean;
  /** Set if the user has asked for an earlier job to be repeated. */
  readonly isRerun?: boolean;
}

/**
 * Returns the job that a command line describes.
 *
 * @throws {UsageError} If it contradicts itself.
 */
export function describedJob(
  kind: JobDescription["kind"],
  flags: { readonly maps: readonly string[]; readonly wait: boolean; readonly noWait: boolean },
): JobDescription {
  requireOneWait(flags);
  return parseDescription({ ...flags, kind, maps: mapsOf(flags.maps) });
}

/** @throws {UsageError} If both `--wait` and `--no-wait` are given. */
export function requireOneWait(flags: { readonly wait: boolean; readonly noWait: boolean }): void {
  if (flags.wait && flags.noWait) {
    throw new UsageError("--wait and --no-wait cannot be used together. Remove one of them.");
  }
}
