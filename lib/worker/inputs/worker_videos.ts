/** Looks for the videos of a job on a worker: among the uploads and under its mounts, nowhere else. */

import { join } from "node:path";
import { CLOSED_TO_JOBS, type MountTable } from "../../files/mounts/mount_table.ts";
import { stampOf } from "../../os/disk/file_stamp.ts";
import { sha256OfText } from "../../files/transfer/file_digest.ts";
import { mapInGroups } from "../../os/in_groups.ts";
import type { PathMap } from "../../protocol/job/mount.ts";
import type { VideoShape, VideoSource } from "../../protocol/job/video_source.ts";
import { MISSING_MAX } from "../../protocol/link/job_message.ts";
import { fingerprintFile } from "../../sleap/labels/fingerprint.ts";
import type { ForeignLabels } from "../../sleap/labels/foreign_labels.ts";
import type { ListedVideo } from "../../sleap/labels/slp/video_list.ts";
import { uploadName } from "../../sleap/labels/transfer_name.ts";
import { acceptingMaps } from "../../sleap/labels/videos/accepting_maps.ts";
import { mapOptions } from "../../sleap/labels/videos/map_options.ts";
import {
  mapRoutes,
  type Reference,
  type Resolution,
  resolveVideos,
  tailRoutes,
  type VideoRoute,
} from "../../sleap/labels/videos/resolver.ts";
import {
  foreignPathOf,
  isPossibleMatch,
  nameOf,
  nearest,
} from "../../sleap/runner/foreign_path.ts";
import type { Refused } from "../core/slot/refusal.ts";

/** Maximum length of a refusal's reason. */
export const REASON_LENGTH_MAX = 1_000;
/** Candidates listed for each missing video. */
const CANDIDATES_MAX = 5;
/** Files whose fingerprint or shape is remembered. A job's videos are looked up several times. */
const CACHED_MAX = 20_000;

/** A video, with what the client said about it. There is no source if it only uploaded files. */
export interface WorkerVideo extends ListedVideo {
  readonly source?: VideoSource | undefined;
}

/** What one job adds to the search. */
export interface WorkerSearch {
  /** From the job and from the worker's settings. */
  readonly maps: readonly PathMap[];
  /** From earlier jobs of the same client. */
  readonly learnt: readonly PathMap[];
  /** The job's inputs, by their paths below `folder`. They need not have arrived yet. */
  readonly uploads: { readonly folder: string; readonly paths: readonly string[] };
  readonly reader: ForeignLabels;
}

/** The video search of one worker. */
export class WorkerVideos {
  readonly #mounts: MountTable;
  readonly #fingerprints = new Map<string, string>();
  readonly #shapes = new Map<string, readonly VideoShape[]>();

  constructor(mounts: MountTable) {
    this.#mounts = mounts;
  }

  /** Resolves all videos of one job. One that the job does not read has no match. */
  async resolve<Video extends WorkerVideo>(
    videos: readonly Video[],
    search: WorkerSearch,
  ): Promise<(Video & Resolution)[]> {
    const { uploads: { folder, paths }, reader } = search;
    const uploads = new Set(paths.map((name) => join(folder, name)));
    const references = videos.map((video) => {
      const { files, source } = video;
      const names = files.map((file) => join(folder, uploadName(file, source?.folder)));
      const isUploaded = (source?.from ?? "upload") === "upload" &&
        names.every((name) => uploads.has(name));
      return {
        ...video,
        uploaded: isUploaded ? names : undefined,
        scope: source?.scope ?? 0,
        place: source?.place,
        isNeeded: !isUploaded && (source?.from ?? "mount") === "mount",
        fingerprints: source?.content &&
          new Map(source.files.map((file, at) => [file, source.content?.fingerprints[at]])),
      };
    });
    const baseName = ({ files }: ListedVideo) => nameOf(files[0] ?? "");
    const sought = new Set(references.filter(({ isNeeded }) => isNeeded).map(baseName));
    const resolved = await resolveVideos(references, {
      routes: (video) => {
        // Videos with the same name are looked up even if not needed, so that their files are not
        // mistaken for this one's.
        return sought.has(baseName(video)) ? this.#mountRoutes(video, search) : [];
      },
      find: async (path) => {
        const found = await this.#mounts.find(path);
        return found !== undefined && (await Deno.stat(found.path)).isFile ? found : undefined;
      },
      fingerprint: (path) => cached(this.#fingerprints, [path], fingerprintFile),
      shapes: (path, dataset) =>
        cached(this.#shapes, [path, dataset], () => reader.readShapes(path, dataset)),
    });
    return resolved.map((video) => {
      const { isNeeded, uploaded: paths } = video;
      if (isNeeded) return video;
      const upload = { kind: "own", verified: "content", rank: 0 } as const;
      const match = paths && { ...upload, paths, names: paths };
      return { ...video, match, unconfirmed: [], rejected: [] };
    });
  }

  /** Identifies the content of the videos' files, or returns `undefined` if one was not found. */
  async digest(videos: readonly Resolution[]): Promise<string | undefined> {
    if (videos.some(({ match }) => match === undefined)) return undefined;
    const fingerprints = await mapInGroups(
      videos.flatMap(({ match }) => match?.paths ?? []),
      (path) => cached(this.#fingerprints, [path], fingerprintFile),
    );
    return sha256OfText(fingerprints.join());
  }

  /** The refusal that lists the unresolved videos and their candidates, if there are any. */
  async refusal(videos: readonly (WorkerVideo & Resolution)[]): Promise<Refused | undefined> {
    const all = videos.map((video) => ({ ...video, isNeeded: video.source?.from !== "nowhere" }));
    const lost = all.filter(({ match, isNeeded }) => isNeeded && match === undefined);
    const [first] = lost;
    if (first === undefined) return undefined;
    const listed = lost.slice(0, MISSING_MAX);
    // A client that has the video uploads it next, and needs no suggestions.
    const unknown = listed.filter((video) =>
      !video.source?.content && faultsOf(video).length === 0
    );
    const similar = unknown.length === 0
      ? []
      : await this.#mounts.search((name) =>
        unknown.some(({ files: [path = ""] }) => isPossibleMatch(path, name))
      );
    const maps = acceptingMaps(all);
    const missing = listed.map((video) => {
      const [path = ""] = video.files;
      const near = similar.filter((file) => isPossibleMatch(path, nameOf(file.replace(":", "/"))));
      const names = faultsOf(video).map(({ name }) => name).slice(0, CANDIDATES_MAX);
      const candidates = names.length > 0 ? names : nearest(path, near, CANDIDATES_MAX);
      const map = maps.get(video);
      return { path, candidates, ...(map && { map }) };
    });
    const { labels } = this.#mounts;
    const more = lost.length === 1 ? "" : ` and ${lost.length - 1} more`;
    const [closest] = missing[0]?.candidates ?? [];
    const isClosed = closest !== undefined && await this.#mounts.isClosed(closest);
    const faults = isClosed ? [{ name: closest, reason: CLOSED_TO_JOBS }] : faultsOf(first);
    const cause = faults.map(({ name, reason }) => `${name} ${reason}`).join("; ") ||
      (labels.length === 0 ? "it has no mounts" : `it searched the mounts ${labels.join(", ")}`);
    const problem = `The worker cannot find the video "${first.files[0]?.slice(0, 300)}"${more}: ` +
      `${cause.slice(0, 500)}.`;
    const map = maps.get(first);
    const offer = map && `${problem} If it is the same recording, add: ${mapOptions([map])}`;
    const reason = offer && offer.length <= REASON_LENGTH_MAX
      ? offer
      : `${problem} Give its location with --map FROM=TO, or export a package (.pkg.slp).`;
    return { code: "unsuitable", reason, missing };
  }

  #mountRoutes(video: Reference, { maps, learnt }: WorkerSearch): VideoRoute[][] {
    const { parts } = foreignPathOf(video.files[0] ?? "");
    const isBare = parts.length - parts.lastIndexOf("..") <= 2;
    // A bare name is not enough without the content: many folders have a video.mp4.
    const partsMin = isBare || video.fingerprints !== undefined ? 1 : 2;
    return [
      [{ kind: "stated", relocate: (file) => file }],
      ...mapRoutes(video, maps, "stated").map((route) => [route]),
      [
        ...mapRoutes(video, learnt, "guess"),
        ...this.#mounts.labels.flatMap((label) => tailRoutes(video, `${label}:`, partsMin)),
      ],
    ];
  }
}

/** Returns the files that were considered for a video without a match, and why none was taken. */
function faultsOf({ unconfirmed, rejected }: Resolution): Resolution["rejected"] {
  if (unconfirmed.length === 0) return rejected;
  const reason = unconfirmed.length === 1
    ? "may be another recording"
    : "is one of several different candidates";
  return unconfirmed.map(({ names: [name = ""] }) => ({ name, reason }));
}

/** Reads a fact about a file, unless it is known and the file has not changed since. */
async function cached<T>(
  cache: Map<string, T>,
  [path, detail]: readonly [string, (string | undefined)?],
  read: (path: string) => Promise<T>,
): Promise<T> {
  const stamp = stampOf(await Deno.stat(path));
  if (stamp === undefined) return await read(path);
  const key = JSON.stringify([path, detail, stamp]);
  const value = cache.get(key) ?? await read(path);
  if (cache.size >= CACHED_MAX) cache.clear();
  cache.set(key, value);
  return value;
}
