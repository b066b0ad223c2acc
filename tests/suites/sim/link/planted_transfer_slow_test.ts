/** Tests that the transfer simulation finds each fault planted in a copy of the transfer code. */

import assert from "node:assert/strict";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { withCopy } from "../planted/planted_fault.ts";
import { PLANTED_IN_TRANSFERS } from "../planted/planted_transfers.ts";
import type { TransferCode } from "./sim_transfer.ts";
import { simulateTransfers } from "./transfer_simulation.ts";

const SEEDS = 100;

for (const { name, replacements, report, firstSeed = 1 } of PLANTED_IN_TRANSFERS) {
  Deno.test(`transfers: planted fault found within ${SEEDS} seeds: ${name}`, () =>
    withCopy("lib/files/transfer", replacements, async (folder) => {
      const load = (file: string) => import(pathToFileURL(join(folder, file)).href);
      const code: TransferCode = {
        ...await load("file_sender.ts"),
        ...await load("file_receiver.ts"),
      };
      for (let seed = firstSeed; seed < firstSeed + SEEDS; seed++) {
        const { violation } = await simulateTransfers({ seed, code });
        if (violation === undefined || !report.test(violation)) continue;
        const sound = await simulateTransfers({ seed });
        return assert.equal(sound.violation, undefined, `seed ${seed}, without the fault`);
      }
      assert.fail(`No seed from ${firstSeed} on found it`);
    }));
}
