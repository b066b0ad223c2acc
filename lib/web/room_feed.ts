/** Keeps the page's model current: jobs from the job API, and the rest from a monitor of the room. */

import type { Room } from "../api/room.ts";
import { Failure } from "../base/failure.ts";
import type { JobId } from "../base/id.ts";
import { type Instant, msBetween, SECOND_MS } from "../base/time.ts";
import { LinkedSession } from "../remote/room/linked_session.ts";
import type { WantedRun } from "../remote/monitor/room_monitor.ts";
import { systemClock } from "../os/clock.ts";
import { EarlierModels } from "./earlier_models.ts";
import { JobSource } from "./job_source.ts";
import type { PageModel } from "./page/model.ts";
import { hasCurves, shownRuns } from "./page_jobs.ts";
import { pageModelOf } from "./page_model.ts";
import { RemoteJobs } from "./remote_jobs.ts";
import { type ShownJob, type ShownRoom, taskTitles } from "./shown_job.ts";

/** For how long a run's progress is fetched after a page has last asked for it. */
const WATCH_MS = 10 * SECOND_MS;

/** The live state of one room. */
export class RoomFeed {
  readonly #room: Room;
  readonly #source: JobSource;
  readonly #watched = new Map<JobId, WantedRun & { readonly at: Instant }>();
  /** Settles when both the jobs and the room are known, or the feed has ended. */
  readonly #ready = Promise.withResolvers<void>();
  #jobs: readonly ShownJob[] | undefined;
  #titles = taskTitles([]);
  #snapshot: ShownRoom | undefined;

  constructor(room: Room) {
    this.#room = room;
    this.#source = new JobSource(room);
  }

  /**
   * Calls `show` twice a second until the room's signal is aborted.
   *
   * @throws {Failure} If the server does not answer at first, or no longer admits this member.
   */
  async run(show: (model: PageModel) => void): Promise<void> {
    using _ending = { [Symbol.dispose]: () => this.#ready.resolve() };
    const { signal, log } = this.#room.options;
    const failed = new AbortController();
    const options = { ...this.#room.options, signal: AbortSignal.any([signal, failed.signal]) };
    // Only a session that is registered notices at once when the server goes down.
    await using linked = await LinkedSession.open({ ...options, needsServer: true });
    await using remote = new RemoteJobs(this.#room);
    const earlier = new EarlierModels((...run) => remote.earlierModels(...run), log);
    const isOurs = (runId: JobId) =>
      this.#jobs?.some(({ job }) => job.jobId === runId && job.isOurs) ?? false;
    const list = async () => {
      for await (const jobs of this.#source.watch()) {
        if (failed.signal.aborted) return;
        if (jobs.length === this.#jobs?.length && this.#jobs.every((job, at) => job === jobs[at])) {
          continue;
        }
        [this.#jobs, this.#titles] = [jobs, taskTitles(jobs)];
      }
    };
    const monitor = await this.#room.monitor(linked, options.signal, () => this.#wantedRuns());
    const monitoring = monitor.run((snapshot) => {
      const earlierModels = earlier.update(snapshot, isOurs);
      const isServerDown = linked.session.outage?.kind === "server_unreachable";
      this.#snapshot = { ...snapshot, earlierModels, titles: this.#titles, isServerDown };
      if (this.#jobs !== undefined) this.#ready.resolve();
      show(pageModelOf(this.#snapshot, this.#jobs, Date.now()));
    });
    await Promise.all([list(), monitoring].map((one) => one.catch((error) => failed.abort(error))));
    if (!signal.aborted) failed.signal.throwIfAborted();
  }

  /**
   * Returns the latest monitor, once the jobs have been listed.
   *
   * @throws {Failure} If the feed has ended before that.
   */
  async current(): Promise<ShownRoom> {
    await this.#ready.promise;
    if (this.#snapshot !== undefined && this.#jobs !== undefined) return this.#snapshot;
    throw new Failure("server_unreachable", "The dashboard could not enter the room");
  }

  /** Fetches the progress of a job for a while, even if it is not among the latest. */
  watch(job: ShownJob): void {
    for (const run of shownRuns(job)) {
      this.#watched.set(run.runId, { ...run, at: systemClock.now() });
    }
  }

  #wantedRuns(): WantedRun[] {
    for (const [id, { at }] of this.#watched) {
      if (msBetween(at, systemClock.now()) > WATCH_MS) this.#watched.delete(id);
    }
    const latest = (this.#jobs ?? []).filter(({ job }, index) => hasCurves(job, index));
    return [...latest.flatMap(shownRuns), ...this.#watched.values()];
  }
}
