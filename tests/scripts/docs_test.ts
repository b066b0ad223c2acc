/** Checks that the reference pages match the parsers. */

import { equal, ok } from "node:assert/strict";
import { valueSet } from "@optique/core/message";
import { listChoices } from "../../lib/cli/command/help_page.ts";
import { referencePages } from "../../scripts/docs.ts";

Deno.test("docs: the generated reference is current", async () => {
  for (const { file, text } of await referencePages()) {
    ok(await Deno.readTextFile(file) === text, `${file} is out of date. Run \`deno task docs\`.`);
  }
});

Deno.test("docs: choices are listed with commas in any locale", () => {
  equal(listChoices(valueSet(["a", "b", "c"], { fallback: "", locale: "da" })), "a, b, c");
});
