/**
 * Which tests answer soon, and which take their time: `test.include` in `deno.json` names these with a
 * `!`, so that `deno test -P` leaves out the same. A file that is named itself is in, whatever becomes of
 * its folder. Runs nothing.
 */

import { join } from "node:path";
import { z } from "zod";
import type { Patience } from "./lanes.ts";

const configSchema = z.object({ test: z.object({ include: z.array(z.string()) }) });

/** Where tests start many processes, and where they know no real time. */
const PROGRAMS = ["tests/e2e/", "tests/signaling/siege_test.ts"];
const TIMELESS = ["tests/job/", "tests/mesh/", "tests/protocol/", "tests/sim/", "tests/transfer/"];
/** Programs that mostly wait, and can run beside others. */
const WAITING = ["tests/e2e/worker_fault_test.ts", "tests/e2e/worker_restart_test.ts"];

/** Files with tests, as paths from the root of the tree. */
export interface Division {
  readonly quick: readonly string[];
  readonly slow: readonly string[];
}

/**
 * Divides the tests of the tree at `root`.
 *
 * @throws {Error} Where a path in `deno.json` names no test: it would be left out for nothing.
 */
export async function divideTests(root: string): Promise<Division> {
  const text = await Deno.readTextFile(join(root, "deno.json"));
  const { include } = configSchema.parse(JSON.parse(text)).test;
  const under = (paths: readonly string[]) => paths.flatMap((path) => testsUnder(root, path));
  const named = include.filter((path) => !path.startsWith("!"));
  const leftOut = include.filter((path) => path.startsWith("!")).map((path) => path.slice(1));
  const slow = under(leftOut).filter((path) => !named.includes(path));
  const all = new Set(under(named));
  return { quick: [...all].filter((path) => !slow.includes(path)), slow };
}

/** What the tests in the file `path` can bear beside them. */
export function patienceOf(path: string): Patience {
  const isIn = (folders: readonly string[]) => folders.some((folder) => path.startsWith(folder));
  if (isIn(WAITING)) return "timed";
  return isIn(PROGRAMS) ? "programs" : isIn(TIMELESS) ? "timeless" : "timed";
}

function testsUnder(root: string, path: string): readonly string[] {
  if (path.endsWith("_test.ts")) {
    Deno.statSync(join(root, path));
    return [path];
  }
  const entries = [...Deno.readDirSync(join(root, path))].map(({ name, isDirectory }) =>
    isDirectory
      ? testsUnder(root, `${path}/${name}`)
      : name.endsWith("_test.ts")
      ? [`${path}/${name}`]
      : []
  );
  return entries.flat().toSorted();
}
