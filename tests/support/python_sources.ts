/** Lets a Python that a test starts import the worker's package from the source tree. */

import { fileURLToPath } from "node:url";
import { PACKAGE_VARIABLE } from "../../lib/sleap/runner/python_entry.ts";

const FOLDER = fileURLToPath(new URL("../../lib/sleap/python", import.meta.url));

/** The variables for a stage's command, and for a test's own imports. */
export const PYTHON_SOURCES = { [PACKAGE_VARIABLE]: FOLDER, PYTHONPATH: FOLDER };
