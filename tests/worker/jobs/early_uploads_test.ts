/** Tests how much of an early upload a worker keeps if the upload ends in the middle of a block. */

import { deepEqual, equal } from "node:assert/strict";
import { join } from "node:path";
import type { JobId } from "../../../lib/base/id.ts";
import { BLOCK_BYTES } from "../../../lib/files/core/block.ts";
import { sha256Of, sha256OfBytes } from "../../../lib/files/transfer/file_digest.ts";
import { FileSender } from "../../../lib/files/transfer/file_sender.ts";
import type { PeerLink } from "../../../lib/net/link/peer_link.ts";
import { names, noise } from "../../files/transfer/transfer_scene.ts";
import { settled } from "../../net/link/memory_backend.ts";
import { eventually } from "../../support/condition.ts";
import { type JobServiceLab, type LabClient, SPEC } from "./job_service_lab.ts";
import { AGAIN, jobServiceTests, ONE, TWO } from "./job_service_scene.ts";

const test = jobServiceTests("an interrupted early upload");
const CONTENT = noise(2 * BLOCK_BYTES + 5);
const SHA256 = sha256OfBytes(CONTENT);
const COPIES = `mkdir -p output; cp "inputs/${SPEC.package}" output/best.ckpt`;
const EARLY = { job_id: ONE, purpose: "early" } as const;

/** Counts the bytes of files that a link carries. After `bytesMax` it drops everything, until disposed. */
function limit(link: PeerLink, bytesMax: number): Disposable & { bytes: number } {
  const sendData = link.sendData.bind(link);
  const sendMessage = link.sendMessage.bind(link);
  const restore = () => void Object.assign(link, { sendData, sendMessage });
  const carried = { bytes: 0, [Symbol.dispose]: restore };
  link.sendMessage = (text) => {
    if (carried.bytes < bytesMax) sendMessage(text);
  };
  link.sendData = (index, offset, bytes) => {
    const part = bytes.subarray(0, bytesMax - carried.bytes);
    carried.bytes += part.length;
    if (part.length > 0) sendData(index, offset, part);
  };
  return carried;
}

/** Sends the first `bytes` of the lab's package for the job `ONE`, and returns the connected client. */
async function sendEarly(lab: JobServiceLab, bytes: number): Promise<LabClient> {
  const path = join(lab.folder, "package");
  await Deno.writeFile(path, CONTENT);
  const client = await lab.client();
  using carried = limit(client.end.link, bytes);
  const sender = new FileSender(client.end.link, {
    jobId: ONE,
    purpose: "early",
    manifest: {
      files: [{ path: "input", bytes: CONTENT.length, sha256: sha256Of("0".repeat(64)) }],
    },
    pathOf: () => path,
  });
  client.end.onMessage = (message) => "purpose" in message && sender.receive(message);
  await eventually("the early bytes", () => carried.bytes === bytes || undefined);
  await settled();
  sender.end(new Error("The bytes have been sent"));
  await Promise.allSettled([sender.done, sender.closed]);
  return client;
}

/** Runs a job on the package from a new process of the same computer. Returns the bytes that it sends. */
async function runJob(lab: JobServiceLab, jobId: JobId): Promise<number> {
  const client = await lab.client(AGAIN);
  using carried = limit(client.end.link, Infinity);
  await client.run(jobId);
  await client.next("job_done", jobId);
  const seen = await Deno.readFile(join(lab.jobFolder(jobId), "output", "best.ckpt"));
  equal(sha256OfBytes(seen), SHA256);
  deepEqual(lab.warnings, []);
  return carried.bytes;
}

async function noParts(lab: JobServiceLab): Promise<void> {
  const folder = join(lab.folder, "worker", "parts");
  await eventually("no part", async () => (await names(folder)).length === 0 || undefined);
}

for (const bytes of [1_000_000, BLOCK_BYTES + 1_000_000]) {
  test(`a dropout after ${bytes} bytes loses none of them`, COPIES, async (lab) => {
    const client = await sendEarly(lab, bytes);
    client.end.link.close("The network is gone");
    equal(await runJob(lab, ONE), CONTENT.length - bytes);
    await noParts(lab);
  });
}

test(
  "a command that is killed after its digest leaves its bytes to the next",
  COPIES,
  async (lab) => {
    const bytes = BLOCK_BYTES + 1_000_000;
    const client = await sendEarly(lab, bytes);
    client.end.say({ type: "transfer_digest", ...EARLY, sha256: SHA256 });
    await client.next("transfer_done", ONE);
    client.end.link.close("The command was killed");
    equal(await runJob(lab, TWO), CONTENT.length - bytes);
    await noParts(lab);
  },
);

test("another job does not get bytes that have no digest", COPIES, async (lab) => {
  const client = await sendEarly(lab, BLOCK_BYTES + 1_000_000);
  client.end.link.close("The command was killed");
  equal(await runJob(lab, TWO), CONTENT.length);
});

test("a client that gives up leaves no bytes behind", COPIES, async (lab) => {
  const client = await sendEarly(lab, BLOCK_BYTES + 1_000_000);
  client.end.say({ type: "transfer_failed", ...EARLY, reason: "Ctrl-C" });
  await settled();
  equal(await runJob(lab, ONE), CONTENT.length);
  await noParts(lab);
});
