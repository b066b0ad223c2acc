/** Looks for the videos of labels on the user's own computer. */

import { readdir, realpath, stat } from "node:fs/promises";
import { basename, dirname, isAbsolute, join, relative, resolve } from "node:path";
import { memoized } from "../../../base/memoized.ts";
import { videoPattern } from "../../../base/video_type.ts";
import { mayLookUp } from "../../../os/disk/confinement.ts";
import { isWithin } from "../../../os/platform/paths.ts";
import { startFolder } from "../../../os/start_folder.ts";
import type { PathMap } from "../../../protocol/job/mount.ts";
import { foreignPathOf, nameOf, parentOf, relativePath } from "../../runner/foreign_path.ts";
import { fingerprintFile } from "../fingerprint.ts";
import { ForeignLabels } from "../foreign_labels.ts";
import type { UnpackedArchive } from "../input_bundle.ts";
import { formerPath } from "../stored_provenance.ts";
import {
  mapRoutes,
  packedRoutes,
  type Reference,
  type Resolution,
  resolveVideos,
  tailRoutes,
  type VideoRoute,
} from "./resolver.ts";
import { tabledVideos } from "./tabled_videos.ts";

/** The formats that SLEAP reads. Labels from someone else could otherwise get any file uploaded. */
const IS_VIDEO = videoPattern("movie", "image", "tiff", "hdf5", "labels");
/** Folders above the labels that may hold the project. Higher: more disk lookups per video. */
const ANCESTORS_MAX = 4;

/** A video, with the absolute path of its labels. */
export interface LocalReference extends Reference {
  readonly labelsPath: string;
}

/** The user's hints about where videos are. */
export interface LocalSearch {
  /** Replacements that override the paths in the labels. */
  readonly moved?: readonly PathMap[] | undefined;
  /** Replacements for paths that do not exist here. They may point to a worker's mount. */
  readonly maps?: readonly PathMap[] | undefined;
  /** The archive that the labels came in, and the unpacked files. */
  readonly archive?: UnpackedArchive & { readonly files: readonly string[] } | undefined;
}

/**
 * Resolves all videos of one job against this computer's files.
 *
 * @param shared A reader that the caller has started already.
 */
export async function findLocalVideos<Video extends LocalReference>(
  videos: readonly Video[],
  search: LocalSearch,
  shared?: ForeignLabels,
): Promise<(Video & Resolution)[]> {
  await using own = new ForeignLabels();
  const reader = shared ?? own;
  const finder = new FileFinder();
  const formerPaths = new Map<string, Promise<string | undefined>>();
  const formerPathOf = (labels: string) => {
    return formerPaths.getOrInsertComputed(labels, formerPath);
  };
  const studyOf = memoized(tabledVideos);
  // A map cannot name a temporary folder, so an unpacked file is known as `project.zip/videos/a.mp4`.
  const { archive = "", folder = "" } = search.archive ?? {};
  return await resolveVideos(videos, {
    routes: (video) => localRoutes(video, search, { formerPathOf, studyOf }),
    find: async (wanted) => {
      const path = await finder.find(rebased(wanted, archive, folder));
      return path === undefined ? undefined : { path, name: rebased(path, folder, archive) };
    },
    fingerprint: fingerprintFile,
    shapes: (path, dataset) => reader.readShapes(path, dataset),
  });
}

function rebased(path: string, from: string, to: string): string {
  return from !== "" && isWithin(resolve(from), resolve(path))
    ? resolve(to, relative(from, path))
    : path;
}

async function* localRoutes(
  video: LocalReference,
  { moved = [], maps = [], archive }: LocalSearch,
  { formerPathOf, studyOf }: {
    formerPathOf(labels: string): Promise<string | undefined>;
    readonly studyOf: typeof tabledVideos;
  },
): AsyncGenerator<VideoRoute[]> {
  const [replaced] = mapRoutes(video, moved, "own");
  if (replaced !== undefined) return yield [replaced];
  const { labelsPath, files: [first = ""] } = video;
  const folder = dirname(labelsPath);
  const isUnpacked = archive !== undefined && isWithin(archive.folder, folder);
  // sleap-nn starts relative paths in the current folder, but they were often saved from the labels'.
  const exact = (isUnpacked ? [folder] : [folder, startFolder()]).map((base): VideoRoute => ({
    kind: "own",
    relocate: (file) => {
      if (isAbsolute(file)) return file;
      return foreignPathOf(file).root === "" ? `${base}/${file}` : undefined;
    },
  }));
  const mapped = mapRoutes(video, maps, "own").map((route) => [route]);
  // A map settles which of the two a relative path means.
  if (mapped.length > 0) return yield* isAbsolute(first) ? [exact, ...mapped] : [...mapped, exact];
  yield exact;
  const near = nearRoutes(video, await formerPathOf(labelsPath));
  if (isUnpacked) return yield [...near, ...packedRoutes(video, archive.files)];
  const known = ((await studyOf(folder)).get(first) ?? [])
    .map((place): VideoRoute => ({ kind: "guess", relocate: () => place }));
  yield [...near, ...known, ...guessRoutes(video)];
}

/**
 * Leads to the places that need no confirmation. An absolute path has kept its place relative to the
 * labels only if their former folder is known: they record it, or the path has their folder's name.
 * Otherwise `/rig/session2/cam1/video.mp4` would fit the `cam1` folder of every session.
 */
function nearRoutes({ files, labelsPath }: LocalReference, former = ""): VideoRoute[] {
  const folder = dirname(labelsPath);
  const { root, parts } = foreignPathOf(files[0] ?? "");
  const namesakes = parts.slice(0, -1).flatMap((part, at) =>
    part.normalize() === basename(folder).normalize() ? root + parts.slice(0, at + 1).join("/") : []
  );
  const formerFolders = foreignPathOf(former).root === ""
    ? namesakes
    : [parentOf(former), ...namesakes];
  const kept = formerFolders.map((from): VideoRoute => ({
    kind: "near",
    relocate: (file) => {
      const path = relativePath(from, file);
      return path && `${folder}/${path}`;
    },
  }));
  // sleap-io and SLEAP look for a missing file next to the labels, but not for a sequence of images.
  if (files.length > 1) return kept;
  return [...kept, { kind: "near", relocate: (file) => `${folder}/${nameOf(file)}` }];
}

function guessRoutes(video: LocalReference): VideoRoute[] {
  const folder = dirname(video.labelsPath);
  const ancestors = new Set(
    Array.from({ length: ANCESTORS_MAX }, (_, up) => resolve(folder, "../".repeat(up + 1))),
  );
  return [
    ...tailRoutes(video, `${folder}/`, 1),
    ...tailRoutes(video, `${folder}/videos/`, 1),
    // A bare name is not enough further up: many folders have a video.mp4.
    ...[...ancestors].flatMap((ancestor) => tailRoutes(video, join(ancestor, "/"), 2)),
  ];
}

/** Finds files whose paths may use Windows separators or the other Unicode normalization. */
class FileFinder {
  readonly #listings = new Map<string, Promise<ReadonlyMap<string, string>>>();
  readonly #missingFolders = new Map<string, Promise<boolean>>();

  async find(wanted: string): Promise<string | undefined> {
    if (!IS_VIDEO.test(wanted)) return undefined;
    for (const spelling of new Set([wanted, wanted.replaceAll("\\", "/")])) {
      const path = await this.#existing(spelling);
      if (path !== undefined && (await ifPresent(stat(path)))?.isFile()) return path;
    }
    return undefined;
  }

  async #existing(path: string): Promise<string | undefined> {
    if (!mayLookUp(path)) return undefined;
    const climb = path.lastIndexOf("/../");
    if (climb > 0) {
      // The parent of a linked folder is that of its target.
      const below = await this.#existing(path.slice(0, climb));
      return below && await this.#existing(join(await realpath(below), path.slice(climb)));
    }
    // Resolved first, because a doubled separator after the name of a Windows share is an error.
    const full = resolve(path);
    if (!await this.#isMissing(dirname(full)) && await ifPresent(stat(full))) return full;
    if (path.normalize("NFC") === path.normalize("NFD") || dirname(path) === path) return undefined;
    const folder = await this.#existing(dirname(path));
    if (folder === undefined) return undefined;
    const listing = this.#listings.get(folder) ??
      ifPresent(readdir(folder)).then((names) =>
        new Map(names?.map((name) => [name.normalize(), join(folder, name)]))
      );
    this.#listings.set(folder, listing);
    return (await listing).get(basename(path).normalize());
  }

  /** Most guesses for thousands of videos lead into the same few folders that do not exist. */
  #isMissing(folder: string): Promise<boolean> {
    const look = async () =>
      dirname(folder) !== folder && (await this.#isMissing(dirname(folder)) ||
        await Deno.stat(folder).then(
          () => false,
          (error) => error instanceof Deno.errors.NotFound,
        ));
    return this.#missingFolders.getOrInsertComputed(folder, look);
  }
}

/** A guessed path can fail in many ways: it may be absent, private, too long or below a file. */
async function ifPresent<T>(lookup: Promise<T>): Promise<T | undefined> {
  try {
    return await lookup;
  } catch (error) {
    if (error instanceof Error && "code" in error) return undefined;
    throw error;
  }
}
