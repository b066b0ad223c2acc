/** Names the folder of this computer's job records. */

import { join } from "node:path";

/** Returns the folder with the jobs of the installation in `home`. */
export function jobsFolderIn(home: string): string {
  return join(home, "jobs");
}
