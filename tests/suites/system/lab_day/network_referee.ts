/**
 * Judges a day with network faults by its steps, the trainers' processes and the server's log:
 *
 *  1. Between two steps, a task starts at most once for each group of workers, and once for each loss.
 *  2. A task starts again, and a command announces that, only if a worker was missing long enough.
 *  3. No run is ended for one that its worker cannot reach, and an isolated worker repeats no task.
 *  4. A worker that can reach the server registers within the manual's time.
 *  5. A command loses no link that works, and gives up only if the worker is missing and it is not.
 *
 * After a fault of a machine, only the first rule applies. A worker of 0.6.0 is held to its own limits.
 */

import { SERVER_PLACE } from "../../../../lib/demo/lab/site.ts";
import type { CommandRecord, DayRecord, NetworkRecord, RunRecord } from "./day_record.ts";
import {
  endsConnections,
  groupOf,
  type Period,
  Reachability,
  RECOVERY_SECONDS,
  type Span,
} from "./reachability.ts";
import { computerName, failoverSeconds, type Schedule } from "./schedule.ts";

/** Between a decision and what the referee sees of it, such as a trainer's start on a busy machine. */
const LAG_SECONDS = 15;
/** The same for a registration. */
const REGISTRATION_LAG_SECONDS = 5;
/** The exit codes for a server, and for any suitable worker, that cannot be reached. */
const NO_ROOM_CODES: readonly unknown[] = [4, 6];

type CommandTimes = NetworkRecord["commands"][number];

/** Judges the network's part of one day. */
export class NetworkReferee {
  readonly #day: DayRecord;
  readonly #record: NetworkRecord;
  readonly #schedule: Schedule;
  readonly #reach: Reachability;

  constructor(day: DayRecord, record: NetworkRecord) {
    this.#day = day;
    this.#record = record;
    this.#schedule = day.schedule;
    this.#reach = new Reachability(record.changes, day.schedule);
  }

  /** Returns every broken rule, apart from exit codes. */
  findings(): string[] {
    const { runs, commands } = this.#record;
    const tasks = Map.groupBy(runs, ({ input, part }) => `${input} ${part}`);
    return [
      ...[...tasks].flatMap(([task, own]) =>
        [...this.#surplusRuns(own), ...this.#needlessRuns(own), ...this.#needlessEnds(own)]
          .map((text) => `${task} ${text}`)
      ),
      ...this.#schedule.workers.flatMap((worker) => this.#lateRegistrations(worker)),
      ...commands.flatMap((times, index) =>
        this.#falseAlarms(times).map((text) => `${this.#day.commands[index]?.text} ${text}`)
      ),
    ];
  }

  /** Whether the network explains why a command has given up. */
  excuses(command: CommandRecord): boolean {
    const times = this.#record.commands[this.#day.commands.indexOf(command)];
    if (times === undefined) return false;
    const { host, startSeconds, endSeconds } = times;
    const { workers } = this.#schedule;
    if (!command.isPlaced && NO_ROOM_CODES.includes(command.code)) {
      const life = { from: startSeconds, to: endSeconds };
      return [SERVER_PLACE, ...workers].some((one) => this.#hadOutage(host, one, life)) ||
        workers.some((worker) => this.#hadOutage(worker, SERVER_PLACE, life));
    }
    const runs = this.#record.runs.filter((run) => this.#planOf(run)?.name === command.plan);
    const end = { from: endSeconds - LAG_SECONDS, to: endSeconds };
    return workers.some((worker) => {
      const hasResult = runs.some((run) =>
        run.worker === worker && run.isComplete && run.endSeconds <= endSeconds
      );
      return this.#reach.during(end).some((period) =>
        this.#mayGiveUp(host, worker, hasResult, period)
      );
    });
  }

  /**
   * The laptop sees the room, but not this worker. Waiting is futile if the room still has the worker,
   * and so keeps its job there, if no other worker is in reach, or if this one has a result.
   */
  #mayGiveUp(laptop: string, worker: string, hasResult: boolean, period: Period): boolean {
    const reach = this.#reach;
    const others = this.#schedule.workers.filter((other) => other !== worker);
    const seesRoom = (host: string) =>
      [SERVER_PLACE, ...others].some((other) => reach.hasRoute(host, other, period));
    return !reach.hasLink(laptop, worker, period) && seesRoom(laptop) &&
      (seesRoom(worker) || hasResult ||
        !others.some((other) => reach.hasLink(laptop, other, period)));
  }

  #surplusRuns(runs: readonly RunRecord[]): string[] {
    const { workers } = this.#schedule;
    return this.#reach.periods.flatMap((period) => {
      const { length: starts } = runs.filter(({ startSeconds }) =>
        period.from <= startSeconds && startSeconds < period.to
      );
      const hasLink = (one: string, other: string) => this.#reach.hasLink(one, other, period);
      const groups = new Set(workers.map((one) => [...groupOf(one, workers, hasLink)].sort()[0]));
      const { length: losses } = this.#record.machineSteps.filter(({ atSeconds, text }) =>
        atSeconds < period.to && /^worker \w+: (?!boot|resume)/.test(text)
      );
      return starts <= groups.size + losses ? [] : `was started ${starts} times on ` +
        `${groups.size} group(s) of workers, while the network stayed the same`;
    });
  }

  #needlessRuns(runs: readonly RunRecord[]): string[] {
    return runs.flatMap((run, index) => {
      const { worker, startSeconds } = run;
      if (index === 0 || this.#followsMachineFault(startSeconds)) return [];
      const fault = `was started again on ${worker} at ${Math.floor(startSeconds)}`;
      if (this.#wasIsolated(worker, startSeconds)) return `${fault}, which reached nobody`;
      const isDue = runs.slice(0, index).some((earlier) =>
        this.#mayMove(earlier.worker, this.#schedule.workers, startSeconds, earlier.startSeconds)
      );
      return isDue ? [] : `${fault}, although no worker had been missing for long`;
    });
  }

  /**
   * Whether one of `witnesses` may have missed a worker for the job's whole wait, or may not have heard
   * of the run that it started at `startSeconds`.
   */
  #mayMove(
    worker: string,
    witnesses: readonly string[],
    atSeconds: number,
    startSeconds: number,
  ): boolean {
    const waitSeconds = failoverSeconds(this.#schedule);
    return witnesses.filter((other) => other !== worker)
      .flatMap((other) => this.#reach.outages(worker, other))
      .some(({ from, to }) =>
        atSeconds <= to + LAG_SECONDS && to - from >= waitSeconds &&
        (from + waitSeconds <= atSeconds || from <= startSeconds)
      );
  }

  /** A laptop in reach may start a run itself. */
  #wasIsolated(worker: string, atSeconds: number): boolean {
    const { workers, jobs } = this.#schedule;
    const outsiders = [SERVER_PLACE, ...jobs.map(({ person }) => computerName(person))];
    return this.#reach.during({ from: atSeconds - LAG_SECONDS, to: atSeconds }).every((period) => {
      const hasRoute = (one: string, other: string) => this.#reach.hasRoute(one, other, period);
      return 2 * groupOf(worker, workers, hasRoute).size <= workers.length &&
        !outsiders.some((host) => hasRoute(worker, host));
    });
  }

  /** The parts of a job end if one of them fails. */
  #needlessEnds(runs: readonly RunRecord[]): string[] {
    return runs.filter((run) =>
      !run.isComplete && run.endSeconds < Infinity && !this.#followsMachineFault(run.endSeconds) &&
      this.#planOf(run)?.flaw === undefined && !this.#isReplaced(run)
    ).map(({ worker, endSeconds }) =>
      `was ended on ${worker} at ${Math.floor(endSeconds)}, with no other run within reach`
    );
  }

  /** The laptop may have downloaded the result of a complete run. One run can train both models of a pair. */
  #isReplaced(run: RunRecord): boolean {
    const { worker, input, part, endSeconds } = run;
    const hosts = [...this.#schedule.workers, SERVER_PLACE];
    const periods = this.#reach.during({ from: endSeconds - LAG_SECONDS, to: endSeconds });
    const isInReach = (host: string) =>
      periods.some((period) =>
        groupOf(worker, hosts, (one, other) => this.#reach.hasRoute(one, other, period)).has(host)
      );
    return this.#record.runs.some((other) =>
      other.worker !== worker && other.input === input &&
      (other.part === part || this.#planOf(run)?.kind === "pair") &&
      other.startSeconds <= endSeconds + LAG_SECONDS &&
      (isInReach(other.worker) || (other.isComplete && other.endSeconds <= endSeconds))
    );
  }

  /** Judges the steps after which its socket is certainly dead, if no other fault follows too soon. */
  #lateRegistrations(worker: string): string[] {
    const pair = [worker, SERVER_PLACE] as const;
    return this.#reach.periods.filter(({ change, from }) => {
      const wait = { from, to: from + RECOVERY_SECONDS + REGISTRATION_LAG_SECONDS };
      const isUndisturbed = this.#reach.during(wait).every((period) =>
        period.to <= from || (this.#reach.hasLink(...pair, period) &&
          (period.from === from || !endsConnections(period.change, pair)))
      );
      // A step is timed at its end, and a worker may be quicker than that.
      const hasRegistered = this.#record.registrations.some((one) =>
        one.worker === worker && from - 1 <= one.atSeconds && one.atSeconds <= wait.to
      );
      return endsConnections(change, pair) && isUndisturbed && !hasRegistered &&
        !this.#followsMachineFault(wait.to);
    }).map(({ change, from }) =>
      `${worker} did not register within ${RECOVERY_SECONDS} s of "${change?.action}" at ` +
      Math.floor(from)
    );
  }

  #falseAlarms({ host, events }: CommandTimes): string[] {
    const { workers } = this.#schedule;
    const faults = events.flatMap(({ event, atSeconds }) => {
      if (this.#followsMachineFault(atSeconds)) return [];
      const now = { from: atSeconds, to: atSeconds };
      const hasOutage = (worker: string) =>
        this.#hadOutage(host, worker, now) || this.#hadOutage(worker, SERVER_PLACE, now);
      if (event === "worker_lost" && !workers.some(hasOutage)) {
        return { atSeconds, text: "lost a link that worked" };
      }
      const isDue = (worker: string) => {
        const last = this.#record.runs
          .findLast((run) => run.worker === worker && run.startSeconds <= atSeconds);
        const witnesses = [...workers, SERVER_PLACE];
        return this.#mayMove(worker, witnesses, atSeconds, last?.startSeconds ?? -Infinity);
      };
      if (event !== "moving" || workers.some(isDue)) return [];
      return { atSeconds, text: "announced a restart that was not due" };
    });
    return [...Map.groupBy(faults, ({ text }) => text)]
      .map(([text, all]) =>
        `${text}, at ${all.map((one) => Math.floor(one.atSeconds)).join(", ")}`
      );
  }

  #hadOutage(one: string, other: string, { from, to }: Span): boolean {
    return this.#reach.outages(one, other).some((span) => span.from <= to && from <= span.to);
  }

  #followsMachineFault(seconds: number): boolean {
    return this.#record.machineSteps.some(({ atSeconds }) => atSeconds <= seconds);
  }

  #planOf({ input }: RunRecord) {
    return this.#schedule.jobs.find(({ inputs }) => inputs.includes(input));
  }
}
