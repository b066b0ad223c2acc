/** Defines the options of `pool`, and forwards some of them to its workers. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { multiple, optional, withDefault } from "@optique/core/modifiers";
import type { InferValue } from "@optique/core/parser";
import { argument, option } from "@optique/core/primitives";
import { integer, string } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import { WORKERS_MAX } from "../../base/limits.ts";
import { GIGABYTE } from "../../base/quantity.ts";
import { MINUTE_MS, SECOND_MS } from "../../base/time.ts";
import { clientOptions } from "../option/client_option.ts";
import { durationValue } from "../option/duration_value.ts";
import { mapOption, mountOption } from "../option/mount_option.ts";
import { rtcOption } from "../option/rtc_option.ts";
import { runnerChoice } from "../option/runner_option.ts";
import { sandboxOption } from "../option/sandbox_option.ts";
import { keepDaysOption } from "../option/retention_option.ts";
import { installTrainerOption } from "../option/trainer_offer.ts";
import { diskSizeValue, gpuMemoryValue, wordValue } from "../option/typed_value.ts";
import { toggle } from "../terminal/toggle.ts";

const poolName = string({
  metavar: "NAME",
  pattern: /^[A-Za-z0-9][\w-]{0,31}$/,
  errors: { patternMismatch: message`Use up to 32 letters, digits, - and _ for the name` },
});

/** All options of `pool`. */
export const poolOptions = merge(
  object("Pool", {
    scheduler: argument(wordValue(["slurm"], { metavar: "SCHEDULER" }), {
      description: message`Scheduler that starts the workers`,
    }),
    workersMax: option("--max", integer({ min: 1, max: WORKERS_MAX - 1, metavar: "N" }), {
      description: message`Maximum number of workers, including pending ones`,
    }),
    walltimeMs: option("--time", durationValue(MINUTE_MS), {
      description: message`Wall time of each worker, such as 8h`,
    }),
    idleMs: withDefault(
      option("--idle", durationValue(10 * SECOND_MS), {
        description: message`How long an idle worker waits before it exits`,
      }),
      5 * MINUTE_MS,
    ),
    name: withDefault(
      option("--name", poolName, {
        description: message`Pool name; its workers are named NAME-1, NAME-2 and so on`,
      }),
      "slurm",
    ),
    folder: optional(option("--folder", path({ metavar: "FOLDER", type: "directory" }), {
      description:
        message`Folder for jobs and logs, shared by all nodes (default: in your home folder)`,
    })),
    json: toggle("--json", message`Print a JSON object when ready`),
    sbatchOptions: multiple(argument(string({ metavar: "SBATCH_OPTION" }), {
      description: message`After --: options for sbatch, such as partition, account and GPUs`,
    })),
  }),
  object("Pool workers", {
    runners: multiple(option("--runner", runnerChoice, {
      description: message`Runner that jobs may use; may be repeated (default: sleap-nn)`,
    })),
    sleapNn: optional(option("--sleap-nn", path({ metavar: "PATH", type: "file" }), {
      description:
        message`Absolute path to sleap-nn on the nodes (default: the one found on this computer)`,
    })),
    installTrainer: installTrainerOption,
    gpuMemory: optional(option("--gpu-memory", gpuMemoryValue, {
      description: message`GPU memory to report instead of detecting it`,
    })),
    cacheMax: optional(option("--cache-max", diskSizeValue(), {
      description: message`Size of each worker's input cache (default: 20GB)`,
    })),
    keepDays: keepDaysOption,
    mounts: mountOption,
    maps: mapOption,
    sandbox: sandboxOption,
    rtc: rtcOption,
    noDirect: toggle("--no-direct", message`Do not open a TCP port on this computer or the nodes`),
  }),
  clientOptions,
);

/** The parsed {@linkcode poolOptions}. */
export type PoolFlags = InferValue<typeof poolOptions>;

/** Returns the arguments that are forwarded to every worker of the pool. */
export function forwardedPoolArguments(flags: PoolFlags): readonly string[] {
  const values = {
    "--runner": flags.runners,
    "--sleap-nn": flags.sleapNn,
    "--gpu-memory": flags.gpuMemory && `${flags.gpuMemory}MB`,
    "--cache-max": flags.cacheMax && flags.cacheMax / GIGABYTE,
    "--keep-results-days": flags.keepDays,
    "--mount": flags.mounts,
    "--map": flags.maps,
    "--sandbox": flags.sandbox,
    "--rtc": flags.rtc,
    "--ca": flags.ca,
    "--log-level": flags.verbose ? "debug" : flags.logLevel,
  };
  const options = Object.entries(values)
    .flatMap(([name, value]) => [value ?? []].flat().map((one) => `${name}=${one}`));
  return flags.noDirect ? [...options, "--no-direct"] : options;
}
