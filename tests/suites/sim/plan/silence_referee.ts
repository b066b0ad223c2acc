/**
 * Checks what hosts make of a worker's silence, against the runs that are really going on. The numbers
 * continue those of `network_referee.ts`.
 *
 * 17. Once its worker is back, no host shows a task as failed whose run continues.
 * 18. A request to stop a run that continues is never refused as too late, and ends the run once the
 *     computer that has it reaches the worker.
 */

import type { SimTime } from "../base/timeline.ts";
import { SPREAD_MS } from "./network_referee.ts";
import { check } from "./plan_violation.ts";
import type { SimHost, SimRun } from "./sim_host.ts";
import type { SimRoom } from "./sim_room.ts";

/** The time allowed for a request to follow the news of a worker's return, and to be retried. */
const DELIVERY_MS = 3 * SPREAD_MS;

export class SilenceReferee {
  readonly #room: SimRoom;
  /** For each run, the laptop that has accepted a request to stop it. */
  readonly #stops = new Map<SimRun, { readonly laptop: SimHost; readonly at: SimTime }>();
  #troubledAt: SimTime = 0;

  constructor(room: SimRoom) {
    this.#room = room;
  }

  /**
   * Runs once per second.
   *
   * @param runs The runs that are going on, and whose tasks have no reason to end.
   */
  observe(runs: readonly SimRun[], showsFailure: (host: SimHost, run: SimRun) => boolean): void {
    const { now, hosts, network, server, changedAt } = this.#room;
    const isPaused = hosts.some(({ state }) => state === "paused");
    if (network.isTroubled || !server.isUp || isPaused) this.#troubledAt = now;
    const calmAt = Math.max(this.#troubledAt, changedAt);
    if (now - calmAt <= SPREAD_MS) return;
    for (const run of runs) {
      for (const host of hosts.filter((one) => one.reaches(run.host))) {
        const what = `is failed on ${host.name}, although ${run.host.name} is back and runs it`;
        check(!showsFailure(host, run), 17, run, what);
      }
      const stop = this.#stops.get(run);
      if (stop === undefined || !stop.laptop.reaches(run.host)) continue;
      const what = `still runs, although ${stop.laptop.name} has been asked to stop it`;
      check(now - Math.max(calmAt, stop.at) <= DELIVERY_MS, 18, run, what);
    }
  }

  /** Checks a personal computer's answer to its user, who wants to stop a run that is going on. */
  stopping(client: SimHost, run: SimRun, isAccepted: boolean): void {
    check(
      isAccepted,
      18,
      run,
      `has ended according to ${client.name}, but ${run.host.name} runs it`,
    );
    // A second computer only borrows records, and forgets the request when its process ends.
    if (client.role === "laptop") this.#stops.set(run, { laptop: client, at: this.#room.now });
  }
}
