/** Sends a large file from one process to another, and measures the memory that this takes. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { join } from "node:path";
import { digestFile } from "../../../../lib/files/transfer/file_digest.ts";
import { withFolder } from "../../../support/condition.ts";
import { rounded } from "../../../support/statistics.ts";
import { report, sized } from "../../../support/test_size.ts";
import { appendNoise } from "../harness/copy_trainer.ts";
import { TransferLab } from "../harness/transfer/transfer_lab.ts";

const BYTES = sized(200e6, 5e9);
/** Sent over a bare channel first, so that the channel's own memory is part of the baseline. */
const BARE_BYTES = 200e6;
const LIMIT_MS = sized(300_000, 3_600_000);
const GROWN_MB_MAX = 64 * 1.048576;
const ROLES = ["sender", "receiver"] as const;

Deno.test(`jobs: a file of ${BYTES / 1e6} MB arrives intact within 64 MiB of extra memory`, () =>
  withFolder(async (folder) => {
    for (const name of ["from", "to"]) await Deno.mkdir(join(folder, name));
    const sent = join(folder, "from", "file.bin");
    await appendNoise(sent, BYTES);
    await using lab = new TransferLab(folder);
    for (const role of ROLES) await lab.start(role, "auto");
    const memory = (name: string) =>
      Promise.all(ROLES.map(async (role) => Number((await lab.facts(role))[name])));
    const bare = await lab.meet({ word: "pour", bytes: BARE_BYTES, hello: false });
    await lab.ended("sender", bare, LIMIT_MS);
    const before = await memory("rss_mb");

    const link = await lab.meet({ word: "meet" });
    const ends = await Promise.all(ROLES.map((role) => lab.ended(role, link, LIMIT_MS)));
    for (const { event, reason } of ends) equal(event, "done", String(reason));
    const grown = (await memory("peak_mb")).map((peak, at) => rounded(peak - (before[at] ?? 0)));
    report({ grown_mb: grown, mb_per_s: rounded(BYTES / 1e3 / Number(ends[0]?.["ms"])) });
    deepEqual(await digestFile(join(folder, "to", "files", "file.bin")), await digestFile(sent));
    ok(grown.every((mb) => mb <= GROWN_MB_MAX), `Sender and receiver grew by ${grown} MB`);
  }));
