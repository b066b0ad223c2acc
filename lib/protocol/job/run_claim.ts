/**
 * Run claims: one short line per run or kept copy, which a worker publishes in a property of its
 * entry. Each line has a MAC keyed by the job's mandate, so only workers that hold the mandate can
 * make claims about the job.
 */

import { createHash, createHmac } from "node:crypto";
import { z } from "zod";
import type { JobId, PeerId } from "../../base/id.ts";
import { SLOTS_MAX } from "../../base/limits.ts";
import { jobIdSchema } from "../name/name.ts";
import { propertyOf } from "../worker/property.ts";
import type { WorkerEntry } from "../worker/worker.ts";
import { type Mandate, RUNS_MAX } from "./run.ts";

/** The state of a run on its worker. */
export const runStateSchema = z.enum([
  "running",
  /** It has results, which its owner has not fetched. */
  "done",
  /** Its worker was preempted or restarted. The job should continue. */
  "lost",
  /** It failed or was stopped. The job should not continue. */
  "ended",
  /** The owner has fetched the results or cancelled. No further run is needed. */
  "closed",
  /** A newer run has replaced it. */
  "moved",
]);
export type RunState = z.infer<typeof runStateSchema>;

/** How many of its ended runs a worker lists. Higher: longer lists of workers; lower: `follow` misses moved jobs. */
export const ENDED_CLAIMS: readonly { states: readonly RunClaim["state"][]; max: number }[] = [
  { states: ["lost"], max: SLOTS_MAX },
  { states: ["done", "ended"], max: 16 },
  { states: ["closed", "moved"], max: 6 },
];

/** A run number and its worker's tag ({@linkcode tagOf}). */
export const runRefSchema = z.object({ number: z.int().min(1).max(RUNS_MAX), tag: z.string() });
export type RunRef = z.infer<typeof runRefSchema>;

export interface RunClaim {
  readonly jobId: JobId;
  /** `kept`: the worker has a copy from which it can restart the job. */
  readonly state: RunState | "kept";
  /** The worker's own run or, for `kept` and `moved`, the newest run that it knows of. */
  readonly run: RunRef;
  /** The tag of the worker that is asked to keep a copy; empty for none. */
  readonly keeper: string;
  /**
   * The ID of a later run while it is running. A new keeper has no mandate yet to derive it from.
   */
  readonly runId?: JobId;
}

type Claimant = Pick<WorkerEntry, "peer_id" | "metadata">;
/** The part of a mandate that authenticates claims. */
export type ClaimKey = Pick<Mandate, "job_id" | "signature">;

const wordsSchema = z.tuple([
  jobIdSchema,
  runStateSchema.or(z.literal("kept")),
  z.string().transform(Number).pipe(runRefSchema.shape.number),
  z.string().length(8),
  z.string().max(8),
  z.string(),
  jobIdSchema.optional(),
]);

/** Hashes a worker's ID to eight characters, to keep worker lists short. */
export function tagOf(worker: PeerId): string {
  return createHash("sha256").update(worker).digest("base64url").slice(0, 8);
}

/** Encodes and authenticates a claim for publication by `worker`. */
export function claimLine(worker: PeerId, claim: RunClaim, { signature }: ClaimKey): string {
  const text = [claim.jobId, claim.state, claim.run.number, claim.run.tag, claim.keeper].join(" ");
  const mac = createHmac("sha256", signature).update(`${worker} ${text}`).digest("base64url");
  return [text, mac.slice(0, 12)].concat(claim.runId ?? []).join(" ");
}

/** The authentic claims of `worker` about one job. */
export function claimsAbout(key: ClaimKey, worker: Claimant): RunClaim[] {
  return linesOf(worker).filter((line) => line.startsWith(`${key.job_id} `)).flatMap((line) =>
    parse(line).filter((claim) => claimLine(worker.peer_id, claim, key) === line)
  );
}

/** Returns all claims of `worker` without verifying their MACs. */
export function uncheckedClaims(worker: Claimant): RunClaim[] {
  return linesOf(worker).flatMap(parse);
}

function linesOf({ metadata }: Claimant): readonly string[] {
  return propertyOf(metadata, "runs") ?? [];
}

function parse(line: string): RunClaim[] {
  const { data } = wordsSchema.safeParse(line.split(" "));
  if (data === undefined) return [];
  const [jobId, state, number, tag, keeper, _mac, runId] = data;
  return [{ jobId, state, run: { number, tag }, keeper, ...(runId && { runId }) }];
}
