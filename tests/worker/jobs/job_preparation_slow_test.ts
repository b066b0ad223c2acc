/**
 * Tests a worker's checks before a job uses a GPU. `tests/remote/run/prepared_job_slow_test.ts` has
 * the end-to-end cases.
 */

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { dirname, join } from "node:path";
import { isPeerId, type PeerId } from "../../../lib/base/id.ts";
import { MapMemory } from "../../../lib/files/mounts/map_memory.ts";
import { MountTable } from "../../../lib/files/mounts/mount_table.ts";
import { sha256Of } from "../../../lib/files/transfer/file_digest.ts";
import type { JobSpec } from "../../../lib/protocol/job/job_spec.ts";
import { JobPreparation, type PreparedFolder } from "../../../lib/worker/jobs/job_preparation.ts";
import { fingerprintFile } from "../../../lib/sleap/labels/fingerprint.ts";
import { uploadName } from "../../../lib/sleap/labels/transfer_name.ts";
import { SAMPLE_CONFIG } from "../../sleap/config/sample_config.ts";
import { labelsLeadingOut } from "../../sleap/labels/leading_out.ts";
import { withFolder } from "../../support/condition.ts";
import { videosSeenByTrainer, writeOutsideLabels } from "../../support/outside_labels.ts";
import { stepsInLongestTurn } from "../../support/turn_steps.ts";
import { test as sandboxTest } from "../trainer/sandbox_scene.ts";

function peer(text: string): PeerId {
  if (!isPeerId(text)) throw new Error(`Expected a peer id, got ${text}`);
  return text;
}

const ANN = peer("ann-aaaaaaaaaaaaaaaaaaaa");
const NEVER = new AbortController().signal;
const ANN_AGAIN = peer("ann-2-aaaaaaaaaaaaaaaaaaaa");
const BOB = peer("bob-bbbbbbbbbbbbbbbbbbbb");
const SPEC: JobSpec = {
  kind: "train",
  runner: "sleap-nn",
  config_content: SAMPLE_CONFIG,
  package: "labels.slp",
  run_name: "x",
  maps: [{ from: "/home/ann", to: "lab:" }],
};

/** The maximum number of disk operations in one turn of the event loop. */
const STEPS_MAX = 2;

const NOWHERE = sha256Of("f".repeat(64));

interface Worker {
  readonly folder: string;
  readonly mount: string;
  readonly job: PreparedFolder;
  readonly preparation: JobPreparation;
}

function test(what: string, body: (worker: Worker) => Promise<void>): void {
  Deno.test({
    name: `preparation: ${what}`,
    ignore: Deno.build.os === "windows",
    fn: () =>
      withFolder(async (given) => {
        const folder = await Deno.realPath(given);
        const mount = join(folder, "mount");
        const job = {
          path: join(folder, "job"),
          inputs: join(folder, "job", "inputs"),
          manifest: () => Promise.resolve(undefined),
        };
        await Deno.mkdir(mount);
        await Deno.mkdir(job.inputs, { recursive: true });
        const mounts = await MountTable.open([{ label: "lab", path: mount }]);
        await body({
          folder,
          mount,
          job,
          preparation: new JobPreparation(folder, {
            mounts,
            maps: [],
            programs: {},
            spareableBytes: () => 0,
          }),
        });
      }),
  });
}

test("bytes that have already arrived need no disk space", async ({ folder, preparation }) => {
  const bytes = 2 ** 52;
  const sha256 = sha256Of("a".repeat(64));
  const inputs = { files: [{ path: "labels.slp", bytes, sha256 }] };
  await Deno.mkdir(join(folder, "parts"));
  equal((await preparation.checkDisk(inputs))?.code, "too_large");
  const reason = async () => (await preparation.checkDisk(inputs))?.reason ?? "";
  const toCome = async () => /on the worker: ([\d.]+) MB/.exec(await reason())?.[1];
  const less = (arrived: number) => ((bytes - arrived) / 1e6).toFixed(0);
  await Deno.writeFile(join(folder, "parts", `${sha256}.part`), new Uint8Array(4_096_000));
  equal(await toCome(), less(4_096_000));
  // The holes of a sparse file do not count as received.
  await Deno.truncate(join(folder, "parts", `${sha256}.part`), 10_000_000);
  equal(await toCome(), less(4_096_000));
  await Deno.writeFile(join(folder, "parts", `${sha256}.whole`), new Uint8Array(8_192_000));
  equal(await toCome(), less(8_192_000));
  // Another unstarted job's upload can be evicted, so it counts as free. A sparse file will do.
  const free = async () => 1e6 * Number(/([\d.]+) MB free/.exec(await reason())?.[1]);
  const before = await free();
  const other = join(folder, "parts", `${"b".repeat(64)}.whole`);
  await Deno.writeTextFile(other, "");
  await Deno.truncate(other, 2 ** 40);
  const after = await free();
  ok(after - before > 2 ** 39, `${after} bytes, ${before} before`);
});

test("a client that names thousands of files does not delay other clients", async ({ folder, preparation }) => {
  const parts = join(folder, "parts");
  await Deno.mkdir(parts);
  const files = Array.from({ length: 20_000 }, (_, index) => ({
    path: `${index}.png`,
    bytes: 1,
    sha256: sha256Of(index.toString(16).padStart(64, "0")),
  }));
  for (const { sha256 } of files) Deno.writeTextFileSync(join(parts, `${sha256}.part`), "");
  const steps = await stepsInLongestTurn(async () => {
    // Ask for both present and absent files.
    const asked = files.slice(0, 1_000).concat(files.map((file) => ({ ...file, sha256: NOWHERE })));
    await preparation.checkDisk({ files: asked });
  });
  ok(steps <= STEPS_MAX, `${steps} steps in one turn`);
});

test("inputs above the worker's limit are refused, even if they have already arrived", async ({ folder, mount }) => {
  const mounts = await MountTable.open([{ label: "lab", path: mount }]);
  const limited = {
    mounts,
    maps: [],
    programs: {},
    spareableBytes: () => 0,
    inputsBytesMax: 1_000_000,
  };
  const preparation = new JobPreparation(folder, limited);
  const sent = sha256Of("a".repeat(64));
  const seen = sha256Of("b".repeat(64));
  const shared = { mount: "lab", path: "seen.mp4" };
  const inputs = (bytes: number) => ({
    files: [
      { path: "labels.slp", bytes, sha256: sent },
      { path: "seen.mp4", bytes: 2 ** 40, sha256: seen, shared },
    ],
  });
  await Deno.mkdir(join(folder, "parts"));
  await Deno.writeFile(join(folder, "parts", `${sent}.whole`), new Uint8Array(1_100_000));
  equal(await preparation.checkDisk(inputs(1_000_000)), undefined);
  deepEqual(await preparation.checkDisk(inputs(1_100_000)), {
    code: "too_large",
    reason:
      "The inputs are too large for this worker: 1.1 MB (its --inputs-max is 1.0 MB); upload " +
      "less, or use files on its mounts",
  });
});

test("inputs that the disk cannot take are refused", async (worker) => {
  const inputs = (bytes: number) => ({
    files: [{ path: "labels.slp", bytes, sha256: sha256Of("a".repeat(64)) }],
  });
  equal(await worker.preparation.checkDisk(inputs(1)), undefined);
  const refusal = await worker.preparation.checkDisk(inputs(2 ** 52));
  equal(refusal?.code, "too_large");
  match(
    refusal?.reason ?? "",
    /^Not enough disk space on the worker: 4503599627 MB plus 100 MB in reserve needed, [\d.]+ MB free/,
  );
});

test("a trainer that was removed after startup causes a refusal", async ({ folder, mount }) => {
  const sleapNn = join(mount, "sleap-nn");
  await Deno.writeTextFile(sleapNn, "", { mode: 0o755 });
  const mounts = MountTable.none;
  const preparation = new JobPreparation(folder, {
    mounts,
    maps: [],
    programs: { "sleap-nn": { path: sleapNn } },
    spareableBytes: () => 0,
  });
  const trains: JobSpec = { ...SPEC, runner: "sleap-nn", config_content: SAMPLE_CONFIG };
  equal(await preparation.checkTrainer(trains), undefined);
  await Deno.remove(sleapNn);
  equal((await preparation.checkTrainer(trains))?.code, "no_runner");
  equal(await preparation.checkTrainer({ ...SPEC, runner: "demo" }), undefined);
});

test("path mappings learned from one key do not apply to another key's jobs", async ({ mount, folder, preparation }) => {
  await Deno.mkdir(join(mount, "moved"));
  await Deno.writeTextFile(join(mount, "moved", "clip.mp4"), "");
  await new MapMemory(folder).learn(ANN, [{ from: "/home/ann/fly", to: "lab:moved" }]);
  const content = {
    fingerprints: [await fingerprintFile(join(mount, "moved/clip.mp4"))],
    bytes: 0,
  };
  const files = ["/home/ann/fly/clip.mp4"];
  const source = { labels: "labels.slp", index: 0, scope: 0, from: "mount", files } as const;
  const spec: JobSpec = { ...SPEC, video_sources: [{ ...source, content }] };
  const inputs = { files: [] };
  equal(await preparation.checkVideos(ANN, spec, inputs), undefined);
  equal(await preparation.checkVideos(ANN_AGAIN, spec, inputs), undefined);
  const refusal = await preparation.checkVideos(BOB, spec, inputs);
  deepEqual(refusal?.missing, [{ path: files[0], candidates: [] }]);
  // Without a copy to compare, a learnt mapping is only a suggestion.
  const unsure = await preparation.checkVideos(ANN, { ...SPEC, video_sources: [source] }, inputs);
  deepEqual(unsure?.missing?.map(({ map }) => map), [{ from: files[0], to: "lab:moved/clip.mp4" }]);
});

test("the digest of a prediction's mounted video follows its content", async ({ mount, preparation }) => {
  const files = ["/home/ann/clip.mp4"];
  const video_sources = [
    { labels: "labels.slp", index: 0, scope: 0, from: "mount", files } as const,
  ];
  const { config_content: _, ...common } = SPEC;
  const spec: JobSpec = { ...common, kind: "track", models: ["models/1"], video_sources };
  const digest = () => preparation.videoDigest(ANN, spec);
  equal(await digest(), undefined);
  const digests: (string | undefined)[] = [];
  for (const content of ["one", "other", "one"]) {
    await Deno.writeTextFile(join(mount, "clip.mp4"), content);
    digests.push(await digest());
  }
  deepEqual(digests.map((one) => one === digests[0]), [true, false, true]);
});

test("a newer mapping replaces an older one, and a corrupt file is reported", async ({ folder }) => {
  const memory = new MapMemory(folder);
  await memory.learn(ANN, [{ from: "/a", to: "/1" }, { from: "/b", to: "/2" }]);
  await memory.learn(BOB, [{ from: "/a", to: "/bob" }]);
  await memory.learn(ANN_AGAIN, [{ from: "/a", to: "/3" }]);
  deepEqual(await memory.mapsFor(ANN), [{ from: "/a", to: "/3" }, { from: "/b", to: "/2" }]);
  deepEqual(await memory.mapsFor(BOB), [{ from: "/a", to: "/bob" }]);
  await Deno.writeTextFile(join(folder, "maps.json"), "{");
  await rejects(memory.mapsFor(ANN), /the worker file .*maps\.json/);
});

test("the uploaded labels are not modified", async ({ mount, job, preparation }) => {
  const path = join(job.inputs, "labels.slp");
  await writeOutsideLabels(path, ["/home/ann/fly/clip.mp4"]);
  await Deno.mkdir(join(mount, "fly"));
  await Deno.writeTextFile(join(mount, "fly", "clip.mp4"), "frames");
  const before = await Deno.readFile(path);
  const copy = (await preparation.prepareLabels(ANN, SPEC, job, NEVER)).copies.get(SPEC.package) ??
    "";
  equal(copy, join(job.path, "resolved", "0", "labels.slp"));
  deepEqual(await Deno.readFile(path), before);
  deepEqual(await videosSeenByTrainer(copy), [[join(mount, "fly", "clip.mp4")]]);
});

/** Writes labels whose video is an image sequence. */
async function writeSequence(path: string, pictures: readonly string[]): Promise<void> {
  await writeOutsideLabels(path, [[...pictures]]);
}

const PICTURES = [
  "/home/ann/a folder of pictures/0001.png",
  "/home/ann/a folder of pictures/0002.png",
];

test("an image sequence is found only if every image is present", async ({ mount, job, preparation }) => {
  await writeSequence(join(job.inputs, "labels.slp"), PICTURES);
  const folder = join(mount, "a folder of pictures");
  await Deno.mkdir(folder);
  await Deno.writeTextFile(join(folder, "0001.png"), "");
  await rejects(
    preparation.prepareLabels(ANN, SPEC, job, NEVER),
    /but .*0002\.png is not/,
  );
  await Deno.symlink(join(job.inputs, "labels.slp"), join(folder, "0002.png"));
  await rejects(preparation.prepareLabels(ANN, SPEC, job, NEVER), /but .*0002\.png is not/);
  await Deno.remove(join(folder, "0002.png"));
  await Deno.writeTextFile(join(folder, "0002.png"), "");
  const [files] = await videosSeenByTrainer(
    (await preparation.prepareLabels(ANN, SPEC, job, NEVER)).copies.get(SPEC.package) ?? "",
  );
  deepEqual(files, [join(folder, "0001.png"), join(folder, "0002.png")]);
});

test("the videos of validation labels are resolved too", async ({ mount, job, preparation }) => {
  for (const name of ["one.mp4", "two.mp4"]) await Deno.writeTextFile(join(mount, name), "");
  await writeOutsideLabels(join(job.inputs, "labels.slp"), ["/home/ann/one.mp4"]);
  await Deno.mkdir(join(job.inputs, "validation"));
  await writeOutsideLabels(join(job.inputs, "validation", "labels.slp"), ["/home/ann/two.mp4"]);
  const spec: JobSpec = {
    ...SPEC,
    runner: "sleap-nn",
    config_content: SAMPLE_CONFIG,
    val_packages: ["validation/labels.slp"],
  };
  const { copies } = await preparation.prepareLabels(ANN, spec, job, NEVER);
  deepEqual([...copies], [
    ["labels.slp", join(job.path, "resolved", "0", "labels.slp")],
    ["validation/labels.slp", join(job.path, "resolved", "1", "labels.slp")],
  ]);
  const seen = await Promise.all([...copies.values()].map(videosSeenByTrainer));
  deepEqual(seen.flat(2), [join(mount, "one.mp4"), join(mount, "two.mp4")]);
});

const HDF5_VIDEO = "/home/ann/day1/frames.h5";
for (
  const [where, place] of [
    ["sent along", `job/inputs/${uploadName(HDF5_VIDEO)}`],
    ["under a mount", "mount/day1/frames.h5"],
  ] as const
) {
  test(`a video that references other files is refused too: ${where}`, async (worker) => {
    const { folder, job, preparation } = worker;
    await writeOutsideLabels(join(job.inputs, "labels.slp"), [HDF5_VIDEO]);
    const video = join(folder, place);
    await Deno.mkdir(dirname(video), { recursive: true });
    await Deno.writeFile(video, labelsLeadingOut("a virtual dataset"));
    await rejects(
      preparation.prepareLabels(ANN, SPEC, job, NEVER),
      /frames\.h5 has a virtual dataset \(data in other files\) at video0\/video/,
    );
  });
}

sandboxTest(
  "a job reads the mounted video of uploaded labels, but no other folder",
  async (scene) => {
    const video = join(scene.home, "nas/fly/clip.mp4");
    const other = join(scene.home, "nas/bee/b.mp4");
    for (const path of [video, other]) {
      await Deno.mkdir(dirname(path), { recursive: true });
      await Deno.writeTextFile(path, "frames");
    }
    const inputs = join(scene.folder, "inputs");
    await writeOutsideLabels(join(inputs, "labels.slp"), [video]);
    const mounts = await MountTable.open([{ label: "lab", path: join(scene.home, "nas") }]);
    const options = { mounts, maps: [], programs: {}, spareableBytes: () => 0 };
    const job = { path: scene.folder, inputs, manifest: () => Promise.resolve(undefined) };
    await new JobPreparation(scene.home, options).prepareLabels(ANN, SPEC, job, NEVER);
    const { sandbox: [program = "", ...args] = [], environment: env } = await scene.confined("");
    const { stdout } = await new Deno.Command(program, {
      args: [...args, "cat", video, other],
      env,
    })
      .output();
    equal(new TextDecoder().decode(stdout), "frames");
  },
);
