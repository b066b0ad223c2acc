/** Tests the stage that writes a job's tables from an uploaded file. */

import { deepEqual, equal, match } from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Dataset } from "h5wasm/node";
import { withLabelsFile } from "../../../lib/sleap/labels/slp/labels_file.ts";
import { relinkVideos } from "../../../lib/sleap/labels/slp/video_list.ts";
import { WARNINGS_NAME } from "../../../lib/sleap/runner/result_files.ts";
import { takeOutcomes } from "../../../lib/worker/trainer/outcome_file.ts";
import { runExports } from "../../sleap/exports/export_stages.ts";
import { withFolder } from "../../support/condition.ts";

const PREDICTIONS = fileURLToPath(new URL("../../fixtures/predictions.slp", import.meta.url));

Deno.test("an input's analysis file names the video as its owner does", () =>
  withFolder(async (folder) => {
    const output = join(folder, "output");
    const source = join(folder, "a.slp");
    const target = join(folder, "relinked.slp");
    await Deno.copyFile(PREDICTIONS, source);
    await relinkVideos({ source, target }, new Map([[0, ["/mount/arena.mp4"]]]));
    await runExports(output, { export: ["h5"] }, {
      places: [["/mount/arena.mp4", "D:\\moved\\arena.mp4"], [source, "D:\\a.slp"]],
      input: { path: "a.slp", inputOf: (path) => path === "a.slp" ? target : join(folder, path) },
    });
    deepEqual(readdirSync(output), ["predictions.analysis.h5"]);
    const [video, provenance] = await withLabelsFile(
      join(output, "predictions.analysis.h5"),
      "r",
      (file) => ["/video_path", "/provenance"].map((name) => new Dataset(file.file_id, name).value),
    );
    equal(video, "D:/moved/arena.mp4");
    equal(JSON.parse(String(provenance)).filename, "D:\\a.slp");
  }));

Deno.test("predictions that link to another file get no table", () =>
  withFolder(async (folder) => {
    const output = join(folder, "output");
    const source = join(folder, "other.slp");
    await Deno.mkdir(output);
    await Deno.copyFile(PREDICTIONS, source);
    await relinkVideos({ source, target: join(output, "predictions.slp") }, new Map());
    await runExports(output, { export: ["csv"] });
    const [outcome] = await takeOutcomes(output);
    equal(outcome?.code, "export_failed");
    match(outcome.warning, /^No csv file was written, .* a link to another file/);
    deepEqual(readdirSync(output).sort(), ["predictions.slp", WARNINGS_NAME]);
  }));
