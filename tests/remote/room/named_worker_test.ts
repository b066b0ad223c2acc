/** Tests how a typed name resolves to a worker, and the errors if it does not. */

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { Failure } from "../../../lib/base/failure.ts";
import { findNamedWorker, namedWorker } from "../../../lib/remote/room/named_worker.ts";
import { BLANK_LIST } from "../../../lib/remote/room/room_change.ts";
import { worker } from "../../cli/watch/top_stage.ts";

const SMALL = worker("small-aaaaaaaaaaaaaaaaaaaa");
const LARGE = worker("large-aaaaaaaaaaaaaaaaaaaa");

Deno.test("a worker is found by its name, its id, or the beginning of its id", () => {
  for (const text of ["small", "small-aaaaaaaaaaaaaaaaaaaa", "small-aaa"]) {
    equal(namedWorker(text, [LARGE, SMALL]), SMALL.peer_id);
  }
});

Deno.test("a shared name selects the online worker, and is ambiguous if both are online", () => {
  const twin = worker("small-bbbbbbbbbbbbbbbbbbbb");
  for (const gone of [{ alive: false }, { status: "left" as const }]) {
    equal(namedWorker("small", [{ ...SMALL, ...gone }, twin]), twin.peer_id);
  }
  const refusal = namedWorker("small", [SMALL, LARGE, twin]);
  ok(refusal instanceof Failure);
  match(
    refusal.message,
    /2 workers are named `small`\. Use one of these IDs: small-a{20}, small-b{20}/,
  );
  equal(refusal.kind, "no_worker");
});

Deno.test("an unknown name is looked up twice, then refused with the known names", async () => {
  const asked: object[] = [];
  const answers = [[LARGE], [LARGE], [LARGE], [SMALL]];
  const session = {
    discover: (filters: object) => {
      asked.push(filters);
      const list = { ...BLANK_LIST, workers: answers.shift() ?? [] };
      return Promise.resolve(
        { list, via: "admin", tookMs: 1, roomName: undefined, serverVersion: undefined } as const,
      );
    },
  };
  const { signal } = new AbortController();
  await rejects(
    findNamedWorker("small", session, signal),
    /Worker `small` not found\. Workers in this room: large/,
  );
  deepEqual(asked, [{}, {}]);
  equal(await findNamedWorker("small", session, signal), SMALL.peer_id);
});
