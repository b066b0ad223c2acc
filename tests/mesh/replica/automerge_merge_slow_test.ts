/**
 * Tests that a replica, which applies operations itself, equals one Automerge document that merges
 * the same changes, whatever their order and however many are duplicated or still missing.
 */

import assert from "node:assert/strict";
import * as automerge from "@automerge/automerge/slim";
import fc from "fast-check";
import { AuthorDocument } from "../../../lib/mesh/replica/author_document.ts";
import {
  ADMIN_KEY,
  decodeChange,
  GENESIS_HASH,
  ROOT_OBJECT,
  WORKERS_OBJECT,
} from "../../../lib/mesh/replica/automerge.ts";
import { versionName } from "../../../lib/mesh/replica/change_info.ts";
import type { RoomState } from "../../../lib/mesh/replica/room_state.ts";
import { withSlotList } from "../../../lib/mesh/replica/slot_fields.ts";
import type { SignedChange } from "../../../lib/protocol/link/mesh_message.ts";
import { FREE_SLOT } from "../../../lib/protocol/worker/slots.ts";
import { workerEntrySchema } from "../../../lib/protocol/worker/worker.ts";
import { automergeReady } from "../../sim/base/automerge.ts";
import { peer } from "../peers.ts";
import { jobOf, row } from "../queued.ts";
import { replica } from "./replicas.ts";

await automergeReady();

const AUTHORS = [peer("w1"), peer("w2")];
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

function factsOf({ change }: SignedChange) {
  return decodeChange(change) ?? assert.fail(change);
}

/** Drops the history that a delivered snapshot replaces, since Automerge has no compaction. */
function withoutCompacted(changes: readonly SignedChange[]): SignedChange[] {
  const decoded = changes.map((change) => ({ change, ...factsOf(change) }));
  const snapshots = decoded.filter(({ deps }) => deps.includes(GENESIS_HASH));
  return decoded.filter(({ change: { author }, generation = 0 }) =>
    !snapshots.some((first) =>
      first.change.author === author && (first.generation ?? 0) > generation
    )
  ).map(({ change }) => change);
}

function readReplica(state: RoomState): unknown {
  const stored = state.serialise();
  const workers = AUTHORS.map((author) => {
    // A replica shows only one of several concurrent entries, so fold its changes to see them all.
    const document = new AuthorDocument({ generation: 0, operations: [] });
    for (const change of stored) if (change.author === author) document.apply(factsOf(change));
    return {
      concurrent: document.entriesOf(author),
      adminTerm: document.adminTerm,
      isContested: state.contested.has(author),
      entry: state.entries.get(author),
      rows: Object.fromEntries(state.rows.get(author) ?? []),
    };
  });
  return { heads: state.heads, workers };
}

function readAutomerge(changes: readonly SignedChange[]): unknown {
  using stack = new DisposableStack();
  const store = stack.adopt(
    automerge.getBackend(automerge.init({ actor: "00" })),
    (it) => it.free(),
  );
  store.putObject(ROOT_OBJECT, "workers", {});
  store.commit(null, 0);
  for (const { change } of changes) store.applyChanges([Uint8Array.fromBase64(change)]);
  const authorOf = new Map(changes.map((change) => [factsOf(change).actor, change.author]));
  const workers = AUTHORS.map((author) => {
    // Automerge wraps each string in an object, which JSON turns back into a string.
    const concurrent = store.getAll(WORKERS_OBJECT, author)
      .map(([, id]): unknown => JSON.parse(JSON.stringify(store.materialize(String(id)))));
    const terms = store.getAll(ROOT_OBJECT, ADMIN_KEY)
      .filter(([, , id]) => authorOf.get(String(id).split("@")[1] ?? "") === author);
    const keys = store.keys(ROOT_OBJECT).filter((key) => key.startsWith(`queue/${author}/`));
    return {
      concurrent,
      adminTerm: terms.at(-1)?.[1] ?? 0,
      isContested: concurrent.length > 1,
      // The replica shows the newest incarnation's entry, and not Automerge's arbitrary winner.
      entry: concurrent.map((entry) => workerEntrySchema.parse(withSlotList(entry)))
        .sort((one, other) => one.incarnation - other.incarnation).at(-1),
      rows: Object.fromEntries(
        keys.map((key) => [key.split("/")[2], JSON.parse(String(store.get(ROOT_OBJECT, key)))]),
      ),
    };
  });
  const heads = store.getHeads().filter((head) => head !== GENESIS_HASH);
  return { heads: heads.map(versionName).sort(), workers };
}

Deno.test("a replica equals Automerge's merge of the same changes, in any order of delivery", () => {
  const steps = fc.array(step, { minLength: 2, maxLength: 12, size: "max" });
  fc.assert(
    fc.property(steps, fc.gen(), (steps, draw) => {
      const changes = history(steps);
      const twice = [...changes, ...changes];
      const order = draw(fc.shuffledSubarray<number>, [...twice.keys()], {
        minLength: twice.length,
      });
      const delivery = order.flatMap((index) => twice[index] ?? []);
      const pause = draw(fc.nat, changes.length);
      using reader = replica("reader");
      let delivered = 0;
      for (const until of [pause, changes.length, delivery.length]) {
        for (const change of delivery.slice(delivered, until)) {
          const { refused, equivocations } = reader.state.merge([change]);
          assert.deepEqual([refused, equivocations], [[], []]);
        }
        delivered = until;
        assert.deepEqual(
          readReplica(reader.state),
          readAutomerge(withoutCompacted(delivery.slice(0, delivered))),
        );
      }
    }),
    { numRuns: 60 },
  );
});
