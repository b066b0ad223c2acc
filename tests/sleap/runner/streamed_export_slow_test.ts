/** Tests that the tables and analysis files of the worker and of the laptop equal sleap-io's. */

import { deepEqual, ok } from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { ForeignLabels } from "../../../lib/sleap/labels/foreign_labels.ts";
import { resultStages } from "../../../lib/sleap/runner/result_stages.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { sleapPython } from "../../support/sleap_python.ts";
import { sized } from "../../support/test_size.ts";
import EDITED_POSES from "../exports/edited_poses.py" with { type: "text" };
import { saveAsSleapApp } from "../exports/sleap_app.ts";
import COMPARED_EXPORTS from "./compared_exports.py" with { type: "text" };
import EXPORT_CASES from "./export_cases.py" with { type: "text" };

const PREDICTIONS = "cage.predictions.slp";
const SEEDS = sized(40, 400);
const IN_MEMORY = "Exporting with sleap-io 0.9.5, in memory, because ";
const NEEDS = { ignore: lacks("sleap-io") };

const answersSchema = z.record(
  z.string(),
  z.object({ said: z.tuple([z.string()]), differences: z.array(z.string()) }),
);

/** Why each writer has left a subfolder's file to sleap-io. */
type Reasons = Record<"laptop" | "worker", Record<string, string>>;

/** Exports the predictions in each subfolder with all three writers, and fails if they differ. */
async function compareWriters(folder: string): Promise<Reasons> {
  const reasons: Reasons = { laptop: {}, worker: {} };
  const names = readdirSync(folder);
  await using labels = new ForeignLabels();
  for (const name of names) {
    const local = join(folder, name, "local");
    await Deno.mkdir(local);
    const write = (format: "csv" | "h5", file: string) =>
      labels.writeTable(join(folder, name, PREDICTIONS), { format, path: join(local, file) });
    // Whatever is unusual for a CSV file is also unusual for an analysis file.
    const result = await write("h5", "cage.predictions.analysis.h5");
    if (result.type !== "unusual") {
      const csv = await write("csv", "cage.predictions.csv");
      ok(csv.type === "written");
      const lines = [...csv.warnings, ...result.warnings].map((line) => `${line}\n`);
      await Deno.writeTextFile(join(local, "warnings"), lines.join(""));
    } else {
      reasons.laptop[name] = result.reason;
      // This fails if a file was left.
      await Deno.remove(local);
    }
  }
  const paths = { inputOf: String, output: folder, texts: "", names: "" };
  const program = resultStages({ export: ["csv"] }, paths, "python")[0]?.command.args[1] ?? "";
  const json = await sleapPython(
    COMPARED_EXPORTS,
    program,
    ...names.map((name) => join(folder, name)),
  );
  const answers = Object.entries(answersSchema.parse(JSON.parse(json)));
  deepEqual(answers.filter(([, { differences }]) => differences.length > 0), []);
  for (const [name, { said: [line] }] of answers) {
    if (line !== "Exporting in blocks") reasons.worker[name] = line.replace(IN_MEMORY, "");
  }
  return reasons;
}

Deno.test(
  "exports equal sleap-io's in every byte or data set, and few are left to it",
  NEEDS,
  () =>
    withFolder(async (folder) => {
      await sleapPython(EXPORT_CASES, folder);
      deepEqual(await compareWriters(folder), {
        laptop: {
          "a body part called instance": "two of its columns would have one name",
          "a frame twice": "it lists frame 0 twice",
          "two skeletons": "it has several skeletons",
          "two videos": "it has several videos",
        },
        worker: {
          "a body part called instance": "two columns have one name",
          "a frame twice": "a frame is listed twice",
          "two skeletons": "there are several skeletons",
          "two videos": "there are several videos",
          "format 1.0": "the predictions have another layout",
          "format 1.1": "the predictions have another layout",
          "no animals": "no animal was found",
          "no frames": "no animal was found",
          "every pose deleted": "no animal was found",
        },
      });
    }),
);

Deno.test(
  `${SEEDS} seeded sequences of edits are exported alike, without sleap-io`,
  NEEDS,
  () =>
    withFolder(async (folder) => {
      const studies = Array.from({ length: SEEDS }, (_, seed) => join(folder, String(seed)));
      await sleapPython(EDITED_POSES, ...studies);
      for (const study of studies.filter((_, seed) => seed % 4 === 3)) {
        await saveAsSleapApp(join(study, PREDICTIONS));
      }
      deepEqual(await compareWriters(folder), { laptop: {}, worker: {} });
    }),
);
