/** Which video of a batch is sent next, and what follows from each kind of failure. */

import { equal } from "node:assert/strict";
import type { FailureKind } from "../../../lib/base/failure.ts";
import {
  ABSENCES_MAX,
  decideRetry,
  nextVideo,
  type RetryDecision,
  type Standing,
  TRIES_MAX,
  triesAfter,
} from "../../../lib/client/batch/batch_order.ts";

Deno.test("one video at a time is on its way, in the order in which they were named", () => {
  const cases: [Standing[], number | undefined][] = [
    [[], undefined],
    [["waits", "waits"], 0],
    [["on_its_way", "waits"], undefined],
    [["runs", "waits", "waits"], 1],
    [["runs", "on_its_way", "waits"], undefined],
    // One that has lost its worker goes before those that were never sent.
    [["over", "waits", "runs", "waits"], 1],
    [["over", "runs", "over"], undefined],
  ];
  for (const [standings, expected] of cases) equal(nextVideo(standings), expected, `${standings}`);
});

Deno.test("a lost worker costs a try, an empty room a while, and a bad video only itself", () => {
  const fresh = { tries: 1, absences: 0, hasBegun: true, mustStay: false };
  const cases: [FailureKind | undefined, Partial<typeof fresh>, RetryDecision][] = [
    ["worker_lost", {}, "again"],
    ["corrupt", {}, "again"],
    ["worker_lost", { tries: TRIES_MAX }, "failed"],
    ["worker_lost", { mustStay: true }, "failed"],
    ["job_failed", {}, "failed"],
    ["job_cancelled", {}, "failed"],
    ["job_refused", {}, "failed"],
    ["protocol", {}, "failed"],
    [undefined, {}, "failed"],
    ["no_worker", {}, "later"],
    ["server_unreachable", { tries: TRIES_MAX }, "later"],
    ["no_worker", { absences: ABSENCES_MAX }, "ends"],
    // Where nothing has ever begun, something is wrong with the command or the room.
    ["no_worker", { hasBegun: false }, "ends"],
    ["server_unreachable", { hasBegun: false }, "ends"],
    ["room_refused", {}, "ends"],
    ["no_place", {}, "ends"],
  ];
  for (const [kind, change, expected] of cases) {
    equal(
      decideRetry(kind, { ...fresh, ...change }),
      expected,
      `${kind} ${JSON.stringify(change)}`,
    );
  }
});

Deno.test("an outage uses none of a video's tries", () => {
  const kinds = ["no_worker", "server_unreachable", "no_worker", "worker_lost"] as const;
  const tries = kinds.reduce(triesAfter, 0);
  equal(tries, 1);
  equal(
    decideRetry("worker_lost", { tries, absences: 0, hasBegun: true, mustStay: false }),
    "again",
  );
});
