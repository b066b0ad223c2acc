/** Tests that a transfer keeps an unfinished block, and trusts nothing of it. */

import { deepEqual, equal, match } from "node:assert/strict";
import { join } from "node:path";
import { WorkerStorage } from "../../../lib/files/jobs/worker_storage.ts";
import { describeFolder } from "../../../lib/files/transfer/file_digest.ts";
import { selfOf } from "../../net/link/hello_self.ts";
import { withFolder } from "../../support/condition.ts";
import {
  begin,
  type Beginning,
  names,
  noise,
  outcome,
  repeatTransfer,
  write,
} from "./transfer_scene.ts";

const BYTES = 50_000;
const KEPT_BYTES = 20_001;
const STRANGER = selfOf("laptop", "c", "client");

/** Returns a file's transfer, of which `KEPT_BYTES` have arrived before a dropout. */
async function interrupted(folder: string) {
  const from = join(folder, "from");
  const to = join(folder, "to");
  await write(from, { "a.mp4": noise(BYTES) });
  const manifest = await describeFolder(from);
  const start = (beginning?: Partial<Beginning>) => begin(manifest, { from, to, ...beginning });
  await outcome(await start({ carriedBytes: KEPT_BYTES }));
  const [name = ""] = await names(join(to, "parts"));
  return {
    to,
    start,
    prefix: join(to, "parts", name),
    /** Asserts that the file arrives intact, and returns the further bytes that this takes. */
    async finish(beginning?: Partial<Beginning>): Promise<number> {
      const arrived = await repeatTransfer(() => start(beginning));
      deepEqual(await Deno.readFile(join(to, "files", "a.mp4")), noise(BYTES));
      deepEqual(await names(join(to, "parts")), []);
      return arrived;
    },
  };
}

for (const carriedBytes of [3_000, BYTES - KEPT_BYTES - 1, BYTES]) {
  Deno.test(`prefix: no byte arrives twice if the line drops out after every ${carriedBytes}`, () =>
    withFolder(async (folder) => {
      const { finish } = await interrupted(folder);
      equal(await finish({ carriedBytes }), BYTES - KEPT_BYTES);
    }));
}

const damages: [string, (path: string) => Promise<void>, number][] = [
  ["has gone", (path) => Deno.remove(path), BYTES],
  ["is empty", (path) => Deno.truncate(path), BYTES],
  ["is shorter", (path) => Deno.truncate(path, 7), BYTES - 7],
  ["has other bytes", (path) => Deno.writeFile(path, noise(900, 2)), 2 * BYTES - 900],
  ["is as long as the file", (path) => Deno.truncate(path, BYTES), BYTES + 1],
  ["is longer than the file", (path) => Deno.truncate(path, 9 * BYTES), BYTES + 1],
];
for (const [what, damage, bytes] of damages) {
  Deno.test(`prefix: if it ${what}, the file still arrives on a line that drops out`, () =>
    withFolder(async (folder) => {
      const { prefix, finish } = await interrupted(folder);
      await damage(prefix);
      equal(await finish({ carriedBytes: 9_000 }), bytes);
    }));
}

Deno.test("prefix: another computer can neither see nor spoil it", () =>
  withFolder(async (folder) => {
    const { start, finish } = await interrupted(folder);
    const onData = (_index: number, _offset: number, bytes: Uint8Array) => bytes.fill(0);
    const partial = await start({ self: STRANGER, onData, carriedBytes: 30_000 });
    await outcome(partial);
    const [request] = partial.ends.client.heard.filter(({ type }) => type === "transfer_want");
    deepEqual(request && "runs" in request && request.runs, [{ index: 0, first: 0, count: 1 }]);
    const [sent] = await outcome(await start({ self: STRANGER, onData }));
    match(sent, /a.mp4 changed or was corrupted/);
    await outcome(await start({ self: STRANGER, onData, carriedBytes: 40_000 }));
    equal(await finish(), BYTES - KEPT_BYTES);
  }));

Deno.test("prefix: a later command on the same computer continues it", () =>
  withFolder(async (folder) => {
    const { finish } = await interrupted(folder);
    equal(await finish({ self: selfOf("renamed", "a", "client") }), BYTES - KEPT_BYTES);
  }));

Deno.test("prefix: it expires like any partial upload", () =>
  withFolder(async (folder) => {
    const { to, prefix } = await interrupted(folder);
    const items = await new WorkerStorage(to).items();
    deepEqual(items.map(({ path, retention }) => [path, retention]), [[prefix, "temporary"]]);
  }));

Deno.test("prefix: an upload that does not fit into the quota deletes it", () =>
  withFolder(async (folder) => {
    const { to, start } = await interrupted(folder);
    const receive = {
      relieveQuota: () => Promise.resolve(false),
      admit: () => Promise.reject(Object.assign(new Error("write failed"), { code: "EDQUOT" })),
    };
    match((await outcome(await start({ receive })))[0], /has reached its quota/);
    deepEqual(await names(join(to, "parts")), []);
  }));
