/**
 * Tests jobs with external videos, several models and predictions, end to end with a real server
 * and werift links. sleap-nn is a script that records its arguments.
 */

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { dryRun } from "../../../lib/remote/run/dry_run.ts";
import type { SubmissionEvent } from "../../../lib/remote/run/event.ts";
import { RefusedByWorkers } from "../../../lib/remote/run/refusal.ts";
import { MountTable } from "../../../lib/files/mounts/mount_table.ts";
import type { JobSpec } from "../../../lib/protocol/job/job_spec.ts";
import { temporaryIdentity } from "../../../lib/settings/credentials.ts";
import { uploadName } from "../../../lib/sleap/labels/transfer_name.ts";
import { writeSamplePackage } from "../../../lib/sleap/labels/sample/label_writer.ts";
import { SAMPLE_CONFIG } from "../../sleap/config/sample_config.ts";
import { withFolder } from "../../support/condition.ts";
import { writeOutsideLabels } from "../../support/outside_labels.ts";
import { SignalingLab } from "../../support/signaling_lab.ts";
import { InProcessWorker, recordsOf, submit } from "./job_lab.ts";

/** werift's timers and DNS lookups outlive its links by up to a second. */
const WITH_WERIFT = { sanitizeOps: false, sanitizeResources: false };
/** A trainer script that records its arguments and keeps a copy of its inputs. */
const RECORDS = [
  "n=$(ls output | grep -c calls || true)",
  'printf "%s\\n" "$@" > output/calls.$n',
  "mkdir -p output/fly; echo model > output/fly/best.ckpt",
  "[ ! -e ../../mount/live.mp4 ] || echo more >> ../../mount/live.mp4",
  // The worker removes the inputs when the job ends.
  "[ -e seen ] || cp -a inputs seen",
  "cat resolved/0/*.slp 2>/dev/null | tr -cd '[:print:]' > output/resolved.txt",
].join("\n");

const SPEC: JobSpec = {
  kind: "train",
  runner: "sleap-nn",
  package: "labels.slp",
  run_name: "fly",
  config_content: SAMPLE_CONFIG,
};

interface Scene {
  readonly signaling: SignalingLab;
  readonly worker: InProcessWorker;
  readonly folder: string;
  /** The worker's mount `lab`. */
  readonly mount: string;
}

function test(what: string, body: (scene: Scene) => Promise<void>): void {
  Deno.test({
    name: `a prepared job: ${what}`,
    ignore: Deno.build.os === "windows",
    ...WITH_WERIFT,
    fn: () =>
      SignalingLab.with((signaling) =>
        withFolder(async (given) => {
          const folder = await Deno.realPath(given);
          const mount = join(folder, "worker", "mount");
          await Deno.mkdir(mount, { recursive: true });
          const worker = await InProcessWorker.start(
            join(folder, "worker"),
            RECORDS,
            signaling,
            mount,
          );
          try {
            await body({ signaling, worker, folder, mount });
          } finally {
            await worker.stop();
          }
        })
      ),
  });
}

async function namesIn(folder: string): Promise<string[]> {
  return (await Array.fromAsync(Deno.readDir(folder))).map(({ name }) => name);
}

async function write(path: string): Promise<void> {
  await Deno.mkdir(join(path, ".."), { recursive: true });
  await Deno.writeTextFile(path, "frames");
}

test("videos are found under the worker's mount, and the training labels point to them", async (scene) => {
  const { signaling, folder, mount } = scene;
  const videos = ["C:\\Users\\ann\\fly\\day1\\clip.mp4", "/home/ann/fly/day2/other.mp4"];
  await write(join(mount, "fly", "day1", "clip.mp4"));
  await write(join(mount, "fly", "day2", "other.mp4"));
  const packagePath = join(folder, "labels.slp");
  await writeOutsideLabels(packagePath, videos);
  const events: SubmissionEvent[] = [];
  const watch = (event: SubmissionEvent) => events.push(event);
  const maps = ["C:\\Users\\ann", "/home/ann"].map((from) => ({ from, to: "lab:" }));
  await submit(signaling, { folder, packagePath, watch, spec: { ...SPEC, videos, maps } });
  const calls = await Deno.readTextFile(join(folder, "results", "calls.0"));
  match(calls, /^\+\+data_config\.train_labels_path=\[.*\/resolved\/0\/labels\.slp\]$/m);
  const links = await Deno.readTextFile(join(folder, "results", "resolved.txt"));
  for (const path of ["fly/day1/clip.mp4", "fly/day2/other.mp4"]) {
    ok(links.includes(join(mount, path)), links);
  }
  match(JSON.stringify(events), /Using lab:fly\/day2\/other\.mp4 for \/home\/ann/);
});

test("on a shared mount, videos are linked, labels are copied, and only missing files are uploaded", async (scene) => {
  const { signaling, folder, mount, worker } = scene;
  const ours = join(folder, "ours");
  const packagePath = join(ours, "day1", "labels.slp");
  const video = join(ours, "day1", "clip.mp4");
  await write(video);
  await writeOutsideLabels(packagePath, ["/home/ann/videos/clip.mp4"]);
  const mounts = await MountTable.open([{ label: "lab", path: ours }]);
  // This path does not exist under the mount, so the video can only be found among the inputs.
  const path = uploadName("/home/ann/videos/clip.mp4");
  const others = [{ path, local: video }];
  await Deno.mkdir(join(mount, "day1"));
  await Deno.copyFile(packagePath, join(mount, "day1", "labels.slp"));
  // Same name, different content: the worker must verify a shared file before using it.
  await Deno.writeTextFile(join(mount, "day1", "clip.mp4"), "others");
  const uploads = new Set<number>();
  const watch = (event: SubmissionEvent) =>
    event.type === "uploaded" && uploads.add(event.bytesMax);
  await submit(signaling, { folder, packagePath, others, mounts, watch, spec: SPEC });
  deepEqual([...uploads], ["frames".length]);
  const [job = ""] = await namesIn(join(worker.folder, "jobs"));
  const inputs = join(worker.folder, "jobs", job, "seen");
  equal((await Deno.lstat(join(inputs, "labels.slp"))).isFile, true);
  equal((await Deno.lstat(join(inputs, path))).isFile, true);
  equal(await Deno.readTextFile(join(inputs, path)), "frames");

  // Once both sides have the same video, the input is a symlink instead of a copy.
  await Deno.copyFile(video, join(mount, "day1", "clip.mp4"));
  await Deno.remove(join(folder, "results"), { recursive: true });
  await submit(signaling, { folder, packagePath, others, mounts, spec: SPEC });
  const jobs = await namesIn(join(worker.folder, "jobs"));
  const next = join(worker.folder, "jobs", jobs.find((name) => name !== job) ?? "", "seen");
  equal(await Deno.readLink(join(next, path)), join(mount, "day1", "clip.mp4"));

  // `isFresh` uploads the files anyway.
  await Deno.remove(join(folder, "results"), { recursive: true });
  await submit(signaling, { folder, packagePath, others, mounts, spec: SPEC, isFresh: true });
  const last = (await namesIn(join(worker.folder, "jobs"))).find((name) => !jobs.includes(name));
  const fresh = join(worker.folder, "jobs", last ?? "", "seen", path);
  equal((await Deno.lstat(fresh)).isSymlink, false);
});

test("a job fails if the video of its labels changes on the mount while it runs", async (scene) => {
  const { signaling, folder, mount } = scene;
  await write(join(mount, "live.mp4"));
  const packagePath = join(folder, "labels.slp");
  await writeOutsideLabels(packagePath, [join(mount, "live.mp4")]);
  await rejects(
    submit(signaling, { folder, packagePath, spec: SPEC }),
    /lab:live\.mp4 changed on the mount while the job ran/,
  );
});

test("a missing video is refused before the upload, with the closest matches", async (scene) => {
  const { signaling, folder, mount, worker } = scene;
  const videos = ["/home/ann/fly/clip.mp4"];
  await write(join(mount, "mouse", "clip.mp4"));
  const packagePath = join(folder, "labels.slp");
  await writeOutsideLabels(packagePath, videos);
  const events: SubmissionEvent[] = [];
  const watch = (event: SubmissionEvent) => events.push(event);
  const spec: JobSpec = { ...SPEC, videos };
  const error = await submit(signaling, { folder, packagePath, spec, watch }).catch((failure) =>
    failure
  );
  ok(error instanceof RefusedByWorkers, String(error));
  deepEqual(error.lists.map(({ missing }) => missing), [[
    { path: "/home/ann/fly/clip.mp4", candidates: ["lab:mouse/clip.mp4"] },
  ]]);
  match(
    error.message,
    /cannot find the video "\/home\/ann\/fly\/clip\.mp4": it searched the mounts lab\. Give its location with --map/,
  );
  ok(!events.some(({ type }) => type === "uploaded" || type === "leased"));
  deepEqual(worker.statuses, []);
  const maps = [{ from: "/home/ann/fly", to: "lab:mouse" }];
  await submit(signaling, { folder, packagePath, spec: { ...spec, maps } });
});

test("the worker checks the labels for videos that the client did not declare", async (scene) => {
  const { signaling, folder } = scene;
  const packagePath = join(folder, "labels.slp");
  await writeOutsideLabels(packagePath, ["/etc/passwd"]);
  const error = await submit(signaling, { folder, packagePath, spec: SPEC }).catch((failure) =>
    failure
  );
  match(String(error), /cannot find the video "\/etc\/passwd"/);
  equal(existsSync(join(folder, "results")), false);
});

test("a video that is sent along is used", async (scene) => {
  const { signaling, folder } = scene;
  const videos = ["/home/ann/fly/clip.mp4"];
  const packagePath = join(folder, "labels.slp");
  await writeOutsideLabels(packagePath, videos);
  await write(join(folder, "sent", "clip.mp4"));
  const others = [{ path: uploadName(videos[0] ?? ""), local: join(folder, "sent", "clip.mp4") }];
  await submit(signaling, { folder, packagePath, others, spec: { ...SPEC, videos } });
  const links = await Deno.readTextFile(join(folder, "results", "resolved.txt"));
  match(links, /\/inputs\/videos\/\w+\/clip\.mp4/);
});

test("several models are trained one after the other, and then predict", async (scene) => {
  const { signaling, folder } = scene;
  const packagePath = join(folder, "sample.pkg.slp");
  await writeSamplePackage(packagePath, { frames: 2, seed: 1, width: 32, height: 32 });
  const lines: string[] = [];
  const watch = (event: SubmissionEvent) => {
    if (event.type === "output") lines.push(event.text);
  };
  const spec: JobSpec = {
    ...SPEC,
    package: "sample.pkg.slp",
    model_types: ["centroid", "centered_instance"],
    next_config_contents: [SAMPLE_CONFIG],
    predict: true,
  };
  const result = await submit(signaling, { folder, packagePath, spec, watch });
  deepEqual(lines, [
    "Training model 1/2: centroid",
    "Training model 2/2: centered_instance",
    "Predicting on the labels",
  ]);
  const call = (number: number) =>
    Deno.readTextFileSync(join(folder, "results", `calls.${number}`)).split("\n");
  deepEqual(call(0).slice(0, 3), ["train", "--config-name", "config.yaml"]);
  deepEqual(call(1).slice(0, 3), ["train", "--config-name", "config_2.yaml"]);
  ok(call(1).includes("++trainer_config.run_name=fly.2.centered_instance"));
  deepEqual(call(2).filter((word) => /^(predict|--model_paths|-o)$/.test(word)), [
    "predict",
    "--model_paths",
    "--model_paths",
    "-o",
  ]);
  ok(call(2).some((word) => word.endsWith("/output/fly.1.centroid")));
  ok(result.files.some(({ path }) => path === "calls.2"));
});

test("the demo model is trained, predicts, and predicts again by `track`", async (scene) => {
  const { signaling, folder } = scene;
  const packagePath = join(folder, "sample.pkg.slp");
  await writeSamplePackage(packagePath, { frames: 6, seed: 3, width: 64, height: 64 });
  const demo = { runner: "demo", package: "sample.pkg.slp", run_name: "demo" } as const;
  const training: JobSpec = { ...demo, kind: "train", max_epochs: 3, predict: true };
  const trained = await submit(signaling, { folder, packagePath, spec: training });
  equal(trained.epochs, 3);
  const names = ["best_model.json", "predictions.slp", "training_log.csv"];
  deepEqual(trained.files.map(({ path }) => path), names);
  const model = join(folder, "model.json");
  await Deno.rename(join(folder, "results", "best_model.json"), model);
  const predictions = await Deno.readFile(join(folder, "results", "predictions.slp"));
  await Deno.remove(join(folder, "results"), { recursive: true });
  const tracking: JobSpec = { ...demo, kind: "track", models: ["models/1"] };
  const others = [{ path: "models/1/best_model.json", local: model }];
  const tracked = await submit(signaling, { folder, packagePath, others, spec: tracking });
  deepEqual(tracked.files.map(({ path }) => path), ["predictions.slp"]);
  equal(
    (await Deno.readFile(join(folder, "results", "predictions.slp"))).length,
    predictions.length,
  );
});

test("a dry run reports the chosen worker and the objections, and uploads nothing", async (scene) => {
  const { signaling, folder, mount, worker } = scene;
  const packagePath = join(folder, "labels.slp");
  const videos = ["/home/ann/fly/clip.mp4"];
  await writeOutsideLabels(packagePath, videos);
  const ask = (spec: JobSpec, minGpuMemoryMb = 0) =>
    dryRun({
      packagePath,
      spec,
      outputFolder: join(folder, "results"),
      reattachMs: 0,
      minGpuMemoryMb,
    }, {
      room: signaling.room,
      identity: temporaryIdentity(),
      rtc: "werift",
      iceServers: [],
      jobsFolder: recordsOf({ folder }).folder,
      log: SILENT_LOG,
      signal: new AbortController().signal,
    });
  const spec: JobSpec = { ...SPEC, videos };
  const missing = await ask(spec);
  equal(missing.chosen, undefined);
  deepEqual(missing.answers.map((answer) => answer.missing), [[{
    path: videos[0],
    candidates: [],
  }]]);
  await write(join(mount, "fly", "clip.mp4"));
  const map = { from: "/home/ann/fly/clip.mp4", to: "lab:fly/clip.mp4" };
  const guessed = await ask(spec);
  deepEqual([guessed.chosen, guessed.answers[0]?.missing[0]?.map], [undefined, map]);
  const { answers, chosen } = await ask({ ...spec, maps: [map] });
  deepEqual(answers.map(({ refusal }) => refusal), [undefined]);
  equal(chosen, answers[0]?.worker);
  const small = await ask(spec, 16_000);
  deepEqual(small.answers.map(({ refusal }) => refusal), [
    "has 8000 MB of GPU memory, but the job needs 16000 MB",
  ]);
  deepEqual(worker.statuses, []);
  equal(existsSync(join(folder, "worker", "jobs")), false);
});
