/** Has a worker export the files that a study has no current tables of. */

import { Failure } from "../../base/failure.ts";
import { parseDescription } from "../../planning/job_description.ts";
import {
  type BatchPlan,
  type PlanContext,
  planFileExport,
  prepareInput,
} from "../../planning/job_plan.ts";
import { UsageError } from "../../base/usage_error.ts";
import type { Observer } from "../connection/job_context.ts";
import type { PreparedPlan } from "../submit/prepared_plan.ts";
import type { FollowResult } from "../view/follow_result.ts";
import { FATAL_FOR_BATCH } from "../submit/submitter.ts";
import type { TableJob, TableOutcome } from "./export_contract.ts";

const RUN_NAME = "tables";

/** The part of a room that runs a job. */
interface JobRunner {
  prepare(plan: BatchPlan): Promise<PreparedPlan>;
  newJob(plan: PreparedPlan): { follow(observer: Observer): Promise<FollowResult> };
}

/** @throws {Failure} If the room is unreachable, or no worker would run the job. */
export async function runTableJob(
  { files, subfolders, output, formats, animals, maps }: TableJob,
  room: JobRunner,
  { context, ...observer }: Observer & { readonly context: PlanContext },
): Promise<readonly TableOutcome[]> {
  const description = parseDescription({
    kind: "track",
    runName: RUN_NAME,
    files,
    output,
    exports: formats,
    maps,
    options: { max_tracks: animals },
  });
  if (description.kind !== "track") throw new Error("An export must be a prediction job");
  const plan = planFileExport(description, { files, subfolders }, context);
  await using prepared = await room.prepare(plan).catch((error: unknown) => {
    if (error instanceof UsageError && error.kind === "bad_input") return undefined;
    throw error;
  });
  // No file can be used, and each has its own reason.
  if (prepared === undefined) {
    const outcomes: TableOutcome[] = [];
    for (const file of files) {
      const error = await prepareInput(plan, file).then(
        (job) => job[Symbol.asyncDispose](),
        (error: unknown) => error,
      );
      outcomes.push({ predictions: file, error });
    }
    return outcomes;
  }
  const end = await room.newJob(prepared).follow(observer);
  const videos = end.type === "videos" ? end.videos : [];
  const fatal = videos.map(({ error }) => error).find((error) =>
    error instanceof Failure && FATAL_FOR_BATCH.includes(error.kind)
  );
  if (fatal !== undefined) throw fatal;
  return videos;
}
