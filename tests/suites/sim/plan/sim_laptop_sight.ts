/** Gets lists of the room as `LocalKeeper` does, and feeds them to the real `LaptopView`. */

import { type Clock, SECOND_MS } from "../../../../lib/base/time.ts";
import type { LaptopView, RoomLook } from "../../../../lib/keeper/core/laptop_view.ts";
import { LIVENESS_TIMING } from "../../../../lib/net/core/liveness_timing.ts";
import type { WorkerView } from "../../../../lib/protocol/worker/worker.ts";
import type { Waiting } from "./sim_client_link.ts";
import type { SimHost } from "./sim_host.ts";
import type { Stage } from "./sim_keeper.ts";
import type { SimSocket } from "./sim_socket.ts";
import { type Sight, SimWorkerSight } from "./sim_worker_sight.ts";

/** The timeout of a request over HTTP, and of the calls to all known ports. */
const REQUEST_MS = 10 * SECOND_MS;

/** A list, and the worker that has sent it. The server's own copy has none. */
interface Answer {
  readonly workers: RoomLook["workers"];
  readonly source: Sight | undefined;
}

export class SimLaptopSight implements Sight {
  workers: readonly WorkerView[] | undefined;
  readonly view: LaptopView;
  readonly #host: SimHost;
  readonly #stage: Stage;
  readonly #socket: SimSocket;
  readonly #clock: Clock;
  #source: Sight | undefined;
  #look: Waiting<void> | undefined;

  constructor(host: SimHost, stage: Stage, { socket, clock }: { socket: SimSocket; clock: Clock }) {
    this.view = new stage.code.LaptopView();
    this.#host = host;
    this.#stage = stage;
    this.#socket = socket;
    this.#clock = clock;
  }

  isCurrent(worker: SimHost): boolean {
    return this.#look === undefined && this.#source?.isCurrent(worker) === true;
  }

  /** Starts a look, or lets a second of it pass. */
  renew(): void {
    this.#look ??= this.#lookOnce();
    if (this.#look.next().done) this.#look = undefined;
  }

  *#lookOnce(): Waiting<void> {
    const { room } = this.#stage;
    const startedAt = this.#clock.now();
    const answer = yield* this.#ask();
    this.#source = answer?.source;
    if (answer === undefined) {
      this.view.lose();
      this.workers = undefined;
      return;
    }
    const heard = room.links.of(this.#host).filter(({ isStalled }) => !isStalled)
      .map(({ connection }) => connection.ends[1].id);
    const isServerCopy = answer.source === undefined;
    const look = { workers: answer.workers, isServerCopy, startedAt, heard: new Set(heard) };
    const workers = this.view.see(look, this.#clock.now());
    const isSame = workers.length === this.workers?.length &&
      workers.every((worker, at) => worker === this.workers?.[at]);
    if (!isSame) this.workers = workers;
  }

  /** Asks a linked worker, the admin, the server, and at last any worker at its port. */
  *#ask(): Waiting<Answer | undefined> {
    const { room } = this.#stage;
    const { server } = room;
    const { listMs } = LIVENESS_TIMING;
    const host = this.#host;
    const [link] = room.links.of(host).map(({ connection }) => connection);
    const linked = link &&
      (yield* within(listMs, () => link.isSound && this.#sightOf(link.ends[1])));
    if (linked?.hasMajority) return answerOf(linked);
    const anyWorker = () =>
      !room.needsServer &&
      this.#sightOf(room.hosts.find((one) => !one.isClient && one.reaches(host)));
    const direct = !this.#socket.isRegistered && anyWorker();
    if (direct) return answerOf(direct);
    const mayAskAdmin = this.#socket.isRegistered && server.workers.length > 0;
    const admin = mayAskAdmin &&
      (yield* within(listMs, () => this.#socket.carries && this.#admin()));
    if (admin) return answerOf(admin);
    if (yield* within(REQUEST_MS, () => server.answers(host))) {
      const workers = server.workers.map(({ entry, silentMs }) => ({
        ...entry,
        current_job: null,
        last_heard_ms: silentMs,
      }));
      return { workers, source: undefined };
    }
    this.#socket.doubt();
    const other = !room.needsServer && (yield* within(REQUEST_MS, anyWorker));
    return other ? answerOf(other) : undefined;
  }

  /** The server's admin is a worker with a majority, or else any that has the server as its witness. */
  #admin(): SimWorkerSight | undefined {
    const { room } = this.#stage;
    const sights = room.server.workers.filter(({ host }) => room.members.get(host)?.socket.carries)
      .flatMap(({ host }) => this.#sightOf(host) ?? []);
    return sights.find(({ hasMajority }) => hasMajority) ?? sights[0];
  }

  /** A worker that has only just started leaves its answer to others. */
  #sightOf(worker: SimHost | undefined): SimWorkerSight | undefined {
    const sight = worker && this.#stage.keepers.get(worker)?.sight;
    return sight instanceof SimWorkerSight && sight.hasCaughtUp ? sight : undefined;
  }
}

function answerOf(source: SimWorkerSight): Answer {
  return { workers: source.list, source };
}

/** Tries once per second, and returns the first success. */
function* within<T>(limitMs: number, attempt: () => T | false | undefined): Waiting<T | undefined> {
  for (let waitedMs = 0; waitedMs < limitMs; waitedMs += SECOND_MS) {
    const result = attempt();
    if (result) return result;
    yield SECOND_MS;
  }
  return undefined;
}
