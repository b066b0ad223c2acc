/**
 * Checks the safety of a simulated mesh at every step. It compares what the nodes do with the true
 * state of the network and of each worker.
 *
 * Invariants:
 * 1. A node's term never decreases, except to the server's after a liar has pushed it too far above
 *    that.
 * 2. An actor and sequence number never identify two different changes.
 * 3. A worker has at most three dials in flight, and two workers never dial each other at once.
 * 4. A reachable worker is never declared dead, and its link is never dropped because of a third
 *    worker's message.
 * 5. A node counts exactly its open links. A late close of an old link has no effect.
 * 6. An entry holds only values that its owner set, and the owner's replica holds the latest.
 * 7. No node sets timers or sends messages in a busy loop.
 * 8. A query is answered if the admin and the server are healthy, or, on a link, if that worker is.
 * 9. Candidates are verified concurrently, and the view shows a partition by the time it is
 *    logged.
 * 10. A replica holds no change that no worker wrote. Waiting changes, remembered workers and
 *     pending timers are bounded.
 */

import type { LinkId, PeerId } from "../../../../lib/base/id.ts";
import type { LogFields } from "../../../../lib/base/log.ts";
import { TERM_JUMP_MAX } from "../../../../lib/protocol/signal/signal_message.ts";
import type { Effect } from "../../../../lib/mesh/step/effect.ts";
import type { Input } from "../../../../lib/mesh/step/input.ts";
import { MESH_TIMING } from "../../../../lib/mesh/step/timing.ts";
import type { SignedChange } from "../../../../lib/protocol/link/mesh_message.ts";
import { decodeOnce } from "../base/shared_decoder.ts";
import type { SimTime } from "../base/timeline.ts";
import { ANSWER_MS, type Question } from "../client/asking_client.ts";
import { CLIENT, type LinkQuestion } from "../client/caller.ts";
import type { LinkEnd } from "../network/link_layer.ts";
import { SERVER } from "../network/signal_server.ts";
import type { WorkerLife } from "../world/worker_life.ts";
import type { World } from "../world/world.ts";
import { excessOf } from "./bounds.ts";
import { shownBy, statusesOf } from "./convergence.ts";
import { ElectionWatch } from "./election_watch.ts";
import { givenUp, hearsWell } from "./hearing.ts";
import { Violation } from "./violation.ts";

/** The most timer events per second. Heartbeats and deadlines need only a few. */
const WAKES_MAX = 40;
/** The most messages per second. An admin sends a few hundred when ten workers join. */
const SENDS_MAX = 1_500;

interface Book {
  term: number;
  second: number;
  wakes: number;
  sends: number;
  readonly links: Map<PeerId, LinkId>;
  readonly elections: ElectionWatch;
}

export class Referee {
  readonly #world: () => World;
  readonly #books = new Map<WorkerLife, Book>();
  readonly #contents = new Map<string, string>();
  readonly #seenChanges = new WeakSet<SignedChange>();
  readonly #everSet = new Map<string, Set<string>>();
  /** When the server's admin or term last changed. */
  #adminAt: SimTime = 0;
  #adminKnown = "";

  constructor(world: () => World) {
    this.#world = world;
  }

  /** Checks one step. */
  stepped(life: WorkerLife, input: Input, effects: readonly Effect[]): void {
    const book = this.#books.get(life) ?? {
      term: 0,
      second: 0,
      wakes: 0,
      sends: 0,
      links: new Map(),
      elections: new ElectionWatch(),
    };
    this.#books.set(life, book);
    this.#checkPace(life, book, input, effects);
    const unasked = book.elections.stepped(life, input, effects);
    if (unasked !== undefined) {
      throw new Violation(`${life.name} asks one candidate, but not ${unasked} at the same time`);
    }
    const changed = input.type === "link_opened" || input.type === "link_closed";
    // A link that is dropped in the step in which it opens was refused, and never counted.
    const counts = input.type === "link_opened" && input.role === "worker";
    const refused = counts &&
      effects.some((effect) => effect.type === "drop" && effect.linkId === input.linkId);
    if (counts && !refused) book.links.set(input.peerId, input.linkId);
    if (input.type === "link_closed" && book.links.get(input.peerId) === input.linkId) {
      book.links.delete(input.peerId);
    }
    for (const effect of effects) {
      if (effect.type === "send" && effect.message.type === "state_broadcast") {
        for (const change of effect.message.changes) this.#checkChange(change);
      } else if (effect.type === "drop" && input.type === "peer_said") {
        const given = givenUp(this.#world(), life, effect.linkId);
        if (given !== undefined && given !== input.peerId) {
          throw new Violation(
            `${life.name} gives up its link to ${given} on the word of ${input.peerId}`,
          );
        }
      } else if (effect.type === "dial") {
        this.#checkDial(life, effect.peerId);
      } else if (effect.type === "log") {
        this.#checkNotice(life, effect.fields);
      }
    }
    if (input.type === "status_changed" || input.type === "started" || input.type === "stopping") {
      const key = `${life.peerId}/${life.incarnation}`;
      const set = this.#everSet.get(key) ?? new Set();
      for (const { status } of life.slots) this.#everSet.set(key, set.add(status));
    }
    if (effects.some((effect) => effect.type === "log" && effect.fields["event"] === "held")) {
      this.#everSet.get(`${life.peerId}/${life.incarnation}`)?.add("reserved");
    }
    if (changed) this.#checkLinks(life, book);
  }

  /** Checks all nodes between steps. Call this periodically. */
  inspect(): void {
    const world = this.#world();
    this.#noteAdmin();
    for (const life of world.lives) {
      const book = this.#books.get(life);
      const view = life.view;
      if (book !== undefined) {
        // A drop this large is a reset to the server's term. See `Term.onServerTerm`.
        const beganAnew = book.term - view.term > TERM_JUMP_MAX / 2;
        if (view.term < book.term && !beganAnew) {
          throw new Violation(
            `The term of ${life.name} went back from ${book.term} to ${view.term}`,
          );
        }
        book.term = view.term;
      }
      const excess = excessOf(life, world.changesWritten);
      if (excess !== undefined) throw new Violation(excess);
      for (const entry of view.entries.values()) {
        if (world.strangers.has(entry.peer_id)) continue;
        const set = this.#everSet.get(`${entry.peer_id}/${entry.incarnation}`);
        if (set?.has(entry.status) !== true) {
          throw new Violation(
            `${life.name} sees ${entry.peer_id} as ${entry.status}, which it never was in life ${entry.incarnation}`,
          );
        }
      }
      const own = statusesOf(life.entry);
      if (
        life.state === "running" && life.process.caughtUp &&
        own !== statusesOf(shownBy(life))
      ) {
        throw new Violation(
          `${life.name} set ${statusesOf(shownBy(life))}, but its own entry says ${own}`,
        );
      }
    }
  }

  /** Checks a query through the server whose deadline has passed. */
  judge(question: Question): void {
    const peerId = this.#noteAdmin();
    if (question.answer !== undefined) return;
    const world = this.#world();
    const admin = world.lives.find((life) => life.peerId === peerId);
    if (admin === undefined || admin.state !== "running" || question.refusal !== undefined) return;
    const wellSince = Math.max(
      this.#adminAt,
      admin.unsettledAt,
      world.server.startedAt,
      world.network.fineSince(admin.name, SERVER),
      world.network.fineSince(CLIENT, SERVER),
      admin.serverLine.soundSince,
      world.client.soundSince,
    );
    if (wellSince > question.askedAt - ANSWER_MS) return;
    throw new Violation(`A question at ${Math.round(question.askedAt)} ms was not answered`);
  }

  /**
   * Checks a query over a link whose deadline has passed. At rest, the only excuse for silence is
   * that the incarnation behind the link has ended, which the client detects by this timeout.
   */
  judgeLink(question: LinkQuestion, atRest: boolean): void {
    if (question.answer !== undefined || question.abandoned) return;
    const world = this.#world();
    const worker = world.lives.find((life) => life.peerId === question.worker);
    if (worker === undefined || worker.state !== "running") return;
    const end = world.links.endsOf(worker).find(({ linkId }) => linkId === question.linkId);
    const wellSince = Math.max(
      question.openedAt,
      end?.openedAt ?? Infinity,
      worker.unsettledAt,
      world.network.fineSince(CLIENT, worker.name),
    );
    const excuse = atRest ? end?.state !== "open" : wellSince > question.askedAt - ANSWER_MS;
    if (excuse) return;
    throw new Violation(
      `${worker.name} did not answer a question on a link at ${Math.round(question.askedAt)} ms`,
    );
  }

  #noteAdmin(): string | null {
    const { server, timeline } = this.#world();
    const { peerId, term } = server.admin;
    const known = `${peerId} ${term}`;
    if (known !== this.#adminKnown) this.#adminAt = timeline.now;
    this.#adminKnown = known;
    return peerId;
  }

  #checkChange(change: SignedChange): void {
    if (this.#seenChanges.has(change)) return;
    this.#seenChanges.add(change);
    if (this.#world().strangers.has(change.author)) return;
    const info = decodeOnce(change.change);
    if (info === undefined) throw new Violation(`${change.author} sent a change that is none`);
    const key = `${info.actor}/${info.seq}`;
    const before = this.#contents.get(key);
    if (before !== undefined && before !== change.change) {
      throw new Violation(`${change.author} used number ${info.seq} of one actor twice`);
    }
    this.#contents.set(key, change.change);
  }

  #checkDial(life: WorkerLife, peerId: PeerId): void {
    const world = this.#world();
    const dials = world.links.endsOf(life).filter(isDialling);
    if (dials.length >= MESH_TIMING.dialsInFlightMax) {
      throw new Violation(`${life.name} has ${dials.length + 1} dials in flight`);
    }
    const other = world.lives.find((candidate) => candidate.peerId === peerId);
    const glare = other !== undefined &&
      world.links.endsOf(other).some((end) => isDialling(end) && end.peerId === life.peerId);
    if (glare) throw new Violation(`${life.name} and ${peerId} dial each other at once`);
  }

  #checkNotice(life: WorkerLife, fields: LogFields): void {
    const event = fields["event"];
    const dead = event === "peer_dead" ? String(fields["peer_id"]) : undefined;
    if (dead !== undefined && hearsWell(this.#world(), life, dead)) {
      throw new Violation(`${life.name} declared the living ${dead} dead, although it hears it`);
    }
    const reports = event === "partitioned" || event === "healed";
    if (reports && life.view.partitioned !== (event === "partitioned")) {
      throw new Violation(`${life.name} reports ${event}, but its own view says otherwise`);
    }
  }

  #checkPace(life: WorkerLife, book: Book, input: Input, effects: readonly Effect[]): void {
    const second = Math.floor(this.#world().timeline.now / 1000);
    if (book.second !== second) Object.assign(book, { second, wakes: 0, sends: 0 });
    if (input.type === "woke") book.wakes++;
    for (const { type } of effects) if (type === "send" || type === "tell_server") book.sends++;
    // The admin relays four signals per link, and each unreachable peer has its own deadlines.
    const { length: size } = this.#world().machines;
    const sendsMax = Math.max(SENDS_MAX, 4 * size ** 2);
    const wakesMax = Math.max(WAKES_MAX, 4 * size);
    if (book.wakes > wakesMax) throw new Violation(`${life.name} is woken all the time`);
    if (book.sends > sendsMax) throw new Violation(`${life.name} talks all the time`);
  }

  #checkLinks(life: WorkerLife, book: Book): void {
    const counted = life.view.links.toSorted().join();
    const open = [...book.links.keys()].toSorted().join();
    if (counted !== open) {
      throw new Violation(`${life.name} counts links to [${counted}], but has them to [${open}]`);
    }
  }
}

/** A call to a port needs no signaling, and is not limited like a dial. */
function isDialling({ offers, isCall, state }: LinkEnd): boolean {
  return offers && !isCall && state === "dialling";
}
