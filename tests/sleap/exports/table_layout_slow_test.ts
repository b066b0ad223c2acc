/** Tests that our tables and analysis files equal sleap-io's, for the poses that sleap-io can hold. */

import { deepEqual } from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { sleapPython } from "../../support/sleap_python.ts";
import COMPARED_EXPORTS from "./compared_exports.py" with { type: "text" };
import EXPORT_CASES from "./export_cases.py" with { type: "text" };
import { runExports } from "./export_stages.ts";

Deno.test("tables equal sleap-io's in every byte or data set", {
  ignore: lacks("sleap-io"),
}, () =>
  withFolder(async (folder) => {
    await sleapPython(EXPORT_CASES, folder);
    const cases = readdirSync(folder).map((name) => join(folder, name));
    for (const output of cases) await runExports(output, { export: ["csv", "h5"] });
    deepEqual(JSON.parse(await sleapPython(COMPARED_EXPORTS, ...cases)), []);
  }));
