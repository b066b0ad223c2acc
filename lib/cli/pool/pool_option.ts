/** The options of `pool`, and those of them that it hands on to its workers. */

import { resolve } from "node:path";
import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { multiple, optional, withDefault } from "@optique/core/modifiers";
import type { InferValue } from "@optique/core/parser";
import { argument, flag, option } from "@optique/core/primitives";
import { choice, integer, string } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import { WORKERS_MAX } from "../../base/limits.ts";
import { MINUTE_MS, SECOND_MS } from "../../base/time.ts";
import { durationValue } from "../option/duration_value.ts";
import { logOptions } from "../option/log_option.ts";
import { mapOption, mountOption } from "../option/mount_option.ts";
import { roomOptions } from "../option/room_option.ts";
import { rtcOption } from "../option/rtc_option.ts";
import { runnerChoice } from "../option/runner_option.ts";
import { sandboxOption } from "../option/sandbox_option.ts";

const poolName = string({
  metavar: "NAME",
  pattern: /^[A-Za-z0-9][\w-]{0,31}$/,
  errors: { patternMismatch: message`Expected a name of up to 32 letters, digits, - and _` },
});

/** Everything that `pool` takes. */
export const poolOptions = merge(
  object("Pool", {
    scheduler: argument(choice(["slurm"], { metavar: "SCHEDULER" }), {
      description: message`What starts the workers`,
    }),
    workersMax: option("--max", integer({ min: 1, max: WORKERS_MAX - 1, metavar: "N" }), {
      description: message`The most workers to have at once, pending ones included`,
    }),
    walltimeMs: option("--time", durationValue(MINUTE_MS), {
      description: message`The walltime of each worker, such as 8h`,
    }),
    idleMs: withDefault(
      option("--idle", durationValue(10 * SECOND_MS), {
        description: message`How long a worker stays without a job`,
      }),
      5 * MINUTE_MS,
    ),
    name: withDefault(
      option("--name", poolName, {
        description: message`What the pool is called; its workers are NAME-1, NAME-2 and so on`,
      }),
      "slurm",
    ),
    folder: optional(option("--folder", path({ metavar: "FOLDER", type: "directory" }), {
      description:
        message`Where jobs and logs are kept; all nodes must see it (by default in your home)`,
    })),
    json: withDefault(
      flag("--json", { description: message`Print the ready line as a JSON object` }),
      false,
    ),
    sbatchOptions: multiple(argument(string({ metavar: "SBATCH_OPTION" }), {
      description: message`After --: options for sbatch, such as partition, account and GPUs`,
    })),
  }),
  object("Its workers", {
    runners: multiple(option("--runner", runnerChoice, {
      description: message`What they may run; may be repeated (by default sleap-nn)`,
    })),
    sleapNn: optional(option("--sleap-nn", path({ metavar: "PATH", type: "file" }), {
      description: message`Their sleap-nn by absolute path (by default the one found here)`,
    })),
    gpuMemory: optional(option("--gpu-memory", integer({ min: 0, metavar: "MB" }), {
      description: message`GPU memory that they state, without asking the driver`,
    })),
    cacheMax: optional(option("--cache-max", integer({ min: 0, max: 100_000, metavar: "GB" }), {
      description: message`Inputs that each keeps for later jobs (20 if left out)`,
    })),
    mounts: mountOption,
    maps: mapOption,
    sandbox: sandboxOption,
    rtc: rtcOption,
    noDirect: withDefault(
      flag("--no-direct", { description: message`Open no TCP port, here or on the nodes` }),
      false,
    ),
  }),
  roomOptions,
  logOptions,
);

/** What {@linkcode poolOptions} gives. */
export type PoolFlags = InferValue<typeof poolOptions>;

/** The arguments that every worker of the pool gets as they were given. */
export function handedOn(given: PoolFlags): readonly string[] {
  const values = {
    "--runner": given.runners,
    "--sleap-nn": given.sleapNn,
    "--gpu-memory": given.gpuMemory,
    "--cache-max": given.cacheMax,
    "--mount": given.mounts,
    "--map": given.maps,
    "--sandbox": given.sandbox,
    "--rtc": given.rtc,
    "--ca": given.ca && resolve(given.ca),
    "--log-level": given.verbose ? "debug" : given.logLevel,
  };
  const options = Object.entries(values)
    .flatMap(([name, value]) => [value ?? []].flat().map((one) => `${name}=${one}`));
  return given.noDirect ? [...options, "--no-direct"] : options;
}
