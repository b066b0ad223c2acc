/** What `train` and `track` are given on this machine, opened and looked into. Sends nothing. */

import { basename } from "node:path";
import { runnerCalled } from "../../job/runner/registry.ts";
import { type JobSpec, jobSpecSchema } from "../../protocol/job/job_spec.ts";
import { decode } from "../../protocol/name/decode.ts";
import { ArchiveRefused } from "../../runtime/inputs/archive/refusal.ts";
import {
  InputBundle,
  type InputFile,
  InputRefused,
  type UnpackedArchive,
} from "../../runtime/inputs/input_bundle.ts";
import { sentAs } from "../../runtime/inputs/path_resolution.ts";
import { nameOf } from "../../runtime/inputs/resolved_labels.ts";
import { LabelsRefused } from "../../runtime/inputs/training_package/refusal.ts";
import type { ListedVideo } from "../../runtime/inputs/training_package/video_list.ts";
import type { EmbeddingOptions } from "../../runtime/trainer/frame_embedding.ts";
import { EXIT } from "../terminal/exit_code.ts";
import { Mistake } from "../terminal/mistake.ts";
import type { TrainedModels } from "./result_place.ts";

/** Files of videos. Higher: their list and long configurations no longer fit into one message. */
export const VIDEO_FILES_MAX = 4_000;

/** What of a job is sent. */
export interface SentJob {
  readonly spec: JobSpec;
  /** The labels or the video, on this machine. */
  readonly packagePath: string;
  /** What is sent besides. */
  readonly others: readonly InputFile[];
  /** The labels that each package was made of, where it was made for the job alone. */
  readonly madeOf?: ReadonlyMap<string, string>;
}

/** A job that can be sent. Disposing of it removes what was unpacked for it. */
export interface PreparedJob extends SentJob, AsyncDisposable {
  /** What it trains; absent where it trains nothing. */
  readonly models?: TrainedModels;
  /** Where these files were in an archive. */
  readonly unpacked?: UnpackedArchive | undefined;
  /** Whether the trainer's own lines are told, also to somebody who has not asked for them. */
  readonly isOutputShown?: boolean;
  /** Whether other videos are meant than the labels name, so that those on a worker will not do. */
  readonly hasMovedVideos?: boolean;
  /** What was found, a sentence each. */
  readonly facts: readonly string[];
  /** Makes the same job with the videos that its labels name, where this machine has any of them. */
  readonly bringVideos?:
    | ((options: BringOptions) => Promise<SentJob & AsyncDisposable>)
    | undefined;
}

/** How videos are brought along. */
export interface BringOptions extends Omit<EmbeddingOptions, "limitMs"> {
  /** Hears what is done and why, a sentence each. */
  tell(fact: string): void;
}

/**
 * Does `work` with what is at `path`, and removes what was unpacked for it where that fails.
 *
 * @throws {Mistake} With the exit code for bad input, where something cannot be used.
 */
export async function withBundle(
  path: string,
  work: (
    bundle: InputBundle,
  ) => Promise<Omit<PreparedJob, "unpacked" | typeof Symbol.asyncDispose>>,
): Promise<PreparedJob> {
  const bundle = await asMistake(path, () => InputBundle.open(path));
  try {
    const job = await asMistake(path, () => work(bundle));
    const { unpacked } = bundle;
    return { ...job, unpacked, [Symbol.asyncDispose]: () => bundle[Symbol.asyncDispose]() };
  } catch (error) {
    await bundle[Symbol.asyncDispose]();
    throw error;
  }
}

/** Does `work` on the input at `path`. What is wrong with that input is thrown as a {@linkcode Mistake}. */
export async function asMistake<T>(path: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (cause) {
    const exitCode = EXIT.badInput;
    const isRefusal = cause instanceof LabelsRefused || cause instanceof InputRefused ||
      cause instanceof ArchiveRefused;
    if (isRefusal) throw new Mistake(cause.message, { cause, exitCode });
    if (cause instanceof Deno.errors.NotFound) {
      const message = `Expected a file or a folder at ${path}, got no such file; check the path`;
      throw new Mistake(message, { cause, exitCode });
    }
    throw cause;
  }
}

/** What was named, and which labels in it are meant where it is a folder or an archive. */
export function labelsName(named: string, { labels: { path } }: InputBundle): string {
  return path === basename(named) ? named : `${named} (${path})`;
}

/**
 * The files of each of `videos` that came along in the bundle, whole; none at all where they are too
 * many to be listed.
 */
export function videosOf(bundle: InputBundle, videos: readonly ListedVideo[]): InputFile[][] {
  const files = new Map(bundle.others.map((file) => [file.path, file]));
  const paths = [...files.keys()];
  const sent: InputFile[][] = [];
  for (const { files: [first = "", ...rest] } of videos) {
    const path = sentAs(first, paths);
    if (path === undefined) continue;
    const folder = path.slice(0, path.lastIndexOf("/") + 1);
    const all = [path, ...rest.map((file) => `${folder}${nameOf(file)}`)];
    const here = all.flatMap((each) => files.get(each) ?? []);
    if (here.length === all.length) sent.push(here);
  }
  return sent.flat().length <= VIDEO_FILES_MAX ? sent : [];
}

/** The videos outside of labels, each once. */
export function outsideOf(videos: readonly ListedVideo[]): ListedVideo[] {
  const outside = new Map<string, ListedVideo>();
  for (const video of videos) {
    const [first] = video.files;
    if (first !== undefined) outside.set(first, video);
  }
  return [...outside.values()];
}

/**
 * Whether results are to name the videos that labels without `outside` ones were made of: what came out of
 * an archive is gone when the job is sent.
 */
export function restoredOf(
  { unpacked }: InputBundle,
  outside: readonly unknown[],
): "if_possible" | undefined {
  return unpacked !== undefined && outside.length === 0 ? "if_possible" : undefined;
}

/**
 * The specification, checked as a worker will.
 *
 * @throws {Mistake} Where a worker would refuse it.
 */
export function checkedSpec(spec: Readonly<Record<string, unknown>>): JobSpec {
  const decoded = decode(JSON.parse(JSON.stringify(spec)), jobSpecSchema);
  const fault = decoded.ok
    ? runnerCalled(decoded.value.runner)?.faultOf(decoded.value)
    : decoded.reason;
  if (decoded.ok && fault === undefined) return decoded.value;
  throw new Mistake(`Expected a job that workers take, got one they refuse: ${fault}`);
}

/** A run name made of the package's: `fly labels.pkg.slp` is `fly-labels`. */
export function runNameOf(file: string): string {
  const stem = basename(file).replace(/(\.pkg)?\.(slp|zip)$/i, "");
  const name = stem.replace(/[^A-Za-z0-9._-]+/g, "-").replace(/^[^A-Za-z0-9_]+/, "").slice(0, 64);
  return name === "" ? "training" : name;
}

/** How many videos stay outside of the labels, in a sentence; none where all frames are inside. */
export function videosFact(videos: number, sent: number): string[] {
  if (videos === 0) return [];
  const where = sent === videos
    ? "sent along"
    : `to be found on the worker, but ${sent} sent along`;
  return [
    `Videos outside of the labels: ${videos}, ${sent === 0 ? "to be found on the worker" : where}`,
  ];
}
