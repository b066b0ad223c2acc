/**
 * Tests that every download writes a provenance record, and that no result is lost or mistaken for
 * another.
 */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { type Provenance, readProvenance } from "../../../lib/results/provenance.ts";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import { SOFTWARE_VERSION } from "../../../lib/protocol/name/version.ts";
import { HANG_MS } from "./harness/condition.ts";
import { trackerScene } from "./harness/slow_tracker.ts";
import { slowTrainer, slowTraining } from "./harness/slow_trainer.ts";
import { endsWith, onStage } from "./harness/stage.ts";

/** Reads a record, and checks it against the input and the results next to it. */
async function checkedRecord(path: string, input: string): Promise<Provenance> {
  const record = await readProvenance(path);
  ok(record?.results.length, path);
  equal(record.request?.inputs.files[0]?.sha256, (await digestFile(input)).sha256);
  equal(record.worker["sleap_rtc_version"], SOFTWARE_VERSION);
  for (const { path: name, ...digest } of record.results) {
    deepEqual(await digestFile(join(dirname(path), name)), digest);
  }
  return record;
}

Deno.test("e2e: provenance of results", (test) =>
  onStage("auto", async (stage) => {
    const at = (name: string) => join(stage.folder, name);
    const run = (code: number, ...args: string[]) => endsWith(stage.lab.start(args), code, HANG_MS);
    const { model, trainer, videos: [video = ""] } = await trackerScene(stage, ["a.mp4"], 0);
    await stage.worker("gpu", [...trainer, "--untried"]);
    const track = ["track", "--model", model, "--output", at("out")];
    const labels = at("animal.pkg.slp");

    await test.step("a truncated first file does not stop a batch", async () => {
      await Deno.writeFile(at("cut.slp"), (await Deno.readFile(labels)).subarray(0, 3_000));
      match((await run(3, ...track, at("cut.slp"), video)).stderr, /cut\.slp is damaged/);
    });

    await test.step("`results` and `follow` write the same record again", async () => {
      const { job_id: job, request } = await checkedRecord(
        at("out/a.predictions.slp.provenance.json"),
        video,
      );
      equal(request?.models.files[0]?.path, join(model, "best.ckpt"));
      for (const command of ["results", "follow"]) {
        await run(0, command, job, "--output", at(command));
        deepEqual((await checkedRecord(at(`${command}/provenance.json`), video)).request, request);
      }
    });

    await test.step("--resume refuses predictions of another video with that name, and never replaces an input", async () => {
      await Deno.mkdir(at("day2"));
      await Deno.writeTextFile(at("day2/a.mp4"), "another day");
      match((await run(2, ...track, at("day2"), "--resume")).stderr, /different input/);
      match(
        (await run(2, ...track, at("out/a.predictions.slp"), labels, "--resume")).stderr,
        /would replace the input/,
      );
    });

    await test.step("the drop-in moves an edited output aside together with its record", async () => {
      await Deno.writeTextFile(at("out/a.predictions.slp"), "stale");
      await run(
        0,
        "sleap-nn",
        "predict",
        "-i",
        at("day2/a.mp4"),
        "-m",
        model,
        "-o",
        at("out/a.predictions.slp"),
      );
      await checkedRecord(at("out/a.predictions.slp.provenance.json"), at("day2/a.mp4"));
      equal(await Deno.readTextFile(at("out/a.predictions.earlier.slp")), "stale");
      equal(readdirSync(at("out")).length, 4);
    });

    await test.step("a model is downloaded although the prediction after it fails", async () => {
      await slowTrainer(stage, { faults: { track: "Cannot read the model" } });
      const { stderr } = await run(
        1,
        "train",
        labels,
        ...await slowTraining(stage, 1),
        "--predict",
      );
      const [, folder = ""] = /The trained model is saved in (.*?)\. /.exec(stderr) ?? [];
      ok(existsSync(join(folder, "best.ckpt")), stderr);
      await checkedRecord(join(folder, "provenance.json"), labels);
      const again = await run(1, "follow");
      ok(again.stderr.includes(`${folder}, but it has failed`), again.stderr);
    });
  }));
