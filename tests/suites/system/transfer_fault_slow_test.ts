/**
 * Tests that a transfer resumes after either end is killed, even on another backend, and resends
 * little.
 */

import assert from "node:assert/strict";
import { join } from "node:path";
import { BLOCK_BYTES } from "../../../lib/files/core/block.ts";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import { sampled } from "../../support/test_size.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { appendNoise, noisyPackage } from "./harness/copy_trainer.ts";
import { onStage } from "./harness/stage.ts";
import { TransferLab, type TransferRole } from "./harness/transfer/transfer_lab.ts";

const BYTES = 12 * BLOCK_BYTES + 12_345;

/** Runs `body` with a lab that has one file of random data to send. */
async function withLab(body: (lab: TransferLab, folder: string) => Promise<void>): Promise<void> {
  const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-e2e-" });
  try {
    await Deno.mkdir(join(folder, "from"));
    await Deno.mkdir(join(folder, "to"));
    await appendNoise(join(folder, "from", "file.bin"), BYTES);
    await using lab = new TransferLab(folder);
    await body(lab, folder);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

/** Starts a transfer, and kills `role` once a third of the file has arrived. */
async function kill(
  lab: TransferLab,
  role: TransferRole,
): Promise<{ link: string; there: number }> {
  const link = await lab.meet({ word: "meet" });
  const program = lab.of(role);
  const { bytes } = await program.line(
    ({ event, bytes }) => event === "progress" && Number(bytes) > BYTES / 3,
    "that a third is there",
    HANG_MS,
  );
  program.signal("SIGKILL");
  await program.status;
  return { link, there: Number(bytes) };
}

const cases = [
  ["sender", "native", "native"],
  ["receiver", "native", "native"],
  ["sender", "werift", "native"],
  ["receiver", "native", "werift"],
] as const;
for (const [victim, rtc, rtcThen] of sampled(cases, 3)) {
  Deno.test(`e2e: a killed ${victim} on ${rtc} resumes on ${rtcThen}, and at most one block is resent`, () =>
    withLab(async (lab, folder) => {
      await lab.start("sender", rtc);
      await lab.start("receiver", rtc);
      const { link, there } = await kill(lab, victim);
      const survivor = victim === "sender" ? "receiver" : "sender";
      const cut = await lab.ended(survivor, link, HANG_MS);
      assert.equal(cut["event"], "failed");
      const names = [...Deno.readDirSync(join(folder, "to", "files"))];
      assert.deepEqual(names, [], "Nothing stands under its name yet");

      await lab.start(victim, rtcThen);
      const again = await lab.meet({ word: "meet" });
      const end = await lab.ended("receiver", again, HANG_MS);
      assert.equal(end["event"], "done", String(end["reason"]));
      // A surviving receiver reports what arrived. For a killed one, use its last progress report.
      const before = victim === "sender" ? Number(cut["arrived"]) : there;
      const twice = before + Number(end["arrived"]) - BYTES;
      assert.ok(twice <= BLOCK_BYTES, `${twice} bytes were sent twice`);
      assert.ok(Number(end["arrived"]) < BYTES, `${end["arrived"]} bytes in the second transfer`);
      const from = join(folder, "from", "file.bin");
      const to = join(folder, "to", "files", "file.bin");
      assert.deepEqual(await digestFile(to), await digestFile(from));
      assert.deepEqual([...Deno.readDirSync(join(folder, "to", "parts"))], []);
    }));
}

Deno.test("e2e: a worker that is killed during an upload receives the rest after a restart", () =>
  onStage("werift", async (stage) => {
    // Over TCP, the upload could end before the signal arrives.
    const worker = await stage.worker("gpu", ["--runner", "demo", "--no-direct"]);
    const file = join(stage.folder, "animal.pkg.slp");
    await noisyPackage(file, BYTES);
    const args = ["--runner", "demo", "--epochs", "1", "--rtc", "werift", "--reattach", "90"];
    const client = stage.train(file, args);
    await client.line(
      ({ event, bytes }) => event === "uploaded" && Number(bytes) > 2.5 * BLOCK_BYTES,
      "its third block",
      HANG_MS,
    );
    worker.program.signal("SIGKILL");
    await worker.program.status;
    await stage.lab.addWorkers([{ name: "gpu", gpuMemoryMb: 24_000 }]);
    const { code } = await client.exited(HANG_MS);
    assert.equal(code, 0, `${client.text.stdout.slice(-2_000)}\n${client.text.stderr}`);
    const wanted = client.lines.flatMap(({ event, bytes_max: bytes }) =>
      event === "uploaded" ? [Number(bytes)] : []
    );
    const rest = await eventually("the second upload", () => wanted.at(-1), 1_000);
    assert.ok(rest <= BYTES - 2 * BLOCK_BYTES, `${rest} bytes of ${wanted[0]} in the second life`);
  }));
