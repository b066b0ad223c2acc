/** Finds the frames worth correcting in a predictions file of any length, in constant memory. */

import type { File } from "h5wasm/node";
import { isPose, USER_INSTANCE } from "../core/pose_columns.ts";
import { weightedMedian } from "../prediction_summary.ts";
import { videoIndexMapper } from "../slp/label_count.ts";
import { LabelTable } from "../slp/label_table.ts";
import { withLabelsFile } from "../slp/labels_file.ts";
import { LabelsRefused } from "../slp/refusal.ts";
import { skeletonMetadata, skeletonsOf, trackNames } from "../slp/skeleton_list.ts";
import { isLabels } from "../slp/signature.ts";
import { portableVideos, videosIn } from "../slp/video_list.ts";
import { rateFrame, type ReviewCandidate, type ReviewPose } from "./core/frame_choice.ts";
import type { ReviewQuery, ReviewSource } from "./review_source.ts";

/** Frames with more are left out: nobody would correct them, and comparing them is quadratic. */
const ANIMALS_MAX = 200;
/** Frames that are rated in one file, evenly spaced. Higher: a day of video exceeds the deadline. */
const RATED_MAX = 200_000;

const FRAME_COLUMNS = ["video", "frame_idx", "instance_id_start", "instance_id_end"];

/** Reads rows of a table by their numbers. It is fast if the numbers ascend. */
class RowReader {
  readonly #open: () => Iterator<readonly Float64Array[]>;
  #slices: Iterator<readonly Float64Array[]>;
  #slice: readonly Float64Array[] = [];
  #from = 0;

  constructor(file: File, name: string, columns: readonly string[]) {
    const table = LabelTable.open(file, name, name === "pred_points" ? Infinity : undefined);
    // A table without rows may have no columns either.
    this.#open = () => table?.rows ? table.slices(...columns) : [].values();
    this.#slices = this.#open();
  }

  /** Returns the row's values, or `undefined` if the table is shorter. */
  at(row: number): number[] | undefined {
    if (row < this.#from) [this.#slices, this.#slice, this.#from] = [this.#open(), [], 0];
    while (row >= this.#from + (this.#slice[0]?.length ?? 0)) {
      const next = this.#slices.next();
      if (next.done) return undefined;
      this.#from += this.#slice[0]?.length ?? 0;
      this.#slice = next.value;
    }
    return this.#slice.map((column) => column[row - this.#from] ?? NaN);
  }
}

/**
 * Returns the worst frame of each section and video. Frames that a person has labelled are left out.
 *
 * @throws {LabelsRefused} If the file is not as SLEAP writes it.
 */
export async function readReviewSource(query: ReviewQuery): Promise<ReviewSource> {
  const { file: path } = query;
  const refusal = new LabelsRefused(`${path} is not a SLEAP predictions file`);
  if (!await isLabels(path)) throw refusal;
  return await withLabelsFile(path, "r", (file) => {
    const metadata = skeletonMetadata(file);
    const frames = LabelTable.open(file, "frames");
    if (metadata === undefined || frames === undefined) throw refusal;
    const parts = (skeletonsOf(file) ?? []).map((names) => [...names]);
    const videos = portableVideos(file, path, query.moved);
    const candidates = frames.rows === 0 ? [] : worstFrames(file, frames, parts, query);
    if (candidates.some(({ video }) => video >= videos.length)) throw refusal;
    return { candidates, metadata, parts, videos };
  });
}

function worstFrames(
  file: File,
  table: LabelTable,
  parts: ReviewSource["parts"],
  { file: path, sections, flags }: ReviewQuery,
): ReviewCandidate[] {
  const videoAt = videoIndexMapper(table, videosIn(file, path).map(({ dataset }) => dataset));
  const usual = usualCounts(table);
  const frames = new RowReader(file, "frames", FRAME_COLUMNS);
  const posesOf = poseReader(file, parts);
  const step = Math.ceil(table.rows / RATED_MAX);
  const worst = new Map<string, ReviewCandidate>();
  let last: { id: number; frame: number; animals: readonly ReviewPose[] } | undefined;
  for (let row = 0; row < table.rows; row++) {
    // Each rated frame needs the one before it, to find jumps.
    const isRated = row % step === step - 1;
    if (!isRated && row % step !== step - 2) continue;
    const [id = 0, frame = 0, start = 0, end = 0] = frames.at(row) ?? [];
    const animals = posesOf(start, end);
    const before = last?.id === id && last.frame === frame - 1 ? last.animals : [];
    last = animals && { id, frame, animals };
    const video = videoAt(id);
    const covering = flags.filter((flag) =>
      flag.video === video && flag.first <= frame && frame <= flag.last
    );
    if (!isRated || !animals) continue;
    if (animals.length === 0 && covering.some(({ isUnusable }) => isUnusable)) continue;
    const flag = covering.find(({ isUnusable }) => !isUnusable)?.reason;
    const around = { usual: usual.get(id) ?? 0, before, flag };
    const rating = rateFrame(animals, around);
    const section = `${video} ${Math.floor(row * sections / table.rows)}`;
    if (rating.doubt > (worst.get(section)?.doubt ?? -1)) {
      worst.set(section, { video, frame, animals, ...rating });
    }
  }
  return [...worst.values()];
}

/** Returns the median number of animals of each video, in the frames that have any. */
function usualCounts(frames: LabelTable): Map<number, number> {
  const tallies = new Map<number, Map<number, number>>();
  for (const [videos = [], , starts = [], ends = []] of frames.slices(...FRAME_COLUMNS)) {
    videos.forEach((video, row) => {
      const animals = (ends[row] ?? 0) - (starts[row] ?? 0);
      const tally = tallies.get(video) ?? new Map<number, number>();
      if (animals > 0) tallies.set(video, tally.set(animals, (tally.get(animals) ?? 0) + 1));
    });
  }
  return new Map([...tallies].map(([video, tally]) => [video, weightedMedian([...tally])]));
}

/** Returns a reader of one frame's animals. It gives `undefined` for a frame to leave out. */
function poseReader(
  file: File,
  parts: ReviewSource["parts"],
): (start: number, end: number) => ReviewPose[] | undefined {
  const columns = ["instance_type", "skeleton", "track", "score", "point_id_start"];
  const instances = new RowReader(file, "instances", columns);
  const points = new RowReader(file, "pred_points", ["x", "y", "visible", "score"]);
  const tracks = identityNames(file);
  const finite = (score = 0) => Number.isFinite(score) ? score : 0;
  const pointAt = (row: number): ReviewPose["points"][number] => {
    const [x = NaN, y = NaN, isVisible, score] = points.at(row) ?? [];
    return isVisible !== 0 && Number.isFinite(x + y) ? [x, y, finite(score)] : null;
  };
  return (start, end) => {
    if (end - start > ANIMALS_MAX) return undefined;
    const animals: ReviewPose[] = [];
    for (let row = start; row < end; row++) {
      const [type, skeleton = 0, track = -1, score, first = 0] = instances.at(row) ?? [];
      const names = parts[skeleton];
      if (type === undefined || type === USER_INSTANCE || names === undefined) return undefined;
      if (!isPose(type)) continue;
      const found = names.map((_, part) => pointAt(first + part));
      animals.push({ skeleton, track: tracks[track], score: finite(score), points: found });
    }
    return animals;
  };
}

/**
 * Returns the names of the identities that a model has learnt, such as `male`. A tracker's numbered
 * tracks are left out, because they mean another animal in each video, and there may be thousands.
 */
function identityNames(file: File): (string | undefined)[] {
  return trackNames(file, ANIMALS_MAX).map((name) =>
    /^track_\d+$/.test(name ?? "") ? undefined : name
  );
}
