/** Tests that sharing parts between values changes none of them. */

import { deepEqual, equal, notEqual } from "node:assert/strict";
import { withSharedParts } from "../../lib/base/shared_parts.ts";

Deno.test("shared parts: equal parts become one object", () => {
  const task = (name: string) => ({ name, facts: { name, models: [{ path: "best.ckpt" }] } });
  const first = task("a");
  const second = withSharedParts(task("b"), first);
  deepEqual([first, second], [task("a"), task("b")]);
  equal(second.facts.models, first.facts.models);
  notEqual(second.facts, first.facts);
  equal(withSharedParts(task("a"), first), first);
});

Deno.test("shared parts: values that only look alike stay as they are", () => {
  const values = [
    [],
    {},
    [1],
    { 0: 1 },
    [1, 2],
    { a: 1 },
    { b: 1 },
    { a: 1, b: 1 },
    { a: null },
    1,
  ];
  for (const value of values) {
    for (const previous of [...values, undefined, null]) {
      deepEqual(withSharedParts<unknown>(structuredClone(value), previous), value);
    }
  }
});
