/** Tests that the drop-in replaces older files, but never one result with another. */

import { deepEqual } from "node:assert/strict";
import { join } from "node:path";
import { overwrite } from "../../../lib/cli/drop_in/remote_trainer.ts";
import { AnalysisNames } from "../../../lib/drop_in/analysis_names.ts";
import { describeFolder } from "../../../lib/files/transfer/file_digest.ts";
import { jobIdSchema } from "../../../lib/protocol/name/name.ts";
import { withFolder } from "../../support/condition.ts";

Deno.test("two analysis files that sleap-nn would give one name are both kept", () =>
  withFolder(async (folder) => {
    const pathOf = (part: string) => join(folder, `out.${part}.analysis.h5`);
    const parts = ["000_cam", "001_cam", "002_cam_1"];
    for (const part of parts) await Deno.writeTextFile(pathOf(part), part);
    const { files } = await describeFolder(folder);
    await Deno.writeTextFile(pathOf("cam_0"), "older");
    const analysis = new AnalysisNames("out", ["cam", "cam", "cam_1"]);
    await overwrite({ jobId: jobIdSchema.parse("job-results1"), folder, files }, {
      overwrites: (name) => analysis.possible.includes(name),
      renames: (names) => analysis.renames(names),
    });
    const saved = ["cam_0", "cam_1", "002_cam_1"].map(pathOf);
    deepEqual(saved.map((path) => Deno.readTextFileSync(path)), parts);
  }));
