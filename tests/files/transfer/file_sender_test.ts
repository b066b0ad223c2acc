/** Tests how a file sender handles invalid requests and a closed link. */

import { rejects } from "node:assert/strict";
import { join } from "node:path";
import { describeFolder } from "../../../lib/files/transfer/file_digest.ts";
import { FileSender } from "../../../lib/files/transfer/file_sender.ts";
import type { BlockRun } from "../../../lib/protocol/link/transfer_message.ts";
import { withFolder } from "../../support/condition.ts";
import { linkedPeers } from "../../support/linked_peers.ts";
import { JOB, noise, TRANSFER, write } from "./transfer_scene.ts";

const senseless: [BlockRun, RegExp][] = [
  [{ index: 7, first: 0, count: 1 }, /Invalid request for blocks 0 to 0 of file 7/],
  [{ index: 0, first: 1, count: 1 }, /Invalid request for blocks 1 to 1 of file 0/],
  [{ index: 0, first: 0, count: 2 ** 40 }, /of file 0/],
  [
    { index: 0, first: 0, count: 1, pieces: [[1_990, 11]] },
    /out of range: \[\[1990,11\]\] of 2000/,
  ],
  [
    { index: 0, first: 0, count: 1, pieces: [[5, 5], [9, 1]] },
    /pieces of a block are out of order/,
  ],
];
for (const [run, message] of senseless) {
  Deno.test(`sender: a want of ${JSON.stringify(run)} ends the transfer`, () =>
    withFolder(async (folder) => {
      await write(folder, { "a.bin": noise(2_000) });
      const manifest = await describeFolder(folder);
      const ends = await linkedPeers();
      const sender = new FileSender(ends.client.link, {
        ...TRANSFER,
        manifest,
        pathOf: () => join(folder, "a.bin"),
      });
      sender.receive({ type: "transfer_want", job_id: JOB, purpose: "inputs", runs: [run] });
      await rejects(sender.done, message);
      ends.client.link.close("The test is over");
      await sender.closed;
    }));
}

const questions: [string, number[][], RegExp][] = [
  ["for chunks of a file that there is not", [[0, 7]], /File 7 is not in the manifest/],
  ["for chunks twice", [[0], [0]], /The chunk list was requested twice/],
];
for (const [what, asked, message] of questions) {
  Deno.test(`sender: a request ${what} fails the transfer`, () =>
    withFolder(async (folder) => {
      await write(folder, { "a.bin": noise(2_000) });
      const manifest = await describeFolder(folder);
      const ends = await linkedPeers();
      const pathOf = () => join(folder, "a.bin");
      const sender = new FileSender(ends.client.link, { ...TRANSFER, manifest, pathOf });
      for (const indexes of asked) {
        sender.receive({ type: "transfer_chunks_want", job_id: JOB, purpose: "inputs", indexes });
      }
      await rejects(sender.done, message);
      ends.client.link.close("The test is over");
      await sender.closed;
    }));
}

Deno.test("sender: a message about another transfer is ignored", () =>
  withFolder(async (folder) => {
    const ends = await linkedPeers();
    const sender = new FileSender(ends.client.link, {
      ...TRANSFER,
      manifest: { files: [] },
      pathOf: () => folder,
    });
    sender.receive({ type: "transfer_done", job_id: JOB, purpose: "results" });
    sender.end(new Error("Still open"));
    await rejects(sender.done, /Still open/);
    ends.client.link.close("The test is over");
  }));

Deno.test("transfer: a sender on an already closed link fails without throwing", () =>
  withFolder(async (folder) => {
    const ends = await linkedPeers();
    ends.client.link.close("Gone");
    const sender = new FileSender(ends.client.link, {
      ...TRANSFER,
      manifest: { files: [] },
      pathOf: () => folder,
    });
    sender.end(new Error("The connection closed"));
    await rejects(sender.done, /The connection closed/);
  }));

Deno.test("sender: a transfer that began on a closed link ends as stalled", async () => {
  const { client } = await linkedPeers();
  client.link.close("The worker has left");
  const options = { ...TRANSFER, manifest: { files: [] }, pathOf: () => "", checkIntervalMs: 1 };
  await rejects(new FileSender(client.link, options).done, /made no progress/);
});
