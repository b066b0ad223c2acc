/** Tests which records a ledger accepts, keeps and replicates, and the totals that it computes. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { DAY_MS, HOUR_MS } from "../../../lib/base/time.ts";
import { limitsIn, sharesOf } from "../../../lib/mesh/ledger/allowance.ts";
import { type Ledger, RECORDS_MAX } from "../../../lib/mesh/ledger/ledger.ts";
import { usageByPerson } from "../../../lib/mesh/ledger/usage.ts";
import { roomKeyOf } from "../../../lib/protocol/member/room_key.ts";
import { roomIdSchema } from "../../../lib/protocol/name/name.ts";
import { signRecord } from "../../../lib/protocol/record/ledger_record.ts";
import { createStandInSigner } from "../../suites/sim/base/stand_in_signer.ts";
import { peer, room } from "../peers.ts";
import { jobOf } from "../queued.ts";
import { ANY_REQUEST, emptyLedger, genuine, MONDAY, runRecord } from "./records.ts";

/** Copies the records that `to` lacks, and returns how many were sent. */
function pull(from: Ledger, to: Ledger, before?: string): number {
  const query = { request_id: ANY_REQUEST, digests: to.digests, before };
  const { records, next } = from.answer({ type: "ledger_query", ...query });
  to.merge(records, MONDAY);
  return records.length + (next === undefined ? 0 : pull(from, to, next));
}

Deno.test("a ledger refuses forged hours and limits", () => {
  const run = runRecord(0, 5);
  const forged = {
    "altered": { ...genuine(run), text: JSON.stringify({ ...run, duration_ms: 0 }) },
    "by another worker": signRecord(room(), run, createStandInSigner(peer("w2"))),
    "of another room": signRecord(
      roomIdSchema.parse("otherroom"),
      run,
      createStandInSigner(run.worker),
    ),
    "limits by a member": signRecord(room(), limitsIn([]), roomKeyOf("a member's token")),
    "from the future": genuine(runRecord(25, 1)),
    "no record": { ...genuine(run), text: "{" },
  };
  for (const [name, signed] of Object.entries(forged)) {
    deepEqual(emptyLedger().merge([signed], MONDAY), [], name);
  }
  equal(emptyLedger().merge([genuine(run), genuine(limitsIn([]))], MONDAY).length, 2);
});

Deno.test("the latest version of a record counts, in whatever order they come", () => {
  const versions = [1, 2, 3].map((hours) =>
    genuine(runRecord(0, hours, { written_at_ms: Math.min(hours, 2) }))
  );
  const one = emptyLedger();
  const other = emptyLedger();
  one.merge(versions, MONDAY);
  other.merge(versions.toReversed(), MONDAY);
  deepEqual(one.records, other.records);
  deepEqual(one.records.map(({ written_at_ms }) => written_at_ms), [2]);
});

Deno.test("a pull brings each record once, and afterwards only days that changed", () => {
  const full = emptyLedger();
  const copy = emptyLedger();
  full.merge(Array.from({ length: 250 }, (_, hour) => genuine(runRecord(-hour, 1))), MONDAY);
  deepEqual([pull(full, copy), copy.size, pull(full, copy)], [250, 250, 0]);
  full.merge([genuine(runRecord(-30.5, 1))], MONDAY);
  deepEqual([pull(full, copy), copy.size], [25, 251]);
});

Deno.test("the oldest records are dropped when there are too many or they expire, but limits stay", () => {
  const ledger = emptyLedger();
  const runs = Array.from({ length: RECORDS_MAX + 9 }, (_, index) => runRecord(-index / 4, 1));
  ledger.restore(
    [limitsIn([]), ...runs].map((record) => ({
      text: JSON.stringify(record),
      key: "",
      signature: "",
    })),
    MONDAY,
  );
  equal(ledger.size, RECORDS_MAX);
  const droppedMs = runs.at(-10)?.started_at_ms ?? NaN;
  ok(
    ledger.records.every((record) => record.kind === "limits" || record.started_at_ms > droppedMs),
  );
  ledger.merge([], MONDAY + 372 * DAY_MS);
  deepEqual(ledger.records, [limitsIn([])]);
});

Deno.test("usage splits runs between weeks, counts each GPU, and holds only up to now", () => {
  const records = [
    runRecord(-2, 3, { gpus: 2, job_id: jobOf("abcdefghijkl") }),
    runRecord(1, 2, { gpus: 2, job_id: jobOf("abcdefghijklrun2") }),
    runRecord(-500, 9, { person: "gone" }),
    { ...runRecord(1, 10, { person: "ben" }), kind: "hold" as const },
  ];
  deepEqual(usageByPerson(records, [MONDAY - 7 * DAY_MS, MONDAY], MONDAY + 4 * HOUR_MS), [
    { person: "ann", gpuMs: [4 * HOUR_MS, 6 * HOUR_MS], heldMs: 0, jobs: 1 },
    { person: "ben", gpuMs: [0, 0], heldMs: 3 * HOUR_MS, jobs: 0 },
  ]);
});

Deno.test("after a week GPU time counts half, and high-priority hours are restored", () => {
  const records = [runRecord(-2, 4, { gpus: 2, is_high: true })];
  const at = (days: number) => sharesOf(records, MONDAY + days * DAY_MS).people[0];
  deepEqual([at(0)?.used_ms, at(7)?.used_ms], [8 * HOUR_MS, 4 * HOUR_MS]);
  deepEqual([at(6)?.has_high_hours, at(7)?.has_high_hours], [false, true]);
});
