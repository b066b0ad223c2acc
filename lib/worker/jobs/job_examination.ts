/**
 * Checks whether the worker's machine can run a requested job: its GPU, trainer and disk, and the
 * job's files. The state machine sends any refusal.
 */

import type { PeerId } from "../../base/id.ts";
import type { BackgroundTasks } from "../../os/background_tasks.ts";
import type { Executables } from "../../sleap/runner/runner_command.ts";
import { bindTrainer, boundVersion } from "../../sleap/runner/trainer_choice.ts";
import type { JobConditions, JobInquiry } from "../core/jobs/pending_request.ts";
import type { Refused } from "../core/slot/refusal.ts";
import { bytesHad, type FilePlaces } from "./available_bytes.ts";
import type { JobCollaborators } from "./job_collaborators.ts";
import type { JobPreparation } from "./job_preparation.ts";

export interface JobExaminationOptions {
  readonly executables: Executables;
  /** Returns the worker's own ID while it takes only the jobs of its computer. */
  readonly onlyJobsOf?: () => PeerId | undefined;
}

export interface JobExaminationParts extends Pick<JobCollaborators, "slots" | "trainer" | "books"> {
  readonly preparation: JobPreparation;
  /** Where inputs may already be. */
  readonly places: FilePlaces;
  readonly tasks: BackgroundTasks;
}

export class JobExamination {
  readonly #options: JobExaminationOptions;
  readonly #parts: JobExaminationParts;

  constructor(options: JobExaminationOptions, parts: JobExaminationParts) {
    this.#options = options;
    this.#parts = parts;
  }

  /** Returns a client's question with the job bound to one of this worker's trainers. */
  withChosenTrainer(request: JobInquiry): JobInquiry {
    const isBroken = (version: string) => {
      const faults = this.#parts.trainer.faultsOf(request.spec.runner, version);
      return (faults.trainerChange ?? faults.trainerFault) !== undefined;
    };
    return { ...request, spec: bindTrainer(request.spec, this.#options.executables, isBroken) };
  }

  /** Returns the current conditions for a client's job. */
  conditionsFor(client: PeerId, job: JobInquiry): JobConditions {
    const { trainer, books } = this.#parts;
    const { gpus } = this.#parts.slots;
    const isAnyWell = gpus.some(({ refusal }) => refusal === undefined);
    const slots = gpus.length === 0 ? [0] : [...gpus.keys()];
    return {
      onlyJobsOf: this.#options.onlyJobsOf?.(),
      gpuFault: isAnyWell ? undefined : gpus[0]?.refusal,
      gpus: gpus.length === 0 ? undefined : gpus.map(({ properties }) => properties),
      ...trainer.faultsOf(job.spec.runner, boundVersion(job.spec)),
      queueRefusals: slots.map((slot) => books.refusalOf(client, job, slot)),
    };
  }

  /** Returns the refusal if the machine lacks something that the job needs. */
  async refusalOf(client: PeerId, request: JobInquiry): Promise<Refused | undefined> {
    const { preparation, tasks } = this.#parts;
    try {
      return await preparation.refusalOf(client, request);
    } catch (error) {
      tasks.warn("Cannot search for a job's files", error, request.job_id);
      return {
        code: "unsuitable",
        reason: "The worker cannot search for the job's files right now",
        isTemporary: true,
      };
    }
  }

  /** Returns the digest by which a resumed batch notices a changed video. Only inquiries get it. */
  async videoDigest(client: PeerId, request: JobInquiry): Promise<string | undefined> {
    const { preparation, tasks } = this.#parts;
    if (request.type === "job_reserve") return undefined;
    try {
      return await preparation.videoDigest(client, request.spec);
    } catch (error) {
      tasks.warn("Cannot read the videos of a job", error, request.job_id);
      return undefined;
    }
  }

  /** Returns the input bytes that need no upload. Only inquiries get it, to compare workers. */
  async hadBytes({ type, inputs, job_id }: JobInquiry): Promise<number | undefined> {
    const { places, tasks } = this.#parts;
    if (type === "job_reserve") return undefined;
    try {
      return await bytesHad(inputs, places);
    } catch (error) {
      tasks.warn("Cannot check which of a job's files are already here", error, job_id);
      return undefined;
    }
  }
}
