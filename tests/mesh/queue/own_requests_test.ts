/** Tests the queue rows that workers write as clients join, disconnect, return and withdraw. */

import assert from "node:assert/strict";
import type { JobId, LinkId, PeerId } from "../../../lib/base/id.ts";
import { instant } from "../../../lib/base/time.ts";
import {
  AWAY_MAX_MS,
  OwnRequests,
  REQUESTS_PER_KEY_MAX,
} from "../../../lib/mesh/queue/own_requests.ts";
import { requestsIn } from "../../../lib/mesh/queue/waiting_list.ts";
import type { ShownPass } from "../../../lib/protocol/member/pass.ts";
import type { Removal } from "../../../lib/protocol/member/removal.ts";
import type { Needs, QueueRow } from "../../../lib/protocol/worker/queue_message.ts";
import type { WorkerEntry } from "../../../lib/protocol/worker/worker.ts";
import { roomOf } from "../../net/link/hello_self.ts";
import { START_DATE_MS } from "../../support/clocks.ts";
import { link, peer } from "../peers.ts";
import { ANY, entry, jobOf, serving } from "../queued.ts";

/** Workers that share one set of rows, as in a room with no latency. */
class Room {
  readonly #rows = new Map<PeerId, Map<JobId, QueueRow>>();
  readonly #books = new Map<string, OwnRequests>();
  readonly #links = new Set<LinkId>();
  readonly entries = new Map<PeerId, WorkerEntry>();
  readonly dead = new Set<string>();
  /** Links whose clients were told that their request has ended. */
  readonly told: string[] = [];
  removals: readonly Removal[] = [];
  now = 0;

  /** Queues `job` at `worker`. Returns the reason if it is refused. */
  joins(
    client: string,
    job: string,
    worker: string,
    pass?: ShownPass,
    needs = ANY,
  ): string | undefined {
    const linkId = link(`${client}.${job}.${worker}`);
    this.#links.add(linkId);
    const wallMs = START_DATE_MS + this.now;
    const visitor = { client: peer(client), pass, jobId: jobOf(job), needs, wallMs };
    const refusal = this.#book(worker).join(linkId, visitor, this.#requests());
    this.settle();
    return refusal;
  }

  /** Ends the client's subscription at `worker`, as if its link had closed. */
  loses(client: string, job: string, worker: string): void {
    this.#links.delete(link(`${client}.${job}.${worker}`));
    this.settle();
  }

  withdraws(client: string, job: string, worker: string, pass?: ShownPass): void {
    const party = { client_id: peer(client), pass };
    this.#book(worker).withdraw(link(`${client}.${job}.${worker}`), jobOf(job), party);
    this.settle();
  }

  is(name: string, changes: Partial<WorkerEntry>): void {
    this.entries.set(peer(name), entry(name, changes));
    this.settle();
  }

  restarts(worker: string): void {
    this.#books.delete(worker);
    this.dead.delete(worker);
    this.settle();
  }

  /** Reconciles every live worker until none writes a row. */
  settle(): void {
    for (let round = 0; round < 10; round++) {
      let written = 0;
      for (const name of ["w1", "w2", "w3"]) {
        if (this.dead.has(name)) continue;
        const running = this.entries.get(peer(name));
        const changes = this.#book(name).reconcile({
          requests: this.#requests(),
          runningJobIds: [running?.status === "busy" ? running.current_job?.job_id : undefined]
            .filter((jobId) => jobId !== undefined),
          watches: (linkId) => this.#links.has(linkId),
          removals: this.removals,
        }, instant(this.now));
        for (const { linkId } of this.#book(name).takeDismissed()) this.told.push(linkId);
        const rows = this.#rows.get(peer(name)) ?? new Map<JobId, QueueRow>();
        for (const [jobId, row] of changes) {
          if (row === undefined) rows.delete(jobId);
          else rows.set(jobId, row);
        }
        this.#rows.set(peer(name), rows);
        written += changes.size;
      }
      if (written === 0) return;
    }
    assert.fail("The books never come to rest");
  }

  /** All rows, each formatted like `w1: a waits 1`. */
  get rows(): string {
    return [...this.#rows].flatMap(([author, rows]) =>
      [...rows].map(([job, { standing, ticket }]) =>
        `${author}: ${job.replace(/^job-0*/, "")} ${standing} ${ticket}`
      )
    ).join(", ");
  }

  get needs(): Needs[] {
    return this.#requests().map(({ needs }) => needs);
  }

  #requests() {
    const isLiving = (author: PeerId) => !this.dead.has(author);
    return requestsIn({ rows: this.#rows, entries: this.entries, isLiving });
  }

  #book(name: string): OwnRequests {
    const book = this.#books.get(name) ?? new OwnRequests(peer(name));
    this.#books.set(name, book);
    return book;
  }
}

Deno.test("clients queue in order, and keep their positions when they reconnect", () => {
  const room = new Room();
  room.joins("anna", "a", "w1");
  room.joins("ben", "b", "w2");
  assert.equal(room.joins("anna", "a", "w1"), undefined, "said again");
  assert.equal(room.rows, "w1: a waits 1, w2: b waits 2");
  room.loses("anna", "a", "w1");
  assert.equal(room.rows, "w1: a away 1, w2: b waits 2");
  room.joins("anna", "a", "w2");
  assert.equal(room.rows, "w1: a away 1, w2: b waits 2, w2: a waits 1");
});

Deno.test("a waiting request can start and stop avoiding a GPU, and keeps its position", () => {
  const room = new Room();
  for (const needs of [ANY, { ...ANY, suspects: ["GPU-1"] }, ANY]) {
    room.joins("anna", "a", "w1", undefined, needs);
    assert.deepEqual(room.needs, [needs]);
    assert.equal(room.rows, "w1: a waits 1");
  }
});

Deno.test("a request that starts or is withdrawn leaves no rows", () => {
  for (const ends of ["runs here", "runs elsewhere", "withdrawn here", "withdrawn elsewhere"]) {
    const room = new Room();
    room.joins("anna", "a", "w1");
    room.loses("anna", "a", "w1");
    room.joins("anna", "a", "w2");
    if (ends === "runs here") room.is("w2", serving("busy", "a", "anna"));
    if (ends === "runs elsewhere") room.is("w3", serving("busy", "a", "anna"));
    if (ends === "withdrawn here") room.withdraws("anna", "a", "w2");
    if (ends === "withdrawn elsewhere") room.withdraws("anna", "a", "w3");
    assert.equal(room.rows, "", ends);
  }
});

Deno.test("a removed member's requests are dropped, even while disconnected or after a worker restart", () => {
  const pass = (key: string) => ({ name: "ann", key, made_at: 1 });
  for (const restarts of [false, true]) {
    const room = new Room();
    room.joins("anna", "a", "w1", pass("A"));
    room.loses("anna", "a", "w1");
    room.joins("anna", "a", "w2", pass("A"));
    room.joins("ben", "b", "w2", pass("B"));
    room.joins("owner", "c", "w2");
    room.loses("anna", "a", "w2");
    if (restarts) room.restarts("w1");
    assert.equal(room.rows, "w1: a away 1, w2: a away 1, w2: b waits 2, w2: c waits 3");
    const info = { room_id: roomOf("lab2room0001"), at: 1, staying: [], signature: "" };
    room.removals = [{ ...info, key: "A" }];
    room.settle();
    assert.equal(room.rows, "w2: b waits 2, w2: c waits 3");
    room.removals = [...room.removals, { ...info, key: null }];
    room.settle();
    assert.equal(room.rows, "w2: c waits 3", "who has the room's own invite is never out");
  }
});

Deno.test("a waiting client is notified when another process with its key withdraws the request", () => {
  const room = new Room();
  room.joins("anna", "a", "w1");
  room.withdraws("anna", "a", "w2");
  assert.deepEqual([room.rows, room.told], ["", [link("anna.a.w1")]]);
  room.joins("anna", "b", "w1");
  room.withdraws("anna", "b", "w1");
  room.joins("anna", "c", "w1");
  room.is("w2", serving("busy", "c", "anna"));
  assert.equal(room.told.length, 1, "who withdraws it, or has it run, knows");
});

Deno.test("a worker that wrote a row and died deletes it after restarting, if the request has ended", () => {
  const room = new Room();
  room.joins("anna", "a", "w1");
  room.dead.add("w1");
  room.joins("anna", "a", "w2");
  room.is("w3", serving("busy", "a", "anna"));
  room.is("w3", {});
  assert.match(room.rows, /w1: a waits 1/);
  assert.match(room.rows, /a over 1/);
  room.loses("anna", "a", "w1");
  room.restarts("w1");
  assert.equal(room.rows, "");
});

Deno.test("a restarted worker keeps the positions of the clients that waited there", () => {
  const room = new Room();
  room.joins("anna", "a", "w1");
  room.joins("ben", "b", "w1");
  room.loses("anna", "a", "w1");
  room.loses("ben", "b", "w1");
  room.restarts("w1");
  assert.equal(room.rows, "w1: a away 1, w1: b away 2");
  room.joins("anna", "a", "w1");
  assert.equal(room.rows, "w1: a waits 1, w1: b away 2");
});

Deno.test("a place is kept for a week, and no longer", () => {
  const room = new Room();
  room.joins("anna", "a", "w1");
  room.loses("anna", "a", "w1");
  room.now = AWAY_MAX_MS - 1;
  room.settle();
  assert.equal(room.rows, "w1: a away 1");
  room.now = AWAY_MAX_MS;
  room.settle();
  assert.equal(room.rows, "");
});

Deno.test("a client cannot withdraw or take another's request, and one key cannot fill the queue", () => {
  const room = new Room();
  room.joins("anna", "a", "w1");
  room.withdraws("ben", "a", "w2", { name: "ben", key: "B", made_at: 1 });
  assert.equal(room.rows, "w1: a waits 1");
  assert.match(room.joins("ben", "a", "w1") ?? "", /submitted from another computer/);
  for (let index = 0; index < REQUESTS_PER_KEY_MAX; index++) room.joins("ben", `b${index}`, "w1");
  assert.match(room.joins("ben", "c", "w1") ?? "", /You already have 16 queued jobs/);
  assert.equal(room.joins("carl", "d", "w1"), undefined);
});

Deno.test("a keeper gets the place that the job's owner has left, and nobody else's", () => {
  const room = new Room();
  const passOf = (name: string) => ({ name, key: name, made_at: 1 });
  const keeperJoinsFor = (name: string) =>
    room.joins("w1", "a", "w1", undefined, {
      ...ANY,
      owner: { client_id: peer(name), pass: passOf(name) },
    });
  room.joins("anna", "a", "w1", passOf("anna"));
  room.joins("ben", "b", "w1", passOf("ben"));
  assert.match(keeperJoinsFor("anna") ?? "", /another computer/);
  room.loses("anna", "a", "w1");
  assert.match(keeperJoinsFor("ben") ?? "", /another computer/);
  assert.equal(room.rows, "w1: a away 1, w1: b waits 2");
  assert.equal(keeperJoinsFor("anna"), undefined);
  assert.equal(room.rows, "w1: a waits 1, w1: b waits 2");
});

Deno.test("a queued job is withdrawn by its person on any computer, or by the room's owner", () => {
  const pass = (name: string) => ({ name, key: name, made_at: 1 });
  const cases = [
    ["ann", pass("ann"), ""],
    ["ann", undefined, ""],
    ["ann", pass("ben"), "w1: a waits 1"],
    ["everyone", pass("everyone"), "w1: a waits 1"],
  ] as const;
  for (const [submitter, withdrawer, rows] of cases) {
    const room = new Room();
    room.joins("anna", "a", "w1", pass(submitter));
    room.withdraws("desktop", "a", "w2", withdrawer);
    assert.equal(room.rows, rows, `${withdrawer?.name} withdraws the job of ${submitter}`);
  }
});

Deno.test("a request that has ended cannot be queued again", () => {
  const room = new Room();
  room.joins("anna", "a", "w1");
  room.dead.add("w1");
  room.withdraws("anna", "a", "w2");
  assert.match(room.joins("anna", "a", "w3") ?? "", /no longer queued/);
});
