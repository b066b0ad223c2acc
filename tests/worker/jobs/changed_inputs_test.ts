/** Tests the check for inputs that change while their job runs. */

import { deepEqual, equal, fail, match, rejects } from "node:assert/strict";
import { join } from "node:path";
import { MINUTE_MS } from "../../../lib/base/time.ts";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import {
  changedInputsFault,
  INPUT_STATUS_MS,
  PATIENCE_MS,
  recordInputVersions,
} from "../../../lib/worker/jobs/changed_inputs.ts";
import { until, withFolder } from "../../support/condition.ts";
import { holdTimers } from "../../support/held_timers.ts";

const WAITER = { isWaiting: () => true, remarked: fail };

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
    equal(await changedInputsFault(folder, WAITER), undefined);
    await Deno.writeTextFile(mounted, "two");
    match(
      (await changedInputsFault(folder, WAITER))?.reason ?? "",
      /^\/Volumes\/lab\/a\.slp changed on the mount/,
    );
    await Deno.remove(mounted);
    equal(await changedInputsFault(folder, WAITER), undefined);
    await Deno.writeTextFile(mounted, "new");
    match((await changedInputsFault(folder, WAITER))?.reason ?? "", /changed on the mount/);
    await Deno.remove(mounted);
    await Deno.writeTextFile(video.path, "longer");
    match(
      (await changedInputsFault(folder, WAITER))?.reason ?? "",
      /^lab:clip\.mp4 changed on the mount/,
    );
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
    equal(await changedInputsFault(folder, WAITER), undefined);
    await Deno.writeFile(stored, new Uint8Array(3));
    match(
      (await changedInputsFault(folder, WAITER))?.reason ?? "",
      /^The worker's copy of a\.slp changed/,
    );
  }));

Deno.test("a custom command may edit its uploads", () =>
  withFolder(async (path) => {
    const stored = join(path, "settings.txt");
    await Deno.writeTextFile(stored, "one");
    const files = [{ path: "settings.txt", ...await digestFile(stored) }];
    const folder = { path, inputs: path, manifest: () => Promise.resolve({ files }) };
    await recordInputVersions(folder, [], true);
    await Deno.writeTextFile(stored, "edited");
    equal(await changedInputsFault(folder, WAITER), undefined);
  }));

/** Starts a check whose disk answers only after `wake`. */
async function checkOnSleepingDisk(path: string, cleanup: DisposableStack) {
  const stored = join(path, "a.slp");
  await Deno.writeTextFile(stored, "one");
  const files = [{ path: "a.slp", ...await digestFile(stored) }];
  const folder = { path, inputs: path, manifest: () => Promise.resolve({ files }) };
  await recordInputVersions(folder, [], false);
  const timers = cleanup.use(holdTimers(PATIENCE_MS));
  const awake = Promise.withResolvers<void>();
  const { stat } = Deno;
  cleanup.defer(() => void Object.assign(Deno, { stat }));
  Object.assign(Deno, { stat: (file: string) => awake.promise.then(() => stat(file)) });
  const remarks: string[] = [];
  const run = { isWaiting: true };
  const waiter = { isWaiting: () => run.isWaiting, remarked: (line: string) => remarks.push(line) };
  const check = changedInputsFault(folder, waiter);
  const sleep = async (ms: number) => {
    for (let left = ms; left > 0; left -= PATIENCE_MS) {
      await until("a wait", () => timers.pending > 0);
      timers.fire();
    }
  };
  return { check, stored, remarks, run, sleep, wake: awake.resolve };
}

for (const isChanged of [false, true]) {
  Deno.test(`a disk that sleeps for minutes still ${isChanged ? "shows a change" : "confirms the run"}`, () =>
    withFolder(async (path) => {
      using cleanup = new DisposableStack();
      const { check, stored, remarks, sleep, wake } = await checkOnSleepingDisk(path, cleanup);
      await sleep(10 * MINUTE_MS);
      if (isChanged) await Deno.writeTextFile(stored, "other");
      wake();
      equal(await check !== undefined, isChanged);
      deepEqual(remarks, ["Waiting for the disk of a.slp, to check that it is unchanged"]);
    }));
}

for (
  const [what, ms, isWaiting] of [["its deadline", INPUT_STATUS_MS, true], [
    "a cancellation",
    PATIENCE_MS,
    false,
  ]] as const
) {
  Deno.test(`${what} ends the wait for a disk`, () =>
    withFolder(async (path) => {
      using cleanup = new DisposableStack();
      const { check, run, sleep } = await checkOnSleepingDisk(path, cleanup);
      run.isWaiting = isWaiting;
      await Promise.all([rejects(check, /not responding/), sleep(ms)]);
    }));
}
