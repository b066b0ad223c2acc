/**
 * The numbered runs of a job that can move between workers, and the mandate that authorizes them.
 */

import { createHmac } from "node:crypto";
import { z } from "zod";
import { isJobId, type JobId } from "../../base/id.ts";
import { DAY_MS } from "../../base/time.ts";
import { passSchema, publicKeySchema, signatureSchema } from "../member/pass.ts";
import { jobIdSchema, peerIdSchema } from "../name/name.ts";
import { needsSchema } from "../worker/queue_message.ts";
import { prioritySchema } from "../worker/shares.ts";
import { isNamedSchema } from "./shared_name.ts";

/**
 * Maximum runs per job. Higher: a job that crashes machines crashes more of them; lower: long jobs
 * fail under short walltimes.
 */
export const RUNS_MAX = 30;

/** A count of epochs, over all models of a job. */
export const epochCountSchema = z.int().min(0).max(10_000_000);

/** Maximum dependencies per task, and so shards per video. Higher: larger records. */
export const DEPENDENCIES_MAX = 32;

const dependencySchema = z.object({
  task: jobIdSchema,
  /** Each of its results whose path starts with `from` becomes an input that starts with `to`. */
  folders: z.array(z.object({
    from: z.string().max(512),
    to: z.string().min(1).max(256),
    /** The names to take, if they exist. The default is the files of a model, which must exist. */
    files: z.array(z.string().max(64)).max(8).exactOptional(),
  })).max(8),
});
export type Dependency = z.infer<typeof dependencySchema>;

/** The owner's permission to run exactly this job in their name. Secret: whoever has it can use it. */
export const mandateSchema = z.object({
  job_id: jobIdSchema.refine((id) => id.length <= 25, "The job ID is too long to add a run number"),
  client_id: peerIdSchema,
  public_key: publicKeySchema,
  pass: passSchema.exactOptional(),
  /** How long a worker may be unreachable before the job moves. */
  grace_ms: z.int().min(0).max(DAY_MS),
  /** Signed in place of the digests of inputs that do not exist yet. */
  after: z.array(dependencySchema).min(1).max(DEPENDENCIES_MAX).exactOptional(),
  /** Signed by the owner's machine key. */
  signature: signatureSchema,
  /** Signed by the owner's invite key. */
  member_signature: signatureSchema,
});
export type Mandate = z.infer<typeof mandateSchema>;

/** The point from which a later run resumes. */
export const resumptionSchema = z.object({
  /** Epochs in its checkpoint. */
  epochs: epochCountSchema,
  /** Epochs that finished after the last copied checkpoint, and are trained again. */
  epochs_lost: epochCountSchema,
  /** False if nobody observed the end of the previous run, so more epochs may be lost. */
  is_exact: z.boolean(),
  /** Set for a prediction, which has no epochs: whether it has checkpoints. */
  has_frames: z.boolean().exactOptional(),
});
export type Resumption = z.infer<typeof resumptionSchema>;

/** Explains why a prediction is not stopped. */
export function stopRefusal(runId: JobId, obstacle: string): string {
  return `Stopping would lose the frames so far, because ${obstacle}. ` +
    `Let it finish, or run \`sleap-rtc cancel ${jobOfRunId(runId)}\`.`;
}

const partRoleSchema = z.enum(["model", "variant", "shard", "prediction"]);
/** What a part does. A `variant` is one run of a sweep. The results of a `shard` are not downloaded. */
export type PartRole = z.infer<typeof partRoleSchema>;

/** How a task is scheduled and displayed. */
export const taskTermsSchema = z.object({
  /** Its input, as the owner named it. */
  name: z.string().max(512),
  is_named: isNamedSchema,
  /** In a recursive batch, the folder of its results within any output folder. */
  subfolder: z.string().max(512).exactOptional(),
  /** For a prediction, the name under which its owner knows the model. It is only displayed. */
  model_name: z.string().max(256).exactOptional(),
  /** How many tasks its job has. */
  count: z.int().min(1),
  submitted_at_ms: z.number().min(0).max(8e15),
  /** 1 if it must neither restart nor be copied to a second keeper. */
  runs_max: z.int().min(1).max(RUNS_MAX),
  /** `worker` applies only to the first run. */
  needs: needsSchema,
  /** Set if the inputs stay on the submitting computer, so that a keeper may evict its copy. */
  can_resend: z.literal(true).exactOptional(),
  /** Set if the job's tasks are parts of one training or prediction, and not a batch. */
  part: z.object({ role: partRoleSchema, job_name: z.string().max(64) }).exactOptional(),
});
export type TaskTerms = z.infer<typeof taskTermsSchema>;

/** A version of a trainer, such as `0.3.5`. It selects an installation, and is quoted in commands. */
export const trainerVersionSchema = z.string().regex(
  /^\d[0-9A-Za-z.+!-]{0,63}$/,
  "Must be a version, such as 0.3.5",
);

/** Maximum length of a need's reason, which must fit into a worker's refusal. */
export const NEED_REASON_MAX = 400;

/** The oldest version of the trainer that can use a job's inputs. `reason` follows "because". */
export const trainerNeedSchema = z.object({
  version: trainerVersionSchema,
  reason: z.string().max(NEED_REASON_MAX),
});
export type TrainerNeed = z.infer<typeof trainerNeedSchema>;

/** Identifies one run of a job, with everything needed to start the next. */
export const runOrderSchema = z.object({
  number: z.int().min(1).max(RUNS_MAX),
  mandate: mandateSchema,
  /** GPU memory in MB that the worker of any run must have. */
  min_gpu_memory_mb: z.int().min(0).max(2 ** 31 - 1),
  /** The queue priority of every run. Defaults to normal. */
  priority: prioritySchema.exactOptional(),
  resumed: resumptionSchema.exactOptional(),
  /** GPUs and workers suspected of making earlier runs fail. */
  suspects: needsSchema.shape.suspects.unwrap().exactOptional(),
  /** The version of the trainer that wrote the run's checkpoints, configurations or models. */
  preferred_trainer: trainerVersionSchema.exactOptional(),
  /** Set by a keeper: the need of the models that it has added, which their job's owner could not read. */
  trainer_need: trainerNeedSchema.exactOptional(),
  /** Set by the run's worker: the version that it uses. In a keeper's copy, that of the checkpoints. */
  chosen_trainer: trainerVersionSchema.exactOptional(),
  /** Absent in jobs from clients that predate tasks. */
  terms: taskTermsSchema.exactOptional(),
  /** Tells the owner's other computers how to name the results. Workers do not read it. */
  note: z.string().max(256 * 1024).exactOptional(),
  /** Set if a worker keeps the task already. Otherwise the run's own worker starts to keep it. */
  is_kept: z.literal(true).exactOptional(),
  /** Set if the job was stopped before this run. A prediction then only saves the frames so far. */
  is_stopped: z.literal(true).exactOptional(),
});
export type RunOrder = z.infer<typeof runOrderSchema>;

/**
 * Returns the ID under which a run is queued, run and stored. The first run has the job's ID. Later
 * IDs end in six letters derived from the mandate, so that no other member can predict and occupy
 * them.
 *
 * @throws {Error} If the job's ID is too long to add a run number.
 */
export function runIdOf(
  { job_id: jobId, signature }: Pick<Mandate, "job_id" | "signature">,
  number: number,
): JobId {
  if (number === 1) return jobId;
  const mac = createHmac("sha256", signature).update(`run${number}`).digest().subarray(0, 6);
  const id = `${jobId}run${number}${String.fromCharCode(...mac.map((byte) => 97 + byte % 26))}`;
  if (isJobId(id)) return id;
  throw new Error(`The job ID ${jobId} is too long to add a run number`);
}

/** The last letters of the IDs of all later runs. They let a client find runs without the mandate. */
export function runSuffixes(mandate: Pick<Mandate, "job_id" | "signature">): string {
  return Array.from({ length: RUNS_MAX - 1 }, (_, at) => runIdOf(mandate, at + 2).slice(-6)).join(
    "",
  );
}

/**
 * Returns the same as {@linkcode runIdOf}, from {@linkcode runSuffixes}.
 *
 * @throws {Error} If the ID is not valid.
 */
export function runIdFrom(jobId: JobId, suffixes: string, number: number): JobId {
  const id = number === 1
    ? jobId
    : `${jobId}run${number}${suffixes.slice(6 * (number - 2), 6 * (number - 1))}`;
  if (isJobId(id)) return id;
  throw new Error(`Run ${number} of ${jobId} has no valid ID`);
}

/** Returns the ID of the job that a run belongs to. */
export function jobOfRunId(runId: JobId): JobId {
  // The twelve random characters of an ID may end in "run2" by chance.
  const id = runId.replace(/(?<=^job-.{12,})run\d+[a-z]*$/, "");
  return isJobId(id) ? id : runId;
}

/** Extracts the run number from a run ID. */
export function runNumberOf(runId: JobId): number {
  return parseInt(runId.slice(`${jobOfRunId(runId)}run`.length) || "1");
}

/** How to end a job: `cancel` discards its results, and `stop` keeps the model so far. */
export type EndRequest = "cancel" | "stop";

/** Returns the limits in an order's terms. An order from before tasks stands for one task. */
export function orderLimits(
  { terms }: Pick<RunOrder, "terms">,
): Pick<TaskTerms, "count" | "runs_max"> {
  return terms ?? { count: 1, runs_max: RUNS_MAX };
}
