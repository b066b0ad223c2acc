/**
 * Rate-limits the work that peers can cause on this worker, with a token bucket each. A machine
 * that exceeds its budget is blocked for a while, so that it cannot slow down the others.
 */

import { setNewest } from "../../base/bounded_map.ts";
import { Bucket } from "../../base/bucket.ts";
import type { PeerId } from "../../base/id.ts";
import { addMs, type Clock, FAR_PAST, type Instant, MINUTE_MS } from "../../base/time.ts";
import type { Hello } from "../../protocol/link/hello.ts";
import type { LinkMessage } from "../../protocol/link/link_message.ts";
import type { PublicKey } from "../../protocol/name/identity.ts";

/**
 * The budget of one worker, or of all clients on a machine. A busy worker sends about 30 messages a
 * second. Higher: a flood costs more before it is blocked; lower: a laptop that is catching up gets
 * blocked.
 */
const WORK = { capacity: 5_000, perSecond: 500 };
/** The message length that costs as much to parse as the base cost of a message. */
const CHARACTERS_FOR_ONE = 16 * 1024;
/**
 * Costs other than 1: higher for messages that cause much work or large answers, and lower for
 * those sent per piece of a file.
 */
const COSTS: Readonly<Partial<Record<LinkMessage["type"], number>>> = {
  query_workers: 50,
  // Every command starts with one. This allows a machine the rate that the server allows an address.
  query_room: 5,
  state_request: 50,
  watch: 50,
  hold_request: 50,
  ledger_query: 10,
  ledger_news: 5,
  timeline_query: 10,
  progress_query: 3,
  job_peek: 3,
  job_stop_model: 10,
  disk_query: 50,
  copy_watch: 20,
  copy_fetch: 20,
  task_query: 20,
  task_offer: 5,
  files_query: 100,
  files_fetch: 100,
  transfer_credit: 0.1,
  direct_port: 50,
  relay_link: 50,
  relay_credit: 0.1,
};
/**
 * What a worker is charged instead. Earlier releases send these for each task of a batch without pacing
 * themselves, and still charge the full cost.
 */
const WORKER_COSTS: typeof COSTS = { task_query: 1, task_news: 0.25 };
/** With less than this left, a machine's clients are asked to pause. */
const RESERVE = WORK.capacity / 2;
/** Data frames of at least this size are free. Only the last piece of a file is smaller. */
const PIECE_BYTES = 4 * 1024;
/** The cost of a smaller frame. Higher: sending thousands of tiny files counts as a flood. */
const SMALL_PIECE_COST = 0.05;
/**
 * Maximum accounts. Higher: more memory; lower: a flooder with that many identities can evict its
 * block.
 */
const MACHINES_MAX = 1_000;
/** How long a machine is blocked. */
export const BLOCKED_MS = 10 * MINUTE_MS;

/** Returns the most that a worker of any release charges for a message. Senders pace themselves by it. */
export function messageCost(type: LinkMessage["type"] | undefined, characters: number): number {
  return (type === undefined ? 1 : COSTS[type] ?? 1) + characters / CHARACTERS_FOR_ONE;
}

interface Account {
  readonly work: Bucket;
  blockedUntil: Instant;
}

/** The remaining budget of each peer. */
export class LinkBudget {
  readonly #clock: Pick<Clock, "now">;
  readonly #accounts = new Map<PublicKey | PeerId, Account>();

  constructor(clock: Pick<Clock, "now">) {
    this.#clock = clock;
  }

  /**
   * Charges `peer` for a message. If its budget is exhausted, blocks its machine and returns false.
   */
  affords(peer: Hello, type: LinkMessage["type"] | undefined, characters: number): boolean {
    const reduced = peer.role === "worker" && type !== undefined ? WORKER_COSTS[type] : undefined;
    if (reduced === undefined) return this.#take(peer, messageCost(type, characters));
    return this.#take(peer, reduced + characters / CHARACTERS_FOR_ONE);
  }

  /** Returns for how long the clients of a machine should pause; 0 while enough of its budget is left. */
  pauseMs(machine: PublicKey): number {
    return this.#accounts.get(machine)?.work.waitMs(RESERVE, this.#clock.now()) ?? 0;
  }

  /** Like {@linkcode LinkBudget.affords}, for a data frame. */
  affordsPiece(peer: Hello, bytes: number): boolean {
    return bytes >= PIECE_BYTES || this.#take(peer, SMALL_PIECE_COST);
  }

  #take({ peer_id, public_key: machine, role }: Hello, cost: number): boolean {
    const now = this.#clock.now();
    // Workers of a cluster share a home folder and so a key. Thirty that start at once are not a
    // flood.
    const account = this.#account(role === "worker" ? peer_id : machine, now);
    if (account.work.take(cost, now)) return true;
    this.#account(machine, now).blockedUntil = addMs(now, BLOCKED_MS);
    return false;
  }

  /** Whether `machine` is blocked. */
  isBlocked(machine: PublicKey): boolean {
    return (this.#accounts.get(machine)?.blockedUntil ?? FAR_PAST) > this.#clock.now();
  }

  #account(holder: PublicKey | PeerId, now: Instant): Account {
    const account = this.#accounts.get(holder) ??
      { work: new Bucket(WORK, now), blockedUntil: FAR_PAST };
    setNewest(this.#accounts, holder, account, MACHINES_MAX);
    return account;
  }
}
