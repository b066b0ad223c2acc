/** Finds the Git commit that this program was made from. */

import { fileURLToPath } from "node:url";
import { IS_BUNDLE } from "../base/bundled.ts";
import { isVisibleSync } from "./disk/existence.ts";

/** Defined by `scripts/compile/stage.ts`. */
declare const BUNDLED_COMMIT: string | null;

/** `git archive` fills this in, so source downloads without a history know their commit too. */
const ARCHIVED_COMMIT = "$Format:%H$";
const COMMIT = /^[0-9a-f]{40,64}$/;

/** Returns the commit's hash, or null if the sources came without one or Git cannot read it. */
export async function sourceCommit(): Promise<string | null> {
  if (IS_BUNDLE) return BUNDLED_COMMIT;
  if (COMMIT.test(ARCHIVED_COMMIT)) return ARCHIVED_COMMIT;
  // Named explicitly, or Git would report a repository that merely contains these sources.
  const repository = fileURLToPath(new URL("../../.git", import.meta.url));
  if (!isVisibleSync(repository)) return null;
  try {
    const args = ["--git-dir", repository, "rev-parse", "HEAD"];
    const { stdout } = await new Deno.Command("git", { args, stdin: "null" }).output();
    return COMMIT.exec(new TextDecoder().decode(stdout).trim())?.[0] ?? null;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return null;
    throw error;
  }
}
