/** A study on a real disk, and everything that its owner can do to it, as one-line commands. */

import {
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
} from "node:fs";
import { dirname, join, parse, relative, sep } from "node:path";
import type { JobId } from "../../../../lib/base/id.ts";
import { UsageError } from "../../../../lib/base/usage_error.ts";
import { VideoPlace } from "../../../../lib/client/local/video_place.ts";
import { StudyState } from "../../../../lib/client/study/study_state.ts";
import { setResultsAside } from "../../../../lib/client/study/tracking/replaced_results.ts";
import { findTrackings } from "../../../../lib/client/study/tracking/video_trackings.ts";
import type { ExportReport } from "../../../../lib/client/tables/export_contract.ts";
import { newJobId } from "../../../../lib/os/random_ids.ts";
import { taskIdIn } from "../../../../lib/protocol/job/task.ts";
import { REPLACED_FOLDER } from "../../../../lib/sleap/runner/result_files.ts";
import {
  type JobFacts,
  Laptop,
  nameInVideo,
  type Poses,
  posesIn,
  savePoses,
  videoNamed,
  write,
} from "../study_scene.ts";

/** A script's copy shifts every pose by this fraction of a model's offset. */
const SMOOTHING = 0.5;

export function isSmoothed({ model = 0 }: Poses): boolean {
  return !Number.isInteger(model);
}

/** This model finds the arena, which has no body part in common with the animal. */
const ARENA = { model: 2, part: "corner" };

export function isArena({ model = 0 }: Poses): boolean {
  return model >= ARENA.model;
}

/** A name that begins with this lies on an external disk. While that is unplugged, it is at `AWAY`. */
const DISK = /^(USB|AWAY)\b/;

/** Returns a place for a study, so far from the external disk that no first export spans both. */
export function studyIn(scratch: string): string {
  return join(scratch, "lab/people/ada/study");
}

export class StudyWorld {
  readonly root: string;
  /** The folder above `USB` and `AWAY`. */
  readonly disks: string;
  readonly laptop: Laptop;
  /** Spells a path as a user might type it. */
  readonly #typed: (name: string) => string;
  /** The copies that the last review has handed out. */
  reviewed: readonly string[] = [];
  #videos = 0;
  #edits = 0;
  readonly #watch = newJobId();
  /** The videos that batches and the watch have tracked. */
  readonly #tasks: { readonly job: JobId; readonly video: string; readonly path: string }[] = [];

  /** @param scratch A folder outside the study. */
  constructor(root: string, scratch: string, typed = (name: string) => name) {
    this.root = root;
    this.disks = join(scratch, "media/ada/disks");
    this.laptop = new Laptop(join(scratch, "home"));
    this.laptop.hasRoom = false;
    this.#typed = (name) => DISK.test(name) ? name : typed(name);
    write(join(root, "models/first/training_log.csv"), "epoch\n");
  }

  readonly at = (name: string) => join(DISK.test(name) ? this.disks : this.root, name);
  readonly nameOf = (path: string) =>
    relative(path.startsWith(this.disks) ? this.disks : this.root, path).replaceAll(sep, "/");

  /** Returns the absolute paths of the files with this ending. By default, all that can be reached. */
  files(ending: string, top?: string): string[] {
    return this.filesWithReplaced(ending, top).filter((path) => !path.includes(REPLACED_FOLDER));
  }

  filesWithReplaced(ending: string, top?: string): string[] {
    if (top === undefined) {
      return [this.root, this.at("USB")].flatMap((at) => this.filesWithReplaced(ending, at));
    }
    const names = existsSync(top) ? readdirSync(top, { recursive: true, encoding: "utf8" }) : [];
    return names.filter((name) => name.endsWith(ending)).map((name) => join(top, name))
      .filter((path) => statSync(path).isFile()).sort();
  }

  /** Mounting the disk would hide whatever has been saved in its place. */
  mayPlug(): boolean {
    return existsSync(this.at("AWAY")) && readdirSync(this.at("USB")).length === 0;
  }

  /** Returns a video's ID, which is part of its content. */
  videoAt(path: string): string | undefined {
    return existsSync(path) ? nameInVideo(path) : undefined;
  }

  /** Returns how many recordings a video's content is: its copies now, or those that one job has tracked. */
  copiesOf(video: string): number {
    const byJob = Map.groupBy(this.#tasks.filter((one) => one.video === video), ({ job }) => job);
    const present = this.files(".mp4").filter((file) => this.videoAt(file) === video);
    return Math.max(1, present.length, ...byJob.values().map(({ length }) => length));
  }

  /** Carries out a command such as `move day1/a.mp4 day2/b.mp4`. A refusal is an ordinary outcome. */
  async run(command: string): Promise<ExportReport | UsageError | undefined> {
    const [verb = "", ...words] = command.split(" ");
    try {
      if (verb === "export") return await this.#export(words);
      const [first = "", second = first, third = "0"] = words;
      const action = this.#actions[verb];
      if (action === undefined) throw new Error(`Unknown command: ${command}`);
      await action(first, second, Number(third));
      return undefined;
    } catch (error) {
      if (error instanceof UsageError) return error;
      throw error;
    }
  }

  readonly #actions: Record<string, (first: string, second: string, model: number) => unknown> = {
    record: (video) => write(this.at(video), videoNamed(`video${++this.#videos}`)),
    track: (video, folder, model) => this.#track(video, folder, { model }),
    predict: (video, folder, model) => this.#track(video, folder, { model, hasTracks: false }),
    "track-arena": (video, folder) => this.#track(video, folder, ARENA),
    /** The last task of the job merges the others' results. */
    shards: (video, folder, model) =>
      this.#track(video, folder, { model, isMerged: true, job: newJobId() }),
    batch: async (videos, folder, model) => {
      const job = newJobId();
      for (const video of this.files(".mp4", this.at(videos))) {
        const output = join(folder, relative(this.at(videos), dirname(video)));
        await this.#track(this.nameOf(video), output, { model, job });
      }
    },
    /** One job tracks each video that arrives. A copy is a video of its own, but a renamed one is not. */
    watch: (name, folder) => {
      const video = this.videoAt(this.at(name));
      const isNew = this.#tasks.filter((one) => one.job === this.#watch && one.video === video)
        .every(({ path }) => path !== this.at(name) && this.videoAt(path) === video);
      return isNew && this.#track(name, folder, { job: this.#watch });
    },
    resume: (video, _, model) => this.#trackUnlessDone(video, model, false),
    replace: (video, _, model) => this.#trackUnlessDone(video, model, true),
    /** Other software has predicted the video. Model 1 ran on another computer, and writes no origin. */
    foreign: (video, target, model) =>
      savePoses(this.at(target), {
        video: this.videoAt(this.at(video)) ?? "",
        edits: [],
        model,
        path: model === 0 ? this.at(video) : `D:/rig/${parse(video).base}`,
        origin: model === 0 ? crypto.randomUUID() : undefined,
      }),
    stop: (video, folder) => this.#track(video, folder, { outcome: "stopped_early" }),
    "track-poses": (file, folder) => {
      const frame = ++this.#edits;
      return this.laptop.trackPoses(this.at(`${folder}/tracked${frame}`), this.at(file), frame);
    },
    review: async (folder, output) => {
      this.reviewed = [];
      const from = this.at(this.#typed(folder));
      const { copies = [] } = await this.laptop.review(from, this.at(this.#typed(output)));
      this.reviewed = copies.map(({ file }) => file);
    },
    correct: (file, target) => this.#save(file, target, this.#withEdit),
    "add-tail": (file, target) =>
      this.#save(file, target, (poses) => ({ ...this.#withEdit(poses), hasTail: true })),
    merge: (file, target) =>
      this.#save(file, target, (poses) => ({ ...this.#withEdit(poses), origin: undefined })),
    /** SLEAP asks for a video that has moved, and saves its new path. */
    relink: (file, target) =>
      this.#save(file, target, (poses) => ({
        ...this.#withEdit(poses),
        input: poses.input ?? poses.path,
        path: this.files(".mp4").find((path) => this.videoAt(path) === poses.video) ?? poses.path,
      })),
    /** sleap-nn's own tracker, which leaves no record. */
    "track-locally": (file, target) =>
      this.#save(
        file,
        target,
        (poses) => ({
          ...this.#withEdit(poses),
          origin: crypto.randomUUID(),
          input: this.at(file),
        }),
      ),
    smooth: (file, target) =>
      this.#save(
        file,
        target,
        (poses) => ({ ...poses, model: Math.floor(poses.model ?? 0) + SMOOTHING }),
      ),
    copy: (from, to) => this.#copy(from, to),
    move: (from, to) => this.#move(from, to),
    /** Like `mv a.predictions.* FOLDER`, it takes the records beside a file along. */
    gather: (file, folder) => {
      const from = dirname(file);
      if (this.at(from) === this.at(folder)) return;
      for (const name of readdirSync(this.at(from))) {
        if (name.startsWith(`${parse(file).name}.`)) {
          this.#move(join(from, name), join(folder, name));
        }
      }
    },
    /** It leaves an empty folder, as on Linux. */
    unplug: () => {
      renameSync(this.at("USB"), this.at("AWAY"));
      Deno.mkdirSync(this.at("USB"));
    },
    plug: () => {
      rmSync(this.at("USB"), { recursive: true });
      renameSync(this.at("AWAY"), this.at("USB"));
    },
    delete: (name) => rmSync(this.at(name), { recursive: true }),
  };

  /** Like `--resume`, it leaves a video alone if the folder has predictions of that name. */
  async #track(
    video: string,
    folder: string,
    { job, ...facts }: JobFacts & { readonly job?: JobId },
  ): Promise<void> {
    const place = new VideoPlace(join(this.at(folder), parse(video).name));
    const { stem, predictions } = facts.outcome ? place.partial : place;
    if (existsSync(predictions)) return;
    const content = this.videoAt(this.at(video)) ?? "";
    const task = job &&
      { taskId: taskIdIn(job, this.#tasks.push({ job, video: content, path: this.at(video) })) };
    const all = { ...facts, ...task, isBare: true, videoPath: this.at(this.#typed(video)) };
    await this.laptop.track(stem, content, all);
  }

  /** Does what the study answers to `--resume` or `--replace`, with the results beside the video. */
  async #trackUnlessDone(video: string, model: number, replaces: boolean): Promise<void> {
    const { predictions: known } = this.laptop.store;
    const folder = join(dirname(video), "predictions");
    const stem = join(this.at(folder), parse(video).name);
    await using study = new StudyState(known, { findsVideos: true });
    const { all, done } = await findTrackings(study, this.at(video), { stem, output: undefined });
    if (!replaces && done.length > 0) return;
    for (const { predictions, replaceable, job } of replaces ? all : []) {
      const isAnimal = job?.request.models.files[0]?.sha256 !== `model ${ARENA.model}`;
      if (replaceable && isAnimal) await setResultsAside(predictions, replaceable);
    }
    let place = new VideoPlace(stem);
    while (existsSync(place.predictions) || existsSync(place.record)) place = place.successor;
    const facts = { model, isBare: true, videoPath: this.at(video) };
    await this.laptop.track(place.stem, this.videoAt(this.at(video)) ?? "", facts);
  }

  readonly #withEdit = (poses: Poses): Poses => ({
    ...poses,
    edits: [...poses.edits, ++this.#edits],
  });

  #save(file: string, target: string, change: (poses: Poses) => Poses): void {
    savePoses(this.at(target), change(posesIn(this.at(file))));
  }

  /** The external disk may be another device. */
  #move(from: string, to: string): void {
    this.#copy(from, to);
    rmSync(this.at(from), { recursive: true });
  }

  #copy(from: string, to: string): void {
    Deno.mkdirSync(dirname(this.at(to)), { recursive: true });
    cpSync(this.at(from), this.at(to), { recursive: true });
  }

  /** `export . without FILE` finds that file cut short, as during a copy. */
  async #export([folder = ".", flag, ...value]: readonly string[]): Promise<ExportReport> {
    const text = value.join(" ");
    using restoration = new DisposableStack();
    if (flag === "without") {
      const bytes = readFileSync(this.at(text));
      write(this.at(text), bytes.subarray(0, bytes.length / 2));
      restoration.defer(() => void write(this.at(text), bytes));
    }
    return await this.laptop.tables(this.at(this.#typed(folder)), {
      use: flag === "--use" ? [this.at(this.#typed(text))] : [],
      drop: flag === "--drop" ? [text] : [],
    });
  }
}
