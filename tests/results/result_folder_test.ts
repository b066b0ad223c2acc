/** Tests that results appear in their folder atomically, and never replace other files. */

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { dirname, join } from "node:path";
import { Failure } from "../../lib/base/failure.ts";
import { isJobId, type JobId } from "../../lib/base/id.ts";
import { ResultFolder } from "../../lib/results/result_folder.ts";
import type { ResultLayout } from "../../lib/results/result_layout.ts";
import { sha256OfBytes } from "../../lib/files/transfer/file_digest.ts";
import { withFolder } from "../support/condition.ts";

const JOB = "job-results1";
if (!isJobId(JOB)) throw new Error("Expected a job id");

async function names(folder: string): Promise<string[]> {
  return (await Array.fromAsync(Deno.readDir(folder))).map(({ name }) => name).toSorted();
}

/** Each row: title, the output path as typed, and where the results end up. */
const given: [string, string, string][] = [
  ["a new folder", "out", "out"],
  ["a trailing slash", "out/", "out"],
  ["folders that are not there yet", "a/b/out", "a/b/out"],
  ["a folder that is there and empty", "empty", "empty"],
  ["spaces and other letters", " fly é 蠅", " fly é 蠅"],
];
// Windows strips trailing spaces from names.
if (Deno.build.os !== "windows") given.push(["a trailing space", "fly ", "fly "]);
for (const [what, path, place] of given) {
  Deno.test(`result folder: ${what} gets the results only when they are complete`, () =>
    withFolder(async (folder) => {
      await Deno.mkdir(join(folder, "empty"));
      const results = await ResultFolder.prepare(`${folder}/${path}`, JOB);
      await Deno.mkdir(results.files, { recursive: true });
      await Deno.writeTextFile(join(results.files, "model.json"), "weights");
      const before = path === "empty" ? await names(join(folder, "empty")) : [];
      deepEqual(before, []);
      await results.complete(manifestOf("weights"));
      await results.finish();
      equal(await Deno.readTextFile(join(folder, place, "model.json")), "weights");
      deepEqual(
        (await names(join(folder, place, ".."))).filter((name) => name.startsWith(".")),
        [],
      );
    }));
}

Deno.test("result folder: a client that ends before anything arrived leaves nothing", () =>
  withFolder(async (folder) => {
    await ResultFolder.prepare(join(folder, "out"), JOB);
    deepEqual(await names(folder), []);
  }));

Deno.test("result folder: a partial download is kept for the next client of the job", () =>
  withFolder(async (folder) => {
    const killed = await ResultFolder.prepare(join(folder, "out"), JOB);
    await Deno.mkdir(killed.parts, { recursive: true });
    await Deno.writeTextFile(join(killed.parts, "half"), "half");
    const { parts } = await ResultFolder.prepare(join(folder, "out"), JOB);
    equal(await Deno.readTextFile(join(parts, "half")), "half");
  }));

Deno.test("result folder: one client holds it at a time, and the next finds the saved results", () =>
  withFolder(async (folder) => {
    const manifest = manifestOf("weights");
    const [one, other] = await Promise.all([
      ResultFolder.prepare(join(folder, "out"), JOB),
      ResultFolder.prepare(join(folder, "out"), JOB),
    ]);
    const hold = await one.tryLock();
    ok(hold !== undefined);
    equal(await other.tryLock(), undefined);
    await Deno.mkdir(one.files, { recursive: true });
    await Deno.writeTextFile(join(one.files, "model.json"), "weights");
    equal(await other.find(manifest), undefined);
    await one.complete(manifest);
    await one.finish();
    await hold[Symbol.asyncDispose]();
    {
      await using next = await other.tryLock();
      ok(next !== undefined);
      deepEqual(await other.find(manifest), { folder: join(folder, "out"), ...manifest });
      await Deno.writeTextFile(join(folder, "out", "model.json"), "changed");
      equal(await other.find(manifest), undefined);
    }
    deepEqual(await names(folder), ["out"]);
  }));

Deno.test("result folder: a folder that cannot be created fails with advice", () =>
  withFolder(async (folder) => {
    await Deno.writeTextFile(join(folder, "file"), "");
    const error = await ResultFolder.prepare(join(folder, "file", "out"), JOB).catch((one) => one);
    ok(error instanceof Failure, String(error));
    equal(error.kind, "no_place");
    match(error.message, /^Cannot create the results folder .*\. Choose another --output\.$/);
  }));

function manifestOf(text: string, ...paths: string[]) {
  const bytes = new TextEncoder().encode(text);
  const digest = { bytes: bytes.length, sha256: sha256OfBytes(bytes) };
  const names = paths.length === 0 ? ["model.json"] : paths;
  return { files: names.map((path) => ({ path, ...digest })) };
}

for (
  const [what, make] of [
    ["a folder with something in it", async (path: string) => {
      await Deno.mkdir(path);
      await Deno.writeTextFile(join(path, "mine"), "mine");
    }],
    ["a file", (path: string) => Deno.writeTextFile(path, "mine")],
  ] as const
) {
  Deno.test(`result folder: ${what} is refused before anything is sent`, () =>
    withFolder(async (folder) => {
      await make(join(folder, "out"));
      await rejects(
        ResultFolder.prepare(join(folder, "out"), JOB),
        /Choose a new or empty folder with --output/,
      );
      deepEqual(await names(folder), ["out"]);
    }));

  Deno.test(`result folder: ${what} that appears meanwhile keeps its name`, () =>
    withFolder(async (folder) => {
      const results = await ResultFolder.prepare(join(folder, "out"), JOB);
      await Deno.mkdir(results.files, { recursive: true });
      await Deno.writeTextFile(join(results.files, "model.json"), "weights");
      await make(join(folder, "out"));
      const home = await results.complete(manifestOf("weights"));
      equal(home.folder, join(folder, `out.${JOB}`));
      equal(await Deno.readTextFile(join(home.folder, "model.json")), "weights");
      deepEqual(await results.find(manifestOf("weights")), home);
      const mine = what === "a file" ? join(folder, "out") : join(folder, "out", "mine");
      equal(await Deno.readTextFile(mine), "mine");
    }));
}

const LAYOUT = [
  { from: "predictions.", to: "predictions/mice.predictions." },
  { from: "run/", to: "models/now.centroid/" },
];

/** Saves a model and predictions whose content is `text`. */
async function bring(folder: string, jobId: JobId, text: string) {
  const results = manifestOf(text, "run/best.ckpt", "predictions.slp");
  const place = await ResultFolder.prepare(folder, jobId, LAYOUT);
  for (const { path } of place.arranged(results).files) {
    await Deno.mkdir(dirname(join(place.files, path)), { recursive: true });
    await Deno.writeTextFile(join(place.files, path), text);
  }
  const home = await place.complete(results);
  await place.finish();
  return { place, results, home };
}

Deno.test("result folder: a model and predictions are saved beside a project's existing ones", () =>
  withFolder(async (folder) => {
    await Deno.mkdir(join(folder, "models", "earlier"), { recursive: true });
    await Deno.writeTextFile(join(folder, "mice.slp"), "labels");
    const { place, results, home } = await bring(folder, JOB, "weights");
    equal(home.folder, folder);
    deepEqual(home.files.map(({ path }) => path), [
      "models/now.centroid/best.ckpt",
      "predictions/mice.predictions.slp",
    ]);
    deepEqual(await place.find(results), home);
    deepEqual(await names(folder), ["mice.slp", "models", "predictions"]);
    deepEqual(await names(join(folder, "models")), ["earlier", "now.centroid"]);
  }));

Deno.test("result folder: jobs with the same name keep separate results", () =>
  withFolder(async (folder) => {
    const jobs = ["job-results1", "job-results2", "job-results3"].filter(isJobId);
    const brought = await Promise.all(jobs.map((jobId) => bring(folder, jobId, `of ${jobId}`)));
    for (const [index, { home, place, results }] of brought.entries()) {
      for (const { path } of home.files) {
        equal(await Deno.readTextFile(join(home.folder, path)), `of ${jobs[index]}`);
      }
      deepEqual(await place.find(results), home);
    }
    const models = await names(join(folder, "models"));
    equal(models.length, 3);
    ok(models.includes("now.centroid"), String(models));
    const predictions = await names(join(folder, "predictions"));
    equal(predictions.filter((name) => name.endsWith(".slp")).length, 3);
  }));

Deno.test("result folder: a download discards the interrupted ones of its task's other runs", () =>
  withFolder(async (folder) => {
    const second = `${JOB}run2xvxczt`;
    const foreign = "job-results2";
    ok(isJobId(second) && isJobId(foreign));
    const results = (id: JobId) => new ResultFolder(join(folder, "out"), id);
    for (const id of [JOB, second, foreign]) {
      await Deno.mkdir(results(id).files, { recursive: true });
    }
    {
      await using _downloading = await results(JOB).tryLock();
      await results(second).discardRuns([JOB, second]);
      ok((await names(folder)).includes(`.out.${JOB}.incomplete`));
    }
    await Deno.writeTextFile(join(folder, `.out.${JOB}.lock`), "");
    await results(second).discardRuns([JOB, second]);
    deepEqual(await names(folder), [second, foreign].map((id) => `.out.${id}.incomplete`));
  }));

const MERGING = [{ from: "run/", to: "models/a/" }, { from: "", to: "models/a/" }];
const clashes: [string, ResultLayout, places: Record<string, string>][] = [
  [
    "two models that an earlier release gave one folder",
    ["a.1.centroid/", "a.2.centroid/", ""].map((from) => ({ from, to: "models/a.centroid.n=4/" })),
    {
      "a.1.centroid/best.ckpt": "a.1.centroid.n=4/best.ckpt",
      "a.2.centroid/best.ckpt": "a.2.centroid.n=4/best.ckpt",
      "arguments.json": "a.1.centroid.n=4/arguments.json",
    },
  ],
  ["files of one name", MERGING, { "log.csv": "a/log.2.csv", "run/log.csv": "a/log.csv" }],
  ["names that differ in case", MERGING, { "LOG": "a/LOG.2", "run/log": "a/log" }],
  ["a file and a folder", MERGING, { "viz": "a/viz.2", "run/viz/1.png": "a/viz/1.png" }],
  ["folders that differ in case", MERGING, { "Viz/1": "a/Viz.2/1", "run/viz/1": "a/viz/1" }],
  ["names that have numbers", MERGING, {
    "b.c": "a/b.3.c",
    "b.2.c": "a/b.2.c",
    "run/b.c": "a/b.c",
  }],
];
for (const [what, layout, places] of clashes) {
  Deno.test(`result folder: ${what} are all saved, and found again`, () =>
    withFolder(async (folder) => {
      const paths = Object.keys(places);
      const files = paths.flatMap((path) =>
        manifestOf(path).files.map((one) => ({ ...one, path }))
      );
      const results = await ResultFolder.prepare(folder, JOB, layout);
      for (const [index, { path }] of results.arranged({ files }).files.entries()) {
        await Deno.mkdir(dirname(join(results.files, path)), { recursive: true });
        await Deno.writeTextFile(join(results.files, path), paths[index] ?? "");
      }
      const saved = await results.complete({ files });
      for (const [path, place] of Object.entries(places)) {
        equal(await Deno.readTextFile(join(folder, "models", place)), path);
      }
      deepEqual(await results.find({ files }), saved);
    }));
}
