/** Resolves an ID prefix or a run name to a job. */

import { Failure } from "../../base/failure.ts";
import { isJobId, type JobId } from "../../base/id.ts";
import { UsageError } from "../../base/usage_error.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import type { SubmissionSummary } from "../../results/record_summary.ts";
import { decodeNames } from "../../text/name_encoding.ts";
import { cleanText } from "../../text/terminal_text.ts";
import { recordedStatus } from "../local/core/local_state.ts";
import { type LocalStore, relocatedSummary } from "../local/local_store.ts";
import { type StateLabel, stateLabel } from "../view/state_label.ts";
import type { JobView, TaskView } from "../view/task_view.ts";

/** Candidates that an error lists. */
const LISTED_MAX = 5;
/** Minimum length of a prefix without `job-`. Lower: a mistyped run name may match a job. */
const BARE_PREFIX_MIN = 3;
/** The length of a generated job ID. Task and run IDs are longer. */
const ID_LENGTH = "job-".length + 12;

const ACTIVE: readonly NamedJob["standing"][] = ["running", "reserved", "queued", "away"];

/** A candidate for a lookup. */
export interface NamedJob
  extends
    Pick<JobView, "title" | "jobId" | "runName" | "isOurs" | "isSupervised" | "submittedAtMs"> {
  /** `submitted`: its state is not known locally. */
  readonly standing: StateLabel | "submitted";
}

/** A job that this computer has submitted or followed. */
export interface OwnJob extends NamedJob {
  readonly atMs: number;
  /** Null if it was only followed. */
  readonly submission: SubmissionSummary | null;
}

/** Returns this computer's jobs, newest first. */
export async function localJobs(
  store: LocalStore,
  unread: (reason: string) => void,
): Promise<OwnJob[]> {
  const jobs: OwnJob[] = [];
  for (const [id, summary] of await store.records.summaries(unread)) {
    const submission = summary.submission && relocatedSummary(summary.submission);
    const run = summary.runs.find(({ job_id }) => jobOfRunId(job_id) === id);
    if (run !== undefined) {
      const { job_id: jobId, run_name: runName } = run;
      // A downloaded success is final, which spares the journals of a long history.
      const isFinal = run.isDownloaded && run.standing === "done";
      const standing = isFinal ? run.standing : recordedStatus(await store.tasks.read(id));
      const atMs = submission?.submittedAtMs ?? run.started_at_ms;
      jobs.push({ jobId, runName, isOurs: true, standing, atMs, submission });
    } else if (submission !== null) {
      const { runName, submittedAtMs: atMs } = submission;
      jobs.push({ jobId: id, runName, isOurs: true, standing: "submitted", atMs, submission });
    }
  }
  return jobs.sort((one, other) => other.atMs - one.atMs);
}

/** Converts a listed job to a candidate. */
export function namedJob(view: TaskView): NamedJob {
  return { ...view, standing: stateLabel(view) };
}

/**
 * Resolves `text` to a job. Without a text, returns the last job from this computer, or else the
 * last one from the person's other computers.
 *
 * @param roomJobs Called only if `local` is inconclusive. Returns `undefined` if there is no room.
 * @throws {UsageError} If no job matches, or several do.
 * @throws {Failure} If `text` looks like an ID and the room is unreachable.
 */
export async function findJob(
  text: string | undefined,
  local: () => Promise<readonly NamedJob[]>,
  roomJobs: () => Promise<readonly NamedJob[] | undefined>,
): Promise<JobId> {
  if (text === undefined) {
    const last = (await local())[0] ?? newestOwnJob(await roomJobs().catch(noLastJob) ?? []);
    if (last !== undefined) return last.jobId;
    throw new UsageError(
      "No job was given, and you have none on this computer or in the room. " +
        "Run `sleap-rtc jobs` to list the room's jobs.",
    );
  }
  if (isJobId(text) && text.length >= ID_LENGTH) return text;
  let found = matchJobs(text, await local());
  const isOpen = found.length > 1 &&
    found.some((job) => job.standing === "submitted" && hasName(job, text));
  if (found.length === 0 || isOpen) {
    const listed = await roomJobs().catch((cause: unknown) => {
      if (!(cause instanceof Failure) || isJobId(text)) throw cause;
      throw found.length > 0 ? ambiguity(text, found) : new UsageError(
        `Job \`${cleanText(text)}\` was not submitted from this computer, and the room's jobs ` +
          `cannot be listed: ${cause.message}`,
        { cause },
      );
    });
    const inRoom = matchJobs(text, listed ?? []);
    if (inRoom.length > 0) found = inRoom;
  }
  const [only, ...others] = found;
  if (only !== undefined && others.length === 0) return only.jobId;
  if (only !== undefined) throw ambiguity(text, found);
  // Only its worker knows a finished job of an earlier release.
  if (isJobId(text)) return text;
  throw new UsageError(
    `Job \`${cleanText(text)}\` not found. Use a job ID such as job-abcdefghijkl, its first ` +
      "characters, or the name of one of your runs. Run `sleap-rtc jobs` to list them.",
  );
}

/** A missing argument is a usage error, whether or not the room can be asked. */
function noLastJob(cause: unknown): never {
  if (!(cause instanceof Failure)) throw cause;
  throw new UsageError(
    "No job was given, none was submitted from this computer, and the room's jobs cannot be " +
      `listed: ${cause.message}`,
    { cause },
  );
}

function newestOwnJob(jobs: readonly NamedJob[]): NamedJob | undefined {
  return jobs.filter(({ isOurs }) => isOurs)
    .toSorted((one, other) => (other.submittedAtMs ?? 0) - (one.submittedAtMs ?? 0))[0];
}

/**
 * A whole ID beats the name of an own job, which beats a prefix, and then the name of a job that this
 * computer supervises. Among jobs of one name, a single active one wins.
 */
export function matchJobs(text: string, jobs: readonly NamedJob[]): readonly NamedJob[] {
  const named = jobs.filter((job) => hasName(job, text));
  return [
    jobs.filter(({ jobId }) => jobOfRunId(jobId) === text),
    preferActive(named.filter(({ isOurs }) => isOurs)),
    matchPrefix(text, jobs),
    preferActive(named),
  ].find(({ length }) => length > 0) ?? [];
}

function preferActive(named: readonly NamedJob[]): readonly NamedJob[] {
  const active = named.filter(({ standing }) => ACTIVE.includes(standing));
  const isSure = active.length === 1 && named.every(({ standing }) => standing !== "submitted");
  return isSure ? active : named;
}

function matchPrefix(text: string, jobs: readonly NamedJob[]): readonly NamedJob[] {
  const isBare = !text.startsWith("job-");
  if (isBare ? text.length < BARE_PREFIX_MIN : text === "job-") return [];
  const prefix = isBare ? `job-${text}` : text;
  return jobs.flatMap((job) => {
    if (job.jobId.startsWith(prefix)) return job;
    const isTask = isJobId(prefix) && parentJobId(prefix) === parentJobId(job.jobId);
    return isTask ? { ...job, jobId: prefix } : [];
  });
}

function hasName({ isOurs, isSupervised, runName, title }: NamedJob, name: string): boolean {
  const wanted = decodeNames(name).normalize();
  return (isOurs || isSupervised === true) &&
    [runName, title].some((one) => one && decodeNames(one) === wanted);
}

function ambiguity(text: string, jobs: readonly NamedJob[]): UsageError {
  const listed = jobs.slice(0, LISTED_MAX).map(({ jobId, standing }) => `${jobId} (${standing})`);
  const what = jobs.some((job) => hasName(job, text)) ? "jobs are named" : "job IDs start with";
  return new UsageError(
    `${jobs.length} ${what} \`${cleanText(text)}\`. ` +
      `Use one of these job IDs: ${listed.join(", ")}`,
  );
}
