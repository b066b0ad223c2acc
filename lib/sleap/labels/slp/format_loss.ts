/** Finds what a job would lose if labels in format 3 were converted for sleap-io 0.9. */

import { type File, Group } from "h5wasm/node";
import { quote } from "../../../base/text.ts";
import { count } from "../../../text/amount.ts";
import { nameOf } from "../../runner/foreign_path.ts";
import type { LabelsUse } from "../../runner/labels_use.ts";
import { isPose, PREDICTED_INSTANCE, USER_INSTANCE } from "../core/pose_columns.ts";
import { hasRows, LabelTable, rowsOf } from "./label_table.ts";
import { withLabelsFile } from "./labels_file.ts";
import { isLinked, POSE_TABLES } from "./older_format.ts";
import { readSkeletons } from "./skeleton_list.ts";
import { COLUMN_FORMAT, SKELETONS_JSON, slpFormat } from "./slp_format.ts";
import { videosIn } from "./video_list.ts";

/** The points that a refusal names. */
const NAMED_POINTS_MAX = 3;
/** Maximum predicted points, of which each takes a byte here. Higher: untrusted labels use more memory. */
const POINTS_MAX = 500_000_000;

const UNLABELLED = 1;
const OCCLUDED = 2;

/** Entries that the copy has in another form, or that only repeat what it has. */
const REPLACED: readonly string[] = [...POSE_TABLES, "metadata", SKELETONS_JSON, "preview"];
/** The uses that can do without an entry which the copy lacks. Every use needs any other. */
const UNUSED_BY: ReadonlyMap<string, readonly LabelsUse[]> = new Map([
  ["rois", ["visible", "truth"]],
  ["sessions_json", ["visible", "truth"]],
  ["session_data", ["visible", "truth"]],
  ["embeddings", ["visible", "truth"]],
  ["identity", ["visible"]],
  ["categories", ["visible"]],
]);

/** What a conversion would mean for a job. */
export interface FormatSurvey {
  /** What the job would lose, to follow "has". Absent if it loses nothing. */
  readonly loss?: string | undefined;
  /** The hidden points with a place, which an older trainer takes for absent. 0 if the job ignores them. */
  readonly occludedPoints: number;
}

/** The points in one state. */
interface FoundPoints {
  total: number;
  readonly first: { frameRow: number; skeleton: number; part: number }[];
}

/**
 * Returns `undefined` if the file's format needs no conversion.
 *
 * @throws {LabelsRefused} If the file cannot be read.
 */
export function surveyFormat(path: string, use: LabelsUse): Promise<FormatSurvey | undefined> {
  return withLabelsFile(path, "r", (file) => {
    if ((slpFormat(file) ?? 0) < COLUMN_FORMAT) return undefined;
    const layoutLoss = lostEntry(file, use) ?? confusedVideos(file, path);
    if (layoutLoss !== undefined || use === "visible") {
      return { loss: layoutLoss, occludedPoints: 0 };
    }
    const { unlabelled, occluded } = findHiddenPoints(file);
    const loss = pointsText(file, path, unlabelled, "unlabelled point") ??
      (use === "all" ? pointsText(file, path, occluded, "occluded point") : undefined);
    return { loss, occludedPoints: occluded.total };
  });
}

function lostEntry(file: File, use: LabelsUse): string | undefined {
  const isRenumbered = rowsOf(LabelTable.open(file, "instances"), ["instance_type"])
    .some(([type]) => !isPose(type));
  const lost = file.keys().find((name) =>
    !REPLACED.includes(name) && !isLinked(name, isRenumbered) &&
    !UNUSED_BY.get(name)?.includes(use) && hasRows(file, name)
  );
  if (lost !== undefined) return `the table ${quote(lost)}`;
  for (const name of POSE_TABLES.filter((name) => hasRows(file, name))) {
    const table = file.get(name);
    if (!(table instanceof Group)) return `its ${name} in the layout of an older format`;
    if (use === "all" && table.keys().includes("metadata")) return `metadata of its ${name}`;
  }
  return undefined;
}

/**
 * Unless every video has a frame, sleap-io 0.9 reads a frame's video as the number in the name of an
 * embedded dataset, such as `video3/video`. It would then put frames on another video.
 */
function confusedVideos(file: File, path: string): string | undefined {
  const videos = videosIn(file, path);
  const used = new Set(rowsOf(LabelTable.open(file, "frames"), ["video"]).map(([video]) => video));
  const isConfused = used.size < videos.length && videos.some(({ dataset = "" }, index) => {
    const number = Number(/^video(\d+)\//.exec(dataset)?.[1] ?? index);
    return number !== index && used.has(number);
  });
  return isConfused ? "embedded videos that the older format cannot tell apart" : undefined;
}

function findHiddenPoints(file: File): Record<"unlabelled" | "occluded", FoundPoints> {
  const unlabelled: FoundPoints = { total: 0, first: [] };
  const occluded: FoundPoints = { total: 0, first: [] };
  const statesByType = new Map([
    [USER_INSTANCE, pointStates(LabelTable.open(file, "points"))],
    [PREDICTED_INSTANCE, pointStates(LabelTable.open(file, "pred_points", POINTS_MAX))],
  ]);
  const columns = ["instance_type", "frame_id", "skeleton", "point_id_start", "point_id_end"];
  const instances = rowsOf(LabelTable.open(file, "instances"), columns);
  for (const [type = NaN, frameRow = 0, skeleton = 0, start, end] of instances) {
    statesByType.get(type)?.subarray(start, end).forEach((state, part) => {
      if (state === 0) return;
      const found = state === UNLABELLED ? unlabelled : occluded;
      if (++found.total <= NAMED_POINTS_MAX) found.first.push({ frameRow, skeleton, part });
    });
  }
  return { unlabelled, occluded };
}

/** Returns the state of each point, or 0 if the older format has that state too. */
function pointStates(table: LabelTable | undefined): Uint8Array {
  const states = new Uint8Array(table?.rows ?? 0);
  if (table === undefined || table.rows === 0) return states;
  let row = 0;
  for (const [visible = [], labelled, xs] of table.slices("visible", "labeled", "x")) {
    for (let at = 0; at < visible.length; at++, row++) {
      if (visible[at] !== 0) continue;
      if (labelled?.[at] === 0) states[row] = UNLABELLED;
      else if (Number.isFinite(xs?.[at])) states[row] = OCCLUDED;
    }
  }
  return states;
}

function pointsText(
  file: File,
  path: string,
  { total, first }: FoundPoints,
  noun: string,
): string | undefined {
  if (total === 0) return undefined;
  const skeletons = readSkeletons(file);
  const videos = videosIn(file, path);
  const frames = LabelTable.open(file, "frames");
  const places = first.map(({ frameRow, skeleton, part }) => {
    const [[ids, indexes] = []] =
      frames?.slicesBetween([frameRow, frameRow + 1], "video", "frame_idx") ?? [];
    const video = ids?.[0] ?? 0;
    const [videoFile] = videos[video]?.files ?? [];
    const videoName = videoFile === undefined ? `video index ${video}` : nameOf(videoFile);
    const name = skeletons?.[skeleton]?.parts[part] ?? `part ${part}`;
    return `${quote(name)} in frame index ${indexes?.[0]} of ${videoName}`;
  });
  const more = total > places.length ? ` and ${total - places.length} more` : "";
  return `${count(total, noun)} (${places.join(", ")}${more})`;
}
