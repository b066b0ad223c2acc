/** Tests early uploads, which send a file's first blocks before its digest is known. */

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { join } from "node:path";
import { BLOCK_BYTES } from "../../../lib/files/core/block.ts";
import { sha256Of, sha256OfBytes } from "../../../lib/files/transfer/file_digest.ts";
import { FileSender } from "../../../lib/files/transfer/file_sender.ts";
import { names, noise } from "../../files/transfer/transfer_scene.ts";
import { eventually } from "../../support/condition.ts";
import { type JobServiceLab, type LabClient, SPEC } from "./job_service_lab.ts";
import { jobServiceTests, ONE, TWO } from "./job_service_scene.ts";

const test = jobServiceTests("early uploads");
const CONTENT = noise(2 * BLOCK_BYTES + 5);
const SHA256 = sha256OfBytes(CONTENT);
const COPIES = `mkdir -p output; cp "inputs/${SPEC.package}" output/best.ckpt`;

/** Writes `content` as the lab's package, and uploads its first `blocks` blocks. */
async function sendEarly(
  lab: JobServiceLab,
  client: LabClient,
  { blocks, content = CONTENT, bytes = content.length }: {
    blocks: number;
    content?: Uint8Array;
    bytes?: number;
  },
): Promise<void> {
  const path = join(lab.folder, "package");
  await Deno.writeFile(path, content);
  const sent = Promise.withResolvers<void>();
  const stopped = Promise.withResolvers<void>();
  const sender = new FileSender(client.end.link, {
    jobId: ONE,
    purpose: "early",
    manifest: { files: [{ path: "input", bytes, sha256: sha256Of("0".repeat(64)) }] },
    pathOf: () => path,
    async readable(end) {
      if (end <= blocks * BLOCK_BYTES) return;
      sent.resolve();
      await stopped.promise;
    },
  });
  const { onMessage } = client.end;
  client.end.onMessage = (message) => "purpose" in message && sender.receive(message);
  try {
    await Promise.race([sent.promise, sender.done]);
  } finally {
    sender.end(new Error("The blocks have been sent"));
    stopped.resolve();
    await sender.closed;
    client.end.onMessage = onMessage;
  }
}

async function identify(client: LabClient): Promise<void> {
  client.end.say({ type: "transfer_digest", job_id: ONE, purpose: "early", sha256: SHA256 });
  await client.next("transfer_done", ONE);
  client.end.heard.length = 0;
}

function parts(lab: JobServiceLab): Promise<string[]> {
  return names(join(lab.folder, "worker", "parts"));
}

/** Runs a job on the package, and returns the blocks that the worker asked for. */
async function runJob(lab: JobServiceLab, client: LabClient, jobId = ONE): Promise<number[]> {
  await client.run(jobId);
  const { runs } = await client.next("transfer_want", jobId);
  await client.next("job_done", jobId);
  const seen = await Deno.readFile(join(lab.jobFolder(jobId), "output", "best.ckpt"));
  equal(sha256OfBytes(seen), SHA256);
  deepEqual([await parts(lab), lab.warnings], [[], []]);
  return runs.flatMap(({ first, count }) => Array.from({ length: count }, (_, at) => first + at));
}

for (const [blocks, wanted] of [[0, [0, 1, 2]], [1, [1, 2]], [2, [2]]] as const) {
  test(`after ${blocks} early blocks, the job sends only the rest`, COPIES, async (lab) => {
    const client = await lab.client();
    await sendEarly(lab, client, { blocks });
    await identify(client);
    deepEqual(await runJob(lab, client), wanted);
  });
}

test("the job continues the hash instead of reading the blocks again", COPIES, async (lab) => {
  const client = await lab.client();
  await sendEarly(lab, client, { blocks: 2 });
  await identify(client);
  // Without this record, blocks on the disk would not be trusted.
  await Deno.remove(join(lab.folder, "worker", "parts", `${SHA256}.blocks`));
  deepEqual(await runJob(lab, client), [2]);
});

test("early blocks survive a restart of the worker", COPIES, async (lab) => {
  await lab.service.recover();
  await Deno.mkdir(join(lab.folder, "worker", "jobs"), { recursive: true });
  const before = await lab.client();
  await sendEarly(lab, before, { blocks: 1 });
  await identify(before);
  await lab.nextLife();
  deepEqual(await runJob(lab, await lab.client()), [1, 2]);
});

test("blocks of other content never reach a trainer", COPIES, async (lab) => {
  const client = await lab.client();
  await sendEarly(lab, client, { blocks: 1, content: noise(CONTENT.length, 2) });
  await identify(client);
  await Deno.writeFile(join(lab.folder, "package"), CONTENT);
  await client.reserve(ONE);
  await client.next("job_lease");
  await rejects((await client.upload(ONE)).done, /SHA-256|digest|checksum/i);
  deepEqual(await parts(lab), []);
});

test("a client that gives up before the digest leaves nothing behind", COPIES, async (lab) => {
  const client = await lab.client();
  await sendEarly(lab, client, { blocks: 1 });
  await eventually("a part", async () => (await parts(lab)).length > 0 || undefined);
  client.end.say({ type: "transfer_failed", job_id: ONE, purpose: "early", reason: "Ctrl-C" });
  await eventually("no part", async () => (await parts(lab)).length === 0 || undefined);
});

for (const [when, isNoticed] of [["after", true], ["before", false]] as const) {
  test(
    `a job resumes its early blocks ${when} the worker notices a dropout`,
    COPIES,
    async (lab) => {
      const client = await lab.client();
      await sendEarly(lab, client, { blocks: 2 });
      await eventually("two blocks", async () => {
        const name = (await parts(lab)).find((name) => name.endsWith(".part"));
        const info = name && await Deno.stat(join(lab.folder, "worker", "parts", name));
        return info && info.size === 2 * BLOCK_BYTES || undefined;
      });
      if (isNoticed) client.end.link.close("The network is gone");
      deepEqual(await runJob(lab, await lab.client()), [2]);
    },
  );
}

test("a longer interrupted upload is not replaced", COPIES, async (lab) => {
  const client = await lab.client();
  for (const blocks of [2, 1]) {
    await sendEarly(lab, client, { blocks });
    await identify(client);
  }
  deepEqual(await runJob(lab, client), [2]);
});

test("blocks of a cached file are discarded", COPIES, async (lab) => {
  const client = await lab.client();
  await Deno.writeFile(join(lab.folder, "package"), CONTENT);
  await runJob(lab, client, TWO);
  await lab.service.uploads.released();
  await sendEarly(lab, client, { blocks: 1 });
  await identify(client);
  deepEqual(await runJob(lab, client), []);
});

test("a file that the disk cannot take is refused, and jobs still run", COPIES, async (lab) => {
  const client = await lab.client();
  await rejects(sendEarly(lab, client, { blocks: 1, bytes: 4e12 }));
  match((await client.next("transfer_failed")).reason, /disk is nearly full/);
  deepEqual(await runJob(lab, client), [0, 1, 2]);
});

test("a file above --inputs-max is refused", COPIES, async (lab) => {
  await rejects(sendEarly(lab, await lab.client(), { blocks: 1 }), /larger than --inputs-max/);
}, { inputsBytesMax: BLOCK_BYTES });
