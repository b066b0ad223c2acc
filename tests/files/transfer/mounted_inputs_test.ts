/** Tests that a transfer keeps the submitted version of labels that are saved again on a mount. */

import { deepEqual, equal, match } from "node:assert/strict";
import { join } from "node:path";
import type { FileDestinationOptions } from "../../../lib/files/transfer/file_destination.ts";
import { describeFolder } from "../../../lib/files/transfer/file_digest.ts";
import { withFolder } from "../../support/condition.ts";
import { begin, noise, outcome, write } from "./transfer_scene.ts";

const SUBMITTED = noise(900);
const SAVED = noise(900, 2);

async function receive(folder: string, options: Partial<FileDestinationOptions> = {}) {
  const from = join(folder, "share");
  const to = join(folder, "to");
  await write(from, { "mice.slp": SUBMITTED });
  const files = (await describeFolder(from)).files
    .map((entry) => ({ ...entry, shared: { mount: "lab", path: entry.path } }));
  const mounted = join(from, "mice.slp");
  const locate = () => Promise.resolve(mounted);
  const transfer = await begin({ files }, { from, to, receive: { locate, ...options } });
  const [, end] = await outcome(transfer);
  equal(transfer.arrived(), 0);
  return { end, mounted, input: join(to, "files", "mice.slp") };
}

Deno.test("mounted labels may be overwritten, replaced or deleted after their transfer", () =>
  withFolder(async (folder) => {
    const { mounted, input } = await receive(folder);
    await Deno.writeFile(mounted, SAVED);
    deepEqual(await Deno.readFile(input), SUBMITTED);
    await Deno.remove(mounted);
    deepEqual(await Deno.readFile(input), SUBMITTED);
    await Deno.writeFile(mounted, SAVED);
    deepEqual(await Deno.readFile(input), SUBMITTED);
  }));

Deno.test("mounted labels stay linked if there is no space for a copy", () =>
  withFolder(async (folder) => {
    const admitSnapshot = () => Promise.resolve(false);
    const { end, mounted, input } = await receive(folder, { admitSnapshot });
    deepEqual([end, await Deno.readLink(input)], ["done", mounted]);
  }));

Deno.test("mounted labels that are saved just before their copy are refused", () =>
  withFolder(async (folder) => {
    const admitSnapshot = () => write(folder, { "share/mice.slp": SAVED }).then(() => true);
    match((await receive(folder, { admitSnapshot })).end, /mice\.slp changed while it was copied/);
  }));

Deno.test("a run takes its stored labels without asking the mount", () =>
  withFolder(async (folder) => {
    await write(folder, { stored: SUBMITTED });
    const { input } = await receive(folder, {
      stored: () => Promise.resolve(join(folder, "stored")),
      locate: () => Promise.reject(new Error("The mount is away")),
    });
    deepEqual(await Deno.readFile(input), SUBMITTED);
  }));
