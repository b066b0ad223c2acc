/** Tests that the simulated lab finds faults planted in the rules for sharing GPUs. */

import { ok } from "node:assert/strict";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { sampled } from "../../../support/test_size.ts";
import { withCopy } from "../planted/planted_fault.ts";
import { PLANTED_IN_SHARING } from "../planted/planted_sharing.ts";
import { SharedLab } from "./shared_lab.ts";
import { judgeSharing } from "./sharing_referee.ts";

const MODULES = ["ledger/accounting", "queue/sharing", "queue/slot_hold", "queue/waiting_list"];

for (const [name, file, sound, faulty, violation] of sampled(PLANTED_IN_SHARING, 6)) {
  Deno.test(`planted in sharing: ${name}`, () =>
    withCopy("lib/mesh", [{ file, sound, faulty }], async (folder) => {
      const urls = MODULES.map((module) => pathToFileURL(join(folder, `${module}.ts`)).href);
      const code = Object.assign({}, ...await Promise.all(urls.map((url) => import(url))));
      const verdict = judgeSharing(new SharedLab(1, code).run());
      ok(verdict.violations.includes(violation), JSON.stringify(verdict));
    }));
}
