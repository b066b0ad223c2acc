/** Tests the size forecast that is printed before a batch is hashed. */

import { equal } from "node:assert/strict";
import {
  type BatchSize,
  batchSizeText,
  type KeeperSpace,
  keepingNote,
} from "../../../lib/client/submit/batch_size.ts";
import type { DiskReport } from "../../../lib/protocol/link/disk_message.ts";
import { peer } from "../../mesh/peers.ts";

/** 2,000 videos of 1 GB, of which those in `mounted` are on the mount `lab`. */
function batch(mounted = 0): BatchSize {
  const bytes = new Map([[undefined, (2_000 - mounted) * 1e9], ["lab", mounted * 1e9]]);
  return { videos: 2_000, bytes, isPartial: false };
}

function space(name: string, report: Partial<DiskReport>): KeeperSpace {
  return {
    worker: peer(name),
    report: { type: "disk_report", free_bytes: 0, keepable_bytes: 0, mounts: [], ...report },
  };
}

const SAFE =
  "has space for the whole batch. You can switch this computer off after the last upload.";
const short = (taken: string) =>
  `No worker has space for the whole batch: ${taken}. Keep this computer on: it uploads the rest as videos finish.`;
const SMALL = space("small", { keepable_bytes: 100e9 });

const CASES: readonly (readonly [string, BatchSize, readonly KeeperSpace[], string])[] = [
  ["one worker is enough", batch(), [SMALL, space("big", { keepable_bytes: 2e12 })], `big ${SAFE}`],
  [
    "the worker with the most space is named",
    batch(),
    [SMALL, space("larger", { keepable_bytes: 125e9 })],
    short("larger can take 125 GB, about 125 videos"),
  ],
  [
    "videos on a worker's mount need no space",
    batch(1_950),
    [space("near", { keepable_bytes: 100e9, mounts: [{ label: "lab", fault: null }] })],
    `near ${SAFE}`,
  ],
  [
    "unless the mount is away",
    batch(1_950),
    [space("near", { keepable_bytes: 100e9, mounts: [{ label: "lab", fault: "is empty" }] })],
    short("near can take 100 GB, about 100 videos"),
  ],
  ["nobody answers", batch(), [], "No worker can keep this batch now. Keep this computer on."],
];
for (const [what, size, spaces, expected] of CASES) {
  Deno.test(`keeping a batch: ${what}`, () => {
    const { text, kind } = keepingNote(size, spaces);
    equal(text, expected);
    equal(kind, expected.endsWith(SAFE) ? "detail" : undefined);
  });
}

Deno.test("a batch's size includes mounted videos, and says when videos are not counted", () => {
  equal(batchSizeText(batch(500), true), "Total size: 2.0 TB (2000 videos and the models)");
  equal(batchSizeText(batch(), false), "Total size: 2.0 TB (2000 videos)");
  equal(
    batchSizeText({ ...batch(), isPartial: true }, true),
    "Total size: 2.0 TB (2000 labels files and the models, without their videos)",
  );
});
