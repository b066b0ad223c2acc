/** Observes a room of real workers through their logs and `discover`. */

import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { PeerId } from "../../../../lib/base/id.ts";
import type { Lab, LabWorker } from "../../../../lib/demo/lab/lab.ts";
import type { Line } from "../../../../lib/demo/lab/program.ts";
import { type Place, SERVER_PLACE } from "../../../../lib/demo/lab/site.ts";
import type { WorkerList } from "../../../../lib/protocol/worker/query.ts";
import { HANG_MS } from "../harness/condition.ts";
import { type Answer, answerOf } from "./answer.ts";

const POLL_MS = 100;
/** Maximum concurrent `discover` processes. More are faster, but take CPU time from the workers. */
const DISCOVERS_MAX = 3;

/** The expected state of the room. */
export interface Expected {
  readonly admin: LabWorker;
  /** The workers that are alive. Each must see all the others. */
  readonly living: readonly LabWorker[];
}

/** A position in each worker's log. */
export interface Mark {
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly lines: ReadonlyMap<LabWorker, number>;
}

export class MeshRoom {
  readonly lab: Lab;
  readonly #gone = new Set<LabWorker>();

  constructor(lab: Lab) {
    this.lab = lab;
  }

  /** The workers in the room, with the expected admin first. */
  get workers(): readonly LabWorker[] {
    return this.lab.workers.filter((worker) => !this.#gone.has(worker));
  }

  /** Sends `signal` to `worker` and stops counting it as a member. */
  remove(worker: LabWorker, signal: "SIGTERM" | "SIGKILL" | "SIGSTOP"): void {
    this.#gone.add(worker);
    worker.program.signal(signal);
  }

  /** Returns the worker at the zero-based `rank`. */
  worker(rank: number): LabWorker {
    const worker = this.workers[rank];
    if (worker === undefined) throw new Error(`Expected more than ${rank} workers in the room`);
    return worker;
  }

  /**
   * Starts `count` workers at once and waits for a full mesh. Returns the time since the last one
   * was ready to join.
   *
   * @throws {Error} If that takes longer than `limitMs`.
   */
  async form(count: number, limitMs: number): Promise<number> {
    await this.lab.addWorkers(
      Array.from({ length: count }, (_, rank) => ({
        name: `w${rank + 1}`,
        gpuMemoryMb: 24_000 - 1_000 * rank,
      })),
    );
    const whole = await this.lab.meshed(this.workers, limitMs);
    const entering = this.workers.map(({ program }) =>
      timeOf(program.lines.find(({ rtc, time }) => rtc !== undefined && time !== undefined))
    );
    return latestOf(whole) - Math.max(...entering);
  }

  /** Marks the current end of each worker's log. */
  mark(workers: readonly LabWorker[] = this.workers): Mark {
    const lines = workers.map((worker) => [worker, worker.program.lines.length] as const);
    return { at: Date.now(), lines: new Map(lines) };
  }

  /**
   * Waits until each marked worker has logged `event` with the fields `facts`. Returns the time
   * from the mark to the last of those lines.
   *
   * @throws {Error} If a worker does not log it within `limitMs`.
   */
  async logged(
    mark: Mark,
    event: string,
    limitMs: number,
    info: Readonly<Record<string, unknown>> = {},
  ): Promise<number> {
    const wanted = (line: Line) =>
      line["event"] === event &&
      Object.entries(info).every(([name, value]) => line[name] === value);
    const what = `${event} ${JSON.stringify(info)}`;
    const lines = await Promise.all(
      [...mark.lines].map(([worker, from]) => worker.program.line(wanted, what, limitMs, from)),
    );
    return latestOf(lines) - mark.at;
  }

  /** Counts how often the marked workers have logged `event` since the mark. */
  count(mark: Mark, event: string): number {
    return [...mark.lines]
      .flatMap(([worker, from]) => worker.program.lines.slice(from))
      .filter((line) => line["event"] === event).length;
  }

  /** Asserts that no marked worker has logged any of `events` since the mark. */
  assertSilent(mark: Mark, ...events: readonly string[]): void {
    for (const [{ name, program }, from] of mark.lines) {
      const said = program.lines.slice(from).find(({ event }) => events.includes(String(event)));
      assert.equal(said, undefined, `${name} said ${JSON.stringify(said)}`);
    }
  }

  /**
   * Returns the peers that the marked workers have declared dead since the mark, once per
   * declaration.
   */
  declaredDead(mark: Mark): readonly unknown[] {
    return [...mark.lines]
      .flatMap(([worker, from]) => worker.program.lines.slice(from))
      .filter((line) => line["event"] === "peer_dead").map((line) => line["peer_id"]);
  }

  /**
   * Runs `discover` on the host `place`. It queries the admin, or the worker `from` over a link.
   */
  async discover(place: Place = SERVER_PLACE, from?: PeerId): Promise<Answer> {
    const asked = from === undefined ? [] : ["--from", from];
    const program = this.lab.start(["discover", "--json", ...asked], {}, place);
    await program.exited(HANG_MS);
    return answerOf(program);
  }

  /**
   * Waits for convergence: every living worker, queried with `discover`, reports the same admin,
   * term, living workers and entries, and none is stale.
   *
   * @throws {Error} With the differences, if they remain after `limitMs`.
   */
  async agreed(expected: Expected, limitMs: number, place: Place = SERVER_PLACE): Promise<void> {
    const deadline = performance.now() + limitMs;
    for (;;) {
      const answers = await this.#ask(expected.living, place);
      const objections = answers.flatMap(({ worker, answer }) => {
        const refusal = refusalOf(answer, answers[0]?.answer, expected);
        return refusal === undefined ? [] : [`${worker.name} ${refusal}`];
      });
      if (objections.length === 0) return;
      if (performance.now() > deadline) {
        throw new Error(
          `Expected all to agree on ${expected.admin.name} within ${limitMs} ms, but ${
            objections.join("; ")
          }`,
        );
      }
      await sleep(POLL_MS);
    }
  }

  /**
   * Asserts that the admin answers `discover` on the host `place`, and lists exactly `living` as
   * alive.
   */
  async assertDiscovered({ admin, living }: Expected, place?: Place): Promise<void> {
    const answer = await this.discover(place);
    assert.ok(answer.ok, answer.ok ? "" : answer.reason);
    assert.equal(answer.via, "admin");
    assert.equal(answer.list.admin_peer_id, admin.peerId);
    assert.equal(answer.list.stale, false);
    assert.deepEqual(aliveIn(answer.list), living.map(({ peerId }) => peerId).sort());
  }

  /** Queries `workers` in small groups, because each `discover` is a process. */
  async #ask(
    workers: readonly LabWorker[],
    place: Place,
  ): Promise<readonly { readonly worker: LabWorker; readonly answer: Answer }[]> {
    const answers: { worker: LabWorker; answer: Answer }[] = [];
    for (let asked = 0; asked < workers.length; asked += DISCOVERS_MAX) {
      const some = workers.slice(asked, asked + DISCOVERS_MAX).map(async (worker) => ({
        worker,
        answer: await this.discover(place, worker.peerId),
      }));
      answers.push(...await Promise.all(some));
    }
    return answers;
  }
}

/** Returns the sorted IDs of the workers that `list` reports as alive. */
export function aliveIn(list: WorkerList): readonly PeerId[] {
  return list.workers.filter(({ alive }) => alive).map(({ peer_id }) => peer_id).sort();
}

/**
 * Explains how `answer` differs from the expected state or from `first`. Returns `undefined` if it
 * does not.
 */
function refusalOf(
  answer: Answer,
  first: Answer | undefined,
  { admin, living }: Expected,
): string | undefined {
  if (!answer.ok) return `cannot be asked: ${answer.reason}`;
  const { list } = answer;
  if (list.stale) return "is stale";
  if (list.admin_peer_id !== admin.peerId) return `follows ${list.admin_peer_id}`;
  const alive = aliveIn(list);
  if (alive.join() !== living.map(({ peerId }) => peerId).sort().join()) {
    return `sees ${alive.join(", ")} alive`;
  }
  if (first?.ok !== true) return undefined;
  if (list.term !== first.list.term) return `is in term ${list.term}, not ${first.list.term}`;
  const own = entriesIn(list);
  const others = entriesIn(first.list);
  return own === others ? undefined : `has the entries ${own}, not ${others}`;
}

/** Serializes the living workers' entries, which must be identical on every replica. */
function entriesIn({ workers }: WorkerList): string {
  return JSON.stringify(
    workers.filter(({ alive }) => alive)
      .map(({ peer_id, incarnation, status, current_job, metadata }) => {
        return { peer_id, incarnation, status, current_job, metadata };
      }),
  );
}

function latestOf(lines: readonly Line[]): number {
  return Math.max(...lines.map(timeOf));
}

/** When a line was logged, in milliseconds since 1970. */
function timeOf(line: Line | undefined): number {
  const time = Date.parse(String(line?.["time"]));
  if (Number.isNaN(time)) throw new Error(`Expected a line with its time, got ${line?.["time"]}`);
  return time;
}
