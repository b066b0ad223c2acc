/** Tests that numbers and JSON are written as Python writes them. */

import { deepEqual, equal } from "node:assert/strict";
import {
  compareCodePoints,
  jsonMembers,
  jsonObject,
  pythonFloat,
} from "../../../../lib/sleap/labels/tables/core/python_text.ts";

Deno.test("floats have Python's repr", () => {
  const texts = "0.0 -0.0 3.0 0.0001 9.9e-05 1e-10 1000000000000000.0 1e+16 -1.5e+22".split(" ");
  deepEqual(texts.map(Number).map(pythonFloat), texts);
  deepEqual([NaN, Infinity, -Infinity].map(pythonFloat), ["nan", "inf", "-inf"]);
  equal(pythonFloat(512 + 2 ** -14), "512.0000610351562");
});

Deno.test("JSON keeps its floats, large integers and order of keys", () => {
  equal(
    jsonObject(jsonMembers('{"b":[30.0,1E-7,NaN,9007199254740993],\n"1":{"é":"\\",}\\/"},"c":{}}')),
    '{"b": [30.0, 1e-07, NaN, 9007199254740993], "1": {"\\u00e9": "\\",}/"}, "c": {}}',
  );
});

Deno.test("columns are sorted by code point", () => {
  deepEqual(["🐭", "ｍ", "ab", "a", "B"].sort(compareCodePoints), ["B", "a", "ab", "ｍ", "🐭"]);
});
