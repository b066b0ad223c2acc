/**
 * Tests that replicas accept the same changes in any order of arrival, and that Automerge merges
 * those to the same value.
 */

import assert from "node:assert/strict";
import fc from "fast-check";
import { AuthorDocument } from "../../../lib/mesh/replica/author_document.ts";
import { GENESIS_HASH, LIST_HEAD } from "../../../lib/mesh/replica/automerge.ts";
import type { ChangeInfo } from "../../../lib/mesh/replica/change_info.ts";
import type { SignedChange } from "../../../lib/protocol/link/mesh_message.ts";
import { FREE_SLOT } from "../../../lib/protocol/worker/slots.ts";
import { atBirth } from "../../suites/sim/base/birth.ts";
import { automergeReady } from "../../suites/sim/base/automerge.ts";
import { peer } from "../peers.ts";
import { jobOf, row } from "../queued.ts";
import {
  actorOf,
  EMPTY,
  forge,
  type ForgedOperation,
  infoOf,
  ownEntry,
  replica,
} from "./replicas.ts";

await automergeReady();

/** Only incarnations of one worker can write concurrently to the same key. */
const PROCESSES = [["w1", 1], ["w1", 2], ["w1", 3], ["w2", 1]] as const;

const words = fc.array(fc.constantFrom("a", "b", "ü"), { maxLength: 12 });
const scalar = fc.constantFrom(null, true, -1, 0.5, 2 ** 50, 1e300, "", "text", "🐭");
const properties = fc.dictionary(fc.constantFrom("x", "y", "z"), fc.oneof(words, scalar));
const jobId = fc.constantFrom(jobOf("a"), jobOf("b"));
const slot = fc.nat(2).map((memory) => ({ ...FREE_SLOT, properties: { memory } }));

/** One process receives some of the earlier changes, and then writes. */
const step = fc.record({
  process: fc.oneof(fc.constant(0), fc.nat(PROCESSES.length - 1)),
  receives: fc.constantFrom("none", "alternate", "all"),
  entry: fc.record({
    status: fc.constantFrom("available", "busy"),
    current_job: fc.option(fc.record({ job_id: jobId, client_id: fc.constant(peer("laptop")) })),
    // Tags often stay the same, so that some changes touch only the innermost map.
    metadata: fc.record({
      tags: fc.oneof({ arbitrary: fc.constant<string[]>([]), weight: 3 }, words),
      properties,
    }),
    slots: fc.array(slot, { minLength: 2, maxLength: 4 }),
  }, { requiredKeys: ["status", "current_job", "metadata"] }),
  /** A ticket of 0 deletes the row. */
  rows: fc.array(fc.tuple(jobId, fc.nat(3)), { maxLength: 2 }),
  becomesAdmin: fc.boolean(),
  compacts: fc.nat(7).map((drawn) => drawn === 7),
});
type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never;

/** Returns every change that the steps write. */
function history(steps: readonly Step[]): SignedChange[] {
  using stack = new DisposableStack();
  const writers = PROCESSES.map(([name, incarnation]) => stack.use(replica(name, incarnation)));
  const changes: SignedChange[] = [];
  for (
    const [index, { process, receives, rows, becomesAdmin, compacts, ...next }] of steps.entries()
  ) {
    const { state, entry } = writers[process] ?? assert.fail();
    const received = changes.filter((_, at) => receives === "all" || at % 2 === 0);
    if (receives !== "none") assert.deepEqual(state.merge(received).refused, []);
    const written = { ...entry("busy"), ...next.entry };
    const queued = rows.map(([job, ticket]) =>
      [job, ticket ? row({ ticket }) : undefined] as const
    );
    changes.push(...[
      state.update(written),
      ...state.writeRows(new Map(queued)),
      becomesAdmin ? state.nameAdmin(index + 1) : undefined,
      ...(compacts ? state.compact(written) : []),
    ].filter((change) => change !== undefined));
  }
  return changes;
}

/** Merges an author's changes. Reading after each one fills the caches that the next must update. */
function mergedValue(author: string, changes: readonly SignedChange[], readsEach: boolean) {
  const document = new AuthorDocument(0);
  const read = () => [document.entriesOf(author), document.adminTerm, [...document.rowsOf(author)]];
  for (const change of changes) {
    assert.ok(document.merge(infoOf(change)));
    if (readsEach) read();
  }
  const value = read();
  document.free();
  return value;
}

/** Delivers changes one at a time. Returns the resulting state, and the reasons for refusals. */
function deliver(changes: readonly SignedChange[]) {
  using reader = replica("reader");
  const refused = changes.flatMap((change) => reader.state.merge([change]).refused);
  const { contested, entries, heads, rows } = reader.state;
  // A replica shows only the newest valid entry, so read all of them from a document.
  const stored = Map.groupBy(reader.state.serialise(), ({ author }) => author);
  const values = new Map([...stored].map(([author, changes]) => {
    const value = mergedValue(author, changes, false);
    assert.deepEqual(mergedValue(author, changes, true), value);
    return [author, value];
  }));
  return { state: { contested, entries, heads, rows, values }, refused };
}

/** Returns every change twice, in a random order. */
function shuffled(changes: readonly SignedChange[], draw: fc.GeneratorValue): SignedChange[] {
  const twice = [...changes, ...changes];
  return draw(fc.shuffledSubarray<number>, [...twice.keys()], { minLength: twice.length })
    .flatMap((index) => twice[index] ?? []);
}

Deno.test("all that workers write is accepted, and merges to the same value in any order", async () => {
  const steps = fc.array(step, { minLength: 2, maxLength: 10, size: "max" });
  await fc.assert(
    fc.property(steps, fc.gen(), (steps, draw) => {
      const changes = history(steps);
      const inOrder = deliver(changes);
      assert.deepEqual(inOrder.refused, []);
      assert.deepEqual(deliver(shuffled(changes, draw)), inOrder);
    }),
    { numRuns: 20 },
  );
});

type Pick = <Item>(items: readonly Item[]) => Item;
type NumberedOperation = ForgedOperation & { readonly id: string };

/** Draws an operation that is usually consistent with the `known` ones, but may refer to any. */
function forgedOperation(known: readonly NumberedOperation[], pick: Pick): ForgedOperation {
  const rarely = <Value>(odd: Value, usual: Value) =>
    pick([...Array(14).fill(usual), odd]) as Value;
  const anyId = () => pick(known).id;
  const parent = pick(known.filter(({ action }) => action.startsWith("make")));
  const obj = rarely(anyId(), parent.id);
  const siblings = known.filter((operation) => operation.obj === obj);
  const action = pick(["set", "set", "set", "del", "makeMap", "makeList"]);
  const value = action === "set" && { value: known.length, datatype: pick(["int", "counter"]) };
  if (parent.action === rarely("makeMap", "makeList")) {
    const elemId = rarely(anyId(), siblings.at(-1)?.id ?? LIST_HEAD);
    return {
      action,
      obj,
      elemId,
      insert: rarely(false, true),
      pred: rarely([anyId()], []),
      ...value,
    };
  }
  const key = pick(["a", "a", "b", ""]);
  const replaced = siblings.filter((other) => other.key === key && pick([true, false]));
  const pred = [...replaced.map(({ id }) => id), ...rarely([anyId()], [])];
  return { action, obj, key, insert: rarely(true, false), pred, ...value };
}

/**
 * Forges changes by three concurrent incarnations. Each may refer to any accepted change, whether or
 * not it depends on it. No two have the same actor and sequence number.
 */
function forgedHistory(pick: Pick): SignedChange[] {
  using judge = replica("judge");
  const first = forge("evil", { ...EMPTY, ...atBirth(), ops: [{ ...ownEntry, pred: [] }] });
  judge.state.merge([first]);
  const changes = [first];
  const accepted: ChangeInfo[] = [infoOf(first)];
  const known: NumberedOperation[] = [{ ...ownEntry, pred: [], id: `2@${actorOf("evil")}` }];
  const incarnations = [1, 2, 3];
  for (let fresh = 4; changes.length < 16; fresh++) {
    const incarnation = pick(incarnations);
    const actor = actorOf("evil", incarnation);
    const parents = accepted.filter(() => pick([true, true, false]));
    const startOp = Math.max(2, ...parents.map((one) => one.startOp + one.operations.length));
    const ops: NumberedOperation[] = [];
    for (const length = pick([1, 1, 2, 4]); ops.length < length;) {
      const id = `${startOp + ops.length}@${actor}`;
      ops.push({ ...forgedOperation([...known, ...ops], pick), id });
    }
    const change = forge("evil", {
      ...EMPTY,
      seq: 1 + accepted.filter((one) => one.actor === actor).length,
      deps: [GENESIS_HASH, ...parents.map(({ hash }) => hash)],
      startOp,
      ops: ops.map(({ id: _id, ...operation }) => operation),
    }, incarnation);
    changes.push(change);
    if (judge.state.merge([change]).applied.length === 0) {
      incarnations[incarnations.indexOf(incarnation)] = fresh;
      continue;
    }
    accepted.push(infoOf(change));
    known.push(...ops);
  }
  return changes;
}

Deno.test("forged changes are refused in every order, or merge to the same value in every order", async () => {
  const totals = { forged: 0, refused: 0 };
  await fc.assert(
    fc.property(fc.noBias(fc.gen()), (draw) => {
      const changes = forgedHistory((items) =>
        items[draw(fc.nat, items.length - 1)] ?? assert.fail()
      );
      const inOrder = deliver(changes);
      const reordered = deliver(shuffled(changes, draw));
      assert.deepEqual(reordered.state, inOrder.state);
      assert.doesNotMatch([...inOrder.refused, ...reordered.refused].join(), /Automerge can/);
      totals.forged += changes.length;
      totals.refused += inOrder.refused.length;
    }),
    { numRuns: 60 },
  );
  const share = totals.refused / totals.forged;
  assert.ok(share > 0.2 && share < 0.8, `${share} of the changes were refused`);
});
