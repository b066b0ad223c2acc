/** Tests that the drop-in replaces only files that a job has written, and never one result with another. */

import { deepEqual, equal } from "node:assert/strict";
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { AnalysisNames } from "../../../lib/drop_in/analysis_names.ts";
import { takeUsualNames } from "../../../lib/client/local/usual_names.ts";
import { predictCall } from "../../../lib/drop_in/predict_call.ts";
import { PreviewFolder } from "../../../lib/drop_in/preview_folder.ts";
import { describeFolder, sha256OfBytes } from "../../../lib/files/transfer/file_digest.ts";
import { jobIdSchema, peerIdSchema } from "../../../lib/protocol/name/name.ts";
import { readProvenance, saveProvenance } from "../../../lib/results/provenance.ts";
import { ResultFolder } from "../../../lib/results/result_folder.ts";
import { withFolder } from "../../support/condition.ts";

const NO_FILES = { files: [] };
const REQUEST = {
  submitted_at: "",
  sleap_rtc_version: "",
  inputs: NO_FILES,
  models: NO_FILES,
  videos: NO_FILES,
  worker_videos: [],
  options: {},
};
const LAYOUT = [{ from: "predictions.", to: "out." }];

/** Downloads the predictions and analysis file of run `number`, as `predict -o out.slp` does. */
async function predict(folder: string, number: number): Promise<ReadonlyMap<string, string>> {
  const jobId = jobIdSchema.parse(`job-results${number}`);
  const results = await ResultFolder.prepare(folder, jobId, LAYOUT);
  mkdirSync(results.files, { recursive: true });
  const files = ["slp", "analysis.h5"].map((ending) => {
    const bytes = new TextEncoder().encode(`${ending} ${number}`);
    writeFileSync(join(results.files, `out.${ending}`), bytes);
    return { path: `predictions.${ending}`, bytes: bytes.length, sha256: sha256OfBytes(bytes) };
  });
  const saved = { jobId, ...await results.complete({ files }) };
  const run = { ...saved, worker: peerIdSchema.parse("gpu-1") };
  await saveProvenance(run, { request_facts: REQUEST }, { isShared: true });
  await results.finish();
  const line = "-i a.mp4 -m model --output_format analysis_h5 -o".split(" ");
  return await takeUsualNames(saved, await predictCall("predict", [...line, `${folder}/out.slp`]));
}

function contents(folder: string): Record<string, string> {
  const names = readdirSync(folder).filter((name) => !name.endsWith(".json"));
  return Object.fromEntries(names.map((name) => [name, readFileSync(join(folder, name), "utf8")]));
}

const SECOND_RUN = { "out.slp": "slp 2", "out.analysis.h5": "analysis.h5 2" };
const RERUNS: readonly [string, (folder: string) => void, Record<string, string>][] = [
  ["unedited files are replaced", () => {}, {}],
  [
    "proofread predictions of the same size are kept",
    (folder) => writeFileSync(join(folder, "out.slp"), "fixed"),
    { "out.earlier.slp": "fixed" },
  ],
  [
    "an edited analysis file is kept",
    (folder) => writeFileSync(join(folder, "out.analysis.h5"), "smoothed"),
    { "out.analysis.earlier.h5": "smoothed" },
  ],
  [
    "files without a record are kept",
    (folder) => rmSync(join(folder, "out.slp.provenance.json")),
    { "out.earlier.slp": "slp 1", "out.analysis.earlier.h5": "analysis.h5 1" },
  ],
  [
    "an unedited analysis file is replaced although its predictions were moved away",
    (folder) => rmSync(join(folder, "out.slp")),
    {},
  ],
];

for (const [name, change, kept] of RERUNS) {
  Deno.test(`a script runs again: ${name}`, () =>
    withFolder(async (folder) => {
      await predict(folder, 1);
      change(folder);
      const moved = await predict(folder, 2);
      deepEqual(contents(folder), { ...SECOND_RUN, ...kept });
      deepEqual([...moved.values()], Object.keys(kept));
      const record = await readProvenance(join(folder, "out.slp.provenance.json"));
      equal(record?.job_id, "job-results2");
    }));
}

Deno.test("each proofread version keeps a name and a record of its own", () =>
  withFolder(async (folder) => {
    for (const number of [1, 2, 3]) {
      await predict(folder, number);
      writeFileSync(join(folder, "out.slp"), `fixed ${number}`);
    }
    for (const [name, number] of [["out.earlier.slp", 1], ["out.earlier.2.slp", 2]] as const) {
      equal(contents(folder)[name], `fixed ${number}`);
      const record = await readProvenance(join(folder, `${name}.provenance.json`));
      equal(record?.job_id, `job-results${number}`);
      deepEqual(record.results.map(({ path }) => path), [name]);
    }
  }));

Deno.test("previews leave the images of an earlier training", () =>
  withFolder((folder) => {
    const image = join(folder, "viz", "train.0000.png");
    mkdirSync(dirname(image));
    writeFileSync(image, "older");
    {
      using previews = new PreviewFolder(folder, SILENT_LOG);
      for (const byte of [65, 66]) previews.write("train.0000.png", Uint8Array.of(byte));
      equal(readFileSync(image, "utf8"), "B");
    }
    deepEqual(contents(dirname(image)), { "train.0000.earlier.png": "older" });
    return Promise.resolve();
  }));

Deno.test("two analysis files that sleap-nn would give one name are both kept", () =>
  withFolder(async (folder) => {
    const pathOf = (part: string) => join(folder, `out.${part}.analysis.h5`);
    const parts = ["000_cam", "001_cam", "002_cam_1"];
    for (const part of parts) await Deno.writeTextFile(pathOf(part), part);
    const { files } = await describeFolder(folder);
    await Deno.writeTextFile(pathOf("cam_0"), "older");
    const analysis = new AnalysisNames("out", ["cam", "cam", "cam_1"]);
    await takeUsualNames({ jobId: jobIdSchema.parse("job-results1"), folder, files }, {
      overwrites: (name) => analysis.possible.includes(name),
      renames: (names) => analysis.renames(names),
    });
    const saved = ["cam_0", "cam_1", "002_cam_1"].map(pathOf);
    deepEqual(saved.map((path) => Deno.readTextFileSync(path)), parts);
  }));
