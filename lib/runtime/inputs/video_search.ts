/**
 * Finds on this machine the videos that labels name, as SLEAP does: where the labels say, and else
 * beside them by the end of the path. Opens no video, and knows nothing of workers.
 */

import { basename, dirname, isAbsolute, join, resolve } from "node:path";
import { learntMap, mappedPaths, tailsOf } from "../../job/runner/foreign_path.ts";
import type { PathMap } from "../../protocol/job/mount.ts";
import { nameOf } from "./resolved_labels.ts";
import type { ListedVideo } from "./training_package/video_list.ts";

/**
 * What SLEAP reads as a video, and as pictures of one. Labels that somebody else has made may name any
 * file of this machine, and what is found here is sent to a worker.
 */
const IS_VIDEO =
  /\.(?:mp4|m4v|avi|mov|mj2|mkv|mpe?g|wmv|webm|h5|hdf5|slp|seq|png|jpe?g|tiff?|bmp)$/i;
/** Folders above the labels that may hold a project. Higher: more looks at the disk for each video. */
const ANCESTORS_MAX = 4;

/**
 * Where each of `videos` is here, file by file; `undefined` for one that is not here whole.
 *
 * @param labels The file that names them.
 * @param moved Paths, or their prefixes, and what somebody has said to use instead.
 */
export async function findVideos(
  labels: string,
  videos: readonly ListedVideo[],
  moved: readonly PathMap[] = [],
): Promise<(readonly string[] | undefined)[]> {
  const search = new VideoSearch(dirname(resolve(labels)));
  const found: (readonly string[] | undefined)[] = [];
  const movedTo = (file: string) =>
    moved.find(({ from }) => from === file)?.to ?? mappedPaths(file, moved)[0] ?? file;
  for (const { files } of videos) found.push(await search.find(files.map(movedTo)));
  // One clip.mp4 beside the labels cannot be that of two folders.
  const meant = new Map<string | undefined, Set<string | undefined>>();
  for (const [index, files] of found.entries()) {
    const names = meant.get(files?.[0]) ?? new Set();
    meant.set(files?.[0], names.add(videos[index]?.files[0]));
  }
  return found.map((files) => meant.get(files?.[0])?.size === 1 ? files : undefined);
}

class VideoSearch {
  readonly #folders: readonly string[];
  /** What other videos have taught: a project is mostly moved as a whole. */
  readonly #maps: PathMap[] = [];
  readonly #names = new Map<string, ReadonlyMap<string, string>>();

  constructor(folder: string) {
    const folders = [folder];
    while (folders.length <= ANCESTORS_MAX) folders.push(dirname(folders.at(-1) ?? folder));
    this.#folders = [...new Set(folders)];
  }

  async find(files: readonly string[]): Promise<readonly string[] | undefined> {
    const [first = "", ...rest] = files;
    if (!files.every((file) => IS_VIDEO.test(file))) return undefined;
    for (const guess of this.#guesses(first)) {
      const place = await this.#fileAt(guess);
      if (place === undefined) continue;
      const places = [place];
      for (const file of rest) {
        const other = await this.#fileAt(join(dirname(place), nameOf(file)));
        if (other !== undefined) places.push(other);
      }
      if (places.length < files.length) continue;
      const lesson = learntMap(first, place);
      if (lesson !== undefined && !this.#maps.some(({ from }) => from === lesson.from)) {
        this.#maps.push(lesson);
      }
      return places;
    }
    return undefined;
  }

  *#guesses(path: string): Generator<string> {
    const [beside = ""] = this.#folders;
    if (isAbsolute(path)) yield path;
    // SLEAP takes a relative path from where it was started: the labels' folder, as a rule, or ours.
    else yield* [join(beside, path), resolve(path)];
    yield* mappedPaths(path, this.#maps);
    for (const tail of tailsOf(path)) {
      // The bare name is sure beside the labels alone: many folders have a `video.mp4`.
      for (const folder of tail.includes("/") ? this.#folders : []) yield join(folder, tail);
    }
    yield join(beside, nameOf(path));
  }

  /** The file at `path`, as it is really called: systems write `é` in two ways. */
  async #fileAt(path: string): Promise<string | undefined> {
    const folder = dirname(path);
    const names = this.#names.get(folder) ?? await filesIn(folder);
    this.#names.set(folder, names);
    const name = names.get(basename(path).normalize());
    return name === undefined ? undefined : join(folder, name);
  }
}

/** The files in `folder` by their normal names; none where it is not there or not ours to read. */
async function filesIn(folder: string): Promise<ReadonlyMap<string, string>> {
  const names = new Map<string, string>();
  try {
    for await (const { name, isDirectory } of Deno.readDir(folder)) {
      if (!isDirectory) names.set(name.normalize(), name);
    }
  } catch (error) {
    if (!(error instanceof Error) || !("code" in error)) throw error;
  }
  return names;
}
