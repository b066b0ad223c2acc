/** The manual lists exactly the differences from sleap-nn that the differential test allows. */

import { deepEqual } from "node:assert/strict";
import { DIFFERENCES } from "./differences.ts";

Deno.test("the manual lists every allowed difference from sleap-nn, and no other", async () => {
  const page = await Deno.readTextFile(
    new URL("../../../../docs/sleap.md", import.meta.url),
  );
  deepEqual([...page.matchAll(/^- \*\*(.+?)\.\*\*/gm)].map(([, name]) => name), [...DIFFERENCES]);
});
