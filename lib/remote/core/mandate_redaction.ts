/** Removes the parts of a job's mandate that a worker must not see. */

import type { JobFromClient } from "../../protocol/link/job_message.ts";
import { isCapable } from "../../protocol/worker/capability.ts";
import type { Metadata } from "../../protocol/worker/worker.ts";

const UNSIGNED = { signature: "A".repeat(86), member_signature: "A".repeat(86) };

/**
 * Returns `message` as it may be sent to `worker`. A first run goes to an older worker without its
 * `run` field, which that worker would reject. An inquiry loses the mandate's signatures, so that
 * it gives the worker no authority over the job.
 */
export function redactMandate(worker: Metadata, message: JobFromClient): JobFromClient {
  if (!("spec" in message)) return message;
  const { run, ...spec } = message.spec;
  if (run === undefined) return message;
  // Given a mandate, a worker that predates tasks would back up and restart any job.
  const needed = run.terms?.runs_max === 1 ? "tasks" : "copies";
  if (run.number === 1 && !isCapable(worker, needed)) return { ...message, spec };
  if (message.type === "job_reserve") return message;
  const { note: _note, ...shown } = run;
  const mandate = { ...run.mandate, ...UNSIGNED };
  return { ...message, spec: { ...spec, run: { ...shown, mandate } } };
}
