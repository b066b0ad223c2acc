/** Tests that a worker's properties are written, read and compared by their declared types. */

import { equal } from "node:assert/strict";
import { satisfies } from "../../../lib/protocol/worker/condition.ts";
import { declaredProperties, propertyOf } from "../../../lib/protocol/worker/property.ts";
import { type Condition } from "../../../lib/protocol/worker/query.ts";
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
