/** Plans jobs. It asks the room only about models that are not on this computer. */

import type { ModelSources } from "../client/models/model_choice.ts";
import type { WatchPlan } from "../client/watch/watch_plan.ts";
import type { JobDescription, JobOptions } from "../planning/job_description.ts";
import {
  type JobPlan,
  type PlanContext,
  planJob,
  planSingle,
  type SinglePlan,
  type SingleSource,
} from "../planning/job_plan.ts";
import type { LocalJobs } from "./local_jobs.ts";
import type { PlanSettings } from "./plan_settings.ts";

/** Runs a query in the room, which a command joins only for that. */
type AskRoom = <T>(query: (room: RoomModels) => Promise<T>) => Promise<T>;
type RoomModels = Pick<
  PlanContext & ModelSources,
  "trainingModels" | "publishedModels" | "trainingFault"
>;

/** Each plan throws a `UsageError` if an option, an input or a model cannot be used. */
export class Planner {
  readonly context: PlanContext;
  readonly #local: LocalJobs;
  readonly #ask: AskRoom;

  constructor(settings: PlanSettings, local: LocalJobs, ask: AskRoom) {
    const choice = () => import("../client/models/model_choice.ts");
    this.#local = local;
    this.#ask = ask;
    this.context = {
      ...settings,
      trainingModels: (id, runner) => ask((room) => room.trainingModels(id, runner)),
      chooseModels: async (names) => (await choice()).chooseModels(names, await this.sources()),
      withUsualMethod: (typed) => local.withUsualMethod(typed, settings.tell),
      chooseResumed: async (names) => (await choice()).chooseResumed(names, await this.sources()),
    };
  }

  /** Returns the places in which the name of a model is looked up. */
  async sources(): Promise<ModelSources> {
    return {
      local: await this.#local.models(),
      publishedModels: () => this.#ask((room) => room.publishedModels()),
      trainingFault: (id) => this.#ask((room) => room.trainingFault(id)),
      tell: this.context.tell,
    };
  }

  job(description: JobDescription): Promise<JobPlan> {
    return planJob(description, this.context);
  }

  /** Plans one task that the caller prepares and places, as the drop-in does. */
  single(options: JobOptions, source: SingleSource): Promise<SinglePlan> {
    return planSingle(options, this.context, source);
  }

  /** @param options.waits Whether to wait out outages of the server, the workers and the shares. */
  async watch(
    description: JobDescription,
    { modelDigest, waits }: { readonly modelDigest: string | undefined; readonly waits: boolean },
  ): Promise<WatchPlan> {
    const { awaitWatchPlan, planWatch } = await import("../client/watch/watch_plan.ts");
    return await (waits ? awaitWatchPlan : planWatch)(description, this.context, modelDigest);
  }
}
