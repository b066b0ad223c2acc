/** Writes poses to a SLEAP analysis file, with the datasets and attributes that sleap-io gives it. */

import { Buffer } from "node:buffer";
import { inflateSync } from "node:zlib";
import { Dataset, File } from "h5wasm/node";
import { ANALYSIS_TEMPLATE, CHUNK_FRAMES } from "./analysis_template.ts";
import { pythonJson } from "./core/python_text.ts";
import { POINT_VALUES, type TablePose, type TableShape } from "./core/table_pose.ts";
import type { TableVideo } from "./pose_header.ts";

/** The release of sleap-io whose files these equal. */
const SLEAP_IO_VERSION = "0.9.5";
/** Numbers that wait to be written. Higher: more memory; lower: a crowd's chunks are rewritten. */
const PENDING_NUMBERS_MAX = 2 * 1024 ** 2;

/** A pose that waits to be written. */
interface PendingPose {
  readonly frame: number;
  /** The position of its numbers: every x, every y, every point's score, and its own two scores. */
  readonly start: number;
}

/** What an analysis file says about the origin of its poses. */
interface PoseSource {
  readonly video: TableVideo;
  readonly provenanceJson: string;
}

export class AnalysisFile implements Disposable {
  readonly #file: File;
  readonly #parts: number;
  readonly #poseNumbers: number;
  /** The poses of one chunk of frames, by slot. */
  readonly #pending = new Map<number, PendingPose[]>();
  readonly #numbers = new Float64Array(PENDING_NUMBERS_MAX);
  /** One slot's numbers, with a row of frames for each number of a pose. */
  readonly #series: Float64Array;
  #used = 0;
  #chunk = 0;

  constructor(path: string, shape: TableShape, source: PoseSource) {
    this.#parts = shape.skeleton.parts.length;
    this.#poseNumbers = this.#parts * POINT_VALUES.length + 2;
    this.#series = new Float64Array(this.#poseNumbers * CHUNK_FRAMES);
    const tracks = shape.tracks.length;
    const frames = Math.max((shape.lastFrame ?? 0) + 1, source.video.frames);
    Deno.writeFileSync(path, inflateSync(Buffer.from(ANALYSIS_TEMPLATE, "base64")));
    this.#file = new File(path, "a");
    this.#array("tracks").resize([tracks, 2, this.#parts, frames]);
    this.#array("track_occupancy").resize([frames, tracks]);
    this.#array("point_scores").resize([tracks, this.#parts, frames]);
    this.#array("instance_scores").resize([tracks, frames]);
    this.#array("tracking_scores").resize([tracks, frames]);
    withoutDates(() => describe(this.#file, shape, source));
  }

  /** Poses must come in the order of their frames. */
  add({ frame, slot, score, trackingScore, points }: TablePose): void {
    const chunk = Math.floor(frame / CHUNK_FRAMES);
    if (chunk !== this.#chunk || this.#used + this.#poseNumbers > PENDING_NUMBERS_MAX) this.flush();
    this.#chunk = chunk;
    this.#pending.getOrInsert(slot, []).push({ frame, start: this.#used });
    for (let value = 0; value < POINT_VALUES.length; value++) {
      for (let at = value; at < points.length; at += POINT_VALUES.length) {
        this.#numbers[this.#used++] = points[at] ?? NaN;
      }
    }
    this.#numbers[this.#used++] = score;
    this.#numbers[this.#used++] = trackingScore;
  }

  flush(): void {
    for (const [slot, poses] of this.#pending) this.#writeSlot(slot, poses);
    this.#pending.clear();
    this.#used = 0;
  }

  [Symbol.dispose](): void {
    this.#file.close();
  }

  #writeSlot(slot: number, poses: readonly PendingPose[]): void {
    const first = poses[0]?.frame ?? 0;
    const length = (poses.at(-1)?.frame ?? 0) - first + 1;
    const series = this.#series.fill(NaN, 0, this.#poseNumbers * length);
    const occupancy = new Uint8Array(length);
    for (const { frame, start } of poses) {
      occupancy[frame - first] = 1;
      for (let row = 0; row < this.#poseNumbers; row++) {
        series[row * length + frame - first] = this.#numbers[start + row] ?? NaN;
      }
    }
    let taken = 0;
    const nextRows = (rows: number): Float64Array => series.subarray(taken, taken += rows * length);
    const track: [number, number] = [slot, slot + 1];
    const frames: [number, number] = [first, first + length];
    this.#array("tracks").write_slice([track, [], [], frames], nextRows(2 * this.#parts));
    this.#array("point_scores").write_slice([track, [], frames], nextRows(this.#parts));
    this.#array("instance_scores").write_slice([track, frames], nextRows(1));
    this.#array("tracking_scores").write_slice([track, frames], nextRows(1));
    this.#array("track_occupancy").write_slice([frames, track], occupancy);
  }

  #array(name: string): Dataset {
    return new Dataset(this.#file.file_id, `/${name}`);
  }
}

/** Writes everything but the poses. */
function describe(
  file: File,
  { skeleton, tracks }: TableShape,
  { video, provenanceJson }: PoseSource,
): void {
  const trackNames = tracks.map(({ name }) => name);
  const { parts, edges, symmetries } = skeleton;
  const namesOf = (link: readonly number[]): string[] => link.map((part) => parts[part] ?? "");
  const writeList = (name: string, data: string[] | number[], dtype: string, shape?: number[]) => {
    // NumPy makes every empty list one of floats.
    if (data.length === 0) file.create_dataset({ name, data: new Float64Array() });
    else file.create_dataset({ name, data, dtype, shape: shape ?? [data.length] });
  };
  const edgeNames = edges.flatMap(namesOf);
  writeList("track_names", trackNames, bytesType(trackNames));
  writeList("node_names", [...parts], bytesType(parts));
  writeList("edge_names", edgeNames, bytesType(edgeNames), [edges.length, 2]);
  writeList("edge_inds", edges.flat(), "<q", [edges.length, 2]);
  file.create_dataset({ name: "labels_path", data: "", dtype: "S" });
  file.create_dataset({ name: "video_path", data: video.files, dtype: "S" });
  file.create_dataset({ name: "video_ind", data: video.index, dtype: "<q" });
  file.create_dataset({ name: "provenance", data: provenanceJson, dtype: "S" });
  const attributes = {
    preset: "matlab",
    format: "analysis",
    sleap_io_version: SLEAP_IO_VERSION,
    skeleton_name: skeleton.name,
    skeleton_symmetries: pythonJson(symmetries.map(namesOf)),
    video_backend_metadata: video.backendJson,
  };
  for (const [name, text] of Object.entries(attributes)) file.create_attribute(name, text, [], "S");
}

/** Returns the type of fixed-length byte strings that holds each of `texts` in UTF-8. */
function bytesType(texts: readonly string[]): string {
  return `A${texts.reduce((bytes, text) => Math.max(bytes, Buffer.byteLength(text)), 1)}`;
}

/** HDF5 dates each new dataset, so equal poses would give different files. h5wasm has no option for it. */
function withoutDates(work: () => void): void {
  const { now } = Date;
  Date.now = () => 0;
  try {
    work();
  } finally {
    Date.now = now;
  }
}
