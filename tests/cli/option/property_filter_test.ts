/** Tests the parsing of `--property` conditions. */

import { deepEqual, equal, match, throws } from "node:assert/strict";
import { conditionWarnings, propertyFilter } from "../../../lib/cli/option/property_filter.ts";

Deno.test("conditions become filters", () => {
  const cases: [string[], unknown][] = [
    [["cuda>=12"], { cuda: { $gte: 12 } }],
    [["cuda > 11.8", "cuda<13"], { cuda: { $gt: 11.8, $lt: 13 } }],
    [["gpu_model=RTX A5000"], { gpu_model: { $eq: "RTX A5000" } }],
    [["shared=true", "site!=home"], { shared: { $eq: true }, site: { $ne: "home" } }],
    [["cuda in 11, 12.1"], { cuda: { $in: [11, 12.1] } }],
    [["gpu_model in RTX A5000,A6000", "shared in true"], {
      gpu_model: { $in: ["RTX A5000", "A6000"] },
      shared: { $in: [true] },
    }],
    [["in=in in"], { in: { $eq: "in in" } }],
    [["version<=1.2.3"], { version: { $lte: "1.2.3" } }],
  ];
  for (const [conditions, wanted] of cases) deepEqual(propertyFilter(conditions), wanted);
  equal(propertyFilter([]), undefined);
});

Deno.test("incomplete and contradictory conditions are refused", () => {
  for (const text of ["cuda", ">=12", "cuda>=", "", "a b=c", "cuda in", "in in"]) {
    throws(() => propertyFilter([text]), /is not a condition/, text);
  }
  throws(() => propertyFilter(["a=1", "a=2"]), /two = conditions on a/);
});

Deno.test("a value keeps the type of its property", () => {
  const cases: [string, unknown][] = [
    ["cuda_version>=12.10", { cuda_version: { $gte: "12.10" } }],
    ["cuda_version in 11.8, 12", { cuda_version: { $in: ["11.8", "12"] } }],
    ["worker_name=007", { worker_name: { $eq: "007" } }],
    ["mounts=2026", { mounts: { $eq: "2026" } }],
    ["gpu_count>1", { gpu_count: { $gt: 1 } }],
    ["is_sandboxed=true", { is_sandboxed: { $eq: true } }],
  ];
  for (const [text, wanted] of cases) {
    deepEqual([propertyFilter([text]), conditionWarnings([text])], [wanted, []]);
  }
});

Deno.test("a condition that does not fit its property gets a warning", () => {
  const cases = [
    ["cuda>=12", /Did you mean cuda_version\?/],
    ["constructor=1", /not a known property.*discover --json/],
    ["gpu_memory_mb>=16GB", /a number without a unit, not "16GB"/],
    ["cuda_version in 12,latest", /a version such as 12.4, not "latest"/],
    ["cuda_version=12.x", /a version such as/],
    ["is_sandboxed=yes", /true or false/],
    ["sleap_nn_versions>0.3", /has no order/],
  ] as const;
  for (const [text, wanted] of cases) match(conditionWarnings([text]).join(), wanted);
});
