/** Tests when a job goes to a worker of the Python original. */

import assert from "node:assert/strict";
import { chooseOldWorker, unsupportedOption } from "../../../lib/cli/legacy/worker_choice.ts";
import { workerViewSchema } from "../../../lib/protocol/worker/worker.ts";

/** Every worker has the tag, but a name that starts with `new` is bound to a key. */
function worker(text: string) {
  const [name = "", status = "available"] = text.split(":");
  return workerViewSchema.parse({
    peer_id: name.startsWith("new") ? `${name}-abcdefghijabcdefghij` : name,
    status,
    metadata: { tags: ["legacy"] },
    incarnation: 0,
    current_job: null,
    is_admin: false,
    alive: true,
    last_heard_ms: 0,
  });
}

Deno.test("a job goes to an old worker only if it is named or no current one is free", () => {
  const cases: readonly {
    room: string;
    name?: string;
    obstacle?: string;
    old?: string | RegExp;
  }[] = [
    { room: "a new" },
    { room: "a:reserved b new:busy", old: "b" },
    { room: "a:reserved new:busy" },
    { room: "a new:busy", obstacle: "--detach" },
    { room: "a b new", name: "b", old: "b" },
    { room: "a new:busy", name: "new" },
    { room: "a:busy", old: "busy" },
    { room: "a:busy b new", name: "a", old: "busy" },
    { room: "a", obstacle: "--detach", old: /do not support --detach/ },
  ];
  for (const { room, name, obstacle, old = "ordinary" } of cases) {
    const choose = () => {
      const choice = chooseOldWorker(room.split(" ").map(worker), name, obstacle);
      return typeof choice === "string" ? choice : choice.peer_id;
    };
    if (old instanceof RegExp) assert.throws(choose, old);
    else assert.equal(choose(), old, room);
  }
});

Deno.test("options that old workers lack are named", () => {
  const plain = { worker: undefined, runner: "sleap-nn", gpus: 1, detach: false, exports: [] };
  const changes = [{}, { detach: true }, { exports: ["csv"] }, { gpus: 2 }, { runner: "demo" }];
  assert.deepEqual(
    changes.map((change) => unsupportedOption({ ...plain, ...change })),
    [undefined, "--detach", "--export", "--gpus", "--runner demo"],
  );
  assert.equal(unsupportedOption({ ...plain, batchSize: "auto" }), "--batch-size auto");
});
