/** Tests how a project's models are listed, and what the values of `--model` mean. */

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { basename, join } from "node:path";
import { LocalStore } from "../../../lib/api/connection/local_store.ts";
import { LocalModels } from "../../../lib/api/models/local_models.ts";
import { chooseModels, requireLocalModel } from "../../../lib/api/models/model_choice.ts";
import type { PublishedModel } from "../../../lib/api/models/published_models.ts";
import { publishedFiles } from "../../../lib/api/models/publishing.ts";
import { localRow, publishedRows } from "../../../lib/api/public/model_rows.ts";
import { Failure } from "../../../lib/base/failure.ts";
import { sha256OfBytes } from "../../../lib/files/transfer/file_digest.ts";
import { resultsDigest } from "../../../lib/keeper/task_order.ts";
import { publicationId } from "../../../lib/protocol/job/publication.ts";
import { withFolder } from "../../support/condition.ts";

const [FIRST, SECOND] = ["job-aaaaaaaaaaaa", "job-bbbbbbbbbbbb"];

/** A project with a labels file, whose models have stand-in weights. */
class Project {
  readonly notes: string[] = [];
  readonly local: LocalModels;
  readonly folder: string;
  published: PublishedModel[] | Failure = [];
  #day = 0;

  constructor(folder: string) {
    this.folder = folder;
    this.local = new LocalModels(new LocalStore(join(folder, ".jobs")), this.tell);
    Deno.writeTextFileSync(join(folder, "flies.slp"), "");
  }

  readonly tell = (note: string): void => void this.notes.push(note);

  /** Adds a training that is newer than all others. Without a job, it is one of SLEAP's own. */
  train(job: string | undefined, ...names: string[]): void {
    const date = new Date(Date.UTC(2026, 0, ++this.#day));
    for (const name of names) {
      const folder = join(this.folder, "models", name);
      const write = (file: string, text: string) => {
        Deno.writeTextFileSync(join(folder, file), text);
        Deno.utimeSync(join(folder, file), date, date);
      };
      Deno.mkdirSync(folder, { recursive: true });
      write("best.ckpt", name);
      write(
        "training_config.yaml",
        `model_config: { head_configs: { ${name.split(".").at(-2)}: {} } }`,
      );
      write("metrics.val.0.json", JSON.stringify({ distance_metrics: { p50: name.length } }));
      if (job === undefined) continue;
      const none = { files: [] };
      const request = {
        ...{ submitted_at: date.toISOString(), sleap_rtc_version: "0.1.0", worker_videos: [] },
        ...{
          inputs: none,
          models: none,
          videos: none,
          options: { kind: "train", run_name: "flies" },
        },
      };
      write(
        "provenance.json",
        JSON.stringify({ format: 1, job_id: job, request, worker: { id: "a" }, results: [] }),
      );
    }
  }

  /** Returns the names of the chosen folders, or the chosen job. */
  async choose(...models: string[]): Promise<string> {
    const files = [join(this.folder, "flies.slp")];
    const { published } = this;
    const chosen = await chooseModels(
      { models, files, runner: "sleap-nn" },
      this,
      () => published instanceof Failure ? Promise.reject(published) : Promise.resolve(published),
    );
    return chosen.after ?? chosen.models.map((folder) => basename(folder)).join(" ");
  }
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

test("latest, a name and a job each choose one training, and say so", async (project) => {
  await rejects(project.choose("latest"), /no trained model/);
  project.train(FIRST, "a.centroid.n=22", "a.centered_instance.n=22");
  equal(await project.choose("flies"), "a.centroid.n=22 a.centered_instance.n=22");
  project.train(SECOND, "b.bottomup.n=30");
  equal(await project.choose("latest"), "b.bottomup.n=30");
  equal(project.notes.at(-1), `latest is the bottomup model b, from ${SECOND}`);
  for (const text of ["a", FIRST, "job-aa"]) match(await project.choose(text), /^a\.centroid/);
  await rejects(project.choose("flies"), /stands for 2 models. Name one of them: b, a/);
  equal(await project.choose("job-cccccccccccc"), "job-cccccccccccc");
});

test("the runs of a sweep are separate models, and none is the latest", async (project) => {
  project.train(FIRST, "s.1.bottomup.n=22", "s.2.bottomup.n=22");
  await rejects(project.choose("latest"), /s\.2, s\.1/);
  equal(await project.choose("s.1"), "s.1.bottomup.n=22");
  const lookup = { ...project, projects: [project.folder] };
  await rejects(
    requireLocalModel([join(project.folder, "models")], lookup),
    /cannot be used together/,
  );
});

test("an existing path wins, and an unknown name is a bad input even without a room", async (project) => {
  project.published = [publication("lib", "one")];
  equal(await project.choose("lib"), "lib");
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
  const digest = resultsDigest((await publishedFiles(own)).inputs);
  project.published = [{ ...other, model: { ...other.model, digest } }];
  equal(await project.choose("flies"), "a.bottomup.n=22");
});

test("a name with two contents stays ambiguous after one is withdrawn", async (project) => {
  const [one, two] = [
    publication("mice", "one"),
    publication("mice", "two", { state: "withdrawn" }),
  ];
  project.published = [one, two];
  await rejects(project.choose("mice"), new RegExp(`ambiguous.*${one.id}.*${two.id}`));
  equal(await project.choose(one.id), one.id);
  deepEqual(publishedRows([one, two]).map(({ published }) => published?.state), [
    "ambiguous",
    "withdrawn",
  ]);
});
