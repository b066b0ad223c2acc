/** Builds studies without a worker: small `.slp` files, and a stand-in whose exports list their edits. */

import { equal } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { hash } from "node:crypto";
import { existsSync, readFileSync, renameSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { parse } from "csv-parse/sync";
import { Dataset, File, ready } from "h5wasm/node";
import { plannedView } from "../../../lib/client/follow/batch_delivery.ts";
import { readPlacedVideos } from "../../../lib/client/follow/batch_quality.ts";
import { reportBatch } from "../../../lib/client/follow/batch_report.ts";
import { ExportFolder } from "../../../lib/client/follow/export_folder.ts";
import { VideoFolder } from "../../../lib/client/follow/video_folder.ts";
import { ExportPlace } from "../../../lib/client/local/export_place.ts";
import { LocalStore } from "../../../lib/client/local/local_store.ts";
import { VideoPlace } from "../../../lib/client/local/video_place.ts";
import type { ExportOptions, Review } from "../../../lib/api/contract.ts";
import { reviewFolder } from "../../../lib/client/review/reviews.ts";
import type { RecordingState } from "../../../lib/client/study/core/recording_state.ts";
import { StudyState } from "../../../lib/client/study/study_state.ts";
import {
  hasCurrentExports,
  partialStudyWarnings,
  supersededFiles,
} from "../../../lib/client/study/current_exports.ts";
import type { ExportReport } from "../../../lib/client/tables/export_contract.ts";
import { exportStudy } from "../../../lib/client/tables/study_export.ts";
import type { JobId } from "../../../lib/base/id.ts";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { csvCell } from "../../../lib/text/csv.ts";
import { saveProvenance } from "../../../lib/results/provenance.ts";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import { newJobId } from "../../../lib/os/random_ids.ts";
import { filesToExport } from "../../../lib/planning/export_files.ts";
import { exportStems } from "../../../lib/planning/result_stems.ts";
import { studyOf } from "../../../lib/planning/study.ts";
import { fingerprintFile } from "../../../lib/sleap/labels/fingerprint.ts";
import type { PathMap } from "../../../lib/protocol/job/mount.ts";
import type { StageOutcome } from "../../../lib/protocol/job/stage_outcome.ts";
import { EXPORT_REVISION } from "../../../lib/sleap/runner/prediction_export.ts";
import { QUALITY_NAME, WARNINGS_NAME } from "../../../lib/sleap/runner/result_files.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { measured } from "../../sleap/quality/sample_measures.ts";
import { ADA } from "../../worker/core/slot/slot_scene.ts";

await ready;

const FRAMES = 48;

/** The content of a file. An edit is a frame whose animal was given the other track. */
export interface Poses {
  readonly video: string;
  readonly edits: readonly number[];
  /** Each model finds the animal in another place. */
  readonly model?: number;
  /** The only body part. The default is `nose`. */
  readonly part?: string | undefined;
  /** The path that the file gives its video. */
  readonly path?: string | undefined;
  /** The start of the run that has made it, as sleap-nn records it. */
  readonly origin?: string | undefined;
  /** Whether that run was merged from shards, whose provenance has no start. */
  readonly isMerged?: boolean | undefined;
  /** The input of that run, if that was not the video. */
  readonly input?: string | undefined;
  /** Whether its skeleton has a second body part. */
  readonly hasTail?: boolean | undefined;
  /** Whether it has only the first half of the video. */
  readonly isPartial?: boolean | undefined;
  /** The option with which sleap-nn has placed its points. */
  readonly refinement?: string | undefined;
  /** Whether its frames have no animal. */
  readonly isEmpty?: boolean | undefined;
  /** The length that the file records for its video. */
  readonly videoFrames?: number | undefined;
}

export function write(path: string, content: string | Uint8Array): string {
  Deno.mkdirSync(dirname(path), { recursive: true });
  Deno.writeFileSync(
    path,
    typeof content === "string" ? new TextEncoder().encode(content) : content,
  );
  return path;
}

const BLANK_VIDEO = readFileSync(fixture("videos/blank.mp4"));
const BOX_HEAD_BYTES = 8;

/** Returns an evenly timed video of `FRAMES` frames. A last box, which readers skip, has the name. */
export function videoNamed(name: string): Uint8Array {
  const box = Buffer.from(`....free${name}`);
  box.writeUInt32BE(box.length);
  return Buffer.concat([BLANK_VIDEO, box]);
}

/** Returns the name that `videoNamed` has put in a file. */
export function nameInVideo(path: string): string {
  return readFileSync(path).toString("utf8", BLANK_VIDEO.length + BOX_HEAD_BYTES);
}

export function exchange(one: string, other: string): void {
  renameSync(one, `${one}~`);
  renameSync(other, one);
  renameSync(`${one}~`, other);
}

/** Like SLEAP, it never writes the same bytes twice. */
export function savePoses(path: string, poses: Poses): string {
  const { video, edits, model = 0, path: filename = `${video}.mp4`, origin } = poses;
  const source_file = poses.input ?? filename;
  const parts = [poses.part ?? "nose", ...poses.hasTail ? ["tail"] : []];
  const file = new File(write(path, ""), "w");
  const frames = poses.isPartial ? FRAMES / 2 : FRAMES;
  const animals = poses.isEmpty ? 0 : frames;
  const table = (name: string, rowOf: (row: number) => Record<string, number>, length = frames) => {
    const group = file.create_group(name);
    const rows = Array.from({ length }, (_, at) => rowOf(at));
    for (const name of Object.keys(rowOf(0))) {
      group.create_dataset({ name, data: Float64Array.from(rows, (row) => row[name] ?? 0) });
    }
  };
  const texts = (name: string, values: unknown[]) =>
    file.create_dataset({
      name,
      data: values.map((value) => JSON.stringify(value)),
      dtype: "S1000",
    });
  table(
    "frames",
    (at) => ({
      video: 0,
      frame_idx: at,
      instance_id_start: Math.min(at, animals),
      instance_id_end: Math.min(at + 1, animals),
    }),
  );
  table("instances", (at) => ({
    instance_id: at,
    frame_id: at,
    skeleton: 0,
    score: 1,
    tracking_score: 1,
    instance_type: 1,
    track: Number(edits.includes(at)),
    from_predicted: -1,
    point_id_start: at * parts.length,
    point_id_end: (at + 1) * parts.length,
  }), animals);
  table(
    "pred_points",
    (at) => ({
      x: at / parts.length + model / 8,
      y: parseInt(video, 36) % 9973,
      visible: 1,
      score: 1,
    }),
    animals * parts.length,
  );
  const shape = poses.videoFrames && [poses.videoFrames, 16, 16, 1];
  texts("videos_json", [{ backend: { filename, fps: 30, shape } }]);
  texts("tracks_json", [[0, `${video} female`], [0, `${video} male`]]);
  const metadata = file.create_group("metadata");
  metadata.create_attribute("format_id", 1.2, [], "<d");
  const skeletons = [{
    graph: { name: "animal" },
    nodes: parts.map((_, id) => ({ id })),
    links: [],
  }];
  const mark = poses.isMerged
    ? { shards: [{ frames: [0, frames - 1], inference_runtime_seconds: origin }] }
    : { inference_start_timestamp: origin };
  const settings = poses.refinement &&
    { inference_config: { batch_size: 4, integral_refinement: poses.refinement } };
  const provenance = origin ? { ...mark, source_file, ...settings } : {};
  const json = JSON.stringify({ nodes: parts.map((name) => ({ name })), skeletons, provenance });
  metadata.create_attribute("json", json, [], `S${Buffer.byteLength(json)}`);
  texts("scene", [poses, crypto.randomUUID()]);
  file.close();
  return path;
}

const POSES_BY_DIGEST = new Map<string, Poses>();

export function posesIn(path: string): Poses {
  return POSES_BY_DIGEST.getOrInsertComputed(
    hash("sha1", readFileSync(path)),
    () => readPoses(path),
  );
}

function readPoses(path: string): Poses {
  const file = new File(path, "r");
  try {
    const scene = file.get("scene");
    return JSON.parse(
      scene instanceof Dataset && Array.isArray(scene.value) ? String(scene.value[0]) : "",
    );
  } finally {
    file.close();
  }
}

/** Reads a CSV or analysis file, or an export of the stand-in. */
export function tableIn(path: string): Poses {
  const text = Deno.readTextFileSync(path);
  if (text.startsWith('"')) return JSON.parse(parse(text)[0]?.[0] ?? "");
  const rows = path.endsWith(".h5") ? analysisRows(path) : parse(text).slice(1)
    .map(([track = "", frame, _score, _pointScore, x]) => ({
      track,
      frame: Number(frame),
      x: Number(x),
    }));
  equal(rows.length, FRAMES, `the rows of ${path}`);
  const [{ track = "", x = NaN } = {}] = rows;
  const edits = rows.filter((row) => row.track.endsWith(" male")).map(({ frame }) => frame);
  return { video: track.replace(/ \w+$/, ""), model: x * 8, edits };
}

function analysisRows(path: string) {
  const file = new File(path, "r");
  const valuesOf = (name: string) => {
    const dataset = file.get(name);
    return dataset instanceof Dataset ? [dataset.json_value].flat() : [];
  };
  const coordinates = valuesOf("tracks");
  const rows = valuesOf("track_names").flatMap((track, slot) =>
    coordinates.slice(2 * slot * FRAMES, (2 * slot + 1) * FRAMES)
      .map((x, frame) => ({ track: String(track), frame, x: Number(x ?? NaN) }))
  );
  file.close();
  return rows.filter(({ x }) => !Number.isNaN(x)).sort((one, other) => one.frame - other.frame);
}

/** Opens a file, adds edits, and saves it as `target`. */
export function edit(path: string, edits: readonly number[], target = path): string {
  const poses = posesIn(path);
  return savePoses(target, { ...poses, edits: [...poses.edits, ...edits] });
}

/** How a job differs from the usual one. */
export interface JobFacts {
  /** The release that has submitted it. */
  readonly version?: string;
  readonly exportRevision?: number;
  readonly model?: number;
  readonly part?: string;
  readonly ending?: string;
  /** The video's bytes. The default is `videoNamed` of its name. */
  readonly content?: Uint8Array;
  /** Where the video is. By default, it lies outside the study. */
  readonly videoPath?: string;
  /** Whether the job exports nothing. */
  readonly isBare?: boolean;
  /** False for a trainer that writes no provenance into its predictions. */
  readonly hasOrigin?: boolean;
  /** False for a job without `--tracking`. */
  readonly hasTracks?: boolean;
  /** False for a job that only gives existing poses their tracks. */
  readonly hasModel?: boolean;
  /** The video of the poses that it has read. */
  readonly linkedVideo?: string | undefined;
  readonly isMerged?: boolean;
  readonly isEmpty?: boolean;
  readonly refinement?: string;
  readonly taskId?: JobId;
  readonly stageOutcomes?: StageOutcome[];
  /** Its `--export`, if its record should have that. */
  readonly formats?: readonly string[];
  readonly outcome?: "stopped_early" | "failed";
}

const SKIP_WARNING = "An export is missing.";
/** The results of a job that has skipped its exports. */
const SKIPPED = { [WARNINGS_NAME]: `${SKIP_WARNING}\n` };

/** Returns the facts of such a job. */
export function skipping(formats: readonly string[]): JobFacts {
  return { formats, stageOutcomes: [{ code: "export_skipped", warning: SKIP_WARNING }] };
}

/** One person's computer. */
export class Laptop {
  readonly store: LocalStore;
  hasRoom = true;
  /** Whether its export jobs skip every format, as after a stop or without animals. */
  skipsExports = false;
  /** Its owner's answer to a list of pairs. Absent for a script. */
  confirm: ((pairs: readonly string[]) => Promise<boolean>) | undefined;
  /** What its exports have said while they ran. */
  readonly notes: string[] = [];
  readonly #home: string;

  constructor(home: string) {
    this.#home = home;
    this.store = new LocalStore(home);
  }

  /** Saves the results of a job on `input`, by the code of a real download. */
  async download(
    place: VideoPlace,
    input: string,
    results: Readonly<Record<string, string | Uint8Array>>,
    facts: JobFacts = {},
  ): Promise<void> {
    const { exportRevision = EXPORT_REVISION, model = 0, version = "1", outcome } = facts;
    const jobId = facts.taskId ?? newJobId();
    const folder = place instanceof ExportPlace
      ? new ExportFolder(place, jobId, { known: this.store.predictions })
      : new VideoFolder(place, jobId);
    const files = [];
    for (const [path, content] of Object.entries(results)) {
      files.push({ path, ...await digestFile(write(join(folder.files, path), content)) });
    }
    const described = await describeInput(input);
    const weights = { ...described, path: `model${model}/best.ckpt`, sha256: `model ${model}` };
    const request_facts = {
      submitted_at: new Date().toISOString(),
      sleap_rtc_version: version,
      inputs: { files: [described] },
      models: { files: facts.hasModel === false ? [] : [weights] },
      videos: { files: facts.linkedVideo ? [await describeInput(facts.linkedVideo)] : [] },
      worker_videos: [],
      options: {
        max_tracks: 2,
        tracking: facts.hasTracks ?? true,
        ...facts.formats && { export: facts.formats },
      },
    };
    const saved = { jobId, worker: ADA, exportRevision, ...await folder.complete({ files }) };
    await saveProvenance({ ...saved, outcome, stageOutcomes: facts.stageOutcomes }, {
      request_facts,
    }, {
      isShared: true,
      save: folder.saveRecord,
    });
    await folder.finish();
  }

  /** Tracks a video with `--export csv`, and returns its predictions. */
  async track(stem: string, video: string, facts: JobFacts = {}): Promise<string> {
    const place = new VideoPlace(stem);
    const path = facts.videoPath ?? join(this.#home, `${video}.mp4`);
    const poses = {
      video,
      edits: [],
      model: facts.model ?? 0,
      path,
      part: facts.part,
      isPartial: facts.outcome && true,
      isMerged: facts.isMerged,
      isEmpty: facts.isEmpty,
      refinement: facts.refinement,
      origin: facts.hasOrigin === false ? undefined : crypto.randomUUID(),
    };
    const { [`predictions.${facts.ending ?? "csv"}`]: _, ...bare } = exported(poses, facts);
    await this.download(
      place,
      write(path, facts.content ?? videoNamed(video)),
      {
        "predictions.slp": Deno.readFileSync(savePoses(join(this.#home, "result.slp"), poses)),
        ...facts.isBare ? bare : exported(poses, facts),
        ...facts.stageOutcomes && SKIPPED,
      },
      facts,
    );
    return place.predictions;
  }

  /** Gives the poses in `input` new tracks, which differ from its own in one frame. */
  async trackPoses(stem: string, input: string, frame: number): Promise<string> {
    const place = new VideoPlace(stem);
    const old = posesIn(input);
    const poses = { ...old, edits: [...old.edits, frame], origin: crypto.randomUUID(), input };
    const { "predictions.csv": _, ...measures } = exported(poses, {});
    const predictions = Deno.readFileSync(savePoses(join(this.#home, "result.slp"), poses));
    await this.download(place, input, { "predictions.slp": predictions, ...measures }, {
      hasModel: false,
      linkedVideo: old.path && existsSync(old.path) ? old.path : undefined,
    });
    return place.predictions;
  }

  /** Exports a file or folder as `track` does. Returns the files that it has sent. */
  async export(input: string, facts: JobFacts = {}): Promise<string[]> {
    const { files } = await filesToExport([input]);
    await using study = new StudyState(this.store.predictions);
    const skipped = await supersededFiles(files, [input], study);
    const places = files.filter((file) => !skipped.has(file)).map((file) => new ExportPlace(file));
    const due = [];
    for (const place of places) {
      if (
        !await hasCurrentExports(place, study, { exports: ["csv"], options: { max_tracks: 2 } })
      ) due.push(place);
    }
    for (const place of due) {
      await this.download(
        place,
        place.predictions,
        exported(posesIn(place.predictions), facts),
        facts,
      );
    }
    await this.report(...places);
    return due.map(({ predictions }) => predictions);
  }

  /** Runs `export`. The report also lists the files that it has sent to a worker. */
  async tables(
    study: string,
    options: ExportOptions = {},
    afterJob: () => unknown = () => {},
  ): Promise<ExportReport & { sent: string[]; maps: PathMap[] }> {
    const sent: string[] = [];
    const maps: PathMap[] = [];
    const report = await exportStudy({ ...options, study }, {
      show() {},
      jobsFolder: this.#home,
      store: this.store,
      signal: new AbortController().signal,
      tell: (note) => void this.notes.push(note),
      confirm: this.confirm,
      ignoredFlags: () => Promise.resolve([]),
      run: async ({ files, subfolders, output, formats, ...job }) => {
        if (!this.hasRoom) throw new Error("Not in a room");
        maps.push(...job.maps);
        const stems = exportStems(files, output, subfolders);
        for (const [at, file] of files.entries()) {
          const results = formats.map((ending) => exported(posesIn(file), { ending }));
          const place = new ExportPlace(file, stems[at]);
          if (this.skipsExports) await this.download(place, file, SKIPPED, skipping(formats));
          else await this.download(place, file, Object.assign({}, ...results));
          sent.push(file);
        }
        await afterJob();
        return [];
      },
    });
    return { ...report, sent, maps };
  }

  async partialWarnings(folder: string): Promise<string[]> {
    await using study = new StudyState(this.store.predictions);
    return await partialStudyWarnings([folder], study);
  }

  review(folder: string, output: string): Promise<Review> {
    return reviewFolder(folder, { output, swaps: true }, this.store);
  }

  /** Ends a batch with these places or predictions, and returns its warnings. */
  async report(...given: (VideoPlace | string)[]): Promise<string> {
    const places = given.map((one) =>
      typeof one === "string" ? new VideoPlace(one.replace(".predictions.slp", "")) : one
    )
      .filter(({ predictions }) => existsSync(predictions));
    const videos = places.map((place, at) => (
      {
        ...plannedView({ file: `video ${at}`, bytes: 0, place, found: undefined }),
        state: "succeeded",
      } as const
    ));
    const placed = await readPlacedVideos(videos, places);
    const logged = new Array<string>();
    const end = await reportBatch(newJobId(), { videos, placed, all: placed }, {
      log: { ...SILENT_LOG, write: (_, text) => void logged.push(text) },
      study: studyOf(undefined),
      known: this.store.predictions,
    });
    return [...logged, ...end.videos.flatMap(({ warnings = [] }) => warnings)].join("\n");
  }

  async state(file: string): Promise<RecordingState> {
    await using study = new StudyState(this.store.predictions);
    return await study.video(file);
  }
}

async function describeInput(path: string) {
  const fingerprint = await fingerprintFile(path);
  const modified = statSync(path).mtime.toISOString();
  return { path, ...await digestFile(path), modified, fingerprint };
}

function exported(poses: Poses, { ending = "csv" }: JobFacts): Record<string, string> {
  const places = [{ kind: "contact" as const, range: [3, 5] satisfies [number, number] }];
  const { record } = measured(poses.video, { max_tracks: 2, possible_swaps: { count: 1, places } });
  return {
    [`predictions.${ending}`]: csvCell(JSON.stringify(poses)),
    [QUALITY_NAME]: JSON.stringify({ format: 1, ...record }),
  };
}
