/** Tests what a sandbox knows of a home folder that hangs. */

import { deepEqual } from "node:assert/strict";
import { join, resolve } from "node:path";
import { HomeLookups } from "../../../lib/worker/trainer/home_lookups.ts";

const HOME = resolve("/home/ann");

Deno.test("while the home hangs, secrets stay where they were, and only unknown ones wait", async () => {
  const lookups = new HomeLookups(HOME, 1);
  const back = Promise.withResolvers<void>();
  let isHanging = false;
  const find = async (path: string) => {
    if (isHanging && path.startsWith(HOME)) await back.promise;
    return [path, "target"];
  };
  const keys = join(HOME, "keys");
  const unknown = join(HOME, "new");
  await lookups.orLastKnown(keys, find);
  isHanging = true;
  deepEqual(await lookups.optional(join(HOME, "bin"), find), []);
  deepEqual(await lookups.orLastKnown(keys, find), [keys, "target"]);
  const waiting = lookups.orLastKnown(unknown, find);
  deepEqual(await lookups.optional(resolve("/opt"), find), [resolve("/opt"), "target"]);
  back.resolve();
  deepEqual(await waiting, [unknown, "target"]);
});
