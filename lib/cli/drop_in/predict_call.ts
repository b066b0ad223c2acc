/** The commands `sleap-nn predict …` and `sleap-nn track …` as a job. */

import { existsSync, statSync } from "node:fs";
import { basename, dirname, join, parse, resolve } from "node:path";
import { localFiles } from "../../client/job/request_facts.ts";
import { FileSet } from "../../disk/file_set.ts";
import { PREDICTIONS_NAME } from "../../job/runner/training_field.ts";
import { nameOf } from "../../job/runner/foreign_path.ts";
import { readVideos } from "../../runtime/inputs/training_package/video_list.ts";
import { asMistake } from "../job/input_option.ts";
import { prepareTracking, type TrackingFlags } from "../job/tracking_request.ts";
import { Mistake } from "../terminal/mistake.ts";
import { readPredictLine } from "../job/predict_line.ts";
import type { TrainerCall } from "./trainer_call.ts";

/**
 * @param command The two differ in what they call their output where `-o` is left out.
 * @param args The words after it.
 * @throws {Mistake} Where they cannot be used.
 */
export async function predictCall(command: string, args: readonly string[]): Promise<TrainerCall> {
  const { flags, output: named } = readPredictLine(args);
  const output = resolve(named || await defaultOutput(command, flags));
  if (existsSync(output) && statSync(output).isDirectory()) {
    throw new Mistake(`The output ${output} is a folder. Give -o the name of a .slp file.`);
  }
  const name = basename(output);
  const stem = name.replace(/(\.predictions)?\.slp$/, "");
  const layout = [
    { from: PREDICTIONS_NAME, to: name },
    { from: "predictions.", to: `${stem}.` },
    { from: "", to: `${name}.` },
  ];
  const replaced = [name, ...flags.exports.length > 0 ? [`${stem}.analysis.h5`] : []];
  return {
    prepare: (maps) => prepareTracking(flags, maps),
    place: (job) => {
      const videos = (job.videos ?? []).flatMap(({ local = [] }) => local);
      const inputs = new FileSet([flags.file, ...Object.values(localFiles(job)).flat(), ...videos]);
      for (const file of replaced) {
        const input = inputs.find(join(dirname(output), file));
        if (input === undefined) continue;
        throw new Mistake(
          `The output ${file} would replace the input ${input}. Choose another name with -o.`,
        );
      }
      return { outputFolder: dirname(output), layout };
    },
    overwrites: (file) => replaced.includes(file),
    ending: "cancel",
    viewer: {},
  };
}

/** The names that sleap-nn 0.3.5 gives. */
async function defaultOutput(
  command: string,
  { file, videoIndex, models }: TrackingFlags,
): Promise<string> {
  const { dir, name, ext } = parse(file);
  if (videoIndex === undefined || ext !== ".slp" || models.length === 0 && command !== "track") {
    return command === "track" ? join(dir, `${name}.predictions.slp`) : `${file}.slp`;
  }
  const videos = await asMistake(file, () => readVideos(file));
  const [first = file, ...more] = videos[videoIndex]?.files ?? [];
  const video = more.length === 0 ? parse(nameOf(first)).name : `video_${videoIndex}`;
  return join(dir, `${name}.${video}.predictions.slp`);
}
