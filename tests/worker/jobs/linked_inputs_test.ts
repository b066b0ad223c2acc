/** Tests the warning for inputs that change on a mount while their job runs. */

import { equal, match } from "node:assert/strict";
import { join } from "node:path";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import {
  changedInputsWarning,
  recordLinkedInputs,
} from "../../../lib/worker/jobs/linked_inputs.ts";
import { withFolder } from "../../support/condition.ts";

Deno.test("a linked input is reported if it is saved again, but not if it is only moved away", () =>
  withFolder(async (path) => {
    const mounted = join(path, "mounted");
    await Deno.writeTextFile(mounted, "one");
    await Deno.utime(mounted, 1, 1);
    await Deno.symlink(mounted, join(path, "a.slp"));
    const shared = { mount: "lab", path: "mounted" };
    const files = [{ path: "a.slp", ...await digestFile(mounted), shared }];
    const origins = [{ path: "a.slp", place: "/Volumes/lab/a.slp" }];
    const folder = { path, inputs: path, manifest: () => Promise.resolve({ files, origins }) };
    await recordLinkedInputs(folder);
    equal(await changedInputsWarning(folder), undefined);
    await Deno.writeTextFile(mounted, "two");
    match(await changedInputsWarning(folder) ?? "", /^\/Volumes\/lab\/a\.slp changed on the mount/);
    await Deno.remove(mounted);
    equal(await changedInputsWarning(folder), undefined);
    await Deno.writeTextFile(mounted, "new");
    match(await changedInputsWarning(folder) ?? "", /changed on the mount/);
  }));
