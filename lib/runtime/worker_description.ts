/** What a worker's entry says that it is: its machine, its GPU, and what it can run. */

import { runnerCalled } from "../job/runner/registry.ts";
import type { Executables } from "../job/runner/runner_command.ts";
import { SOFTWARE_VERSION } from "../protocol/name/version.ts";
import { capabilityProperties } from "../protocol/worker/capability.ts";
import { freeProperties, type ToldFreeTime } from "../protocol/worker/free_time.ts";
import { holdProperties, type WorkerHold } from "../protocol/worker/hold.ts";
import type { Metadata } from "../protocol/worker/worker.ts";
import type { BackendName } from "../rtc/link/link.ts";
import type { RoomAccess } from "./config/config.ts";
import type { GpuSlot } from "./gpu/gpu_watch.ts";
import { gpuProperties, type GpuStatus } from "./gpu/status_throttle.ts";
import type { MountTable } from "./inputs/mount_table.ts";
import type { Sandbox } from "./trainer/sandbox.ts";
import { MACHINE, machineMark } from "./network/machine_mark.ts";

/** What stays as it is for as long as a worker lives. */
export interface WorkerFacts {
  readonly room: RoomAccess;
  /** What people call it; its peer id is this and the key's digest. */
  readonly name: string;
  /** GPU memory in MB; 0 where there is no GPU. */
  readonly gpuMemoryMb: number;
  readonly gpuModel: string | undefined;
  /** The one GPU that jobs use; undefined where there is none, or none that may be asked. */
  readonly gpuSlot: GpuSlot | undefined;
  readonly tags: readonly string[];
  /** The names of the runners that it offers. */
  readonly runners: readonly string[];
  /** What this machine can run. */
  readonly executables: Omit<Executables, "self">;
  /** The folders that jobs may read from. */
  readonly mounts: MountTable;
  /** Within what jobs run; they see all that this process sees where it is undefined. */
  readonly sandbox: Sandbox | undefined;
}

/** What changes. */
export interface WorkerNews {
  readonly gpu: GpuStatus | undefined;
  /** When the running job is expected to be over. */
  readonly freeTime: ToldFreeTime;
  readonly hold?: WorkerHold | undefined;
  /** What was learnt by trying the trainer. */
  readonly trainer: Metadata["properties"];
}

/** The description, as the room reads it. */
export function describeWorker(
  facts: WorkerFacts,
  rtc: BackendName,
  { gpu: gpuStatus, freeTime: { freeAtMs }, trainer, hold }: WorkerNews,
): Metadata {
  const { name, gpuMemoryMb, gpuModel, gpuSlot, tags, runners, mounts, executables, sandbox } =
    facts;
  const isSeen = gpuSlot !== undefined && gpuStatus !== undefined;
  const commands = Object.keys(executables.commands ?? {});
  return {
    tags: [...new Set(["sleap-rtc", "training-worker", ...tags])],
    properties: {
      worker_name: name,
      hostname: Deno.hostname(),
      [MACHINE]: machineMark(facts.room.roomId),
      gpu_memory_mb: gpuMemoryMb,
      gpu_model: gpuModel ?? "none",
      ...(isSeen ? gpuProperties(gpuSlot.gpu, gpuStatus) : {}),
      ...freeProperties(freeAtMs),
      ...trainer,
      ...holdProperties(hold),
      sleap_rtc_version: SOFTWARE_VERSION,
      ...capabilityProperties(),
      supported_job_types: ["training", "inference"],
      runners: [...runners],
      ...versionsOf(runners, executables),
      ...(commands.length === 0 ? {} : { commands }),
      ...(mounts.labels.length === 0 ? {} : { mounts: mounts.labels }),
      is_sandboxed: sandbox !== undefined,
      rtc,
    },
  };
}

/** The versions of the runners' programs that can be told, such as `sleap_nn_version`. */
function versionsOf(
  runners: readonly string[],
  { programs }: Omit<Executables, "self">,
): Record<string, string> {
  return Object.fromEntries(runners.flatMap((runner) => {
    const name = runnerCalled(runner)?.program?.name;
    const version = name === undefined ? undefined : programs[name]?.version;
    return version === undefined ? [] : [[`${name?.replaceAll("-", "_")}_version`, version]];
  }));
}
