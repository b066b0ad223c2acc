/**
 * Plays the sequences of a range of seeds, and prints each that fails: `main.ts FIRST LAST [DISK]`.
 * `DISK` is an empty folder that ignores case and Unicode form.
 */

import { readdirSync, readFileSync, rmSync, writeSync } from "node:fs";
import { join } from "node:path";
import { errorMessage } from "../../../../lib/base/error_message.ts";
import { sha256OfBytes } from "../../../../lib/files/transfer/file_digest.ts";
import type { ForeignLabels } from "../../../../lib/sleap/labels/foreign_labels.ts";
import { borrowResultReader } from "../../../../lib/sleap/labels/result_reader.ts";
import { withFolder } from "../../../support/condition.ts";
import { playSequence } from "./sequence_run.ts";
import { studyIn } from "./study_world.ts";

/** A sequence's files are too young for the cache, so that each command would read all of them again. */
function readOnce(labels: ForeignLabels, method: "outline" | "poseSignature"): void {
  const read = labels[method].bind(labels);
  const answers = new Map<string, unknown>();
  Object.assign(labels, {
    async [method](file: string) {
      const key = sha256OfBytes(readFileSync(file));
      if (!answers.has(key)) answers.set(key, await read(file));
      return answers.get(key);
    },
  });
}

const print = (line: string) => writeSync(1, `${line}\n`);
const [first, last, disk] = Deno.args;
const totals = { sequences: 0, failed: 0, exports: 0, questions: 0 };
{
  await using reader = borrowResultReader();
  readOnce(reader.labels, "outline");
  readOnce(reader.labels, "poseSignature");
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
