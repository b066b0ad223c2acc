/** Tests the check for inputs that change while their job runs. */

import { equal, match } from "node:assert/strict";
import { join } from "node:path";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import {
  changedInputsFault,
  recordInputVersions,
} from "../../../lib/worker/jobs/changed_inputs.ts";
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
    const video = { path: join(path, "clip.mp4"), name: "lab:clip.mp4" };
    await Deno.writeTextFile(video.path, "one");
    await recordInputVersions(folder, [video], false);
    equal(await changedInputsFault(folder), undefined);
    await Deno.writeTextFile(mounted, "two");
    match(
      (await changedInputsFault(folder))?.reason ?? "",
      /^\/Volumes\/lab\/a\.slp changed on the mount/,
    );
    await Deno.remove(mounted);
    equal(await changedInputsFault(folder), undefined);
    await Deno.writeTextFile(mounted, "new");
    match((await changedInputsFault(folder))?.reason ?? "", /changed on the mount/);
    await Deno.remove(mounted);
    await Deno.writeTextFile(video.path, "longer");
    match((await changedInputsFault(folder))?.reason ?? "", /^lab:clip\.mp4 changed on the mount/);
  }));

Deno.test("an upload is reported if its bytes change, but not if the cache only renews its time", () =>
  withFolder(async (path) => {
    const stored = join(path, "a.slp");
    await Deno.writeTextFile(stored, "one");
    await Deno.utime(stored, 1, 1);
    const files = [{ path: "a.slp", ...await digestFile(stored) }];
    const folder = { path, inputs: path, manifest: () => Promise.resolve({ files }) };
    await recordInputVersions(folder, [], false);
    await Deno.utime(stored, 2, 2);
    equal(await changedInputsFault(folder), undefined);
    await Deno.writeFile(stored, new Uint8Array(3));
    match((await changedInputsFault(folder))?.reason ?? "", /^The worker's copy of a\.slp changed/);
  }));

Deno.test("a custom command may edit its uploads", () =>
  withFolder(async (path) => {
    const stored = join(path, "settings.txt");
    await Deno.writeTextFile(stored, "one");
    const files = [{ path: "settings.txt", ...await digestFile(stored) }];
    const folder = { path, inputs: path, manifest: () => Promise.resolve({ files }) };
    await recordInputVersions(folder, [], true);
    await Deno.writeTextFile(stored, "edited");
    equal(await changedInputsFault(folder), undefined);
  }));
