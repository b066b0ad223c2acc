/** Checks that the README stays short and starts with what the system is. */

import { deepEqual, ok } from "node:assert/strict";
import { join } from "node:path";
import { ROOT } from "./pages.ts";

const README = Deno.readTextFileSync(join(ROOT, "README.md"));

Deno.test("docs: the README has fewer than 900 words, as `wc -w` counts them", () => {
  const { length } = README.trim().split(/\s+/);
  ok(length < 900, `The README has ${length} words. Move details to a page in docs/.`);
});

Deno.test("docs: the README names the design and the first commands before its first section", () => {
  const [introduction = ""] = README.split("\n## ");
  const design = ["WebRTC mesh", "admin", "Automerge", "Hono", "```mermaid"];
  const commands = ["task demo", "task test", "test -P"];
  deepEqual([...design, ...commands].filter((text) => !introduction.includes(text)), []);
});
