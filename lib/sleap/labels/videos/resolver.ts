/**
 * Decides which files each video reference in labels means. Clients and workers apply the same rules
 * and differ only in where they look.
 *
 * 1. If the content is known, only files with that content match.
 * 2. Otherwise a substitute must have the shape that the labels record.
 * 3. A search never takes a file that fits another reference at least as well.
 * 4. If candidates with different content remain, none is chosen.
 * 5. Only its content confirms a guess. All trials of one rig have the same name, size and length.
 */

import {
  foreignPathOf,
  mappedPaths,
  relocatedPaths,
  sharedTail,
} from "../../runner/foreign_path.ts";
import type { PathMap } from "../../../protocol/job/mount.ts";
import { SAMPLED_FILES_MAX, type VideoShape } from "../../../protocol/job/video_source.ts";
import type { ListedVideo } from "../slp/video_list.ts";

/** References looked up at once, to hide the latency of network disks. */
const PARALLEL_MAX = 8;
/** Maximum trailing path parts tried below another folder. Higher: more disk lookups. */
const TAIL_PARTS_MAX = 12;
/** Ranks a match by content above every match by name. */
const CONTENT_RANK = 10_000;

/** One video of one labels file. */
export interface Reference extends ListedVideo {
  /** Equal for references whose relative paths start in the same folder. */
  readonly scope: number;
  /** A reference that is not needed only keeps others from taking its file. */
  readonly isNeeded: boolean;
  /** The client's path of the first file, if it differs from the one in the labels. */
  readonly place?: string | undefined;
  /** The known fingerprints of some of `files`. */
  readonly fingerprints?: ReadonlyMap<string, string | undefined> | undefined;
}

/** One way to turn the paths of a reference into paths on this machine. */
export interface VideoRoute {
  /**
   * `own`: the user's own file, which needs no check. `stated`: a substitute at the path that the
   * labels or a map state. `near`: SLEAP looks there, or the file has moved with the labels. `guess`:
   * only the end of the path agrees.
   */
  readonly kind: "own" | "stated" | "near" | "guess";
  readonly relocate: (file: string) => string | undefined;
}

/** An existing file. */
export interface FoundFile {
  readonly path: string;
  /** How messages refer to it. */
  readonly name: string;
}

/** The files of one machine. */
export interface Storage<Video extends Reference> {
  /** Groups of routes. A later group is tried only if the earlier ones give no match. */
  routes(video: Video): Iterable<readonly VideoRoute[]> | AsyncIterable<readonly VideoRoute[]>;
  find(path: string): Promise<FoundFile | undefined>;
  fingerprint(path: string): Promise<string>;
  shapes(path: string, dataset: string | undefined): Promise<readonly VideoShape[]>;
}

/** Files that a reference may mean. */
export interface Match {
  readonly paths: readonly string[];
  /** How messages and maps refer to them. */
  readonly names: readonly string[];
  readonly kind: VideoRoute["kind"];
  readonly verified: "content" | "shape" | "nothing";
  /** How well it fits; higher is better. */
  readonly rank: number;
}

/** The decision for one reference. `rejected` lists the files that cannot be it, with their faults. */
export interface Resolution {
  readonly match: Match | undefined;
  /** Without a match, the candidates that only the user can accept: a guess, or several that differ. */
  readonly unconfirmed: readonly Match[];
  readonly rejected: readonly { readonly name: string; readonly reason: string }[];
}

interface Search<Video> {
  readonly video: Video;
  readonly matches: Match[];
  readonly rejected: Resolution["rejected"][number][];
}

/** Resolves all videos of one job together, and returns them in the same order. */
export async function resolveVideos<Video extends Reference>(
  videos: readonly Video[],
  storage: Storage<Video>,
): Promise<(Video & Resolution)[]> {
  const searches: Search<Video>[] = [];
  for (let start = 0; start < videos.length; start += PARALLEL_MAX) {
    const batch = videos.slice(start, start + PARALLEL_MAX);
    searches.push(...await Promise.all(batch.map((video) => search(video, storage))));
  }
  const claims = Map.groupBy(
    searches.flatMap(({ video, matches }) =>
      matches.filter(({ rank }) => rank === matches[0]?.rank)
        .flatMap((match) => claimsOf(video, match))
    ),
    ({ target }) => target,
  );
  const rivalOf = (video: Video, match: Match) =>
    claimsOf(video, match).flatMap(({ target, identity }) =>
      claims.get(target)?.find((other) =>
        other.identity !== identity && other.rank >= match.rank
      ) ??
        []
    ).at(0);
  const resolved: (Video & Resolution)[] = [];
  for (const { video, matches, rejected } of searches) {
    const remaining: Match[] = [];
    for (const match of matches) {
      const rival = isSearched(match) ? rivalOf(video, match) : undefined;
      const [name = ""] = match.names;
      if (rival === undefined) remaining.push(match);
      else rejected.push({ name, reason: `also fits another video, ${rival.file}` });
    }
    const isAmbiguous = remaining.length > 1 && await differ(remaining, storage);
    const match = isAmbiguous
      ? undefined
      : remaining.find(({ kind, verified }) => kind !== "guess" || verified === "content");
    const unconfirmed = isAmbiguous ? remaining : remaining.slice(0, match ? 0 : 1);
    resolved.push({ ...video, match, unconfirmed, rejected });
  }
  return resolved;
}

async function search<Video extends Reference>(
  video: Video,
  storage: Storage<Video>,
): Promise<Search<Video>> {
  const { matches, rejected }: Omit<Search<Video>, "video"> = { matches: [], rejected: [] };
  const seen = new Set<string>();
  for await (const routes of storage.routes(video)) {
    let isStated = false;
    for (const { kind, relocate } of routes) {
      const found: FoundFile[] = [];
      for (const file of video.files) {
        const path = relocate(file);
        const here = path === undefined ? undefined : await storage.find(path);
        if (here === undefined) break;
        found.push(here);
      }
      const [first] = found;
      if (first === undefined || seen.has(`${found.length} ${first.path}`)) continue;
      seen.add(`${found.length} ${first.path}`);
      isStated ||= !isSearched({ kind }) && found.length === video.files.length;
      const paths = found.map(({ path }) => path);
      const verdict = await verify(video, { paths, kind }, storage);
      if (typeof verdict !== "string") {
        rejected.push({ name: first.name, ...verdict });
        continue;
      }
      const tail = sharedTail(partsOf(video.files[0] ?? ""), partsOf(first.path));
      const fit = tail + (verdict === "content" ? CONTENT_RANK : 0);
      const rank = isSearched({ kind }) ? fit : Infinity;
      matches.push({ paths, names: found.map(({ name }) => name), kind, verified: verdict, rank });
    }
    // A wrong file at the stated path is a problem to report, not a reason to start guessing.
    if (matches.length > 0 || isStated && video.fingerprints === undefined) break;
  }
  return { video, rejected, matches: matches.toSorted((one, other) => other.rank - one.rank || 0) };
}

async function verify<Video extends Reference>(
  { files, fingerprints, shape, dataset, isNeeded }: Video,
  { paths, kind }: Pick<Match, "paths" | "kind">,
  storage: Storage<Video>,
): Promise<Match["verified"] | { reason: string }> {
  if (paths.length < files.length) return { reason: `is there, but ${files[paths.length]} is not` };
  if (kind === "own") return "nothing";
  if (isSearched({ kind }) && new Set(paths).size < new Set(files).size) {
    return { reason: "would stand for images from several folders" };
  }
  if (fingerprints !== undefined) {
    for (const [index, path] of paths.entries()) {
      const wanted = fingerprints.get(files[index] ?? "");
      if (wanted === undefined || wanted === await storage.fingerprint(path)) continue;
      return { reason: "differs from your copy" };
    }
    return "content";
  }
  if (shape === undefined || !isNeeded) return "nothing";
  const [first = ""] = paths;
  const shapes = await storage.shapes(first, dataset);
  if (shapes[0] === undefined) return "nothing";
  const agrees = ({ frames = shape.frames, height, width }: VideoShape) =>
    frames === shape.frames && height === shape.height && width === shape.width;
  if (shapes.some(agrees)) return "shape";
  return { reason: `has ${formatShape(shapes[0])}, but the labels record ${formatShape(shape)}` };
}

/** Whether the path comes from a search, and not from the labels or the user. */
function isSearched({ kind }: Pick<VideoRoute, "kind">): boolean {
  return kind === "near" || kind === "guess";
}

/** For each file of a match: which file it takes, and on behalf of which original. */
function claimsOf({ files, scope, place }: Reference, { paths, rank }: Match) {
  const originals = place === undefined ? files : relocatedPaths(files, place);
  return files.map((file, index) => {
    const { root, parts } = foreignPathOf(originals[index] ?? file);
    return { file, rank, target: paths[index], identity: `${root || scope}:${parts.join("/")}` };
  });
}

async function differ(
  matches: readonly Match[],
  storage: Pick<Storage<Reference>, "fingerprint">,
): Promise<boolean> {
  const contents = new Set<string>();
  for (const { paths } of matches) {
    const sample = evenSample(paths, SAMPLED_FILES_MAX);
    contents.add((await Promise.all(sample.map((path) => storage.fingerprint(path)))).join());
  }
  return contents.size > 1;
}

/** Up to `max` evenly spaced items, starting with the first. */
export function evenSample<T>(items: readonly T[], max: number): readonly T[] {
  if (items.length <= max) return items;
  const step = (items.length - 1) / Math.max(1, max - 1);
  const chosen = new Set(Array.from({ length: max }, (_, index) => Math.round(index * step)));
  return items.filter((_, index) => chosen.has(index));
}

/** One route for each of `maps` that applies to the video, the longest prefix first. */
export function mapRoutes(
  { files }: ListedVideo,
  maps: readonly PathMap[],
  kind: VideoRoute["kind"],
): VideoRoute[] {
  const first = files.find((file) => mappedPaths(file, maps).length > 0);
  if (first === undefined) return [];
  return mappedPaths(first, maps).map((_, choice) => ({
    kind,
    relocate: (file) => mappedPaths(file, maps).slice(0, choice + 1).at(-1) ?? file,
  }));
}

/** Guesses that append the end of the video's path, at least `partsMin` parts of it, to `prefix`. */
export function tailRoutes({ files }: ListedVideo, prefix: string, partsMin: number): VideoRoute[] {
  const parts = partsOf(files[0] ?? "");
  const start = Math.max(parts.lastIndexOf("..") + 1, parts.length - TAIL_PARTS_MAX);
  return Array.from({ length: parts.length - partsMin - start + 1 }, (_, offset) => ({
    kind: "guess",
    relocate: (file) => prefix + partsOf(file).slice(start + offset).join("/"),
  }));
}

/** Guesses among files that were packed with the labels: those whose path agrees the most. */
export function packedRoutes(
  { files: [first = ""] }: ListedVideo,
  packed: readonly string[],
): VideoRoute[] {
  const parts = partsOf(first.normalize());
  const namesakes = packed.filter((path) => path.normalize().endsWith(parts.at(-1) ?? ""));
  const byTail = Map.groupBy(namesakes, (path) => sharedTail(parts, partsOf(path.normalize())));
  const tail = Math.max(1, ...byTail.keys());
  return (byTail.get(tail) ?? []).map((path) => ({
    kind: "guess",
    relocate: (file) =>
      // The drive letter keeps its case, because callers look the result up among `packed`.
      foreignPathOf(path).root.replace(/^[a-z]/, path.charAt(0)) +
      [...partsOf(path).slice(0, -tail), ...partsOf(file).slice(parts.length - tail)].join("/"),
  }));
}

/** The sentence that tells the user which file stands in for a video, and what was checked. */
export function describeSubstitution({ files, shape }: ListedVideo, match: Match): string {
  const check = match.verified === "content"
    ? "same content as your copy"
    : match.verified === "shape" && shape !== undefined
    ? `${formatShape(shape)}, as the labels record`
    : "matched by path only";
  return `Using ${match.names[0]} for ${files[0]} (${check})`;
}

function formatShape({ frames, height, width }: VideoShape): string {
  return `${frames === undefined ? "" : `${frames} `}frames of ${width}x${height}`;
}

function partsOf(path: string): readonly string[] {
  return foreignPathOf(path).parts;
}
