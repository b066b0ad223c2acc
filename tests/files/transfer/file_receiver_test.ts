/** Tests how a file receiver handles a sender that violates the protocol. */

import { deepEqual, rejects } from "node:assert/strict";
import { join } from "node:path";
import { BLOCK_BYTES } from "../../../lib/files/core/block.ts";
import { WINDOW_BYTES } from "../../../lib/files/core/credit_window.ts";
import { crc32OfBytes, describeFolder } from "../../../lib/files/transfer/file_digest.ts";
import { FileReceiver } from "../../../lib/files/transfer/file_receiver.ts";
import { until, withFolder } from "../../support/condition.ts";
import { linkedPeers } from "../../support/linked_peers.ts";
import { JOB, MIB, noise, TRANSFER, type Transfer, write } from "./transfer_scene.ts";

const hostile: [string, (ends: Transfer["ends"]) => void, RegExp][] = [
  [
    "data at a wrong offset",
    ({ client }) => client.link.sendData(0, 7, noise(1)),
    /Received byte 7 of file 0 instead of byte 0 of file 0 \(a.bin\)/,
  ],
  [
    "data of a file that was not promised",
    ({ client }) => client.link.sendData(9, 0, noise(1)),
    /Received byte 0 of file 9/,
  ],
  [
    "more data than was promised",
    ({ client }) => client.link.sendData(0, 0, noise(3_000)),
    /Block 0 of a.bin has \d+ bytes instead of 2000/,
  ],
  [
    "a digest of no block",
    ({ client }) =>
      client.say({
        type: "transfer_block",
        job_id: JOB,
        purpose: "inputs",
        index: 0,
        block: 0,
        digest: "0".repeat(8),
      }),
    /Received an out-of-order digest for block 0 of file 0/,
  ],
];
for (const [what, attack, message] of hostile) {
  Deno.test(`receiver: ${what} fails the transfer and notifies the sender`, () =>
    withFolder(async (folder) => {
      await write(join(folder, "from"), { "a.bin": noise(2_000) });
      const manifest = await describeFolder(join(folder, "from"));
      const ends = await linkedPeers();
      const receiver = new FileReceiver(ends.worker.link, {
        ...TRANSFER,
        manifest,
        folder: join(folder, "files"),
        partsFolder: join(folder, "parts"),
      });
      ends.worker.onData = (index, offset, bytes) => receiver.data(index, offset, bytes);
      ends.worker.onMessage = (message) => {
        if (message.type === "transfer_block") receiver.receive(message);
      };
      await until("the question", () => ends.client.types.includes("transfer_want"));
      attack(ends);
      await rejects(receiver.done, message);
      await receiver.closed;
      const types = ends.client.types.filter((type) => type !== "transfer_credit");
      deepEqual(types, ["transfer_want", "transfer_failed"]);
      ends.client.link.close("The test is over");
    }));
}

Deno.test("receiver: a sender that ignores flow control is cut off before memory runs out", () =>
  withFolder(async (folder) => {
    await write(join(folder, "from"), { "a.bin": noise(2_000) });
    const [entry] = (await describeFolder(join(folder, "from"))).files;
    if (entry === undefined) throw new Error("Expected a file");
    const ends = await linkedPeers();
    const receiver = new FileReceiver(ends.worker.link, {
      ...TRANSFER,
      manifest: { files: [{ ...entry, bytes: 100 * MIB }] },
      folder: join(folder, "files"),
      partsFolder: join(folder, "parts"),
    });
    await until("the question", () => ends.client.types.includes("transfer_want"));
    const digest = crc32OfBytes(new Uint8Array(BLOCK_BYTES));
    for (let at = 0; at <= 2 * WINDOW_BYTES; at += MIB) {
      receiver.data(0, at, new Uint8Array(MIB));
      if ((at + MIB) % BLOCK_BYTES !== 0) continue;
      const block = Math.floor(at / BLOCK_BYTES);
      const place = { job_id: JOB, purpose: "inputs", index: 0, block } as const;
      receiver.receive({ type: "transfer_block", ...place, digest });
    }
    await rejects(receiver.done, /exceeded its flow-control credit/);
    await receiver.closed;
    ends.client.link.close("The test is over");
  }));

Deno.test("receiver: waiting for another transfer of the same file is no stall", () =>
  withFolder(async (folder) => {
    await write(join(folder, "from"), { "a.bin": noise(2_000) });
    const { client, worker } = await linkedPeers();
    const turn = Promise.withResolvers<void>();
    const receiver = new FileReceiver(worker.link, {
      ...TRANSFER,
      manifest: await describeFolder(join(folder, "from")),
      folder: join(folder, "files"),
      partsFolder: join(folder, "parts"),
      turn: turn.promise,
      checkIntervalMs: 1,
    });
    await until("many signs of life", () => client.types.length > 10);
    deepEqual(new Set(client.types), new Set(["transfer_credit"]));
    receiver.end(new Error("The test is over"));
    await rejects(receiver.done, /The test is over/);
    turn.resolve();
    await receiver.kept;
    client.link.close("The test is over");
  }));

Deno.test("receiver: a transfer that began on a closed link ends as stalled", () =>
  withFolder(async (folder) => {
    await write(join(folder, "from"), { "a.bin": noise(2_000) });
    const { worker } = await linkedPeers();
    worker.link.close("The client has left");
    const receiver = new FileReceiver(worker.link, {
      ...TRANSFER,
      manifest: await describeFolder(join(folder, "from")),
      folder: join(folder, "files"),
      partsFolder: join(folder, "parts"),
      checkIntervalMs: 1,
    });
    await rejects(receiver.done, /made no progress/);
    await receiver.kept;
  }));
