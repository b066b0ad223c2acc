/** Tests that the tables and analysis files that are written in blocks equal sleap-io's. */

import { deepEqual } from "node:assert/strict";
import { resultStages } from "../../../lib/sleap/runner/result_stages.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { sleapPython } from "../../support/sleap_python.ts";
import COMPARED_EXPORTS from "./compared_exports.py" with { type: "text" };

const STREAMED = [
  "tracked",
  "untracked",
  "one body part",
  "unused, repeated and absent tracks",
  "odd numbers",
  "odd names",
  "several blocks, with broken tracks",
  "a long absence",
];
const LEFT_TO_SLEAP_IO = {
  "frames out of order": "the frames are not in order",
  "corrected": "some poses are labels",
  "a body part called instance": "two columns have one name",
  "no animals": "no animal was found",
  "no tracked animals": "no track is used",
};

Deno.test(
  "exports equal sleap-io's in every byte or data set, and the log says which code ran",
  { ignore: lacks("sleap-io") },
  () =>
    withFolder(async (folder) => {
      const paths = { inputOf: String, output: folder, texts: "", names: "" };
      const [stage] = resultStages({ export: ["csv"] }, paths, "python");
      const answers = await sleapPython(COMPARED_EXPORTS, folder, stage?.command.args[1] ?? "");
      const lines = [
        ...STREAMED.map((name) => [name, "Exporting in blocks"]),
        ...Object.entries(LEFT_TO_SLEAP_IO).map((
          [name, reason],
        ) => [name, `Exporting with sleap-io 0.9.5, in memory, because ${reason}`]),
      ];
      const wanted = lines.flatMap(([name, line]) =>
        ["csv", "h5"].map((format) => [`${name}: ${format}`, [line]])
      );
      deepEqual(JSON.parse(answers), Object.fromEntries(wanted));
    }),
);
