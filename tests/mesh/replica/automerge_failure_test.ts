/** Tests that the room state survives failures of Automerge, and frees the documents that it drops. */

import * as automerge from "@automerge/automerge/slim";
import assert from "node:assert/strict";
import { automergeReady } from "../../suites/sim/base/automerge.ts";
import { atBirth } from "../../suites/sim/base/birth.ts";
import { peer } from "../peers.ts";
import { jobOf, row } from "../queued.ts";
import { actorOf, EMPTY, forge, infoOf, ownEntry, replica } from "./replicas.ts";

await automergeReady();

type Store = ReturnType<typeof automerge.getBackend>;
const prototype: Store = Object.getPrototypeOf(automerge.getBackend(automerge.init()));
const { applyChanges, commit, fork, free, getAll } = prototype;

/** Replaces methods of all Automerge documents until the result is disposed of. */
function replacing(methods: Partial<Store> & ThisType<Store>): Disposable {
  Object.assign(prototype, methods);
  return {
    [Symbol.dispose]: () =>
      void Object.assign(prototype, { applyChanges, commit, fork, free, getAll }),
  };
}

/** Makes Automerge really panic, halfway through a change that validation would have refused. */
function panic(store: Store): never {
  const ops = [{ ...ownEntry, obj: `9@${actorOf("evil")}`, pred: [] }];
  applyChanges.call(store, [infoOf(forge("evil", { ...EMPTY, ...atBirth(), ops })).chunk]);
  assert.fail("Automerge did not panic");
}

Deno.test("the change that these tests use makes Automerge panic", () => {
  using store = automerge.getBackend(automerge.init({ actor: "00" }));
  store.putObject("_root", "workers", {});
  store.commit(null, 0);
  assert.throws(() => panic(store), { name: "PanicError" });
});

for (const owner of ["another worker", "the next incarnation"]) {
  for (const kind of ["change", "snapshot"]) {
    Deno.test(`if a ${kind} makes Automerge panic, ${owner} loses nothing and continues`, () => {
      using author = replica("w1");
      using other = replica("w2");
      using reader = replica(owner === "another worker" ? "w3" : "w1", 2);
      const rows = new Map([[jobOf("a"), row()]]);
      reader.state.merge([author.write("available"), ...author.state.writeRows(rows)]);
      reader.write("available");
      const before = reader.state.entries.get(peer("w1"));
      const [fatal = assert.fail()] = kind === "change"
        ? [author.write("busy")]
        : author.state.compact(author.entry("busy"));
      const harmless = other.write("busy");
      {
        using _fault = replacing({
          applyChanges(chunks) {
            applyChanges.call(this, chunks);
            if (chunks[0]?.toBase64() === fatal.change) panic(this);
          },
        });
        const { applied, refused } = reader.state.merge([fatal, harmless]);
        assert.deepEqual(applied, [harmless]);
        assert.match(refused.join(), /from w1: .* a change that Automerge can apply/);
      }
      assert.deepEqual(reader.state.entries.get(peer("w1")), before);
      assert.deepEqual(reader.state.rows.get(peer("w1")), rows);
      reader.write("draining");
      assert.deepEqual(other.state.merge(reader.state.serialise()).refused, []);
      assert.deepEqual(other.state.entries, reader.state.entries);
      for (const { state } of [reader, other]) {
        assert.deepEqual(state.merge([fatal]).applied, [fatal]);
      }
      assert.deepEqual(reader.state.heads, other.state.heads);
      assert.deepEqual(reader.state.entries, other.state.entries);
    });
  }
}

Deno.test("a document that Automerge cannot read is reported, and hidden until its next change", () => {
  using one = replica("w1");
  using two = replica("w2");
  using reader = replica("w3");
  const changes = [one.write("busy"), two.write("busy")];
  {
    using _fault = replacing({
      getAll(object, key) {
        return key === "w1" ? panic(this) : getAll.call(this, object, key);
      },
    });
    assert.match(reader.state.merge(changes).refused.join(), /^Ignoring the room state of w1,/);
  }
  assert.deepEqual([...reader.state.entries.keys()], ["w2"]);
  assert.deepEqual(
    reader.state.merge([...one.state.writeRows(new Map([[jobOf("a"), row()]]))]).refused,
    [],
  );
  assert.deepEqual(reader.state.entries.get(peer("w1")), one.entry("busy"));
});

Deno.test("a write that makes Automerge panic is made up for by a snapshot", () => {
  using writer = replica("w1");
  using reader = replica("w2");
  const rows = new Map([[jobOf("a"), row()]]);
  reader.state.merge([writer.write("available"), ...writer.state.writeRows(rows)]);
  {
    using _fault = replacing({
      commit() {
        return panic(this);
      },
    });
    assert.equal(writer.state.update(writer.entry("busy")), undefined);
  }
  assert.match(writer.state.urgentCompaction ?? "", /failed to write/);
  reader.state.merge(writer.state.compact(writer.entry("busy")));
  assert.equal(writer.state.urgentCompaction, undefined);
  assert.deepEqual(reader.state.entries.get(peer("w1")), writer.entry("busy"));
  assert.deepEqual(reader.state.rows.get(peer("w1")), rows);
});

Deno.test("a document is freed when it is compacted, dropped, banned or disposed of", () => {
  using one = replica("w1");
  using two = replica("w2");
  using clone = replica("w2");
  const changes = [one.write("busy"), two.write("busy")];
  const snapshot = one.state.compact(one.entry("busy"));
  const twin = clone.write("available");
  let open = 0;
  using _count = replacing({
    fork(actor) {
      open++;
      return fork.call(this, actor);
    },
    free() {
      open--;
      free.call(this);
    },
  });
  const { entry, state, write } = replica("w3");
  const steps = [
    () => state.merge(changes),
    () => write("busy"),
    () => state.merge(snapshot),
    () => state.compact(entry("busy")),
    () => state.drop(peer("w1")),
    () => state.merge([twin]),
    () => state.dispose(),
  ];
  const counts = steps.map((step) => {
    step();
    return open;
  });
  assert.deepEqual(counts, [2, 3, 3, 3, 2, 1, 0]);
});
