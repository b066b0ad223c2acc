/** Makes one data set of a training's labels files, in which each picture has one label and one use. */

import { basename, join, resolve } from "node:path";
import { count } from "../text/amount.ts";
import { badInput, UsageError } from "../base/usage_error.ts";
import type { SplitInfo } from "../results/provenance.ts";
import { HELD_OUT_FOLDER } from "../sleap/config/saved_training.ts";
import {
  chooseLabels,
  type DataFrame,
  isAgreed,
  type Repeat,
} from "../sleap/labels/data_set/core/label_choice.ts";
import { PictureIndex } from "../sleap/labels/data_set/core/picture_index.ts";
import { withPictures } from "../sleap/labels/data_set/frame_pictures.ts";
import {
  copyWithoutFrames,
  isLabelled,
  type LabelledFrame,
  labelledFrames,
} from "../sleap/labels/data_set/labelled_frames.ts";
import type { InputFile } from "../sleap/labels/input_bundle.ts";
import { withLabelsFile } from "../sleap/labels/slp/labels_file.ts";
import { isLabels } from "../sleap/labels/slp/signature.ts";
import { transferName } from "../sleap/labels/transfer_name.ts";
import type { LocalSearch } from "../sleap/labels/videos/local_videos.ts";
import { trainingSplit } from "./frame_selection.ts";
import { checkTests, chooseValidation, type ValidatedModels } from "./validation_choice.ts";

/** The labels files of a training, as the user gave them. */
export interface GivenLabels {
  readonly training: readonly InputFile[];
  readonly validation: readonly InputFile[];
  /** The files on which the finished model is evaluated. They are never changed. */
  readonly test: readonly InputFile[];
}

/** The labels files to send. */
export interface DataSet {
  /** Without the files that have no frame left. */
  readonly training: readonly [InputFile, ...InputFile[]];
  readonly validation: readonly InputFile[];
  /** Temporary copies with fewer labels, by the paths of the inputs that they replace. */
  readonly copies: ReadonlyMap<string, string>;
  /** The labelled frames of the training files, without those that other labels replace. */
  readonly labelledFrames: number;
  readonly split: SplitInfo;
  readonly notes: readonly string[];
}

type Frame = DataFrame & LabelledFrame;

interface DataSetOptions extends ValidatedModels {
  readonly learnsPredictions: boolean;
  readonly search: LocalSearch;
  /** Takes the removal of the copies. */
  readonly cleanup: AsyncDisposableStack;
}

/**
 * Chooses the labels to use.
 *
 * @throws {UsageError} If the files that are left cannot be trained on.
 */
export async function buildDataSet(given: GivenLabels, options: DataSetOptions): Promise<DataSet> {
  const [only, ...others] = new Set(given.validation.map(({ local }) => resolve(local)));
  if (others.length === 0 && given.training.some(({ local }) => resolve(local) === only)) {
    // Earlier releases saved the whole file from which some frames were held out as validation labels.
    const again = await divideLabels({ ...given, validation: [] }, options);
    if (again.validation.some(({ local }) => resolve(local) === only)) return again;
  }
  return await divideLabels(given, options);
}

async function divideLabels(
  given: GivenLabels,
  { learnsPredictions, search, cleanup, ...models }: DataSetOptions,
): Promise<DataSet> {
  const split = trainingSplit(models.configs);
  // sleap-nn ignores validation labels if it is asked to validate on the training labels.
  const used = [...given.training, ...split.type === "same" ? [] : given.validation];
  const files = [...used, ...await labelsAmong(given.test)];
  const frames = await readFrames(files, learnsPredictions, search);
  const { kept, replaced, doubtful } = chooseLabels(frames.slice(0, used.length).flat());
  const isTraining = ({ file }: DataFrame) => file < given.training.length;
  const nameOf = ({ file }: DataFrame) => files[file]?.local ?? "";
  const tests = frames.slice(used.length).flat();
  // The user's validation labels are never changed.
  const tested = testedFrames(tests, kept.filter(isTraining));
  const notes = [
    ...byFiles(replaced).map((repeats) => repeatNote(repeats, nameOf, isTraining)),
    ...byFiles(doubtful).map((repeats) => doubtNote(repeats, nameOf)),
    ...byFiles(tested).map((repeats) => testNote(repeats, nameOf)),
  ];
  const testOnly = new Set(tested.map(({ earlier }) => earlier));
  const chosen = new Set(kept).difference(testOnly);
  const usedFrames = frames.flat().filter((frame) => chosen.has(frame));
  const choice = chooseValidation(
    {
      training: usedFrames.filter(isTraining),
      validation: usedFrames.filter((one) => !isTraining(one)),
    },
    { ...models, split, doubtful, nameOf },
  );
  const testCheck = checkTests(tests, usedFrames, models);
  const held = new Set(choice.held);
  const remaining = chosen.difference(held);
  const parts = used.map((input, file) => {
    const all = frames[file] ?? [];
    return { input, all, kept: all.filter((frame) => remaining.has(frame)) };
  });
  const sources = parts.filter(({ all }) => all.some((frame) => held.has(frame)));
  for (const [index, { input: { local }, all }] of sources.entries()) {
    const input = {
      path: `${HELD_OUT_FOLDER}/${index + 1}/${transferName(basename(local))}`,
      local,
    };
    parts.push({ input, all, kept: all.filter((frame) => held.has(frame)) });
  }
  const isLeft = (part: typeof parts[number]) => part.kept.length > 0;
  const inputsOf = (some: typeof parts) => some.filter(isLeft).map(({ input }) => input);
  const [main, ...more] = inputsOf(parts.slice(0, given.training.length));
  const validation = split.type === "same"
    ? given.validation
    : inputsOf(parts.slice(given.training.length));
  const hasAnimals = usedFrames.some((frame) => isTraining(frame) && isLabelled(frame));
  if (!hasAnimals && testOnly.size > 0) {
    throw badInput(
      `Every labelled frame of ${localsOf(given.training)} is also in the test or validation ` +
        `labels (${
          localsOf([...given.test, ...given.validation])
        }). Test on other frames, or set ` +
        "data_config.test_file_path to null.",
    );
  }
  if (main === undefined) {
    throw badInput(
      `Every labelled frame of ${localsOf(given.training)} is also in the validation labels ` +
        `(${localsOf(given.validation)}). Validate on other frames, or set ` +
        "data_config.use_same_data_for_val to true.",
    );
  }
  const unused = parts.filter((part) => !isLeft(part)).map(({ input }) => input);
  if (unused.length > 0 && validation.length > 1 && validation.length !== 1 + more.length) {
    throw new UsageError(
      `Every frame of ${localsOf(unused)} is also labelled in another file. Remove it, and use ` +
        "one validation labels file, or one for each training labels file.",
    );
  }
  return {
    training: [main, ...more],
    validation,
    copies: await writeCopies(parts.filter(isLeft), cleanup),
    labelledFrames: usedFrames.filter((frame) => isTraining(frame) && isLabelled(frame)).length,
    split: { ...choice.info, ...testCheck.info },
    notes: [...notes, ...choice.notes, ...testCheck.notes],
  };
}

async function labelsAmong(inputs: readonly InputFile[]): Promise<InputFile[]> {
  const labels = new Map<string, InputFile>();
  for (const input of inputs) {
    if (/\.slp$/i.test(input.local) && await isLabels(input.local)) labels.set(input.local, input);
  }
  return [...labels.values()];
}

async function readFrames(
  inputs: readonly InputFile[],
  withPredicted: boolean,
  search: LocalSearch,
): Promise<Frame[][]> {
  const files = [];
  for (const [file, { local: path }] of inputs.entries()) {
    const read = await withLabelsFile(path, "r", (one) => labelledFrames(one, path, withPredicted));
    files.push({ path, frames: read.map((frame) => ({ ...frame, file })) });
  }
  return await withPictures(files, search);
}

async function writeCopies(
  parts: readonly { input: InputFile; all: readonly Frame[]; kept: readonly Frame[] }[],
  cleanup: AsyncDisposableStack,
): Promise<Map<string, string>> {
  const copies = new Map<string, string>();
  const changed = parts.filter(({ all, kept }) => kept.length < all.length);
  if (changed.length === 0) return copies;
  const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-labels-" });
  cleanup.defer(() => Deno.remove(folder, { recursive: true }));
  for (const { input, all, kept } of changed) {
    const target = join(folder, `${copies.size}.slp`);
    const removed = [...new Set(all).difference(new Set(kept))];
    await copyWithoutFrames({ source: input.local, target }, removed, kept);
    copies.set(input.path, target);
  }
  return copies;
}

type Repeats = readonly [Repeat, ...Repeat[]];

function byFiles(repeats: readonly Repeat[]): Repeats[] {
  return [...Map.groupBy(repeats, ({ earlier, later }) => `${earlier.file} ${later.file}`).values()]
    .flatMap(([first, ...others]) => first ? [[first, ...others] as const] : []);
}

function repeatNote(
  repeats: Repeats,
  nameOf: (frame: DataFrame) => string,
  isTraining: (frame: DataFrame) => boolean,
): string {
  const [{ earlier, later }] = repeats;
  const loser = nameOf(earlier);
  const winner = nameOf(later);
  const frames = count(repeats.length, "frame");
  if (earlier.file === later.file) return `${loser} has ${frames} twice. Using the later labels`;
  const isHeldOut = isTraining(earlier) && !isTraining(later);
  if (!isHeldOut && resolve(loser) === resolve(winner)) {
    return `${loser} is given twice. Using it once`;
  }
  const [conflict, ...others] = repeats.filter((repeat) => !isAgreed(repeat));
  const differing = conflict === undefined
    ? ""
    : `, ${1 + others.length} with different labels (such as frame index ${conflict.later.frame})`;
  return `${frames} ${repeats.length === 1 ? "is" : "are"} in both ${loser} and ${winner}` +
    `${differing}. Using the labels of ${winner}${isHeldOut ? ", for validation only" : ""}`;
}

function doubtNote(repeats: Repeats, nameOf: (frame: DataFrame) => string): string {
  const [{ earlier, later }] = repeats;
  return `Warning: ${count(repeats.length, "frame")} may be in both ${nameOf(earlier)} and ` +
    `${nameOf(later)}, whose videos have the same name but cannot be compared on this computer. ` +
    "Both labels are used. If it is one video, give its path with --map, or merge the labels in SLEAP.";
}

/** Pairs each kept frame that the test labels have too with its frame there. */
function testedFrames(tests: readonly Frame[], kept: readonly DataFrame[]): Repeat[] {
  const index = new PictureIndex(tests);
  return (tests.length === 0 ? [] : kept).flatMap((earlier) => {
    const match = index.matches(earlier.picture).find(({ isCertain }) => isCertain);
    return match === undefined ? [] : { earlier, later: match.entry };
  });
}

function testNote(repeats: Repeats, nameOf: (frame: DataFrame) => string): string {
  const [{ earlier, later }] = repeats;
  const frames = `${count(repeats.length, "frame")} of ${nameOf(earlier)}`;
  return `Using ${frames} only for testing, because of the test labels ${nameOf(later)}`;
}

function localsOf(inputs: readonly InputFile[]): string {
  return inputs.map(({ local }) => local).join(", ");
}
