/** Tests the `doctor` warning about `ulimit -v`. */

import { equal, match } from "node:assert/strict";
import { checkVirtualMemory } from "../../lib/doctor/memory_check.ts";

function limits(soft: string, hard: string): string {
  return [
    "Limit                     Soft Limit           Hard Limit           Units     ",
    "Max locked memory         8388608              8388608              bytes     ",
    `Max address space         ${soft.padEnd(21)}${hard.padEnd(21)}bytes     `,
  ].join("\n");
}

Deno.test("doctor warns only if the soft limit on virtual memory is set", () => {
  match(checkVirtualMemory(limits("68719476736", "unlimited"))?.message ?? "", /limited to 64 GB/);
  equal(checkVirtualMemory(limits("unlimited", "unlimited")), undefined);
  equal(checkVirtualMemory(""), undefined);
});
