/** Collects the project's lint rules into one plugin. */

import { absence } from "./absence.ts";
import { circles } from "./circles.ts";
import { doors } from "./doors.ts";
import {
  fileName,
  importMap,
  noCast,
  noConsole,
  noDoubt,
  noEmptyCatch,
  openingSentence,
  plainMessages,
} from "./house.ts";
import { jobApi } from "./job_api.ts";
import { layers } from "./layers.ts";
import { plainStatements } from "./plain_statements.ts";
import { platformCalls } from "./platform_calls.ts";
import { purity } from "./purity.ts";

const plugin: Deno.lint.Plugin = {
  name: "house",
  rules: {
    layers,
    circles,
    purity,
    doors,
    absence,
    "job-api": jobApi,
    "platform-calls": platformCalls,
    "file-name": fileName,
    "opening-sentence": openingSentence,
    "no-console": noConsole,
    "no-doubt": noDoubt,
    "plain-messages": plainMessages,
    "plain-statements": plainStatements,
    "no-empty-catch": noEmptyCatch,
    "no-cast": noCast,
    "import-map": importMap,
  },
};

export default plugin;
