/** Checks a worker's health from its room state and its disk report. */

import { diskState } from "../base/disk_shortage.ts";
import { formatDuration } from "../base/time.ts";
import { diskAmount } from "../os/disk_space.ts";
import type { DiskReport } from "../protocol/link/disk_message.ts";
import { workerName } from "../protocol/name/peer_name.ts";
import { appleGpuModel, isLockedByOthers } from "../protocol/worker/gpu_fit.ts";
import { ONLY_OWN_JOBS, takesOnlyOwnJobs } from "../protocol/worker/own_jobs.ts";
import { propertyOf } from "../protocol/worker/property.ts";
import { gpuMemoryMb, type WorkerView } from "../protocol/worker/worker.ts";
import type { Figures, Finding } from "./finding.ts";
import { shortcutCosts } from "../sleap/runner/shortcut.ts";

/** Less free space causes a warning. Higher: false alarms on small disks. */
const FREE_BYTES_MIN = 5e9;

/** Checks the worker's liveness, GPU and trainer. */
export function healthOf(
  { peer_id, alive, status, last_heard_ms: silentMs, metadata, slots = [] }: WorkerView,
): Finding {
  const name = workerName(peer_id);
  if (!alive) {
    const since = silentMs === null ? "" : ` for ${formatDuration(silentMs)}`;
    const message = `${name} has not responded${since}`;
    const next = "check that its computer is on and online, then restart `sleap-rtc worker` there";
    return { part: "worker", result: "error", message, next, kind: "no_worker" };
  }
  for (const [part, property] of [["GPU", "gpu_fault"], ["trainer", "trainer_fault"]] as const) {
    const fault = propertyOf(metadata, property);
    if (fault === undefined) continue;
    const message = `The ${part} on ${name} is not working: ${fault}`;
    const repair = part === "GPU"
      ? ""
      : " (`sleap-rtc trainer install` there tests sleap-nn and reinstalls it if needed)";
    const next = `ask the worker's owner to fix it${repair}; other workers can still run jobs`;
    return { part: "worker", result: "error", message, next, kind: "no_worker" };
  }
  for (const slot of slots) {
    const fault = propertyOf(slot, "gpu_fault");
    if (fault === undefined) continue;
    const message = `GPU ${propertyOf(slot, "gpu_index")} on ${name} is out of service: ${fault}`;
    return { part: "worker", result: "warning", message, next: "ask the worker's owner to fix it" };
  }
  if (isLockedByOthers(metadata.properties)) {
    const message = `Another program is using the GPU on ${name} in exclusive mode`;
    return {
      part: "worker",
      result: "warning",
      message,
      next: "wait for it to end, or use another worker",
    };
  }
  if (takesOnlyOwnJobs({ metadata })) {
    const next = "ask the worker's owner, or use another worker";
    return { part: "worker", result: "warning", message: `${name} ${ONLY_OWN_JOBS}`, next };
  }
  const memory = gpuMemoryMb(metadata);
  const model = propertyOf(metadata, "gpu_model") ?? "none";
  const card = model !== "none" ? `${model}, ` : "";
  const has = memory === 0
    ? appleGpuModel(metadata.properties) ?? "no GPU"
    : `${card}${Math.floor(memory / 1_000)} GB of GPU memory`;
  const count = propertyOf(metadata, "gpu_count");
  const of = count !== undefined ? ` (the largest of ${count} GPUs)` : "";
  return { part: "worker", result: "ok", message: `${name} is ${status}: ${has}${of}` };
}

/** Reports the shortcuts that the worker's self-test has turned off, or that its trainer does not get. */
export function* shortcutsOf({ peer_id, metadata }: WorkerView): Generator<Finding> {
  const name = workerName(peer_id);
  for (const fault of propertyOf(metadata, "failed_shortcuts") ?? []) {
    yield {
      part: "worker",
      result: "warning",
      message: `${name} has turned off the shortcut ${fault}`,
      next: "jobs still run, but may need more time or memory; restart the worker to test it again",
    };
  }
  const untested = propertyOf(metadata, "untested_shortcuts");
  if (untested === undefined) return;
  yield {
    part: "worker",
    result: "warning",
    message:
      `${name} runs without the shortcuts that are untested with its sleap-nn or sleap-io: ` +
      shortcutCosts(untested),
    next:
      "the results are the same; `sleap-rtc trainer install` there installs the tested versions",
  };
}

/** Checks the worker's free space and mounts. */
export function* disksOf(name: string, report: DiskReport): Generator<Finding> {
  const { free_bytes: free, mounts } = report;
  const figures: Figures = { free_gb: Math.round(free / 1e8) / 10 };
  const amount = free < 1e9 ? diskAmount(free) : `${Math.round(free / 1e9)} GB`;
  const message = `${name} has ${amount} of free space for job files`;
  const next = "ask the worker's owner to free some disk space";
  if (free === 0) {
    yield {
      part: "disk",
      result: "error",
      message: `The disk on ${name} ${diskState(report.is_over_quota ? "quota" : "full")}`,
      next,
      kind: "no_worker",
    };
  } else if (free < FREE_BYTES_MIN) {
    yield { part: "disk", result: "warning", message, next, figures };
  } else yield { part: "disk", result: "ok", message, figures };
  for (const { label, fault } of mounts) {
    if (fault === null) continue;
    const next =
      "ask the worker's owner to check that disk; jobs cannot read its videos until it is fixed";
    yield {
      part: "mounts",
      result: "warning",
      message: `The mount \`${label}\` on ${name} ${fault}`,
      next,
    };
  }
  const read = mounts.filter(({ fault }) => fault === null).map(({ label }) => label);
  if (read.length === 0) return;
  yield { part: "mounts", result: "ok", message: `${name} can read videos in ${read.join(", ")}` };
}
