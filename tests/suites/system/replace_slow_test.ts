/** Tests further rounds of tracking with `--replace`, and the tables that `export` then writes. */

import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parse } from "csv-parse/sync";
import { lacks } from "../../requirements.ts";
import { backgroundEnds } from "./harness/background.ts";
import { LONG_HANG_MS } from "./harness/condition.ts";
import {
  holdPaced,
  installPacedSleapNn,
  pacedModel,
  pythonOutput,
} from "./harness/paced_sleap_nn.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";

const PYTHON = Deno.env.get("SLEAP_PYTHON") ?? "";
const ANIMALS = fileURLToPath(new URL("harness/animals.py", import.meta.url));
const DELETE_A_POSE = "import sleap_io as s, sys; labels = s.load_slp(sys.argv[1]); " +
  "next(frame for frame in labels if len(frame)).instances.pop(); labels.save(sys.argv[1])";
const JOB = /job-[a-z0-9]{12}/;
const REPLACED = "day1/predictions/.replaced";

/** Tracks two videos in `day1` with the model `first`, and exports them. */
async function firstRound(stage: Stage) {
  const path = (name: string) => join(stage.folder, name);
  const program = await installPacedSleapNn(stage.folder, PYTHON);
  await stage.worker("gpu", ["--runner", "sleap-nn", "--sleap-nn", program, "--untried"]);
  mkdirSync(path("day1"));
  await pythonOutput(PYTHON, ANIMALS, "clips", path("day1"), "2", "30");
  const model = await pacedModel(stage.folder, 1e9);
  for (
    const [name, weights] of Object.entries({
      first: "1e9",
      second: "2e9",
      third: "3e9",
      broken: "?",
    })
  ) {
    cpSync(model, path(`models/${name}`), { recursive: true });
    Deno.writeTextFileSync(path(`models/${name}/best.ckpt`), weights);
  }
  const run = async (line: string, code = 0) => {
    const { stdout, stderr } = await endsWith(stage.lab.start(line.split(" ")), code, LONG_HANG_MS);
    return stderr + stdout;
  };
  /** Returns the model of each table, after an export that asks nothing. */
  const exported = async (options = "") => {
    await run(`export${options}`);
    return parse<Record<string, string>>(readFileSync(path("tables-index.csv")), { columns: true })
      .map((row) => row["model"]);
  };
  const table = (name: string) => readFileSync(path(`tables/day1/${name}.csv`), "utf8");
  const setAside = (folder = REPLACED) =>
    existsSync(path(folder))
      ? readdirSync(path(folder), { recursive: true, encoding: "utf8" })
        .filter((name) => name.endsWith(".slp")).length
      : 0;
  await run("track day1 --model models/first");
  deepEqual(await exported(), ["first", "first"]);
  return { path, program, run, exported, table, setAside };
}

function test(
  what: string,
  body: (study: Awaited<ReturnType<typeof firstRound>>, stage: Stage) => Promise<void>,
): void {
  Deno.test(
    `e2e: ${what}`,
    { ignore: lacks("sleap-io") },
    () => onStage("auto", async (stage) => body(await firstRound(stage), stage)),
  );
}

test("--replace tracks a batch again, and keeps a proofread video's file", async (study, stage) => {
  const { path, run, exported, table, setAside } = study;
  const second = "track day1 --model models/second --tracking";
  match(
    await run(second, 2),
    /2 videos in day1 have predictions from the model first\. Add --replace to use second\./,
  );
  match(await run(`${second} --replace --watch`, 2), /A watch keeps existing predictions/);
  const corrected = "day1/predictions/clip2.predictions.slp";
  await pythonOutput(PYTHON, "-c", DELETE_A_POSE, path(corrected));
  const bytes = readFileSync(path(corrected));
  const planned = await run(`${second} --replace --dry-run`);
  match(planned, /1 video would move to day1\/predictions\/\.replaced/);
  match(planned, /day1\/clip2\.mp4 stay/);
  equal(setAside(), 0);

  await run(`${second} --replace --detach`);
  await backgroundEnds(stage);
  doesNotMatch(await run(`${second} --replace`), /will move/);
  await run(`${second} --resume`);
  equal(setAside(), 1);
  deepEqual(readFileSync(path(corrected)), bytes);
  deepEqual(readdirSync(path("day1/predictions")).filter((name) => name.endsWith(".csv")), [
    "quality.csv",
  ]);
  match(readFileSync(path("day1/predictions/quality.csv"), "utf8"), /clip2\.retracked\./);

  const question = await run("export", 3);
  ok(question.includes(`--use ${corrected}`), question);
  ok(question.includes("--use day1/predictions/clip2.retracked.predictions.slp"), question);
  match(table("clip1"), /track_0/);
  deepEqual(await exported(` --use ${corrected}`), ["second", "first"]);
});

test(
  "a replacement that fails or is given up leaves the earlier predictions",
  async (study, stage) => {
    const { path, program, run, exported, setAside } = study;
    const failed = await run("track day1 --model models/broken --replace", 1);
    using held = new DisposableStack();
    held.use(holdPaced(program));
    const single = await run("track day1/clip1.mp4 --model models/second --replace --detach");
    await run(`cancel ${JOB.exec(single)?.[0]}`);
    await run("track day1 --model models/second --replace --detach");
    deepEqual(await exported(), ["first", "first"]);
    equal(setAside(), 0);

    await run("track day1 --model models/third --replace --detach");
    held.dispose();
    await backgroundEnds(stage);
    deepEqual(await exported(), ["third", "third"]);
    equal(setAside(), 2);

    Deno.writeTextFileSync(path("models/broken/best.ckpt"), "4e9");
    await run(`rerun ${JOB.exec(failed)?.[0]} --failed`);
    await run(`rerun ${JOB.exec(single)?.[0]}`);
    deepEqual(await exported(), ["second", "broken"]);
  },
);

test("--replace tracks one video again, also in shards, and continues if it is repeated", async (study) => {
  const { path, program, run, exported, setAside } = study;
  const second = "track day1/clip1.mp4 --model models/second --tracking --replace --shards 2";
  using held = new DisposableStack();
  held.use(holdPaced(program));
  const [job = ""] = JOB.exec(await run(`${second} --detach`)) ?? [];
  match(await run(second.replace("second", "third"), 2), /have not arrived yet/);
  match(await run(`${second} --detach`), new RegExp(`already submitted ${job}`));
  held.dispose();
  await run(second);
  match(await run(second), /already submitted/);
  deepEqual([setAside(), setAside("predictions/.replaced")], [1, 0]);
  deepEqual(await exported(), ["second", "first"]);

  for (const model of ["third", "first"]) {
    await run(`track day1/clip1.mp4 --model models/${model} --replace --output one`);
  }
  deepEqual([setAside("predictions/.replaced"), setAside("one/.replaced")], [1, 1]);
  renameSync(path("one"), path("renamed"));
  match(await run("track day1 --model models/first --replace"), /renamed\/predictions\.slp/);
  equal(setAside("renamed/.replaced"), 1, "the study has that model's poses already");
  await run("track day1 --model models/second --replace");
  equal(setAside("renamed/.replaced"), 2);
  deepEqual(await exported(), ["second", "second"]);
});
