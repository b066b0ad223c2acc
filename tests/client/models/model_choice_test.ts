/** Tests how a project's models are listed, and what the values of `--model` mean. */

import { deepEqual, doesNotMatch, equal, fail, match, ok, rejects } from "node:assert/strict";
import { basename, join, resolve } from "node:path";
import { LocalStore } from "../../../lib/client/local/local_store.ts";
import { LocalModels } from "../../../lib/client/models/local_models.ts";
import {
  chooseModels,
  chooseResumed,
  requireLocalModel,
} from "../../../lib/client/models/model_choice.ts";
import type { PublishedModel } from "../../../lib/client/models/published_models.ts";
import { publishedFiles } from "../../../lib/client/models/published_files.ts";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import { digestAsSent } from "../../../lib/files/transfer/sent_content.ts";
import { localRow, publishedRows } from "../../../lib/api/model_rows.ts";
import { Failure } from "../../../lib/base/failure.ts";
import type { JobId } from "../../../lib/base/id.ts";
import type { NoteKind } from "../../../lib/base/note.ts";
import { modelTableLines } from "../../../lib/cli/view/model_table.ts";
import { NO_PROGRESS } from "../../../lib/remote/core/job_state.ts";
import type { TrainingOutcome } from "../../../lib/protocol/job/training_outcome.ts";
import type { RunNotes } from "../../../lib/results/task_notes.ts";
import { JobRecords } from "../../../lib/results/job_records.ts";
import {
  readModelProvenance,
  type RequestInfo,
  saveProvenance,
} from "../../../lib/results/provenance.ts";
import { describeRequest, RequestComparison } from "../../../lib/remote/run/request_info.ts";
import { sha256OfBytes } from "../../../lib/files/transfer/file_digest.ts";
import { resultsDigest } from "../../../lib/keeper/task_order.ts";
import { shownPath } from "../../../lib/os/shown_path.ts";
import { publicationId } from "../../../lib/protocol/job/publication.ts";
import { jobIdSchema, peerIdSchema, roomIdSchema } from "../../../lib/protocol/name/name.ts";
import { MountTable } from "../../../lib/files/mounts/mount_table.ts";
import { parseDescription } from "../../../lib/planning/job_description.ts";
import { type PlanContext, planJob } from "../../../lib/planning/job_plan.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { runTimestamp } from "../../../lib/planning/result_place.ts";
import { withFolder } from "../../support/condition.ts";

const FIRST = "job-aaaaaaaaaaaa";
const SECOND = "job-bbbbbbbbbbbb";
const THIRD = "job-dddddddddddd";
const PAIR = ["centroid", "centered_instance"];
const ROOM = roomIdSchema.parse("labroom1");
const WORKER = peerIdSchema.parse("worker-a");

/** The folders of a top-down pair. */
const pair = (name: string) => PAIR.map((type) => `${name}.${type}.n=22`);

/** A project with a labels file, whose models have stand-in weights. */
class Project {
  readonly notes: string[] = [];
  readonly kinds: (NoteKind | undefined)[] = [];
  readonly local: LocalModels;
  readonly folder: string;
  readonly store: LocalStore;
  /** The trainings that the room knows to have ended without a model. */
  readonly faults = new Map<string, string>();
  published: PublishedModel[] | Failure = [];
  options = {};
  runner = "sleap-nn";
  input = "flies.slp";
  #day = 0;

  constructor(folder: string) {
    this.folder = folder;
    this.store = new LocalStore(join(folder, ".jobs"));
    this.local = new LocalModels(this.store, this.tell);
    Deno.writeTextFileSync(join(folder, "flies.slp"), "");
  }

  readonly tell = (note: string, kind?: NoteKind): void => {
    this.notes.push(note);
    this.kinds.push(kind);
  };

  readonly publishedModels = (): Promise<PublishedModel[]> =>
    this.published instanceof Failure
      ? Promise.reject(this.published)
      : Promise.resolve(this.published);

  readonly trainingFault = (id: JobId): Promise<string | undefined> =>
    Promise.resolve(this.faults.get(id));

  /** Adds a training that is newer than all others. Without a job, it is one of SLEAP's own. */
  train(job: string | undefined, ...names: string[]): void {
    this.add(names, { job, date: this.#nextDate() });
  }

  /** Adds what a training of a pair has left. */
  trainPair(job: string, outcome: TrainingOutcome | undefined, ...names: string[]): void {
    this.add(names, { job, date: this.#nextDate(), outcome, types: PAIR });
  }

  /** Writes model folders, whose file times are all the present. */
  add(names: string[], { job, date, outcome, types }: Training = {}): void {
    for (const name of names) {
      const runName = date && !job ? `\ntrainer_config: { run_name: ${runTimestamp(date)} }` : "";
      const heads = `model_config: { head_configs: { ${name.split(".").at(-2)}: {} } }`;
      Deno.mkdirSync(join(this.folder, "models", name), { recursive: true });
      this.write(name, "best.ckpt", name);
      this.write(name, "training_config.yaml", heads + runName);
      this.write(name, "metrics.val.0.json", `{"distance_metrics": {"p50": ${name.length}}}`);
      if (!job || !date) continue;
      this.write(name, "provenance.json", provenance(job, "flies", date, { outcome, types }));
    }
  }

  write(model: string, file: string, text: string): void {
    Deno.writeTextFileSync(join(this.folder, "models", model, file), text);
  }

  /** Records the submission of a pair, as one task or as two. Returns its date. */
  submit(job: string, taskIds = [job]): Date {
    const date = this.#nextDate();
    const header = { job_id: jobIdSchema.parse(job), room_id: ROOM, run_name: "flies" };
    for (const id of taskIds) {
      this.store.addTask({ ...header, version: 1, submitted_at_ms: +date, is_batch: false }, {
        id: jobIdSchema.parse(id),
        name: "flies.slp",
        package: "flies.slp",
        output_folder: this.folder,
        layout: [{ from: "", to: "models/" }],
        request_facts: requestFacts("flies", date, PAIR),
      });
    }
    return date;
  }

  /** Records that a task has ended, and that its files are downloaded. */
  finish(id: string, standing: RunNotes["standing"]): void {
    new JobRecords(join(this.folder, ".jobs")).saveRun({
      job_id: jobIdSchema.parse(id),
      room_id: ROOM,
      worker: WORKER,
      run_name: "flies",
      output_folder: this.folder,
      layout: [{ from: "", to: "models/" }],
      started_at_ms: 0,
      standing,
      heard: NO_PROGRESS,
      home: { files: [] },
    });
  }

  /** Adds a demo model that is newer than all others, at a path from the project. */
  trainDemo(path: string): string {
    const date = this.#nextDate();
    const folder = resolve(this.folder, path);
    const job = `job-${String(this.#day).padStart(12, "d")}`;
    Deno.mkdirSync(folder, { recursive: true });
    Deno.writeTextFileSync(join(folder, "best_model.json"), "{}");
    Deno.writeTextFileSync(join(folder, "provenance.json"), provenance(job, "demo", date));
    return folder;
  }

  /** Returns the names of the folders that `models publish` takes. */
  async toPublish(...texts: string[]): Promise<string> {
    const { steps } = await requireLocalModel(texts, this.folder, this);
    return steps.map(({ folder }) => basename(folder)).join(" ");
  }

  /** Returns the names of the chosen folders, or the chosen job. */
  async choose(...models: string[]): Promise<string> {
    const { input, runner, options } = this;
    const files = [join(this.folder, input)];
    const chosen = await chooseModels({ models, files, runner, options }, this);
    return chosen.after ?? chosen.models.map((folder) => basename(folder)).join(" ");
  }

  /** Returns the names of the folders that `train --resume` takes. */
  async toResume(...resume: string[]): Promise<string> {
    const file = join(this.folder, this.input);
    const paths = await chooseResumed({ resume, file, runner: this.runner }, this);
    return paths.map((path) => basename(path)).join(" ");
  }

  #nextDate(): Date {
    return new Date(Date.UTC(2026, 0, ++this.#day));
  }
}

interface Training {
  readonly job?: string | undefined;
  readonly date?: Date;
  readonly outcome?: TrainingOutcome | undefined;
  readonly types?: string[] | undefined;
}

function requestFacts(runName: string, date: Date, types?: string[]) {
  const none = { files: [] };
  const options = { kind: "train", runner: "sleap-nn", run_name: runName, model_types: types };
  return {
    submitted_at: date.toISOString(),
    sleap_rtc_version: "0.1.0",
    worker_videos: [],
    inputs: none,
    models: none,
    videos: none,
    options,
  };
}

function provenance(
  job: string,
  name: string,
  date: Date,
  { outcome, types }: Training = {},
): string {
  const request = requestFacts(name, date, types);
  const record = { format: 1, job_id: job, outcome, request, worker: { id: "a" }, results: [] };
  return JSON.stringify(record);
}

function publication(
  name: string,
  content: string,
  rest: Partial<PublishedModel> = {},
): PublishedModel {
  const digest = sha256OfBytes(new TextEncoder().encode(content));
  const model = {
    name,
    digest,
    runner: "sleap-nn",
    types: ["bottomup"],
    trained_at_ms: 0,
    published_at_ms: 0,
  };
  return {
    id: publicationId("key", model),
    model,
    by: "bob",
    keepers: [],
    state: "available",
    ...rest,
  };
}

function test(what: string, body: (project: Project) => Promise<void>): void {
  Deno.test(`models: ${what}`, () => withFolder((folder) => body(new Project(folder))));
}

test("a model is read again when one of its files changes, however soon or late", async (project) => {
  const name = "a.bottomup.n=22";
  const folder = join(project.folder, "models", name);
  const errorPx = async () => (await project.local.stepsIn(folder))[0]?.errorMedianPx;
  const measure = (px: number) =>
    project.write(name, "metrics.val.0.json", `{"distance_metrics": {"p50": ${px}}}`);
  project.train(FIRST, name);
  for (const px of [1, 2]) {
    measure(px);
    equal(await errorPx(), px);
  }
  // Files get a stamp only once their last change is some seconds old.
  const realNow = Date.now;
  Date.now = () => realNow() + 60_000;
  try {
    const [step] = await project.local.stepsIn(folder);
    equal((await project.local.stepsIn(folder))[0], step);
    measure(30);
    equal(await errorPx(), 30);
  } finally {
    Date.now = realNow;
  }
});

test("a pair is one row, with the error of its second step", async (project) => {
  project.train(FIRST, "a.centered_instance.n=22", "a.centroid.n=22");
  project.train(undefined, "b.centroid.n=30");
  project.train(undefined, "c.centered_instance.n=30");
  project.train(undefined, "d.centroid.n=30");
  project.train(undefined, "e.centered_instance.n=31");
  await Deno.writeTextFile(join(project.folder, "models", "a.sweep.csv"), "");
  const rows = (await project.local.list(project.folder)).map(localRow);
  deepEqual(rows.map(({ name, type, labelledFrames, id }) => [name, type, labelledFrames, id]), [
    ["e", "centered_instance", 31, undefined],
    ["d", "centroid", 30, undefined],
    ["c", "topdown", 30, undefined],
    ["a", "topdown", 22, FIRST],
  ]);
  equal(rows[3]?.errorMedianPx, "a.centered_instance.n=22".length);
  deepEqual(project.notes, []);
});

test("the table says what an error rests on, and warns of a missing or flattering one", async (project) => {
  project.trainPair(FIRST, "stopped_early", ...pair("a"));
  await Deno.remove(
    join(project.folder, "models", "a.centered_instance.n=22", "metrics.val.0.json"),
  );
  const resumed = "b.bottomup.n=22";
  project.train(SECOND, resumed);
  const config = "model_config: { head_configs: { bottomup: {} } }\n" +
    "data_config: { train_labels_path: [/lab/mice.slp, /lab/fixes.slp] }";
  project.write(resumed, "training_config.yaml", config);
  for (const [set, dists] of [[1, 2], [9]].entries()) {
    const distance_metrics = { p50: dists[0], dists, frame_idxs: dists };
    project.write(resumed, `metrics.val.${set}.json`, JSON.stringify({ distance_metrics }));
  }
  const list = async () => {
    const rows = (await project.local.list(project.folder)).map(localRow);
    return modelTableLines(rows, { columns: 80, isColored: false }).join("\n");
  };
  match(await list(), /^b .* 2\.0 px +3 in mice\.slp, fixes\.slp/m);
  const resuming = "trainer_config: { resume_ckpt_path: a.ckpt }";
  project.write(resumed, "training_config.yaml", `${config}\n${resuming}`);
  const table = await list();
  doesNotMatch(table, /^b .* px/m);
  match(table, /^\* Warning for b: It may have been trained on its validation frames/m);
  match(table, /^\* Warning for a: Its centered_instance model has no metrics\./m);
});

test("latest, a name and a job each choose one training, and say so", async (project) => {
  await rejects(project.choose("latest"), /no trained model/);
  project.train(FIRST, "a.centroid.n=22", "a.centered_instance.n=22");
  equal(await project.choose("flies"), "a.centroid.n=22 a.centered_instance.n=22");
  project.train(SECOND, "b.bottomup.n=30");
  equal(await project.choose("latest"), "b.bottomup.n=30");
  equal(project.notes.at(-1), `latest is the bottomup model b, from ${SECOND}`);
  deepEqual(project.kinds, ["detail", undefined]);
  for (const text of ["a", FIRST, "job-aa"]) match(await project.choose(text), /^a\.centroid/);
  await rejects(project.choose("flies"), /stands for 2 models. Name one of them: b, a/);
  equal(await project.choose("job-cccccccccccc"), "job-cccccccccccc");
});

test("latest skips a demo model in a real project, and says so", async (project) => {
  const skipped = (folder: string) =>
    `latest skips the demo model in ${shownPath(folder)}. To use it, give that folder.`;
  const shown = project.trainDemo("sleap-rtc-demo-20260101000000");
  await rejects(project.choose("latest"), /no trained model/);
  await rejects(project.toPublish("latest"), /no trained model/);
  deepEqual(project.notes.splice(0), [skipped(shown), skipped(shown)]);

  project.train(FIRST, "a.bottomup.n=22");
  const chosen = `latest is the bottomup model a, from ${FIRST}`;
  equal(await project.choose("latest"), "a.bottomup.n=22");
  deepEqual(project.notes.splice(0), [chosen]);

  const trained = project.trainDemo("models/tried");
  equal(await project.choose("latest"), "a.bottomup.n=22");
  deepEqual(project.notes, [skipped(trained), chosen]);
  await Deno.remove(join(project.folder, "flies.slp"));
  equal(await project.toPublish("latest"), "a.bottomup.n=22");
});

test("a demo in the current folder does not hide the input's project", async (project) => {
  project.train(FIRST, "a.bottomup.n=22");
  const folder = project.trainDemo(resolve("sleap-rtc-demo-20260101000000"));
  try {
    equal(await project.choose("latest"), "a.bottomup.n=22");
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

test("a demo between the two trainings of a pair does not separate them", async (project) => {
  project.train(undefined, "a.centroid.n=30");
  project.trainDemo("models/tried");
  project.train(undefined, "b.centered_instance.n=30");
  equal(await project.choose("latest"), "a.centroid.n=30 b.centered_instance.n=30");
  deepEqual((await project.local.list(project.folder)).map(({ name }) => name), ["b", "demo"]);
});

test("latest is a demo model for the demo runner, and where nothing is real", async (project) => {
  project.train(FIRST, "a.bottomup.n=22");
  project.trainDemo("models/tried");
  project.runner = "demo";
  equal(await project.choose("latest"), "tried");
  await Deno.remove(join(project.folder, "models", "a.bottomup.n=22"), { recursive: true });
  await Deno.remove(join(project.folder, "flies.slp"));
  equal(await project.toPublish("latest"), "tried");
});

test("the runs of a sweep are separate models, and none is the latest", async (project) => {
  project.train(FIRST, "s.1.bottomup.n=22", "s.2.bottomup.n=22");
  await rejects(project.choose("latest"), /s\.2, s\.1/);
  equal(await project.choose("s.1"), "s.1.bottomup.n=22");
  await rejects(project.toPublish(join(project.folder, "models")), /cannot be used together/);
});

test("a folder without a model does not hide a run of its name", async (project) => {
  project.train(FIRST, "second.bottomup.n=22");
  await using cleanup = new AsyncDisposableStack();
  for (const name of ["second", "third"]) {
    await Deno.mkdir(name);
    cleanup.defer(() => Deno.remove(name, { recursive: true }));
    await Deno.writeTextFile(join(name, "cage1.predictions.slp"), "");
  }
  equal(await project.choose("second"), "second.bottomup.n=22");
  deepEqual(project.kinds, [undefined], "The choice is printed without --verbose");
  equal(await project.toPublish("second"), "second.bottomup.n=22");
  equal(await project.choose("./second"), "second");
  await rejects(project.choose("third"), {
    kind: "bad_input",
    message: /^third contains no trained model, and no model has that name/,
  });
});

test("the body parts that a model never found stand beside its error", async (project) => {
  project.train(FIRST, "a.bottomup.n=22");
  const [model] = await project.local.list(project.folder);
  ok(model);
  const steps = model.steps.map((step) => ({ ...step, unmatchedParts: ["tail", "wing"] }));
  const row = localRow({ ...model, steps });
  deepEqual(row.warnings, []);
  const table = modelTableLines([row], { columns: 200, isColored: false }).join("\n");
  match(table, /^\* Warning for a: Its error leaves out .*never found.*: tail, wing\.$/m);
});

test("a validation file that a model has missed stands beside its error", async (project) => {
  project.train(FIRST, "a.bottomup.n=22");
  const folder = join(project.folder, "models", "a.bottomup.n=22");
  await Deno.writeTextFile(
    join(folder, "training_config.yaml"),
    `model_config: { head_configs: { bottomup: {} } }
data_config:
  train_labels_path: [night.slp, day.slp]
  skeletons: [{ nodes: [{ name: head }, { name: tail }] }]`,
  );
  const metrics = { distance_metrics: { p50: 1, dists: [[1, null]] } };
  await Deno.writeTextFile(join(folder, "metrics.val.0.json"), "{}");
  await Deno.writeTextFile(join(folder, "metrics.val.1.json"), JSON.stringify(metrics));
  const [row] = (await project.local.list(project.folder)).map((model) => localRow(model));
  match(String(row?.warnings), /^Its error leaves out night\.slp, where/);
  deepEqual(row?.unmatchedParts, ["tail"]);
});

test("a model's folder wins, and an unknown name is a bad input even without a room", async (project) => {
  project.published = [publication("mice", "one")];
  await Deno.mkdir("mice");
  for (const name of ["best.ckpt", "training_config.yaml"]) {
    await Deno.writeTextFile(join("mice", name), "");
  }
  equal(
    await project.choose("mice").finally(() => Deno.remove("mice", { recursive: true })),
    "mice",
  );
  await rejects(project.choose("flies"), { kind: "bad_input" });
  project.published = new Failure("server_unreachable", "No server");
  await rejects(project.choose("flies"), {
    kind: "bad_input",
    message: /does not exist.*No server/,
  });
});

test("a run name needs no worker that stores models", async (project) => {
  project.train(FIRST, "a.bottomup.n=22");
  project.published = new Failure("no_worker", "No worker");
  equal(await project.choose("flies"), "a.bottomup.n=22");
});

test("a name that is both a run and a publication must mean the same files", async (project) => {
  const other = publication("flies", "one");
  project.published = [other];
  equal(await project.choose("flies"), other.id);
  await rejects(project.choose("flies", "flies"), /cannot be combined/);
  project.train(FIRST, "a.bottomup.n=22");
  await rejects(project.choose("flies"), /names both your run and a different model/);
  const [own] = await project.local.list(project.folder);
  ok(own);
  await using files = await publishedFiles(own);
  const digest = resultsDigest(files.inputs);
  project.published = [{ ...other, model: { ...other.model, digest } }];
  equal(await project.choose("flies"), "a.bottomup.n=22");
});

test("a model with a W&B key is the one that this or an earlier release has published", async (project) => {
  const other = publication("flies", "one");
  project.train(FIRST, "a.bottomup.n=22");
  const config = `trainer_config: {wandb: {api_key: ${"feedface".repeat(5)}}}`;
  const [trained] = await project.local.list(project.folder);
  await Deno.writeTextFile(join(trained?.steps[0]?.folder ?? "", "initial_config.yaml"), config);
  const [own] = await project.local.list(project.folder);
  ok(own);
  await using current = await publishedFiles(own);
  const digests = new Set([resultsDigest(current.inputs)]);
  const { folder = "", names = [] } = own.steps[0] ?? {};
  for (const digestOf of [digestFile, digestAsSent]) {
    const files = names.map(async (name) => ({
      path: `1/${name}`,
      ...await digestOf(join(folder, name)),
    }));
    digests.add(resultsDigest({ files: await Promise.all(files) }));
  }
  equal(digests.size, 3);
  for (const digest of digests) {
    project.published = [{ ...other, model: { ...other.model, digest } }];
    equal(await project.choose("flies"), "a.bottomup.n=22");
  }
});

test("a name with two contents stays ambiguous after one is withdrawn", async (project) => {
  const one = publication("mice", "one");
  const two = publication("mice", "two", { state: "withdrawn" });
  project.published = [one, two];
  await rejects(project.choose("mice"), new RegExp(`ambiguous.*${one.id}.*${two.id}`));
  equal(await project.choose(one.id), one.id);
  deepEqual(publishedRows([one, two]).map(({ published }) => published?.state), [
    "ambiguous",
    "withdrawn",
  ]);
});

for (
  const [outcome, left, reason] of [
    ["failed", 2, /its training failed/],
    ["cancelled", 2, /its training was cancelled/],
    ["diverged", 2, /its training diverged/],
    ["stopped_early", 1, /only the centroid half/],
  ] as const
) {
  test(`no name means what is left of a pair that ${outcome}`, async (project) => {
    const folders = pair("b").slice(0, left);
    project.trainPair(FIRST, "completed", ...pair("a"));
    project.trainPair(SECOND, outcome, ...folders);
    for (const name of ["latest", "flies"]) {
      equal(await project.choose(name), pair("a").join(" "));
      match(project.notes.splice(0)[0] ?? "", reason);
    }
    for (const name of ["b", SECOND]) await rejects(project.choose(name), reason);
    equal(await project.toPublish("latest"), pair("a").join(" "));
    const paths = folders.map((name) => join(project.folder, "models", name));
    await rejects(project.toPublish(...paths), reason);
    equal(await project.choose(...paths), folders.join(" "));
    match((await project.local.list(project.folder)).map(localRow)[0]?.problem ?? "", reason);
  });
}

test("a pair that was stopped early with both models is usable", async (project) => {
  project.trainPair(FIRST, "stopped_early", ...pair("a"));
  equal(await project.toPublish("latest"), pair("a").join(" "));
});

test("without an outcome, the job's record and the model's log decide", async (project) => {
  project.trainPair(FIRST, undefined, ...pair("a"));
  project.trainPair(SECOND, undefined, ...pair("b"));
  project.finish(SECOND, "failed");
  project.train(undefined, "c.bottomup.n=22");
  project.write(
    "c.bottomup.n=22",
    "training_log.csv",
    "epoch,train/loss,val/loss\n0,1,1\n1,nan,nan",
  );
  equal(await project.choose("latest"), pair("a").join(" "));
  match(project.notes.join(), /diverged.*failed/);
});

test("provenance says how each model's training ended", async (project) => {
  project.add(pair("a"));
  const files = pair("a").map((name, at) => {
    project.write(name, "training_log.csv", `epoch,train/loss,val/loss\n0,1,${at ? "nan" : 1}`);
    return { path: `${name}/training_log.csv`, bytes: 0, sha256: sha256OfBytes(new Uint8Array()) };
  });
  const folder = join(project.folder, "models");
  const outcomes = async (request_facts: RequestInfo) => {
    await saveProvenance(
      { jobId: jobIdSchema.parse(FIRST), worker: WORKER, outcome: "completed", folder, files },
      { request_facts },
      { isShared: true },
    );
    const records = await Promise.all(
      pair("a").map((name) => readModelProvenance(join(folder, name))),
    );
    equal(records[0]?.request.records_completion, undefined);
    return records.map((record) => record?.outcome);
  };
  const earlier = requestFacts("flies", new Date(), PAIR);
  deepEqual(await outcomes({ ...earlier, records_completion: true }), ["completed", "diverged"]);
  deepEqual(await outcomes(earlier), [undefined, "diverged"]);
});

test("every name waits for a pair whose second model still trains", async (project) => {
  project.trainPair(FIRST, "completed", ...pair("a"));
  const date = project.submit(SECOND, [`${SECOND}t1`, `${SECOND}t2`]);
  equal(await project.choose("latest"), SECOND);
  project.add(["b.centroid.n=22"], { job: `${SECOND}t1`, date, types: PAIR });
  project.finish(`${SECOND}t1`, "done");
  for (const name of ["latest", "flies", "b", SECOND]) {
    equal(await project.choose(name), SECOND);
    await rejects(project.toPublish(name), /has not finished/);
  }
  equal(await project.choose("a"), pair("a").join(" "));
  project.add(["b.centered_instance.n=22"], { job: `${SECOND}t2`, date, types: PAIR });
  project.finish(`${SECOND}t2`, "done");
  equal(await project.choose("latest"), pair("b").join(" "));

  // A batch that waited for the training can be resumed with its downloaded models.
  const others = pair("b").map((name, at) => ({
    path: `models/${at}/best.ckpt`,
    local: join(project.folder, "models", name, "best.ckpt"),
  }));
  const spec = { kind: "track", runner: "sleap-nn", package: "flies.slp", run_name: "flies" };
  const job = {
    spec: { ...spec, models: ["models/0", "models/1"] },
    packagePath: join(project.folder, "flies.slp"),
    others,
    outputFolder: project.folder,
    reattachMs: 0,
  };
  const recorded = { ...await describeRequest(job, { files: [] }), models: { files: [] } };
  const difference = (model_job: string) =>
    new RequestComparison().difference({ ...recorded, model_job }, job);
  equal(await difference(SECOND), undefined);
  equal((await difference(FIRST))?.words, `with the model of ${FIRST}`);
});

test("latest does not wait for a training that failed unobserved", async (project) => {
  project.trainPair(FIRST, "completed", ...pair("a"));
  project.submit(SECOND);
  project.faults.set(SECOND, "its training failed");
  equal(await project.choose("latest"), pair("a").join(" "));
  equal(project.notes[0], `Warning: latest skips flies (${SECOND}), because its training failed.`);
  await rejects(project.toPublish(SECOND), /its training failed/);
});

test("a half that was trained again is skipped, unless it is wanted", async (project) => {
  project.trainPair(FIRST, "completed", ...pair("a"));
  project.train(SECOND, "b.centroid.n=22");
  equal(await project.choose("latest"), pair("a").join(" "));
  match(project.notes[0] ?? "", /b\.centroid\.n=22, because it is only the centroid half/);
  project.train(THIRD, "c.centered_instance.n=30");
  equal(await project.choose("b", "c"), "b.centroid.n=22 c.centered_instance.n=30");
  project.options = { centroid_only: true };
  equal(await project.choose("b"), "b.centroid.n=22");
});

test("a rerun of the failed model completes its pair", async (project) => {
  project.trainPair(FIRST, "failed", ...pair("a"));
  project.train(SECOND, "b.centered_instance.n=22");
  equal(await project.choose("latest"), "a.centroid.n=22 b.centered_instance.n=22");
  project.trainPair(`${THIRD}t2`, "completed", "c.centered_instance.n=22");
  project.train("job-eeeeeeeeeeee", "d.centroid.n=22");
  equal(await project.choose("latest"), "d.centroid.n=22 c.centered_instance.n=22");
});

test("latest is no older model while a newer one cannot be read", async (project) => {
  project.train(FIRST, "a.bottomup.n=22");
  project.train(SECOND, "b.bottomup.n=22");
  const config = join(project.folder, "models", "b.bottomup.n=22", "training_config.yaml");
  Deno.removeSync(config);
  Deno.symlinkSync(config, config);
  await rejects(project.choose("latest"), /Cannot tell which model in .*b\.bottomup/);
  equal(await project.choose("a"), "a.bottomup.n=22");
});

test("a top-down sweep is not skipped for an older model", async (project) => {
  project.trainPair(FIRST, "completed", ...pair("a"));
  project.trainPair(SECOND, "completed", ...pair("s.1"), ...pair("s.2"));
  await rejects(project.choose("latest"), /stands for 4 models/);
});

test("a model is dated by what it records, and otherwise not at all", async (project) => {
  project.add(["old.bottomup.n=5"]);
  equal(await project.choose("latest"), "old.bottomup.n=5");
  project.add(pair("older"));
  await rejects(project.choose("latest"), /2 models that record no date/);
  project.train(FIRST, "a.bottomup.n=22");
  project.add(["230101_120000.bottomup.n=9"]);
  equal(await project.choose("latest"), "a.bottomup.n=22");
  match(project.notes.join(), /old\.bottomup\.n=5, because it records no date/);
  project.add(["270101_120000.bottomup.n=9"]);
  equal(await project.choose("latest"), "270101_120000.bottomup.n=9");
});

test("a model that found nothing gets a warning with the last measured one", async (project) => {
  project.trainPair(FIRST, "completed", ...pair("a"));
  project.trainPair(SECOND, "completed", ...pair("b"));
  await Deno.remove(join(project.folder, "models", "b.centroid.n=22", "metrics.val.0.json"));
  equal(await project.choose("latest"), pair("b").join(" "));
  match(project.notes.at(-1) ?? "", /^Warning: b has no metrics.*last measured model is a\.$/);
});

test("the project is the nearest one above, but not home or a bare models folder", async (project) => {
  const { folder, local } = project;
  const rig = join(folder, "day1", "rig2");
  await Deno.mkdir(rig, { recursive: true });
  await Deno.writeTextFile(join(rig, "predictions.slp"), "");
  project.train(undefined, "a.bottomup.n=22");
  project.write("a.bottomup.n=22", "labels_gt.train.0.slp", "");
  project.input = "day1/rig2/predictions.slp";
  equal(await project.choose("latest"), "a.bottomup.n=22");
  for (const below of [rig, join(folder, "models", "a.bottomup.n=22")]) {
    equal(await local.projectAround(below), folder);
  }
  equal(await local.projectAround(rig, folder), undefined);
  await Deno.rename(join(folder, "flies.slp"), join(folder, "day1", "mice.slp"));
  equal(await local.projectOf(rig), join(folder, "day1"));
  await Deno.remove(join(folder, "day1", "mice.slp"));
  equal(await local.projectOf(rig), rig);
  project.train(FIRST, "b.bottomup.n=22");
  equal(await local.projectOf(rig), folder);
});

if (Deno.build.os !== "windows") {
  test("a stray labels file does not make a folder such as /tmp the project", async (project) => {
    const { folder, local } = project;
    const own = join(folder, "study");
    await Deno.mkdir(own);
    await Deno.writeTextFile(join(folder, "stray.slp"), "");
    equal(await local.projectOf(own), folder);
    await Deno.chmod(folder, 0o1777);
    equal(await local.projectOf(own), own);
    equal(await local.projectAround(folder), folder);
  });
}

test("a mistyped name gets a suggestion", async (project) => {
  project.published = [publication("flies-v1", "one")];
  for (const name of ["flies_v1", "Flies-v1"]) {
    await rejects(project.choose(name), /Did you mean `flies-v1`/);
  }
});

test("--resume takes the name of a pair or of one model, and leaves paths alone", async (project) => {
  project.trainPair(FIRST, "completed", ...pair("a"));
  project.train(SECOND, "b.centroid.n=30");
  equal(await project.toResume("a"), pair("a").join(" "));
  equal(await project.toResume("latest"), "b.centroid.n=30");
  equal(await project.toResume("b", "gone/a", "a.ckpt"), "b.centroid.n=30 a a.ckpt");
  await rejects(project.toResume("unheard-of"), /no model has that name/);
});

test("--resume counts a cancelled training, and does not choose between two", async (project) => {
  project.trainPair(FIRST, "completed", ...pair("a"));
  project.trainPair(SECOND, "cancelled", ...pair("b"));
  equal(await project.toResume("latest"), pair("b").join(" "));
  await rejects(project.toResume("flies"), /flies stands for 2 models. Name one of them: b, a/);
});

test("--resume refuses a training that is under way, and a demo model", async (project) => {
  project.trainDemo("models/toy");
  await rejects(project.toResume("demo"), /model of the demo runner/);
  project.submit(FIRST);
  await rejects(project.toResume("flies"), /has not finished/);
});

test("a training is planned and recorded with the folders that --resume names", async (project) => {
  const name = "a.centroid.n=22";
  project.train(FIRST, name);
  const config = await Deno.readTextFile(fixture("sleap-nn-0.3.5/centroid-initial_config.yaml"));
  project.write(name, "training_config.yaml", config);
  const context: PlanContext = {
    maps: [],
    mounts: MountTable.none,
    env: () => undefined,
    tell: project.tell,
    trainingModels: () => fail(),
    chooseModels: () => fail(),
    chooseResumed: (names) => chooseResumed(names, project),
    withUsualMethod: () => Promise.resolve(undefined),
  };
  const file = join(project.folder, "flies.slp");
  for (const copied of ["flies.slp", "flies.mp4"]) {
    await Deno.copyFile(fixture(copied), join(project.folder, copied));
  }
  await using plan = await planJob(parseDescription({ kind: "train", file, resume: "a" }), context);
  ok(!plan.isBatch && plan.description?.kind === "train");
  const folder = join(project.folder, "models", name);
  deepEqual(plan.description.resume, [folder]);
  ok(plan.job.others.some(({ local }) => local === join(folder, "best.ckpt")));
});

test("the warning about a skipped training says its name once", async (project) => {
  project.trainPair(FIRST, "completed", ...pair("a"));
  project.submit(SECOND);
  project.faults.set(SECOND, "its training was cancelled");
  equal(await project.choose("flies"), pair("a").join(" "));
  equal(
    project.notes[0],
    `Warning: Skipping the run flies (${SECOND}), because its training was cancelled.`,
  );
});
