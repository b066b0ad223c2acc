/**
 * Plays the sequences of a range of seeds, and prints each that fails: `main.ts FIRST LAST [DISK]`.
 * `DISK` is an empty folder that ignores case and Unicode form.
 */

import { readdirSync, rmSync, writeSync } from "node:fs";
import { join } from "node:path";
import { errorMessage } from "../../../../lib/base/error_message.ts";
import { borrowResultReader } from "../../../../lib/sleap/labels/result_reader.ts";
import { withFolder } from "../../../support/condition.ts";
import { playSequence } from "./sequence_run.ts";
import { studyIn } from "./study_world.ts";

const print = (line: string) => writeSync(1, `${line}\n`);
const [first, last, disk] = Deno.args;
const totals = { sequences: 0, failed: 0, exports: 0, questions: 0 };
{
  await using _reader = borrowResultReader();
  for (let seed = Number(first); seed <= Number(last); seed++, totals.sequences++) {
    await withFolder(async (scratch) => {
      const root = disk ?? studyIn(scratch);
      try {
        const { exports, questions } = await playSequence(seed, {
          root,
          scratch,
          foldsNames: disk !== undefined,
        });
        totals.exports += exports;
        totals.questions += questions;
      } catch (error) {
        totals.failed++;
        print(errorMessage(error).replaceAll(root, "STUDY").replaceAll(scratch, ""));
      }
      for (const name of readdirSync(root)) rmSync(join(root, name), { recursive: true });
    });
  }
}
print(JSON.stringify(totals));
Deno.exit(totals.failed === 0 ? 0 : 1);
