/** Describes a sleap-nn command line as a job, and where its caller expects the results. */

import type { UsualNames } from "../client/local/usual_names.ts";
import type { PathMap } from "../protocol/job/mount.ts";
import type { EndRequest } from "../protocol/job/run.ts";
import type { PreparedJob } from "../planning/input_option.ts";
import type { ResultPlace } from "../planning/result_place.ts";
import type { ViewerPorts } from "./loss_viewer.ts";

/** One invocation of sleap-nn. */
export interface TrainerCall extends UsualNames {
  /**
   * Inspects the inputs.
   *
   * @param maps The user's replacements for the paths of videos, here or on workers.
   * @param settings Path maps from the settings, which only workers apply.
   */
  prepare(maps: readonly PathMap[], settings?: readonly PathMap[]): Promise<PreparedJob>;
  /** @throws {UsageError} If a result would replace an input. */
  place(job: PreparedJob): ResultPlace;
  /** What Ctrl-C does to the job. */
  readonly ending: EndRequest;
  readonly viewer: ViewerPorts;
  /** Whether the caller looks for preview images in the run folder. */
  readonly hasPreviews?: boolean;
  /** Warnings about the command line. */
  readonly warnings?: readonly string[];
}
