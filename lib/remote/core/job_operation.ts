/** Defines the operations that a client can perform on a job. */

import type { JobSpec } from "../../protocol/job/job_spec.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import type { EndRequest } from "../../protocol/job/run.ts";

/** The operation to perform on one worker. */
export type JobOperation =
  /** Run the job and download its results. */
  | {
    readonly type: "run";
    readonly spec: JobSpec;
    readonly inputs: Manifest;
    /** Memory in MB that each of its GPUs must have. */
    readonly minGpuMemoryMb?: number | undefined;
  }
  /** Follow an existing job and download its results. */
  | { readonly type: "follow" }
  /** Cancel or stop the job, and wait for its final event. */
  | { readonly type: "end"; readonly how: EndRequest }
  /** Download the results. */
  | { readonly type: "fetch" };
