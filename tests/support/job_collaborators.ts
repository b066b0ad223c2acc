/** Provides stand-ins for the parts of a worker that a job service needs. */

import type { JobCollaborators } from "../../lib/worker/jobs/job_collaborators.ts";
import type { JobGpu } from "../../lib/worker/jobs/job_gpu.ts";

/** Meters nothing, and admits every client. */
export const NO_BOOKS: JobCollaborators["books"] = {
  refusalOf: () => undefined,
  observe: () => {},
};

/** Returns slots that only report their status. */
export function standInSlots(
  setWork: JobCollaborators["slots"]["setWork"],
  { gpus = [], cpuSlotCount = 0 }: {
    readonly gpus?: readonly JobGpu[] | undefined;
    readonly cpuSlotCount?: number;
  } = {},
): JobCollaborators["slots"] {
  return {
    gpus,
    cpuSlotCount,
    setWork,
    setCpuJobs: () => {},
    expect: () => {},
    positionsOf: () => [],
  };
}

/** Returns a trainer that changes no verdict. It has failed its self-test while there is a `fault`. */
export function standInTrainer(fault?: () => string | undefined): JobCollaborators["trainer"] {
  return {
    faultsOf: () => ({ trainerFault: fault?.() }),
    shortcutsOff: () => [],
    review: ({ verdict }) => Promise.resolve(verdict),
    diskFailed: () => {},
  };
}
