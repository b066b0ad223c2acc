/** Locates the project's Deno configuration, since tests do not run in the repository's folder. */

import { fileURLToPath } from "node:url";

/** The option with which `deno eval` can import the sources. */
export const CONFIG_OPTION = `--config=${
  fileURLToPath(new URL("../../deno.json", import.meta.url))
}`;
