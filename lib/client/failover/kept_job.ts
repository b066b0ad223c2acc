/** One job of which this worker keeps a copy: does what its `Standby` decides. */

import type { JobId, PeerId } from "../../base/id.ts";
import { type SeenWorker, surveyJob } from "../../job/failover/job_survey.ts";
import { resumptionText } from "../../job/failover/resumption_text.ts";
import { Standby, type StandbyAction, type StandbyMemory } from "../../job/failover/standby.ts";
import { runIdOf } from "../../protocol/job/run.ts";
import { claimLine, tagOf } from "../../protocol/job/run_claim.ts";
import { haveOneKey } from "../../protocol/name/identity.ts";
import type { CopyHost } from "../../runtime/failover/copy_client.ts";
import { systemClock } from "../../runtime/system/clock.ts";
import { mirrorCheckpoints } from "./checkpoint_mirror.ts";
import { CopyLink } from "./copy_link.ts";
import { CurrentTask } from "./current_task.ts";
import { openHostSession } from "./host_session.ts";
import type { JobCopy } from "./job_copy.ts";
import { restartJob } from "./restart.ts";
import type { PassHolder } from "../../protocol/member/removal.ts";
import { expiryMs, type RetentionClass } from "../../job/retention.ts";

/** A job that this worker can restart. */
export class KeptJob {
  readonly #host: CopyHost;
  readonly #copy: JobCopy;
  readonly #standby: Standby;
  readonly #task: CurrentTask;
  #standing: "kept" | "cancelled" | "dropping" | "gone";
  #savedMemory: StandbyMemory;

  constructor(host: CopyHost, copy: JobCopy, memory: StandbyMemory) {
    const { mandate } = copy;
    this.#host = host;
    this.#copy = copy;
    this.#savedMemory = memory;
    this.#standby = new Standby({ self: host.self, mandate, memory });
    this.#standing = copy.facts.is_cancelled === true ? "cancelled" : "kept";
    this.#task = new CurrentTask((reason) =>
      host.log.write("warning", `The backup worker will retry: ${reason}`, {
        job_id: mandate.job_id,
      })
    );
  }

  /** Whether nothing is left of it here. */
  get isGone(): boolean {
    return this.#standing === "gone";
  }

  /** What the room is told. That it was cancelled is for a worker that comes back with it. */
  get claims(): string[] {
    if (this.#standing !== "kept" && this.#standing !== "cancelled") return [];
    const { mandate } = this.#copy;
    const state = this.#standing === "kept" ? "kept" : "closed";
    const { run } = this.#standby.memory;
    return [claimLine(this.#host.self, { jobId: mandate.job_id, state, run, keeper: "" }, mandate)];
  }

  /** Does as `client` wishes, if it is the owner. Gives whether it is. */
  wish(client: PeerId, wish: "cancel" | "restart"): boolean {
    if (!haveOneKey(client, this.#copy.mandate.client_id)) return false;
    if (wish === "restart") this.#standby.want();
    else if (this.#standing === "kept") {
      this.#standing = "cancelled";
      this.#task.set("cancel", async () => {
        await this.#copy.save({ is_cancelled: true });
        await this.#copy.empty();
      });
    }
    return true;
  }

  /** `client` has got the results of that run. */
  delivered(client: PeerId, runId: JobId): void {
    const { mandate } = this.#copy;
    const { run, is_done } = this.#standby.memory;
    const isFinal = is_done && runId === runIdOf(mandate, run.number);
    if (isFinal && haveOneKey(client, mandate.client_id)) this.#drop();
  }

  /** Drops the copy if its owner has been put out of the room. */
  putOut(isOut: (owner: PassHolder) => boolean): void {
    if (isOut(this.#copy.mandate)) this.#drop();
  }

  /** Acts on the room as it looks now; `undefined` where this worker is cut off from it. */
  step(workers: readonly SeenWorker[] | undefined): void {
    if (workers !== undefined) this.#dropIfExpired(workers);
    if (this.#standing !== "kept") return;
    const action = this.#standby.step(workers, systemClock.now());
    if (action.type === "drop") return this.#drop();
    const { memory } = this.#standby;
    this.#task.set(JSON.stringify([action.type, memory]), async (signal) => {
      if (memory !== this.#savedMemory) await this.#copy.save({ memory });
      this.#savedMemory = memory;
      await this.#perform(action, signal);
    });
  }

  /** Ends what is underway. */
  stop(): Promise<void> {
    return this.#task.stop();
  }

  async #perform(action: StandbyAction, signal: AbortSignal): Promise<void> {
    if (action.type !== "copy" && action.type !== "restart") return;
    const { number } = action;
    const runId = runIdOf(this.#copy.mandate, number);
    await using parts = await openHostSession(this.#host, signal);
    if (action.type === "copy") {
      await using link = await CopyLink.open(action.from, parts);
      return await mirrorCheckpoints(link, this.#copy, { runId });
    }
    // The admin's opinion: this worker may be the only one that cannot reach the run's.
    const { list, via } = await parts.session.discover({});
    const { worker, claim } = surveyJob(list.workers, this.#copy.mandate, this.#standby.memory.run);
    if (via === "admin" && worker !== undefined && claim?.state === "running") {
      throw new Error(`Other workers still see the job running on ${worker.peer_id}`);
    }
    const fields = { event: "job_restarting", job_id: runId };
    this.#host.log.write("info", resumptionText(number, this.#copy.resumption), fields);
    this.#standby.learn({ number, tag: tagOf(await restartJob(this.#copy, action, parts)) });
  }

  #dropIfExpired(workers: readonly SeenWorker[]): void {
    if (this.#standing !== "kept" && this.#standing !== "cancelled") return;
    const item = { retention: this.#retention(workers), sinceMs: this.#copy.facts.saved_at_ms };
    if (systemClock.wallMs() <= expiryMs(item, this.#host.keepDays)) return;
    const fields = { event: "copy_expired", job_id: this.#copy.mandate.job_id };
    this.#host.log.write("info", `Removing the expired backup of ${fields.job_id}`, fields);
    this.#drop();
  }

  #retention(workers: readonly SeenWorker[]): RetentionClass {
    if (this.#standing === "cancelled") return "temporary";
    const { run, is_done } = this.#standby.memory;
    const { worker, claim } = surveyJob(workers, this.#copy.mandate, run);
    if (worker === undefined || claim?.state === "lost") return "unfetched";
    if (claim?.state === "running") return "live";
    // The results of a finished run are on its worker, which is in the room.
    return is_done ? "spare" : "unfetched";
  }

  #drop(): void {
    if (this.#standing === "gone") return;
    this.#standing = "dropping";
    this.#task.set("drop", async () => {
      await this.#copy.remove();
      this.#standing = "gone";
    });
  }
}
