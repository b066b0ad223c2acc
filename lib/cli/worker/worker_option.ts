/** Defines the options of a worker, for `worker`, `up` and `service`. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { multiple, optional, withDefault } from "@optique/core/modifiers";
import type { InferValue } from "@optique/core/parser";
import { option } from "@optique/core/primitives";
import { integer, string } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import { SECOND_MS } from "../../base/time.ts";
import { UsageError } from "../../base/usage_error.ts";
import type { ShutdownPolicy } from "../../worker/jobs/shutdown_policy.ts";
import { secondsValue } from "../option/duration_value.ts";
import { lifetimeOptions } from "../option/lifetime_option.ts";
import { logOptions } from "../option/log_option.ts";
import { mapOption, mountOption } from "../option/mount_option.ts";
import { keepDaysOption } from "../option/retention_option.ts";
import { type RoomFlags, roomOptions } from "../option/room_option.ts";
import { rtcOption } from "../option/rtc_option.ts";
import { runnerChoice } from "../option/runner_option.ts";
import { sandboxOption } from "../option/sandbox_option.ts";
import { installTrainerOption } from "../option/trainer_offer.ts";
import { diskSizeValue, gpuMemoryValue } from "../option/typed_value.ts";
import { toggle } from "../terminal/toggle.ts";

/** The options that `worker` and `up` share. */
const workerOptions = object("Worker", {
  name: optional(option("--name", string({ metavar: "NAME" }), {
    description: message`Worker name (default: this computer's name, plus -gpuN with --gpu N)`,
  })),
  folder: optional(option("--folder", path({ metavar: "FOLDER", type: "directory" }), {
    description:
      message`Folder for the worker's state and jobs (default: a folder in ~/.local/share/sleap-rtc/workers)`,
  })),
  gpus: multiple(option("--gpu", integer({ min: 0, max: 63, metavar: "N" }), {
    description: message`GPU to share, numbered as in nvidia-smi; may be repeated (default: all)`,
  })),
  gpuMemory: optional(option("--gpu-memory", gpuMemoryValue, {
    description: message`GPU memory to report instead of detecting it (0 for no GPU)`,
  })),
  gpuModel: optional(option("--gpu-model", string({ metavar: "MODEL" }), {
    description: message`GPU model to report (default: detected)`,
  })),
  tags: multiple(option("--tag", string({ metavar: "TAG" }), {
    description: message`A tag that people can search for; may be repeated`,
  })),
  runners: multiple(option("--runner", runnerChoice, {
    description:
      message`Runner that jobs may use; may be repeated (default: sleap-nn; use demo for testing)`,
  })),
  sleapNn: optional(option("--sleap-nn", path({ metavar: "PATH", type: "file" }), {
    description:
      message`Absolute path to sleap-nn (default: search PATH and uv, pipx and conda environments)`,
  })),
  installTrainer: installTrainerOption,
  untried: toggle("--untried", message`Skip the short training self-test at startup`),
  noStandby: toggle(
    "--no-standby",
    message`Do not keep sleap-nn loaded while idle; predictions then start slower`,
  ),
  sandbox: sandboxOption,
  mounts: mountOption,
  maps: mapOption,
  cacheMax: optional(option("--cache-max", diskSizeValue(), {
    description:
      message`Size of the cache that avoids repeated uploads (default: 20GB; 0 turns it off)`,
  })),
  keepDays: keepDaysOption,
  inputsMax: optional(option("--inputs-max", diskSizeValue({ allowsZero: false }), {
    description: message`Maximum upload size per job (default: limited by free disk space)`,
  })),
  drainTimeout: optional(
    option("--drain-timeout", secondsValue(0, 604_800), {
      description:
        message`How long to wait for running jobs after SIGTERM or Ctrl-C (default: until they finish; a second signal stops them)`,
    }),
  ),
  leaveJobs: toggle(
    "--leave-jobs",
    message`On SIGTERM or Ctrl-C, exit and leave jobs running; the worker reattaches to them when it restarts`,
  ),
  rtc: rtcOption,
  directPort: withDefault(
    option("--direct-port", integer({ min: 0, max: 65_535, metavar: "PORT" }), {
      description:
        message`TCP port for direct connections, which are the fastest (0 picks a free port)`,
    }),
    0,
  ),
  noDirect: toggle("--no-direct", message`Do not open a port for direct TCP connections`),
  json: toggle("--json", message`Print a JSON object when ready`),
});

/** The options of `worker`. */
export const workerParser = merge(workerOptions, lifetimeOptions, roomOptions, logOptions);

/** The options of `up`. */
export const upParser = merge(
  object("Server and room", {
    roomName: optional(option("--room-name", string({ metavar: "NAME" }), {
      description: message`Name for a new or restored room (default: this computer's name)`,
    })),
    inviteFile: optional(option("--invite-file", path({ metavar: "FILE", type: "file" }), {
      description:
        message`Backup of a room's owner key, to host that room in place of the computer that ran up`,
    })),
    port: optional(option("--port", integer({ min: 0, max: 65_535, metavar: "PORT" }), {
      description: message`Port to listen on, or 0 for a free one (default: as last time, or 8080)`,
    })),
    host: optional(option("--host", string({ metavar: "ADDRESS" }), {
      description:
        message`Address for the server to listen on; the worker still opens a port on all addresses unless you add --no-direct (default: as last time, or 0.0.0.0)`,
    })),
    publicUrl: optional(option("--public-url", string({ metavar: "URL" }), {
      description:
        message`Address to put in invites (default: as last time, or this computer's IP address)`,
    })),
    noInvite: toggle("--no-invite", message`Print no invite, even to a terminal or with --json`),
  }),
  workerOptions,
  logOptions,
);

/** The parsed {@linkcode workerParser}. */
export type WorkerFlags = InferValue<typeof workerParser>;
/** The flags that a worker needs once its room is chosen. */
export type ServedFlags =
  & InferValue<typeof workerOptions>
  & InferValue<typeof lifetimeOptions>
  & InferValue<typeof logOptions>
  & Partial<RoomFlags>;
/** The parsed {@linkcode upParser}. */
export type UpFlags = InferValue<typeof upParser>;

/**
 * Returns what happens to running jobs on shutdown.
 *
 * @throws {UsageError} If both `--leave-jobs` and `--drain-timeout` are given.
 */
export function shutdownPolicyOf({ leaveJobs, drainTimeout }: {
  readonly leaveJobs: boolean;
  readonly drainTimeout: number | undefined;
}): ShutdownPolicy {
  if (!leaveJobs) return { job: "ends", drainMs: (drainTimeout ?? Infinity) * SECOND_MS };
  if (drainTimeout === undefined) return { job: "stays" };
  throw new UsageError(
    "--leave-jobs and --drain-timeout cannot be used together. Remove one of them.",
  );
}
