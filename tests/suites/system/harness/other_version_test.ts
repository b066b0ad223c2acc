/** Tests that the patches for other versions match the source, which slow tests report much later. */

import { ok } from "node:assert/strict";
import { LATER, UNSTATED } from "./other_version.ts";

Deno.test("every line that another version replaces is still in its source file", () => {
  for (const [file, line] of [...LATER, ...UNSTATED]) {
    const source = Deno.readTextFileSync(new URL(`../../../../${file}`, import.meta.url));
    ok(source.includes(line), `${file} no longer has \`${line}\`. Update other_version.ts.`);
  }
});
