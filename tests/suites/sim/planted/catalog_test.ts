/** Tests that the planted faults match the source, which the simulations would report much later. */

import { deepEqual, ok, rejects, throws } from "node:assert/strict";
import { CATALOG } from "./catalog.ts";
import { replaceOnce, withCopy } from "./planted_fault.ts";

Deno.test("the text of every planted fault occurs once in its source file", () => {
  const stale = CATALOG.flatMap(({ name, replacements }) => {
    try {
      for (const [file, own] of Map.groupBy(replacements, ({ file }) => file)) {
        own.reduce(
          replaceOnce,
          Deno.readTextFileSync(new URL(`../../../../${file}`, import.meta.url)),
        );
      }
      return [];
    } catch (error) {
      return `Update "${name}" in tests/suites/sim/planted. ${error}`;
    }
  });
  ok(CATALOG.length > 0);
  deepEqual(stale, []);
});

Deno.test("a fault cannot be planted in missing or ambiguous text, or without the catalog", async () => {
  const replacement = { file: "node.ts", sound: "a", faulty: "b" };
  throws(() => replaceOnce("c", replacement), /got 0/);
  throws(() => replaceOnce("a a", replacement), /got 2/);
  await rejects(withCopy("lib/mesh", [replacement], () => Promise.resolve()), /catalog\.ts/);
});
