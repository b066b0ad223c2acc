/** Tests who may copy a run's order, inputs and checkpoints from a worker. */

import { deepEqual, rejects } from "node:assert/strict";
import { join } from "node:path";
import type { PeerId } from "../../../lib/base/id.ts";
import { JobFolder } from "../../../lib/files/jobs/job_folder.ts";
import { FileCache } from "../../../lib/files/transfer/file_cache.ts";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import { grantProof } from "../../../lib/files/transfer/file_grant.ts";
import { namesIn } from "../../../lib/os/folder_content.ts";
import { CopySource } from "../../../lib/worker/failover/copy_source.ts";
import { GuardedRun } from "../../../lib/worker/failover/guarded_run.ts";
import { noise } from "../../files/transfer/transfer_scene.ts";
import { MOVING_SPEC, OWNER } from "../../protocol/job/mandate_scene.ts";
import { linkedPeers } from "../../support/linked_peers.ts";
import { ADA, BOB, INPUTS, ONE, TWO } from "../core/slot/slot_scene.ts";

/** Sets up a worker with one run. `ask` returns the first answer to a request. */
async function scene() {
  const root = await Deno.makeTempDir({ prefix: "sleap-rtc-test-" });
  const folder = new JobFolder(root, ONE);
  await folder.create(MOVING_SPEC, { client_id: OWNER }, INPUTS);
  const run = GuardedRun.begin(ADA, folder, MOVING_SPEC, 0);
  const cache = new FileCache(join(root, "cache"), 1e9);
  const source = new CopySource({ get: () => run }, cache, {
    copy: () => Promise.resolve(undefined),
  });
  const { client, worker } = await linkedPeers();
  return {
    root,
    run,
    cache,
    async ask(
      by: PeerId,
      request: Parameters<CopySource["serve"]>[2],
    ) {
      const answer = new Promise((resolve) => client.onMessage = resolve);
      await source.serve(by, worker.link, request);
      return await answer;
    },
    async [Symbol.asyncDispose]() {
      for (const { link } of [client, worker]) link.close("The test is over");
      await Deno.remove(root, { recursive: true });
    },
  };
}

Deno.test("only its owner and its keeper may copy a run", async () => {
  await using at = await scene();
  await rejects(at.ask(BOB, { type: "copy_watch", job_id: ONE }), /The run is not on this worker/);
  await rejects(
    at.ask(BOB, { type: "copy_fetch", job_id: ONE, files: "inputs" }),
    /The run is not on this worker/,
  );
  const order = { type: "copy_order", job_id: ONE, spec: MOVING_SPEC, inputs: INPUTS };
  deepEqual(await at.ask(OWNER, { type: "copy_watch", job_id: ONE }), order);
});

Deno.test("a grant is valid for one worker and one job, and a digest alone grants nothing", async () => {
  await using at = await scene();
  const path = join(at.root, "video");
  await Deno.writeFile(path, noise(1_100_000));
  const file = await digestFile(path);
  await at.cache.add({ path: "video", ...file }, path, 0);
  const granted = await grantProof(path, { jobId: ONE, grantee: BOB, bytes: file.bytes });
  const guess = join(at.root, "guess");
  await Deno.writeFile(guess, new Uint8Array(file.bytes));
  const guessed = await grantProof(guess, { jobId: ONE, grantee: BOB, bytes: file.bytes });
  const cases = [[BOB, ONE, granted, [file.sha256]], [ADA, ONE, granted, []], [
    BOB,
    TWO,
    granted,
    [],
  ], [BOB, ONE, guessed, []]] as const;
  for (const [by, job_id, proof, files] of cases) {
    const answer = await at.ask(by, { type: "files_query", job_id, grants: [{ ...file, proof }] });
    deepEqual(answer, { type: "files_had", job_id, files });
  }
});

Deno.test("a symlink in place of a checkpoint is not offered", {
  ignore: Deno.build.os === "windows",
}, async () => {
  await using at = await scene();
  const { folder, shelf } = at.run;
  await Deno.symlink(join(folder.path, "spec.json"), join(folder.checkpoints, "m.1.ckpt"));
  await rejects(shelf.refresh(), /must be a file/);
  await shelf.refresh();
  deepEqual(shelf.names, []);
});

Deno.test("a checkpoint stays while it is sent, and newer ones are offered meanwhile", async () => {
  await using at = await scene();
  const { folder, shelf } = at.run;
  const write = async (name: string) => {
    await Deno.writeTextFile(join(folder.checkpoints, name), name);
    await shelf.refresh();
    return (await namesIn(join(folder.path, "shelf"))).toSorted();
  };
  await write("m.1.ckpt");
  await shelf.lend(async () => {
    await write("m.2.ckpt");
    deepEqual(await write("m.3.ckpt"), ["m.1.ckpt", "m.3.ckpt"]);
    deepEqual(shelf.names, ["m.3.ckpt"]);
  });
  deepEqual(await write("m.4.ckpt"), ["m.4.ckpt"]);
});
