/** Keeps the checkpoints in a job's copy up to date with its run. */

import { isWorkerLoss } from "../base/failure.ts";
import { addMs, FAR_PAST, msBetween } from "../base/time.ts";
import { removeOtherParts, setAside } from "../files/transfer/file_destination.ts";
import type { ProvenJob, RunProgress, WorkerClient } from "../remote/room/worker_client.ts";
import { systemClock } from "../os/clock.ts";
import { withinOr } from "../os/deadline.ts";
import { removeTree } from "../os/folder_content.ts";
import { CHECKPOINT_BYTES_MAX, newestCheckpoints, workSaved } from "../protocol/job/checkpoint.ts";
import type { Manifest } from "../protocol/job/manifest.ts";
import type { JobCopy } from "./job_copy.ts";

/**
 * The pause after a transfer, as a multiple of its duration. Higher: a failover loses more epochs.
 * Lower: a slow network is never free.
 */
const REST_FACTOR = 4;

/** The run to mirror, and how. */
export interface MirrorOptions {
  readonly job: ProvenJob;
  /** Set to copy only if no worker does, because a laptop may be on a metered network. */
  readonly isLastResort?: boolean;
}

/**
 * Copies each new checkpoint until the run has ended and its last checkpoints are stored.
 *
 * @throws {Error} If the worker refuses or is lost, or the disk fails.
 */
export async function mirrorCheckpoints(
  link: WorkerClient,
  copy: JobCopy,
  { job, isLastResort = false }: MirrorOptions,
): Promise<void> {
  const { spec } = await link.watch(job);
  let restUntil = FAR_PAST;
  try {
    for (let progress = link.progress; progress !== undefined; progress = link.progress) {
      await copy.saveProgress(progress.epochs);
      const startedAt = systemClock.now();
      const isResting = !progress.is_over && startedAt < restUntil;
      const isOurs = !isLastResort || !(progress.is_kept || progress.is_over);
      if (isOurs && !isResting && isAhead(progress, copy)) {
        await fetchCheckpoints(link, copy, job, spec.run?.chosen_trainer);
        restUntil = addMs(systemClock.now(), REST_FACTOR * msBetween(startedAt, systemClock.now()));
      }
      if (progress.is_over) return;
      if (progress !== link.progress) continue;
      const next = link.next("copy_progress");
      // A checkpoint that was written during the pause must not wait for the next epoch.
      await (isResting
        ? withinOr<unknown>(next, msBetween(startedAt, restUntil), undefined)
        : next);
    }
  } finally {
    if (link.progress !== undefined) copy.saw(link.progress.epochs);
  }
}

/**
 * Copies the run's current checkpoints. If its worker is lost, their parts stay for the next call.
 *
 * @param trainer The version of the run's trainer, if known.
 * @throws {Error} If the worker refuses or is lost, they exceed the quota, or the disk fails.
 */
export async function fetchCheckpoints(
  link: Pick<WorkerClient, "fetch">,
  copy: JobCopy,
  job: ProvenJob,
  trainer?: string,
): Promise<void> {
  const place = copy.placeOf("checkpoints");
  const request = { type: "copy_fetch", ...job, files: "checkpoints" } as const;
  using space = copy.quota.reserve("checkpoints");
  let offered: Manifest = { files: [] };
  let mayResume = false;
  try {
    const { files } = await link.fetch(request, {
      ...place,
      // The checkpoints of finished models do not change.
      locate: ({ sha256 }) => copy.heldPath(sha256),
      accepts: (manifest) => {
        offered = manifest;
        return areCheckpoints(manifest);
      },
      admit: async (bytes) => {
        await removeOtherParts(offered, place.partsFolder);
        await space.admit(bytes);
      },
    });
    const workIn = (entries: Manifest["files"]) => workSaved(entries.map(({ path }) => path));
    if (workIn(files) >= workIn(copy.info.checkpoints)) await copy.hold(files, trainer);
  } catch (error) {
    mayResume = isWorkerLoss(error);
    if (mayResume) await setAside(offered, place.folder, place.partsFolder);
    throw error;
  } finally {
    // Partial and outdated files would use up the quota.
    await removeTree(place.folder);
    if (!mayResume) await removeTree(place.partsFolder);
  }
}

/** A run that had to start from an older copy has nothing better to offer until it has caught up. */
function isAhead({ checkpoints }: RunProgress, copy: JobCopy): boolean {
  const held = copy.info.checkpoints.map(({ path }) => path);
  return checkpoints.join() !== held.join() && workSaved(checkpoints) >= workSaved(held);
}

function areCheckpoints({ files }: Manifest): boolean {
  return newestCheckpoints(files.map(({ path }) => path)).length === files.length &&
    files.every(({ bytes }) => bytes <= CHECKPOINT_BYTES_MAX);
}
