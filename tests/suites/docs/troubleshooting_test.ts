/** Checks that the messages quoted in the troubleshooting tables still exist. */

import { deepEqual, ok } from "node:assert/strict";
import { globSync } from "node:fs";
import { join } from "node:path";
import { parsePage } from "./markdown.ts";
import { ROOT } from "./pages.ts";

Deno.test("docs: troubleshooting quotes messages that are in the source", () => {
  const read = (path: string) => Deno.readTextFileSync(join(ROOT, path));
  const source = globSync("{lib,signaling}/**/*.ts", { cwd: ROOT }).map(read).join("\n")
    .replace(/^ *(\/?\*|\/\/).*/gm, "") // Drop comments.
    .replace(/["`] \+\s+["`]/g, ""); // Join strings that span lines.
  const firstColumn = read("docs/troubleshooting.md").match(/(?<=^\| )[^|]+/gm) ?? [];
  const quotes = firstColumn.flatMap((cell) => parsePage(cell).spans)
    .flatMap((quote) => quote.split(" … "));
  ok(quotes.length > 20, `Found only ${quotes.length} quotes`);
  deepEqual(quotes.filter((quote) => !source.includes(quote)), []);
});
