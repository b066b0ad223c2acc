/**
 * Turns each input of a plan into signed tasks, and submits them. A batch has a task for each
 * video, and hashes the next while one is uploaded. Any other job has one input, which may be
 * split.
 */

import { dirname, resolve } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import { Failure, type FailureKind } from "../../base/failure.ts";
import type { JobId, PeerId } from "../../base/id.ts";
import type { NoteListener } from "../../base/note.ts";
import type { ProgressWatcher, SubmissionEvent } from "../../remote/run/event.ts";
import { InputReading } from "../../remote/run/input_reading.ts";
import {
  type AddressedRequest,
  type JobRequest,
  packagePlace,
  requestDigest,
} from "../../remote/run/job_request.ts";
import { ResultFolder } from "../../results/result_folder.ts";
import {
  preferredFirst,
  preferredTrainerOf,
  withKeptTrainer,
} from "../../remote/run/trainer_preference.ts";
import { findNamedWorker } from "../../remote/room/named_worker.ts";
import { keepersOf } from "../../keeper/core/task_record.ts";
import { systemClock } from "../../os/clock.ts";
import { newJobId } from "../../os/random_ids.ts";
import { isPublicationId } from "../../protocol/job/publication.ts";
import { parentJobId, taskIdIn } from "../../protocol/job/task.ts";
import type { WorkerView } from "../../protocol/worker/worker.ts";
import { withAbsolutePaths } from "../../planning/job_description.ts";
import { kindTraits } from "../../protocol/job/job_kind.ts";
import type { JobContext } from "../connection/job_context.ts";
import type { BatchVideo } from "../follow/batch_delivery.ts";
import type { Delivery } from "../follow/delivery.ts";
import { type FolderMark, markFolder, requireMounted } from "../../os/mount_point.ts";
import { placeFields } from "../local/export_place.ts";
import type { LocalStore } from "../local/local_store.ts";
import { awaitHandOver, awaitKeeper } from "../tasks/hand_over.ts";
import { reportWithdrawals } from "../tasks/task_reports.ts";
import { batchRole, saveStudy } from "../study/study_videos.ts";
import type { SubmissionHeader, SubmittedTask } from "../../results/submission_record.ts";
import { signParts, splitJob } from "./job_splitting.ts";
import { type PreparedPlan, requestOfInput } from "./prepared_plan.ts";
import { replacementFields } from "../study/tracking/replacement_plan.ts";
import {
  findWorkers,
  requireEligible,
  startOrQueue,
  workersWithFitTrainer,
} from "./task_placement.ts";
import { keepTemporaryInputs, type SignedTask, signTask } from "./task_signing.ts";

/** Failures that would recur for every further input. */
export const FATAL_FOR_BATCH: readonly FailureKind[] = [
  "no_worker",
  "no_place",
  "room_full",
  "room_refused",
  "server_unreachable",
];

/** The workers that a job may use, and those of them that are free. */
interface ChosenWorkers {
  readonly named: Pick<AddressedRequest, "submitter" | "worker" | "workers" | "preferredTrainer">;
  readonly free: readonly WorkerView[];
}

/** The dependencies of a submission. */
export interface SubmitParts {
  readonly context: JobContext;
  readonly delivery: Delivery;
  readonly signal: AbortSignal;
}

/** Submits the tasks of one job. */
export class JobSubmitter {
  readonly jobId = newJobId();
  readonly plan: PreparedPlan;
  /** The tasks that were submitted, and those of earlier jobs that a resumed batch reuses. */
  readonly taskIds: JobId[] = [];
  /** Work that is resumed stays part of its earlier job. */
  readonly #newTasks: number;
  readonly #rejected: SubmittedTask[] = [];
  readonly #isWatched: boolean;
  /** The output folders so far. A share may be unmounted while a batch is submitted. */
  readonly #outputs = new Map<string, FolderMark>();
  #numbers = 0;
  #header: SubmissionHeader | undefined;
  #workers: ChosenWorkers | undefined;
  #ahead: InputReading | undefined;

  constructor(plan: PreparedPlan, { isWatched = false } = {}) {
    this.#isWatched = isWatched;
    this.plan = plan;
    this.#newTasks = plan.videos && plan.unsubmitted?.size.videos || 1;
  }

  /** Records all videos of a resumed batch for later commands. A failure is only logged. */
  async rememberStudy({ store, options }: Pick<JobContext, "store" | "options">): Promise<void> {
    const { description, videos } = this.plan;
    if (videos === undefined || this.#isWatched || batchRole({ description }) !== "resumed") return;
    try {
      await saveStudy({ job_id: this.jobId, description }, videos, store);
    } catch (error) {
      options.log.write("warning", `Cannot record the study's videos: ${errorMessage(error)}`);
    }
  }

  /** Starts hashing a job's only input, in parallel with joining the room. */
  readAhead(watch: ProgressWatcher, signal: AbortSignal): InputReading | undefined {
    if (this.plan.videos !== undefined) return undefined;
    return this.#ahead = new InputReading(this.plan.request, { clock: systemClock, signal, watch });
  }

  /**
   * Submits the inputs that have no results yet.
   *
   * @throws {Failure} If a job's only input cannot be submitted.
   * @throws The signal's reason, if it is aborted. The submitted tasks keep running.
   */
  async run(parts: SubmitParts): Promise<void> {
    const { context: { keeper }, delivery, signal } = parts;
    let isEnded = false;
    using _listening = keeper.onChange(({ info, record }) => {
      isEnded ||= parentJobId(info.id) === this.jobId && record.job_size !== undefined;
    });
    let uploading: AsyncDisposable | undefined;
    try {
      for (const [input, video] of (this.plan.videos ?? [undefined]).entries()) {
        if (video?.found !== undefined) continue;
        try {
          if (isEnded) throw new Failure("job_cancelled", "The batch was ended by another command");
          const before = uploading;
          uploading = await this.#submit(input, video, parts) ?? before;
          if (uploading !== before) await before?.[Symbol.asyncDispose]();
        } catch (error) {
          signal.throwIfAborted();
          delivery.reject(input, error);
          if (isEnded) break;
          if (video !== undefined) this.#logRefusal(video, error, parts.context);
          if (error instanceof Failure && FATAL_FOR_BATCH.includes(error.kind)) break;
        }
      }
    } finally {
      if (this.plan.videos !== undefined) this.plan.lock?.[Symbol.dispose]();
      const tasks = keeper.tasksOf(this.jobId);
      const last = tasks.at(-1)?.info;
      const job_rejected = this.#numbers - tasks.length;
      const ended = last !== undefined && tasks.length < last.count ? [last.id] : [];
      keeper.recordAll(ended, {
        job_size: tasks.length,
        ...(job_rejected > 0 && { job_rejected }),
      });
      const earlier = this.plan.videos?.flatMap(({ earlier }) => earlier?.id ?? []) ?? [];
      const carriers = reportWithdrawals([this.jobId, ...earlier], keeper);
      // An interrupted command exits next, and the keepers would wait for the rest of the job.
      if (signal.aborted) await keeper.confirm([...ended, ...carriers]);
      await uploading?.[Symbol.asyncDispose]();
    }
  }

  /**
   * Returns a disposable that waits for the input's upload and then deletes its temporary files.
   */
  async #submit(
    input: number,
    video: BatchVideo | undefined,
    parts: SubmitParts,
  ): Promise<AsyncDisposable | undefined> {
    const { context, delivery, signal } = parts;
    const { keeper } = context;
    const watch = (event: SubmissionEvent) => delivery.watch(input, event);
    await using made = new AsyncDisposableStack();
    const tell: NoteListener = (note, kind) => delivery.watch(input, { type: "note", note, kind });
    const options = { ...context.options, signal };
    const prepared = made.use(await requestOfInput(this.plan, input, options, tell));
    const { worker, ...given } = prepared.request;
    const reading = this.#ahead ??
      made.use(new InputReading(prepared.request, { clock: systemClock, signal, watch }));
    const { earlier } = video ?? {};
    if (earlier !== undefined) {
      if (earlier.request_sha256 === requestDigest(given, await reading.manifest)) {
        this.taskIds.push(earlier.id);
        return void delivery.add(input, [earlier]);
      }
      keeper.record(earlier.id, { request: "cancel" });
    }
    this.#workers ??= await chooseForJob(given, worker, parts);
    const request = { ...given, ...this.#workers.named };
    const tasks = video === undefined
      ? await this.#signWhole(request, reading, context)
      : [await this.#signVideo(request, reading, video, context)];
    await keeper.drive(this.jobId);
    await this.#place(input, tasks, parts);
    for (const { entry: { id } } of tasks) {
      made.defer(() => keepTemporaryInputs(id, request, keeper));
      made.defer(() => signal.aborted ? undefined : awaitKeeper(id, keeper, signal));
    }
    return made.move();
  }

  async #signVideo(
    request: AddressedRequest,
    reading: InputReading,
    { file, subfolder, place, trackings }: BatchVideo,
    context: JobContext,
  ): Promise<SignedTask> {
    const inputs = await reading.manifest;
    const id = taskIdIn(this.jobId, this.#numbers + 1);
    const folder = dirname(place.stem);
    const output = resolve(this.plan.description?.output ?? folder);
    const used = this.#outputs.get(output);
    if (used !== undefined) await requireMounted(used);
    const { mark } = await ResultFolder.prepare(folder, id, [{ from: "", to: "" }]);
    this.#outputs.set(output, mark?.path === output ? mark : await markFolder(output));
    const identity = { id, name: file, subfolder, count: this.#newTasks };
    const signed = await signTask(request, inputs, identity, context);
    return withEntry(signed, {
      ...placeFields(place),
      ...replacementFields(trackings, place.folder),
      ...mark && { destination: mark },
    });
  }

  async #signWhole(
    request: AddressedRequest,
    reading: InputReading,
    context: JobContext,
  ): Promise<SignedTask[]> {
    const { jobId: id, plan: { description } } = this;
    const candidates = this.#workers?.free ?? [];
    // Check the destination first, so that no GPU hours go into results that cannot be saved.
    const { mark } = await ResultFolder.prepare(request.outputFolder, id, request.layout);
    const { workers } = context.keeper.list;
    const parts = description && await splitJob(description, request, { workers, candidates });
    const inputs = await reading.manifest;
    const tasks = parts === undefined
      ? [await signTask(request, inputs, { id, name: packagePlace(request), count: 1 }, context)]
      : await signParts({ id, whole: request, inputs }, parts, context);
    const trackings = this.plan.videos === undefined ? this.plan.trackings : undefined;
    const fields = {
      ...replacementFields(trackings, request.outputFolder),
      ...mark && { destination: mark },
    };
    return tasks.map((task) => withEntry(task, fields));
  }

  /** A job of one task starts on a free worker if it can. All other tasks go to a keeper. */
  async #place(input: number, tasks: readonly SignedTask[], parts: SubmitParts): Promise<void> {
    const { context, delivery, signal } = parts;
    const { keeper, store } = context;
    const [first] = tasks;
    if (first === undefined) return;
    const { request } = first;
    const entries = tasks.map(({ entry }) => entry);
    const add = (reserved?: PeerId) => {
      for (const { entry, copy } of tasks) {
        store.addTask(this.#headerFor(request, context), entry);
        keeper.add(copy, reserved);
        this.taskIds.push(entry.id);
        this.#numbers++;
      }
      if (this.plan.videos === undefined) this.plan.lock?.[Symbol.dispose]();
    };
    try {
      if (first.entry.id === this.jobId) {
        const watch = delivery.add(input, entries)?.watch ?? (() => {});
        const free = this.#workers?.free ?? [];
        return await startOrQueue(first, free, context, { add, watch, signal });
      }
      const hasOwnNeeds = Boolean(request.original?.videos?.length) ||
        "labels_format" in request.spec;
      const isChecked = this.#header !== undefined && !hasOwnNeeds;
      for (const { copy } of isChecked ? [] : distinctTasks(tasks)) {
        await requireEligible(copy, keeper, signal);
      }
      add();
    } finally {
      for (const { id } of entries) if (!keeper.scheduler.get(id)) await keeper.store.discard(id);
    }
    // The first task carries the files. The keeper links the others to them.
    using _watching = delivery.add(input, entries) === undefined
      ? keeper.watch(first.entry.id, (event) => delivery.watch(input, event))
      : undefined;
    if (this.plan.videos === undefined) await requireKeeperForParts(tasks, context, signal);
  }

  /** Records a video that could not be submitted, so that `rerun --failed` finds it. */
  #logRefusal(
    { file, subfolder, place }: BatchVideo,
    error: unknown,
    { store }: JobContext,
  ): void {
    this.#rejected.push({
      id: taskIdIn(this.jobId, ++this.#numbers),
      name: file,
      package: resolve(file),
      output_folder: place.folder,
      ...placeFields(place),
      ...(subfolder !== undefined && { subfolder }),
      error: errorMessage(error),
    });
    this.#writeRefusals(store);
  }

  /** A batch without any task leaves no trace, so refusals are written once it has one. */
  #writeRefusals(store: LocalStore): void {
    const header = this.#header;
    if (header) {
      for (const entry of this.#rejected.splice(0)) store.addTask(header, entry);
    }
  }

  #headerFor(
    { spec, original }: AddressedRequest,
    { options, store }: JobContext,
  ): SubmissionHeader {
    const { description, videos } = this.plan;
    const header = this.#header ??= {
      version: 1,
      job_id: this.jobId,
      room_id: options.room.roomId,
      run_name: (original?.spec ?? spec).run_name,
      submitted_at_ms: systemClock.wallMs(),
      is_batch: videos !== undefined,
      ...(this.#isWatched && { is_watched: true }),
      ...(description && { description: withAbsolutePaths(description) }),
    };
    this.#writeRefusals(store);
    return header;
  }
}

/** @throws {Failure} If no worker could run the job. */
async function chooseForJob(
  request: Omit<JobRequest, "worker">,
  name: string | undefined,
  { context: { keeper }, signal }: SubmitParts,
): Promise<ChosenWorkers> {
  const only = name ? { worker: await findNamedWorker(name, keeper.session, signal) } : {};
  const one = { ...only, submitter: keeper.session.peerId };
  const preferredTrainer = await preferredTrainerOf(request);
  const choose = async (named: ChosenWorkers["named"]) => {
    const kept = withKeptTrainer({ ...request, ...named }, keeper.list.workers);
    return {
      named,
      free: preferredFirst(await findWorkers(keeper, kept, signal), preferredTrainer),
    };
  };
  const chosen = await choose({ ...one, preferredTrainer });
  const workers = workersWithFitTrainer(keeper.list, { ...request, ...one });
  return workers === undefined ? chosen : await choose({ ...chosen.named, workers });
}

/** Returns the first task of each kind. Shards differ only in their range, and variants in values. */
function distinctTasks(tasks: readonly SignedTask[]): SignedTask[] {
  const kinds = Map.groupBy(
    tasks,
    ({ request: { spec, after } }) => JSON.stringify([spec["model_types"], after !== undefined]),
  );
  return [...kinds.values()].flatMap((same) => same.slice(0, 1));
}

/** The caller must withdraw the parts, but only after their follower, which would report a cancellation. */
export class UnkeptParts extends Failure {}

/** Only a worker can pass results from one part to the next. */
async function requireKeeperForParts(
  tasks: readonly SignedTask[],
  context: JobContext,
  signal: AbortSignal,
): Promise<void> {
  const { keeper } = context;
  const ids = tasks.map(({ entry }) => entry.id);
  for (const id of ids.slice(0, 1)) await awaitKeeper(id, keeper, signal);
  const isKept = ids.flatMap((id) => keeper.scheduler.get(id) ?? [])
    .some((task) => keepersOf(task).length > 0);
  if (
    isKept ||
    tasks.every(({ request }) => (request.after ?? []).every(({ task }) => isPublicationId(task)))
  ) return;
  const { obstacle } = await awaitHandOver(ids.slice(0, 1), keeper, signal);
  if (obstacle === undefined) return;
  const option = kindTraits(tasks[0]?.request.spec.kind).trains ? "--sequential" : "--shards off";
  throw new UnkeptParts(
    "no_worker",
    `No worker can keep the parts of this job together: ${obstacle}. Add ${option}.`,
  );
}

function withEntry(task: SignedTask, fields: Partial<SubmittedTask>): SignedTask {
  return { ...task, entry: { ...task.entry, ...fields } };
}
