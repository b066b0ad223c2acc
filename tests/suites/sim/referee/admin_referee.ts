/**
 * Checks that a room never has two admins whose decisions both count.
 *
 * Invariants:
 * 1. The server grants a term to one worker, and passes on only the answers of the worker that it
 *    last named as the admin. This holds at every instant.
 * 2. A worker that leads without a majority was granted its term.
 * 3. If one of two leaders knows the other, they overlap only for as long as it takes to detect a
 *    partition, unless one is fenced: the server has replaced it and cannot tell it so.
 */

import type { PeerId } from "../../../../lib/base/id.ts";
import type { Input } from "../../../../lib/mesh/step/input.ts";
import type { FromServer } from "../../../../lib/protocol/signal/signal_message.ts";
import type { SimTime } from "../base/timeline.ts";
import { SERVER } from "../network/signal_server.ts";
import type { WorkerLife } from "../world/worker_life.ts";
import type { World } from "../world/world.ts";
import { PATIENCE_MS } from "./hearing.ts";
import { isHermit, knowsOf } from "./hermit.ts";
import { Violation } from "./violation.ts";

/**
 * The time allowed for one of two leaders to notice that it has lost its quorum. Failure detection
 * takes 5.5 s, the server's record stays fresh for 3 s, and delayed messages can extend either.
 */
const TWO_LEADERS_MS = 9_500;

export class AdminReferee {
  readonly #world: () => World;
  /** The server's latest term and its holder, who is not the admin after a vacancy. */
  #granted: { readonly term: number; readonly holder: PeerId | null } = { term: 0, holder: null };
  #admin: PeerId | null = null;
  /** Every grant, including those of servers that have since restarted. */
  readonly #grants = new Set<string>();
  /** The fenced leaders, each with the admin that replaced it. */
  readonly #fenced = new Map<WorkerLife, PeerId>();
  /** Since when there has been more than one leader. */
  #rivalsSince: SimTime | undefined;

  constructor(world: () => World) {
    this.#world = world;
  }

  /** Checks a message as the server sends it (invariant 1). */
  serverSent(message: FromServer): void {
    if (message.type === "registered_auth" && message.term === 0) {
      // The server has restarted, or the room was empty.
      this.#granted = { term: 0, holder: null };
      this.#admin = null;
    } else if (message.type === "admin_changed") {
      this.#admin = message.admin_peer_id;
      if (this.#admin !== null) this.#checkGrant(this.#admin, message.term);
    } else if (message.type === "worker_list" && message.from_peer_id !== this.#admin) {
      throw new Violation(
        `The server passes on an answer of ${message.from_peer_id}, but its admin is ${this.#admin}`,
      );
    }
  }

  /** A leader that hears the server name an admin has no excuse from then on. */
  stepped(life: WorkerLife, input: Input): void {
    if (input.type === "server_said" && "admin_peer_id" in input.message) this.#fenced.delete(life);
  }

  /** Checks the leaders between steps. Call this periodically. */
  inspect(): void {
    const leaders = this.#world().lives.filter((life) =>
      life.state === "running" && life.view.leads
    );
    for (const life of leaders) {
      const { quorum, term } = life.view;
      if (quorum !== "majority" && !this.#grants.has(`${term} ${life.peerId}`)) {
        throw new Violation(`${life.name} leads without a majority or a grant of term ${term}`);
      }
      this.#noteFence(life);
    }
    this.#checkRivals(leaders.filter((life) => !this.#fenced.has(life)));
  }

  #checkGrant(admin: PeerId, term: number): void {
    const last = this.#granted;
    if (term < last.term || term === last.term && admin !== last.holder) {
      throw new Violation(
        `The server grants term ${term} to ${admin}, after term ${last.term} to ${last.holder}`,
      );
    }
    this.#granted = { term, holder: admin };
    this.#grants.add(`${term} ${admin}`);
  }

  /** A fence lasts until the leader hears the server or its successor. */
  #noteFence(life: WorkerLife): void {
    const { network, server } = this.#world();
    // A server that has lost power has no socket for the leader, which learns that only later.
    const isCutOff = !life.view.hasServer || !network.passesBothWays(life.name, SERVER) ||
      server.metadataOf(life.peerId) === undefined;
    const isReplaced = server.up && this.#admin !== life.peerId;
    if (isCutOff && isReplaced && this.#admin !== null) this.#fenced.set(life, this.#admin);
    const successor = this.#fenced.get(life);
    if (successor && life.view.liveness.get(successor) === "alive") this.#fenced.delete(life);
  }

  #checkRivals(leaders: readonly WorkerLife[]): void {
    const { lives, timeline } = this.#world();
    // A worker that has just started or resumed needs time to notice what it missed.
    const ripe = leaders.filter((life) => timeline.now - life.unsettledAt > PATIENCE_MS);
    const rulers = ripe.filter((life) => !isHermit(life, lives));
    // Two leaders that never met each lead their own room. The same holds once one has said goodbye
    // to the other.
    const met = rulers.some((life) => rulers.some((other) => knowsOf(life, other)));
    if (!met) {
      this.#rivalsSince = undefined;
      return;
    }
    this.#rivalsSince ??= timeline.now;
    if (timeline.now - this.#rivalsSince <= TWO_LEADERS_MS) return;
    throw new Violation(`${rulers.map((life) => life.name).join(" and ")} lead at the same time`);
  }
}
