/** Identifies the pictures that the frames of several labels files show, without decoding any. */

import { dirname, resolve } from "node:path";
import { videoPattern } from "../../../base/video_type.ts";
import { foreignPathOf, mappedPaths, nameOf } from "../../runner/foreign_path.ts";
import { fingerprintFile } from "../fingerprint.ts";
import { withLabelsFile } from "../slp/labels_file.ts";
import type { ListedVideo } from "../slp/video_list.ts";
import { findLocalVideos, type LocalReference, type LocalSearch } from "../videos/local_videos.ts";
import type { PictureIdentity } from "./core/picture_index.ts";
import { imageDigester, type VideoOrigin, videoOrigins } from "./video_origin.ts";

/** A frame of a labels file. */
interface FramePlace {
  /** The video's position in the file's list. */
  readonly video: number;
  readonly frame: number;
}

/** Some frames of one labels file. */
export interface FileFrames<Frame> {
  readonly path: string;
  readonly frames: readonly Frame[];
}

/** A video or one of its sources. */
interface Link extends LocalReference {
  readonly listed: ListedVideo;
  readonly isSource: boolean;
}

/** The files of each video that is on this computer. */
type FoundVideos = ReadonlyMap<ListedVideo, readonly string[] | undefined>;

/**
 * Returns the frames of each file with their pictures.
 *
 * @throws {LabelsRefused} If a file is not as SLEAP writes it.
 */
export async function withPictures<Frame extends FramePlace>(
  files: readonly FileFrames<Frame>[],
  search: LocalSearch,
): Promise<(Frame & { readonly picture: PictureIdentity })[][]> {
  const read = [];
  for (const file of files) read.push({ ...file, ...await readOrigins(file, files) });
  const folders = files.map(({ path }) => dirname(resolve(path)));
  const links = read.flatMap(({ path, frames, origins }) => {
    const folder = dirname(resolve(path));
    const used = new Set(frames.map(({ video }) => video));
    return origins.flatMap(({ chain }, index) =>
      chain.map((listed, depth): Link => ({
        ...listed,
        listed,
        labelsPath: resolve(path),
        scope: folders.indexOf(folder),
        isNeeded: used.has(index),
        isSource: depth > 0,
      }))
    );
  }).filter(({ files }) => files.length > 0);
  // A single video equals only itself, wherever it is.
  const isSingle = read.flatMap(({ origins }) => origins).length === 1;
  const found = await findVideos(isSingle ? [] : links, search);
  const contents = await identifyFiles(read.flatMap(({ path, frames, origins }) => [
    resolve(path),
    ...frames.flatMap(({ video, frame }) =>
      origins[video]?.chain.flatMap((listed) => fileOf(found.get(listed) ?? [], frame) ?? []) ?? []
    ),
  ]));
  const maps = [...search.moved ?? [], ...search.maps ?? []];
  return read.map(({ path, frames, origins, digests }) => {
    const placeOf = (listed: ListedVideo, frame: number) => {
      if (listed.files.length === 0) return contents.get(resolve(path));
      const local = fileOf(found.get(listed) ?? [], frame);
      if (local !== undefined) return contents.get(local);
      const stated = fileOf(listed.files, frame) ?? "";
      const { root, parts } = foreignPathOf(mappedPaths(stated, maps)[0] ?? stated);
      return root === "" ? resolve(dirname(path), ...parts) : root + parts.join("/");
    };
    return frames.map((one, at) => {
      const { chain, crop } = origins[one.video] ?? { chain: [], crop: undefined };
      const key = (file: string | undefined, { files, dataset }: ListedVideo) =>
        JSON.stringify([file, dataset, crop, isImage(files) ? 0 : one.frame]);
      // A source of another size was cropped or scaled, and so shows another picture.
      const alike = chain.filter(({ shape }) => isSameSize(shape, chain[0]?.shape));
      const original = alike.at(-1) ?? { files: [] };
      const name = fileOf(original.files, one.frame) ?? path;
      const picture = {
        places: alike.filter((listed) => listed === chain[0] || listed.files.length > 0)
          .map((listed) => key(placeOf(listed, one.frame), listed)),
        name: key(nameOf(name).normalize(), original),
        shape: isImage(original.files) ? undefined : original.shape,
        isFound: original.files.length === 0 || found.get(original) !== undefined,
        digest: digests[at] && key(digests[at], { files: [] }),
      };
      return { ...one, picture };
    });
  });
}

/** Reads only those embedded images whose frame number another file has too. */
function readOrigins<Frame extends FramePlace>(
  own: FileFrames<Frame>,
  files: readonly FileFrames<Frame>[],
): Promise<{ origins: VideoOrigin[]; digests: (string | undefined)[] }> {
  const elsewhere = new Set(
    files.filter((file) => file !== own).flatMap(({ frames }) => frames.map(({ frame }) => frame)),
  );
  return withLabelsFile(own.path, "r", (file) => {
    const origins = videoOrigins(file, own.path);
    const digesters = origins.map(({ chain: [video] }) =>
      video && elsewhere.size > 0 ? imageDigester(file, video) : undefined
    );
    const digests = own.frames.map(({ video, frame }) =>
      elsewhere.has(frame) ? digesters[video]?.(frame) : undefined
    );
    return { origins, digests };
  });
}

/** The videos are found as the job finds them. Their sources must not change that. */
async function findVideos(links: readonly Link[], search: LocalSearch): Promise<FoundVideos> {
  const direct = links.filter(({ isSource }) => !isSource);
  const all = direct.length < links.length ? await findLocalVideos(links, search) : [];
  const resolved = [...all, ...await findLocalVideos(direct, search)];
  return new Map(resolved.map(({ listed, match }) => [listed, match?.paths]));
}

/** Gives files with equal content the same key. A file whose size is unique is not read. */
async function identifyFiles(paths: readonly string[]): Promise<ReadonlyMap<string, string>> {
  const sizes = new Map<string, number>();
  for (const path of new Set(paths)) sizes.set(path, (await Deno.stat(path)).size);
  const keys = new Map<string, string>();
  for (const [size, group] of Map.groupBy(sizes.keys(), (path) => sizes.get(path))) {
    for (const path of group) {
      keys.set(path, group.length === 1 ? String(size) : await fingerprintFile(path));
    }
  }
  return keys;
}

function fileOf(files: readonly string[], frame: number): string | undefined {
  return files[files.length > 1 ? frame : 0];
}

const IMAGE = videoPattern("image");

/** Whether each frame is a file of its own. */
function isImage(files: readonly string[]): boolean {
  return files.length > 1 || IMAGE.test(files[0] ?? "");
}

function isSameSize(one: ListedVideo["shape"], other: ListedVideo["shape"]): boolean {
  return !one || !other || one.height === other.height && one.width === other.width;
}
