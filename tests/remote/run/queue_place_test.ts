/** Tests the choice of a worker for a run that the queue has refused. */

import { equal, throws } from "node:assert/strict";
import { Failure } from "../../../lib/base/failure.ts";
import { workerWithoutTurn } from "../../../lib/remote/run/queue_place.ts";
import { ANY, entry, serving } from "../../mesh/queued.ts";

const REFUSED = new Failure("no_worker", "Cannot queue it");
const FREE = { ...entry("w1"), alive: true, is_admin: false, last_heard_ms: 0 };
const BUSY = { ...FREE, ...entry("w2", serving("busy", "a", "anna")) };
const RETIRED = { ...FREE, ...entry("w3"), alive: false };

Deno.test("a run that the queue refuses goes to a free worker that fits", () => {
  equal(workerWithoutTurn(REFUSED, [RETIRED, BUSY, FREE], ANY), FREE);
  for (const needs of [{ ...ANY, gpus: 2 }, { ...ANY, workers: [BUSY.peer_id] }]) {
    throws(() => workerWithoutTurn(REFUSED, [RETIRED, BUSY, FREE], needs), REFUSED);
  }
});

Deno.test("a run that was cancelled in the queue goes nowhere", () => {
  const cancelled = new Failure("job_cancelled", "It was cancelled");
  throws(() => workerWithoutTurn(cancelled, [FREE], ANY), cancelled);
});
