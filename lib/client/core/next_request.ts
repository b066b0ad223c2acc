/** Chooses the first request to send on a new link. */

import type { JobStage } from "./client_state.ts";
import type { JobOperation } from "./job_operation.ts";
import type { Question, WithoutIds } from "./job_question.ts";

/**
 * Returns the first request for a job at `stage`, or `undefined` if the next step is to fetch the
 * results.
 *
 * @param sequence The sequence number of the last event received.
 */
export function nextRequest(
  stage: JobStage,
  aim: JobOperation,
  sequence: number,
): WithoutIds<Question> | undefined {
  switch (stage) {
    case "new":
    case "reserved":
      return firstRequest(aim, sequence);
    case "starting":
    case "running":
      return { type: "job_follow", after_sequence: sequence };
    case "done":
      return undefined;
    default:
      return stage satisfies never;
  }
}

function firstRequest(
  aim: JobOperation,
  after_sequence: number,
): WithoutIds<Question> | undefined {
  switch (aim.type) {
    case "run":
      return {
        type: "job_reserve",
        spec: aim.spec,
        inputs: aim.inputs,
        ...(aim.minGpuMemoryMb !== undefined && { min_gpu_memory_mb: aim.minGpuMemoryMb }),
      };
    case "inquire":
      return { type: "job_inquire", spec: aim.spec, inputs: aim.inputs };
    case "follow":
      return { type: "job_follow", after_sequence };
    case "end":
      return { type: aim.how === "cancel" ? "job_cancel" : "job_stop" };
    case "fetch":
      return undefined;
    default:
      return aim satisfies never;
  }
}
