/** Compares the `csv` and `h5` files of a long recording from `export`, a worker and sleap-io. */

import { join, relative, resolve } from "node:path";
import { z } from "zod";
import { HOUR_MS } from "../../lib/base/time.ts";
import { VideoPlace } from "../../lib/client/local/video_place.ts";
import { Program } from "../../lib/demo/lab/program.ts";
import { digestFile } from "../../lib/files/transfer/file_digest.ts";
import { resultStages } from "../../lib/sleap/runner/result_stages.ts";
import { Laptop, write } from "../../tests/client/study/study_scene.ts";
import { median, rounded } from "../../tests/support/statistics.ts";
import { pythonOutput } from "../../tests/suites/system/harness/paced_sleap_nn.ts";
import { endsWith } from "../../tests/suites/system/harness/stage.ts";
import type { Bench, Measurement } from "./bench.ts";
import { installBundle } from "./lab/bundles.ts";
import { measureProgram, type ProgramCost } from "./lab/program_cost.ts";
import { peakMbOf } from "./lab/python_peak.ts";
import WRITE_POSES from "./write_poses.py" with { type: "text" };

const FRAMES_PER_HOUR = 108_000;
const CURRENT_VIDEOS = 200;
const CURRENT_ROUNDS = 7;
/** sleap-io would also write the prediction that a correction hides. */
const BASELINE = `
import sys, sleap_io as sio
labels = sio.load_slp(sys.argv[1])
frame = labels[len(labels) // 2]
for label in frame.user_instances:
    frame.instances.remove(label.from_predicted)
sio.save_csv(labels, sys.argv[2] + ".csv")
sio.save_analysis_h5(labels, sys.argv[2] + ".h5")`;
const CHECK_ANALYSIS = `
import sys, h5py, numpy
ours, theirs = map(h5py.File, sys.argv[1:])
# Only a study knows where its video is.
for name in set(theirs) - {"video_path"}:
    numpy.testing.assert_array_equal(ours[name][()], theirs[name][()], strict=True)`;

/** Each frame has two animals of 13 points. Fails unless the files are equal. Linux only. */
export const bench: Bench = {
  summary: "Time and peak memory of exporting a long recording; needs SLEAP_PYTHON",
  rounds: 1,
  options: {
    hours: { value: "N", summary: "Hours at 30 frames per second (default: 1)" },
    baseline: { value: "on|off", summary: "Whether sleap-io runs too (default: on)" },
    corrected: { value: "on|off", summary: "Whether one pose is corrected (default: on)" },
    format: {
      value: "2|3",
      summary: "SLEAP's format (default: 2). The baseline needs sleap-io 0.10 for 3",
    },
    bin: { value: "PATH", summary: "An installed program (default: a new bundle of this tree)" },
  },
  async *run({ options }) {
    const hours = z.coerce.number().positive().parse(options.get("hours") ?? "1");
    const isOn = (name: string): boolean =>
      z.enum(["on", "off"]).parse(options.get(name) ?? "on") === "on";
    const hasBaseline = isOn("baseline");
    const python = z.string({ error: "Set SLEAP_PYTHON" }).parse(Deno.env.get("SLEAP_PYTHON"));
    await using stack = new AsyncDisposableStack();
    const bin = resolve(options.get("bin") ?? await installBundle(stack));
    const output = await Deno.makeTempDir({ prefix: "sleap-rtc-bench-" });
    stack.defer(() => Deno.remove(output, { recursive: true }));
    const at = (name: string) => join(output, name);
    yield await exportCurrentStudy(bin, at("current"));
    const frames = Math.ceil(hours * FRAMES_PER_HOUR);
    const format = z.enum(["2", "3"]).parse(options.get("format") ?? "2");
    const source = await writeStudy(output, {
      python,
      frames,
      format,
      isCorrected: isOn("corrected"),
    });
    const local = await exportWithoutRoom(bin, at("study"), at("home"));
    yield { work: "sleap-rtc export", frames, ...local };
    const requireEqual = async (csv: string, h5: string): Promise<void> => {
      const ours = await digestFile(at("study/tables/video.csv"));
      const theirs = await digestFile(at(csv));
      if (ours.sha256 !== theirs.sha256) throw new Error(`The table differs from ${csv}`);
      await pythonOutput(
        python,
        "-c",
        CHECK_ANALYSIS,
        at("study/tables/video.analysis.h5"),
        at(h5),
      );
    };
    await Deno.writeTextFile(at("names.json"), "[]");
    const measure = async (work: string, program: string, ...args: readonly string[]) => {
      const since = performance.now();
      const peakMb = await peakMbOf(python, program, args);
      return { work, frames, ms: rounded(performance.now() - since), peak_mb: rounded(peakMb) };
    };
    const paths = { inputOf: at, output, texts: "", names: at("names.json") };
    const programs = { "sleap-nn": { path: "sleap-nn", python } };
    const executables = { programs, self: { executable: bin, leading: [] } };
    const input = relative(output, source);
    let workerMs = 0;
    for (const stage of resultStages({ export: ["csv", "h5"] }, paths, executables, input)) {
      const figures = await measureProgram({ bin, args: stage.command.args, cwd: output, env: {} });
      workerMs += figures.ms;
      yield { work: stage.title, frames, ...figures };
    }
    await requireEqual("predictions.csv", "predictions.analysis.h5");
    if (!hasBaseline) return;
    const baseline = await measure("sleap-io", BASELINE, source, at("baseline"));
    await requireEqual("baseline.csv", "baseline.h5");
    yield {
      ...baseline,
      ratio: rounded(baseline.ms / local.ms),
      worker_ratio: rounded(baseline.ms / workerMs),
    };
  },
};

/** Saves predictions in `folder/study` as a job does, and a corrected copy. Returns the current file. */
async function writeStudy(
  folder: string,
  { python, frames, format, isCorrected }: {
    python: string;
    frames: number;
    format: string;
    isCorrected: boolean;
  },
): Promise<string> {
  const generated = join(folder, "generated.slp");
  await pythonOutput(python, "-c", WRITE_POSES, generated, `${frames}`, format);
  const video = write(join(folder, "study", "video.mp4"), "No table needs its pictures.");
  // This marks the folder as the study, in place of the one above it.
  await Deno.mkdir(join(folder, "study", "tables"));
  const place = new VideoPlace(join(folder, "study", "video"));
  const results = { "predictions.slp": await Deno.readFile(generated) };
  await new Laptop(join(folder, "submitter")).download(place, video, results);
  if (!isCorrected) return place.predictions;
  const copy = join(folder, "study", "video.predictions copy.slp");
  await pythonOutput(python, "-c", WRITE_POSES, copy, `${frames}`, format, "corrected");
  return copy;
}

/** Measures the whole command, on a computer that has never joined a room. */
function exportWithoutRoom(bin: string, study: string, home: string): Promise<ProgramCost> {
  const args = ["export", "--format", "csv", "--format", "h5", "--json"];
  return measureProgram({ bin, args, cwd: study, env: { SLEAP_RTC_HOME: home } });
}

/** Alternates `version` with an export that has nothing to do, and compares their medians. */
async function exportCurrentStudy(bin: string, folder: string): Promise<Measurement> {
  const study = join(folder, "study");
  const home = join(folder, "home");
  const laptop = new Laptop(home);
  for (let index = 0; index < CURRENT_VIDEOS; index++) {
    const name = `cage${index}`;
    const videoPath = join(study, "videos", `${name}.mp4`);
    await laptop.track(join(study, "predictions", name), name, { videoPath });
  }
  const time = async (command: string): Promise<number> => {
    const since = performance.now();
    const program = new Program({
      bin,
      args: [command],
      cwd: study,
      env: { SLEAP_RTC_HOME: home },
    });
    await endsWith(program, 0, HOUR_MS);
    return performance.now() - since;
  };
  await time("export");
  const versionMs: number[] = [];
  const exportMs: number[] = [];
  for (let round = 0; round < CURRENT_ROUNDS; round++) {
    versionMs.push(await time("version"));
    exportMs.push(await time("export"));
  }
  return {
    work: "nothing to export",
    videos: CURRENT_VIDEOS,
    ms: rounded(median(exportMs)),
    version_ms: rounded(median(versionMs)),
  };
}
