/** Defines the parts into which a training or prediction is split to use several GPUs. */

import type { JobSpec } from "../protocol/job/job_spec.ts";
import type { Dependency, PartRole } from "../protocol/job/run.ts";

/** One task of a split job. It gets all of the job's inputs. */
export interface JobPart {
  readonly role: PartRole;
  /** Its display name. */
  readonly name: string;
  readonly spec: JobSpec;
  /** The results that it needs, each of an earlier part by its index. */
  readonly after?: readonly (Pick<Dependency, "folders"> & { readonly part: number })[];
}
