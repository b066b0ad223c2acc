/** Writes small labels files, and shows which of their frames a training would send. */

import { dirname, join } from "node:path";
import {
  Instance,
  LabeledFrame,
  Labels,
  loadSlp,
  PredictedInstance,
  saveSlp,
  Skeleton,
  Track,
  Video,
} from "@talmolab/sleap-io.js";
import { inputFiles } from "../../lib/remote/run/job_request.ts";
import type { PreparedJob } from "../../lib/planning/input_option.ts";
import { type TrainingOptions } from "../../lib/planning/training_inputs.ts";
import { prepareTraining } from "../../lib/planning/training_request.ts";
import { notesOf, TRAINING } from "./request_scene.ts";

/** What a labels file has. */
export interface Contents {
  readonly video?: string;
  readonly frames?: readonly number[];
  /** Shifts every point, so that two files disagree. */
  readonly x?: number;
  /** The distance between neighbouring body parts. */
  readonly step?: number;
  readonly animals?: number;
  readonly channels?: number;
  readonly track?: string;
  /** The track of each animal of a frame, in place of `track` and `animals`. */
  readonly tracks?: readonly string[];
  /** Tracks that only predictions have. They come first in the file's list. */
  readonly predictedTracks?: readonly string[];
  /** Further frames, which are marked as empty. */
  readonly negative?: readonly number[];
  readonly nodes?: string[];
  readonly edges?: [string, string][];
  readonly symmetries?: [string, string][];
}

/** A folder of labels files. */
export class Scene {
  constructor(readonly folder: string) {}

  async write(name: string, text: string): Promise<string> {
    const path = join(this.folder, name);
    await Deno.mkdir(dirname(path), { recursive: true });
    await Deno.writeTextFile(path, text);
    return path;
  }

  async labels(name: string, contents: Contents = {}): Promise<string> {
    const { video: filename = "cage.mp4", frames = [0, 1, 2, 3], x = 0 } = contents;
    const { animals = contents.tracks?.length ?? 1, negative = [] } = contents;
    const { nodes = ["head", "left", "right"], edges = [], symmetries = [] } = contents;
    const skeleton = new Skeleton({ nodes, edges, symmetries });
    const backendMetadata = { filename, shape: [20, 48, 48, contents.channels ?? 1] };
    const video = new Video({ filename, backendMetadata, openBackend: false });
    const named = (contents.tracks ?? [contents.track ?? []].flat()).map((one) => new Track(one));
    const predicted = (contents.predictedTracks ?? []).map((one) => new Track(one));
    const tracks = [...predicted, ...named];
    const labeledFrames = frames.map((frameIdx) => {
      const instances = Array.from({ length: animals }, (_, y) => {
        const instance = Instance.fromArray(
          nodes.map((_, at) => [x + at * (contents.step ?? 1), y + frameIdx]),
          skeleton,
        );
        instance.track = named[y] ?? named[0] ?? null;
        return instance;
      });
      const predictions = predicted.map((track) =>
        Object.assign(PredictedInstance.fromArray(nodes.map(() => [5, 5]), skeleton, 1), { track })
      );
      return new LabeledFrame({ video, frameIdx, instances: [...instances, ...predictions] });
    });
    for (const frameIdx of negative) {
      labeledFrames.push(new LabeledFrame({ video, frameIdx, instances: [], isNegative: true }));
    }
    const path = join(this.folder, name);
    await saveSlp(
      new Labels({ labeledFrames, videos: [video], skeletons: [skeleton], tracks }),
      path,
    );
    return path;
  }

  /** Returns the labelled frames of each file that is sent, what the user is told, and the job. */
  async train(
    [file = "", ...moreFiles]: readonly string[],
    flags: Partial<TrainingOptions> = {},
  ): Promise<{ sent: Record<string, number[]>; told: string; job: PreparedJob }> {
    await using job = await prepareTraining({ ...TRAINING, file, moreFiles, ...flags });
    const sent: Record<string, number[]> = {};
    for (const { path, local } of inputFiles(job).filter(({ path }) => path.endsWith(".slp"))) {
      const { labeledFrames } = await loadSlp(local, { openVideos: false });
      sent[path] = labeledFrames.filter((one) => one.hasUserInstances).map((one) => one.frameIdx);
    }
    return { sent, told: notesOf(job).replaceAll(join(this.folder, "/"), ""), job };
  }
}
