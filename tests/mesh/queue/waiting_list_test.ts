/**
 * Tests the queue that every replica computes: its requests, their order and whose client is
 * connected.
 */

import assert from "node:assert/strict";
import fc from "fast-check";
import {
  nextQueueNumber,
  type QueueInfo,
  requestsIn,
  ROWS_MAX,
  waitingIn,
} from "../../../lib/mesh/queue/waiting_list.ts";
import { QUEUE_NUMBER_MAX, type QueueRow } from "../../../lib/protocol/worker/queue_message.ts";
import type { WorkerEntry } from "../../../lib/protocol/worker/worker.ts";
import { peer, peers } from "../peers.ts";
import { entry, jobOf, row, rowsOf, serving, type Written } from "../queued.ts";

function factsOf(
  written: Written,
  living: string,
  entries: readonly WorkerEntry[] = [],
): QueueInfo {
  return {
    rows: rowsOf(written),
    entries: new Map(entries.map((one) => [one.peer_id, one])),
    isLiving: (author) => peers(living).has(author),
  };
}

/**
 * Formats the queue: `a` for a job whose client is connected, and `(a)` for one whose client is
 * not.
 */
function told(info: QueueInfo): string {
  return waitingIn(info).map(({ job_id, is_present }) => {
    const name = job_id.replace(/^job-0*/, "");
    return is_present ? name : `(${name})`;
  }).join(" ");
}

const LAB = "lap-aaaaaaaaaaaaaaaaaaaa";
const SAME_KEY = "desk-aaaaaaaaaaaaaaaaaaaa";
const STRANGER = "foe-bbbbbbbbbbbbbbbbbbbb";
const cases: [string, Written, string, readonly WorkerEntry[]][] = [
  ["", [], "w1", []],
  ["a b", [["w1", "b", row({ ticket: 2 })], ["w2", "a", row()]], "w1 w2", []],
  ["a b", [["w1", "b", row()], ["w2", "a", row()]], "w1 w2", []],
  ["(a) b", [["w1", "a", row()], ["w2", "b", row({ ticket: 2 })]], "w2", []],
  ["(a)", [["w1", "a", row({ standing: "away" })]], "w1", []],
  // A request to restart a job is listed only while its keeper is there to withdraw it.
  ["aaaaaaaaaaaarun2abcdef", [["w1", "aaaaaaaaaaaarun2abcdef", row()]], "w1", []],
  ["", [["w1", "aaaaaaaaaaaarun2abcdef", row()]], "w2", []],
  ["", [["w1", "aaaaaaaaaaaarun2abcdef", row({ standing: "away" })]], "w1", []],
  // The client moved to another worker, and keeps its earliest position.
  [
    "a b",
    [["w1", "a", row()], ["w2", "b", row({ ticket: 2 })], ["w2", "a", row({ ticket: 3 })]],
    "w2",
    [],
  ],
  ["", [["w1", "a", row()], ["w2", "a", row({ standing: "over" })]], "w1 w2", []],
  // A row that ends a request counts even if its author is dead.
  ["", [["w1", "a", row()], ["w2", "a", row({ standing: "over" })]], "w1", []],
  ["", [["w1", "a", row()]], "w1", [entry("w2", serving("busy", "a"))]],
  ["", [["w1", "a", row()]], "w1", [entry("w2", serving("draining", "a"))]],
  ["a", [["w1", "a", row()]], "w1", [entry("w2", serving("reserved", "a"))]],
  // Reusing a job ID neither ends nor replaces another client's request.
  ["a", [["w1", "a", row()]], "w1", [entry("w2", serving("busy", "a", STRANGER))]],
  [
    "b a a",
    [
      ["w1", "a", row({ client_id: peer(LAB), ticket: 5 })],
      ["w2", "a", row({ client_id: peer(STRANGER), ticket: 4 })],
      ["w1", "b", row({ ticket: 1 })],
    ],
    "w1 w2",
    [],
  ],
  [
    "a",
    [
      ["w1", "a", row({ client_id: peer(LAB) })],
      ["w2", "a", row({ client_id: peer(SAME_KEY), ticket: 2 })],
    ],
    "w1 w2",
    [],
  ],
];

for (const [index, [expected, written, living, entries]] of cases.entries()) {
  Deno.test(`waiting list ${index + 1}: [${expected}]`, () => {
    assert.equal(told(factsOf(written, living, entries)), expected);
  });
}

Deno.test("the list does not depend on the order in which rows came", async () => {
  const rowArbitrary = fc.record({
    author: fc.constantFrom("w1", "w2", "w3"),
    job: fc.constantFrom("a", "b", "c", "d"),
    client: fc.constantFrom(LAB, SAME_KEY, STRANGER),
    ticket: fc.integer({ min: 1, max: 4 }),
    standing: fc.constantFrom<QueueRow["standing"]>("waits", "away", "over"),
  });
  const unique = fc.uniqueArray(rowArbitrary, {
    selector: ({ author, job }) => `${author}/${job}`,
  });
  await fc.assert(
    fc.property(unique, fc.iterator(fc.nat(), { minLength: Infinity }), (drawn, keys) => {
      const written: Written = drawn.map(({ author, job, client, ticket, standing }) =>
        [author, job, row({ client_id: peer(client), ticket, standing })] as const
      );
      const shuffled = written.map((one) => [keys.next().value ?? 0, one] as const)
        .toSorted(([one], [other]) => one - other).map(([, one]) => one);
      const list = requestsIn(factsOf(written, "w1 w2"));
      assert.deepEqual(requestsIn(factsOf(shuffled, "w1 w2")), list);
      const tickets = list.map(({ ticket }) => ticket);
      assert.deepEqual(tickets, tickets.toSorted((one, other) => one - other));
    }),
    { numRuns: 200 },
  );
});

Deno.test("a new ticket is the highest, and never exceeds the maximum", () => {
  const written: Written = [["w1", "a", row({ ticket: 7 })], ["w2", "b", row({ ticket: 3 })]];
  assert.equal(nextQueueNumber(requestsIn(factsOf(written, "w1"))), 8);
  assert.equal(nextQueueNumber([]), 1);
  const last: Written = [["w1", "a", row({ ticket: QUEUE_NUMBER_MAX })]];
  assert.equal(nextQueueNumber(requestsIn(factsOf(last, "w1"))), QUEUE_NUMBER_MAX);
});

Deno.test("only a worker's first rows count, so one worker cannot flood the queue", () => {
  const written: Written = Array.from(
    { length: ROWS_MAX + 10 },
    (_, index) => ["w1", `${1_000 - index}`, row({ ticket: 1_000 - index })] as const,
  );
  const list = waitingIn(factsOf(written, "w1"));
  assert.equal(list.length, ROWS_MAX);
  assert.equal(list[0]?.job_id, jobOf(`${1_000 - ROWS_MAX - 9}`));
});
