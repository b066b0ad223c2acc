/**
 * Records a client's view of a room during a fault, by polling `discover` and by watching over a
 * link.
 */

import assert from "node:assert/strict";
import { z } from "zod";
import type { PeerId } from "../../../../lib/base/id.ts";
import type { LabWorker } from "../../../../lib/demo/lab/lab.ts";
import type { Line, Program } from "../../../../lib/demo/lab/program.ts";
import { type Place, SERVER_PLACE } from "../../../../lib/demo/lab/site.ts";
import { workerViewSchema } from "../../../../lib/protocol/worker/worker.ts";
import { HANG_MS } from "../harness/condition.ts";
import type { Answer } from "./answer.ts";
import type { MeshRoom } from "./mesh_room.ts";

/** Delay between polls. Each poll is a process that uses half a second of CPU time. */
const PAUSE_MS = 500;

const newsSchema = z.object({ event: z.string(), worker: workerViewSchema });

/** An answer and its arrival time, in milliseconds since 1970. */
interface Told {
  readonly at: number;
  readonly answer: Answer;
}

export class Witness implements AsyncDisposable {
  readonly watch: Program;
  readonly #room: MeshRoom;
  readonly #place: Place;
  readonly #told: Told[] = [];
  readonly #beganAt = Date.now();
  readonly #asking: Promise<void>;
  #isOver = false;

  private constructor(room: MeshRoom, place: Place, watch: Program) {
    this.#room = room;
    this.#place = place;
    this.watch = watch;
    this.#asking = this.#askAgainAndAgain();
  }

  /** Starts observing from the host `place`. Resolves once the watch is connected. */
  static async begin(room: MeshRoom, place: Place = SERVER_PLACE): Promise<Witness> {
    const watch = room.lab.start(["discover", "--watch", "--json"], {}, place);
    await watch.line(({ event }) => event === "watching", "that it watches", HANG_MS);
    return new Witness(room, place, watch);
  }

  /** Stops observing, and waits for the last poll. */
  async end(): Promise<void> {
    this.#isOver = true;
    await this.#asking;
    await this.watch.end();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.end();
  }

  /** Waits for a matching line of the watch, starting at line `from`. */
  async saw(
    wanted: (line: Line) => boolean,
    what: string,
    limitMs: number,
    from = 0,
  ): Promise<void> {
    await this.watch.line(wanted, what, limitMs, from);
  }

  /**
   * Asserts that no answer from the mesh and no watched change omitted one of `workers` or reported
   * it dead. Ignores the server's fallback answers, which list only the workers that have
   * registered again.
   */
  assertNeverMissed(workers: readonly LabWorker[]): void {
    const wanted = new Set<PeerId>(workers.map(({ peerId }) => peerId));
    for (const { answer } of this.#told) {
      if (!answer.ok || answer.via === "server") continue;
      const alive = new Set(
        answer.list.workers.filter(({ alive }) => alive).map(({ peer_id }) => peer_id),
      );
      const missed = [...wanted.difference(alive)];
      assert.deepEqual(missed, [], `An answer by the ${answer.via} left out ${missed.join()}`);
    }
    for (const line of this.watch.lines) {
      const news = newsSchema.safeParse(line);
      if (!news.success || !wanted.has(news.data.worker.peer_id)) continue;
      const { event, worker } = news.data;
      assert.ok(
        event !== "worker_left" && worker.alive,
        `The watch told ${event} of ${worker.peer_id}`,
      );
    }
  }

  /** Asserts that every answer listed all of `workers`, alive or dead. */
  assertNeverForgot(workers: readonly LabWorker[]): void {
    for (const { answer } of this.#told) {
      if (!answer.ok) continue;
      const named = new Set(answer.list.workers.map(({ peer_id }) => peer_id));
      const forgotten = workers.filter(({ peerId }) => !named.has(peerId)).map(({ name }) => name);
      assert.deepEqual(forgotten, [], `An answer by the ${answer.via} forgot ${forgotten.join()}`);
    }
  }

  /** Asserts that every poll got an answer. */
  assertAlwaysAnswered(): void {
    const reasons = this.#told.flatMap(({ answer }) => answer.ok ? [] : [answer.reason]);
    assert.deepEqual(reasons, []);
  }

  /**
   * The longest gap between fresh answers from an admin. Without a fault it is about half a second,
   * the duration of a poll.
   */
  get blindMs(): number {
    const times = this.#told.filter(({ answer }) =>
      answer.ok && answer.via === "admin" && !answer.list.stale
    ).map(({ at }) => at);
    const ends = [this.#beganAt, ...times, this.#told.at(-1)?.at ?? this.#beganAt];
    return Math.max(...ends.map((at, index) => at - (ends[index - 1] ?? at)));
  }

  async #askAgainAndAgain(): Promise<void> {
    while (!this.#isOver) {
      const answer = await this.#room.discover(this.#place);
      this.#told.push({ at: Date.now(), answer });
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
  }
}
