/** Tests that a worker's properties are written, read and compared by their declared types. */

import { deepEqual, equal } from "node:assert/strict";
import { satisfies } from "../../../lib/protocol/worker/condition.ts";
import { askMatching } from "../../../lib/protocol/worker/match.ts";
import { declaredProperties, propertyOf } from "../../../lib/protocol/worker/property.ts";
import { type Condition, workerListSchema } from "../../../lib/protocol/worker/query.ts";
import type { Property } from "../../../lib/protocol/worker/worker.ts";

Deno.test("conditions compare by the property's type", () => {
  const cases: [string, Property | undefined, Property | Condition, boolean][] = [
    ["cuda_version", "12.4", { $gte: "12", $lt: "13" }, true],
    ["cuda_version", "12.4", { $gte: 12 }, true],
    ["cuda_version", "12.4", 12.4, true],
    ["cuda_version", "12.4", { $gt: "9.2" }, true],
    ["cuda_version", "12.4", { $gte: "12.10" }, false],
    ["cuda_version", "12.10", "12.1", false],
    ["cuda_version", "12.4", "12", false],
    ["cuda_version", "12.0", { $in: [11, 12] }, true],
    ["cuda_version", "12.4", { $ne: "12.4.0" }, false],
    ["cuda_version", "N/A", { $lt: "12" }, false],
    ["cuda_version", "N/A", "N/A", true],
    ["cuda_version", undefined, { $lt: "12" }, false],
    ["cuda_version", undefined, { $ne: "12" }, true],
    ["driver_version", "535.104.05", { $gt: "535.54.03" }, true],
    ["sleap_rtc_version", "0.10.0", { $gt: "v0.3.0" }, true],
    ["sleap_nn_version", "0.4.0rc10", { $gt: "0.4.0rc2", $lt: "0.4" }, true],
    ["sleap_nn_version", "0.4.0rc1", "0.4.0", false],
    ["sleap_nn_version", "0.3.5+lab", { $gte: "0.3.5", $lt: "0.3.6" }, true],
    ["mounts", ["lab", "scratch"], "lab", true],
    ["mounts", ["lab", "scratch"], { $ne: "lab" }, false],
    ["mounts", ["lab", "scratch"], ["lab", "scratch"], true],
    ["mounts", ["lab", "scratch"], ["lab"], false],
    ["gpu_memory_mb", 16_000, { $gt: 9_000 }, true],
    ["hostname", "10", { $lt: "9" }, true],
    ["undeclared", "12.4", 12.4, false],
  ];
  for (const [name, value, wanted, isMet] of cases) {
    equal(satisfies(name, value, wanted), isMet, JSON.stringify([name, value, wanted]));
  }
});

Deno.test("a wrong type or name fails the type check, and reads as missing", () => {
  // @ts-expect-error: A version is text.
  const mistyped = declaredProperties({ cuda_version: 12.4, gpu_count: 2 });
  equal(propertyOf({ properties: mistyped }, "cuda_version"), undefined);
  equal(propertyOf({ properties: mistyped }, "gpu_count"), 2);
  // @ts-expect-error: The name in the spread is not declared.
  const misnamed = declaredProperties({
    gpu_count: 2,
    ...("rtc" in mistyped ? {} : { cuda: "12" }),
  });
  equal(propertyOf({ properties: misnamed }, "cuda_version"), undefined);
});

Deno.test("a client compares versions itself, whichever release answers", async () => {
  const workers = ["9.2", "12.4"].map((cuda_version, at) => ({
    peer_id: `w${at}`,
    incarnation: 1,
    status: "available",
    current_job: null,
    metadata: { properties: { cuda_version, gpu_count: 2 } },
    is_admin: false,
    alive: true,
    last_heard_ms: 0,
  }));
  const room = { total_count: 2, admin_peer_id: null, term: 0, stale: false, stale_ms: 0 };
  const { list, sent } = await askMatching(
    { properties: { cuda_version: { $gte: "12" }, gpu_count: 2 } },
    (sent) => Promise.resolve({ list: workerListSchema.parse({ ...room, workers }), sent }),
  );
  deepEqual(sent, { properties: { gpu_count: 2 } });
  deepEqual(list.workers.map(({ peer_id }) => peer_id), ["w1"]);
});
