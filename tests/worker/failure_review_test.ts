/** Tests which failed runs are retried elsewhere, which are final, and the reported reason. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { join } from "node:path";
import { MountTable } from "../../lib/files/mounts/mount_table.ts";
import { sha256Of } from "../../lib/files/transfer/file_digest.ts";
import type { JobSpec } from "../../lib/protocol/job/job_spec.ts";
import { runOrderSchema } from "../../lib/protocol/job/run.ts";
import { peerIdSchema } from "../../lib/protocol/name/name.ts";
import { ForeignLabels } from "../../lib/sleap/labels/foreign_labels.ts";
import { LabelsDamaged } from "../../lib/sleap/labels/slp/refusal.ts";
import { reviewRun } from "../../lib/worker/failure_review.ts";
import { failedToRead } from "../../lib/worker/jobs/job_run.ts";
import { withFolder } from "../support/condition.ts";

const ECC = "CUDA error: uncorrectable ECC error";
const DISK = "OSError: No space left on device";
const MEMORY = "torch.OutOfMemoryError: CUDA out of memory";
const AT_SIZE_1 = `${MEMORY} again`;
const CUDNN = "RuntimeError: cuDNN error: CUDNN_STATUS_EXECUTION_FAILED";
const CONFIG = `model_config: { backbone_config: unet, head_configs: centroid }
trainer_config: { train_data_loader: { batch_size: 16 } }`;
const TRAINING = {
  kind: "train",
  runner: "sleap-nn",
  package: "a.pkg.slp",
  run_name: "a",
  config_content: CONFIG,
};

function movable(info: object = {}, runs_max: number | null = 30): Partial<JobSpec> {
  const needs = { runner: "sleap-nn", min_gpu_memory_mb: 0, worker: null };
  const mandate = {
    job_id: "job-abcdefghijkl",
    client_id: "ada",
    public_key: "A".repeat(43),
    grace_ms: 0,
    signature: "A".repeat(86),
    member_signature: "A".repeat(86),
  };
  const terms = runs_max && { terms: { name: "a", count: 1, submitted_at_ms: 0, runs_max, needs } };
  const run = { number: 1, mandate, min_gpu_memory_mb: 0, ...terms, ...info };
  return { run: runOrderSchema.parse(run) };
}

const MOVED = movable({ number: 2, suspects: ["other"] });
const runs: [string, reason: string, Partial<JobSpec>, wanted: RegExp, isFaulty?: true][] = [
  ["a GPU's error", ECC, movable(), /^lost GPU-0 CUDA error/],
  ["a disk's error", DISK, movable(), /^lost box OSError/],
  ["after a lost worker", ECC, movable({ number: 2 }), /^lost GPU-0/],
  ["again, on a faulty GPU", ECC, MOVED, /^lost GPU-0/, true],
  ["again, on a sound GPU", ECC, MOVED, /^failed .*passed its self-test/],
  ["again, from an earlier release", ECC, movable({ number: 2 }, null), /^failed .*passed/],
  ["without failover", ECC, movable({}, 1), /^failed CUDA error.*owner: .*hardware error/, true],
  ["without a mandate", ECC, {}, /^failed CUDA error/, true],
  ["its own error", "KeyError: 'head'", movable(), /^failed KeyError: 'head'$/, true],
  [
    "memory",
    MEMORY,
    movable(),
    /^failed .* at batch size 16. Try --batch-size 8, --batch-size auto, .*CUDA out of/,
  ],
  ["memory or a fault", CUDNN, movable(), /^lost GPU-0/],
  ["memory or a fault, on a sound GPU", CUDNN, MOVED, /^failed .*Try --batch-size 8.*self-test/],
  ["memory at --batch-size 3", MEMORY, { batch_size: 3 }, /size 3. Try --batch-size 1,/],
  ["memory after all retries", AT_SIZE_1, {}, /size 1. Try a smaller input/],
  [
    "memory that no batch size avoids",
    MEMORY,
    { auto_batch_size: true },
    /memory. Ask for a larger/,
  ],
  ["memory at --batch-size 1", MEMORY, { batch_size: 1 }, /size 1. Try a smaller input scale/],
];
for (const [what, reason, spec, wanted, isFaulty = false] of runs) {
  Deno.test(`a failed run is reviewed: ${what}`, async () => {
    let failures = 0;
    const verdict = await reviewRun({
      spec: { ...TRAINING, ...spec },
      inputs: () => Promise.resolve(undefined),
      slots: [0],
      gpuUuids: ["GPU-0"],
      verdict: {
        type: "failed",
        exitCode: 1,
        reason,
        ...(reason === AT_SIZE_1 && { isAtSmallestBatch: true }),
      },
      remark: () => {},
    }, {
      self: peerIdSchema.parse("box"),
      mounts: MountTable.none,
      watch: {
        succeeded: () => {},
        failed: () => void failures++,
        confirmFault: () => Promise.resolve(isFaulty),
      },
    });
    const suspect = verdict.type === "lost" ? ` ${verdict.suspect}` : "";
    match(`${verdict.type}${suspect} ${"reason" in verdict && verdict.reason}`, wanted);
    equal(failures, 1);
  });
}

const kills: [string, Partial<JobSpec>, wanted: RegExp][] = [
  ["for the first time", movable(), /^lost box killed$/],
  ["for the second time", MOVED, /^lost box killed$/],
  ["for the third time", movable({ number: 3, suspects: ["box"] }), /^failed killed .*memory/],
  ["after many evictions", movable({ number: 12 }), /^lost box killed$/],
  ["in its last run", movable({ number: 30 }), /^failed killed .*memory/],
  ["without failover", movable({}, 1), /^failed killed .*memory/],
];
for (const [what, spec, wanted] of kills) {
  Deno.test(`a trainer is killed ${what}`, async () => {
    const verdict = await reviewRun({
      spec: { ...TRAINING, ...spec },
      inputs: () => Promise.resolve(undefined),
      slots: [0],
      gpuUuids: ["GPU-0"],
      verdict: { type: "failed", exitCode: 137, reason: "killed", isKilled: true },
      remark: () => {},
    }, { self: peerIdSchema.parse("box"), mounts: MountTable.none, watch: undefined });
    const suspect = verdict.type === "lost" ? ` ${verdict.suspect}` : "";
    match(`${verdict.type}${suspect} ${"reason" in verdict && verdict.reason}`, wanted);
  });
}

const writes: [string, couldWrite: boolean | undefined, wanted: RegExp][] = [
  ["outside the sandbox's folder", true, /^failed .*only to its own folder/],
  ["to a disk that has become read-only", false, /^lost /],
  ["without a sandbox", undefined, /^lost /],
];
for (const [what, couldWrite, wanted] of writes) {
  Deno.test(`a trainer is refused a write ${what}`, async () => {
    const reason = "OSError: [Errno 30] Read-only file system: '/home/ada'";
    const verdict = await reviewRun({
      spec: { ...TRAINING, ...movable() },
      inputs: () => Promise.resolve(undefined),
      slots: [0],
      gpuUuids: ["GPU-0"],
      ...couldWrite !== undefined && { couldWriteInSandbox: () => Promise.resolve(couldWrite) },
      verdict: { type: "failed", exitCode: 1, reason },
      remark: () => {},
    }, { self: peerIdSchema.parse("box"), mounts: MountTable.none, watch: undefined });
    match(`${verdict.type} ${"reason" in verdict && verdict.reason}`, wanted);
  });
}

Deno.test("a crash of the worker's reader moves the job, and is known by its code", async () => {
  const review = (code: object) =>
    reviewRun({
      spec: { ...TRAINING, ...movable() },
      inputs: () => Promise.resolve(undefined),
      slots: [0],
      gpuUuids: ["GPU-0"],
      verdict: { type: "failed", exitCode: null, reason: "the reader crashed", ...code },
      remark: () => {},
    }, { self: peerIdSchema.parse("box"), mounts: MountTable.none, watch: undefined });
  const moved = { type: "lost", reason: "the reader crashed", suspect: "box" };
  deepEqual(await review({ isReaderCrash: true }), moved);
  equal((await review({})).type, "failed");
});

Deno.test("a failed download names the secret that the worker has kept from the job", async () => {
  const review = async (reason: string, withheldAdvice?: string) => {
    const verdict = await reviewRun({
      spec: { ...TRAINING, ...movable() },
      inputs: () => Promise.resolve(undefined),
      slots: [0],
      gpuUuids: [],
      verdict: { type: "failed", exitCode: 1, reason },
      remark: () => {},
    }, {
      self: peerIdSchema.parse("box"),
      mounts: MountTable.none,
      withheldAdvice,
      watch: undefined,
    });
    return verdict.type === "failed" ? verdict.reason : verdict.type;
  };
  const downloads = [
    "URLError: <urlopen error Tunnel connection failed: 407 Proxy Authentication Required>",
    "OSError: We couldn't connect to 'https://huggingface.co' to load the files",
    "curl: (22) The requested URL returned error: 401",
  ];
  for (const reason of downloads) {
    equal(await review(reason, "name it"), `${reason} (for the worker's owner: name it)`);
    equal(await review(reason), reason);
  }
  equal(await review("KeyError: 'head'", "name it"), "KeyError: 'head'");
});

Deno.test("a run that fails while the mount of its inputs is away runs again", async () => {
  const review = (
    mount: string,
    spec: Partial<JobSpec>,
    reason = "FileNotFoundError: a.mp4",
    code = {},
  ) => {
    const file = { path: "a.mp4", bytes: 1, sha256: sha256Of("a".repeat(64)) };
    return reviewRun({
      spec: { ...TRAINING, ...spec },
      inputs: () => Promise.resolve({ files: [{ ...file, shared: { mount, path: "a.mp4" } }] }),
      slots: [0],
      gpuUuids: [],
      verdict: { type: "failed", exitCode: 1, reason, ...code },
      remark: () => {},
    }, {
      self: peerIdSchema.parse("box"),
      mounts: {
        labels: ["away", "here"],
        outage: (labels) => Promise.resolve(labels?.includes("away") ? "it is away" : undefined),
      },
      watch: undefined,
    });
  };
  equal((await review("away", movable())).type, "lost");
  equal((await review("here", movable())).type, "failed");
  equal((await review("away", movable({}, 1))).type, "failed");
  equal((await review("away", movable({ number: 5 }))).type, "failed");
  const cut = "OSError: [Errno 107] Transport endpoint is not connected: 'a.mp4'";
  equal((await review("here", movable(), cut)).type, "lost");
  equal((await review("not-a-mount", movable(), cut)).type, "failed");
  await using labels = new ForeignLabels();
  const unread = await labels.requireSelfContained(["/no/such/absent.slp"]).catch((error) => error);
  ok(unread instanceof LabelsDamaged);
  match(unread.message, /absent\.slp cannot be read from its disk: No such file or directory$/);
  // A share that is disconnected during a read can make a file look cut off.
  await withFolder(async (folder) => {
    const path = join(folder, "cut.slp");
    await Deno.writeTextFile(path, "");
    const damaged = await labels.requireSelfContained([path]).catch((error) => error);
    for (const verdict of [unread, damaged].map(failedToRead)) {
      equal((await review("here", movable(), verdict.reason, verdict)).type, "lost");
    }
  });
});

Deno.test("a run that waiting jobs have crowded out is repeated, and blames neither job nor worker", async () => {
  const review = (spec: Partial<JobSpec>) =>
    reviewRun({
      spec: { ...TRAINING, ...spec },
      inputs: () => Promise.resolve(undefined),
      slots: [0],
      gpuUuids: ["GPU-0"],
      verdict: { type: "failed", exitCode: 1, reason: "OSError: [Errno 122] Disk quota exceeded" },
      isCrowdedOut: true,
      remark: () => {},
    }, { self: peerIdSchema.parse("box"), mounts: MountTable.none, watch: undefined });
  const reason = "waiting jobs had filled the worker's disk quota";
  deepEqual(await review(MOVED), { type: "lost", reason });
  for (const last of [movable({ number: 5 }), movable({}, 1)]) {
    const verdict = await review(last);
    ok(verdict.type === "failed" && verdict.reason.includes(reason));
  }
});
