/**
 * Turns a command's input (labels, a folder or an archive) into plain files to upload. Archives are
 * recognized by content, not by name, and are extracted locally.
 */

import { basename, extname, join, parse, resolve } from "node:path";
import { videoExtensions, videoPattern } from "../../base/video_type.ts";
import { pathKind } from "../../os/folder_content.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { isSystemFile } from "../../base/system_file.ts";
import { nameKey } from "../../protocol/name/file_name.ts";
import { compareCodePoints } from "./tables/core/python_text.ts";
import { someNames } from "../../text/name_list.ts";
import { unpackZip } from "./archive/unpacking.ts";
import { orderPictures } from "./core/picture_series.ts";
import { isHdf5, isZip, SIGNATURE_BYTES } from "./slp/signature.ts";
import { transferName } from "./transfer_name.ts";

/** Maximum files in a folder. */
const FILES_MAX = 10_000;
/** Maximum folder depth searched. */
const DEPTH_MAX = 8;
/** Maximum label files listed in an error. */
const LISTED_MAX = 5;

/** In an archive without labels, these are more likely the input than the images next to them. */
const IS_PACKED_VIDEO = new RegExp(`(^|/)[^./][^/]*\\.(${videoExtensions("scanned")})$`, "i");
/** Most of these are archives too. */
const IS_WORKBOOK = /\.(xls[bmx]?|f?ods|numbers)$/i;

/** A file to send. */
export interface InputFile {
  /** Its path among the job's inputs. */
  readonly path: string;
  /** Its local path. */
  readonly local: string;
}

/** An archive, and the temporary folder that it was extracted to. */
export interface UnpackedArchive {
  readonly archive: string;
  readonly folder: string;
}

/** An unusable input. The message gives the problem and the next step. */
export class InputRefused extends Error {
  override readonly name = "InputRefused";
}

/** Opened inputs. Disposing of the bundle removes any extracted files. */
export class InputBundle implements AsyncDisposable {
  /** The labels, video or folder of images to work on. */
  readonly labels: InputFile;
  /** The other files found, sorted by path. They are uploaded only if needed. */
  readonly others: readonly InputFile[];
  /** Set if the input was an archive. */
  readonly unpacked: UnpackedArchive | undefined;
  /** The frames, if the input is a folder of images. */
  readonly images: readonly InputFile[];

  private constructor(
    labels: InputFile,
    others: readonly InputFile[],
    { unpacked, images = [] }: Partial<Pick<InputBundle, "unpacked" | "images">> = {},
  ) {
    this.labels = { ...labels, path: transferName(labels.path) };
    this.images = images;
    this.others = others;
    this.unpacked = unpacked;
  }

  /**
   * Opens `path`. Any file that is not an archive is treated as labels, and its reader reports what
   * is wrong with it.
   *
   * @throws {InputRefused} If a folder or archive has no labels or several, mixes series of
   * images or is unsafe, or the file is a spreadsheet.
   * @throws {Deno.errors.NotFound} If `path` does not exist.
   */
  static async open(path: string): Promise<InputBundle> {
    const { isDirectory } = await Deno.stat(path);
    if (isDirectory) return await InputBundle.#ofFolder(path, path);
    if (IS_WORKBOOK.test(path)) {
      throw new InputRefused(
        `${path} is a spreadsheet. If it lists videos to track, save the sheet as CSV, and name that file.`,
      );
    }
    if (isZip(await headOf(path))) {
      const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-inputs-" });
      try {
        await unpackZip(path, folder);
        return await InputBundle.#ofFolder(folder, path, { archive: path, folder });
      } catch (cause) {
        await Deno.remove(folder, { recursive: true });
        throw cause;
      }
    }
    return new InputBundle({ path: basename(path), local: path }, []);
  }

  static async #ofFolder(
    folder: string,
    given: string,
    unpacked?: UnpackedArchive,
  ): Promise<InputBundle> {
    const files = await filesBelow(folder, given);
    const labels: InputFile[] = [];
    for (const file of files) {
      if (file.path.toLowerCase().endsWith(".slp") && isHdf5(await headOf(file.local))) {
        labels.push(file);
      }
    }
    // Earlier predictions do not turn a folder of images into a project.
    const isProject = labels.some(({ path }) => !path.endsWith("predictions.slp"));
    const pictures = isProject ? [] : await listImages(folder);
    if (pictures.length > 0) {
      const packed = unpacked && files.find(({ path }) => IS_PACKED_VIDEO.test(path));
      if (packed) {
        throw new InputRefused(
          `${given} contains videos, such as ${packed.path}, but no labels. Unpack it, and name the folder.`,
        );
      }
      const path = `images/${transferName(basename(resolve(folder)))}`;
      const names = inFrameOrder(pictures, given);
      const sent = sentNames(names);
      const images = names.map((name, at) => ({
        path: `${path}/${sent[at]}`,
        local: join(folder, name),
      }));
      return new InputBundle({ path, local: folder }, [], { unpacked, images });
    }
    const chosen = chooseLabels(labels, given);
    return new InputBundle(chosen, files.filter((file) => file !== chosen), { unpacked });
  }

  /** Returns the other files whose names end in one of `endings`, which must be lower case. */
  withEndings(endings: readonly string[]): InputFile[] {
    return this.others.filter(({ path }) =>
      endings.some((ending) => path.toLowerCase().endsWith(ending))
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.unpacked !== undefined) await Deno.remove(this.unpacked.folder, { recursive: true });
  }
}

/**
 * Picks the only labels file, else the only package, else the only one at the top level. SLEAP
 * keeps the labels of models and predictions in subfolders of the project.
 */
function chooseLabels(labels: readonly InputFile[], given: string): InputFile {
  const depthOf = ({ path }: InputFile) => path.split("/").length;
  const top = Math.min(...labels.map(depthOf));
  const upper = labels.filter((file) => depthOf(file) === top);
  const packages = labels.filter(({ path }) => path.toLowerCase().endsWith(".pkg.slp"));
  for (const candidates of [labels, packages, upper]) {
    const [only, ...others] = candidates;
    if (only !== undefined && others.length === 0) return only;
  }
  const names = labels.slice(0, LISTED_MAX).map(({ path }) => JSON.stringify(path)).join(", ");
  const more = labels.length > LISTED_MAX ? ` and ${labels.length - LISTED_MAX} more` : "";
  throw new InputRefused(
    labels.length === 0
      ? `${given} contains no labels (.slp) file. Name the file to use.`
      : `${given} contains several labels files: ${names}${more}. Name the one to use.`,
  );
}

/**
 * Returns every regular file below `folder`. Links could bring unrelated files into a job, so only those
 * to configurations count: without them, the folder would train with other settings.
 */
async function filesBelow(folder: string, given: string): Promise<InputFile[]> {
  const files: InputFile[] = [];
  const visit = async (prefix: string, depth: number): Promise<void> => {
    for await (const entry of Deno.readDir(join(folder, prefix))) {
      if (isSystemFile(entry.name)) continue;
      const path = `${prefix}${entry.name}`;
      if (entry.isDirectory && depth < DEPTH_MAX) await visit(`${path}/`, depth + 1);
      if (!entry.isFile && !(entry.isSymlink && await isLinkedConfig(folder, path))) continue;
      files.push({ path, local: join(folder, path) });
      if (files.length > FILES_MAX) {
        throw new InputRefused(
          `${given} contains more than ${FILES_MAX} files. Name the labels file or video to use.`,
        );
      }
    }
  };
  await visit("", 0);
  return files.toSorted((one, other) => one.path < other.path ? -1 : 1);
}

/** A link to a file in the same folder would count that configuration twice. */
async function isLinkedConfig(folder: string, path: string): Promise<boolean> {
  const link = join(folder, path);
  if (!/\.(?:ya?ml|json)$/i.test(path) || await pathKind(link) !== "file") return false;
  return !isWithin(await Deno.realPath(folder), await Deno.realPath(link));
}

/** The first bytes of a file. */
export async function headOf(path: string): Promise<Uint8Array> {
  // Check the type first: opening a FIFO blocks until it has a writer.
  if (!(await Deno.stat(path)).isFile) return new Uint8Array();
  using file = await Deno.open(path);
  const head = new Uint8Array(SIGNATURE_BYTES);
  const count = await file.read(head) ?? 0;
  return head.subarray(0, count);
}

const IS_IMAGE = videoPattern("image", "tiff");

async function listImages(folder: string): Promise<string[]> {
  const entries = await Array.fromAsync(Deno.readDir(folder));
  return entries.filter(({ isDirectory }) => !isDirectory).map(({ name }) => name)
    .filter((name) => IS_IMAGE.test(name) && !name.startsWith(".") && !isSystemFile(name));
}

/** @throws {InputRefused} If the images are not those of one video. */
function inFrameOrder(names: readonly string[], given: string): readonly string[] {
  const order = orderPictures(names);
  if (order.type === "ordered") return order.names;
  const examples = someNames(order.examples);
  if (order.type === "uncounted") {
    throw new InputRefused(
      `${given} may have one image each of several series, such as cameras: ${examples}. Move each ` +
        "series to a folder of its own, or name the frames of one video frame1, frame2 and so on.",
    );
  }
  const problem = order.type === "mixed"
    ? `mixes several series of images, which start with ${examples}`
    : `has images whose names do not give one certain order, such as ${examples}`;
  throw new InputRefused(
    `${given} ${problem}. Move each series to a folder of its own, or rename the images so that ` +
      "they differ only in the frame's number.",
  );
}

/**
 * Returns the names to upload frames under. sleap-io sorts a folder by code point, and skips extensions
 * in upper case. If that would change the video, each name gets its frame's number in front.
 */
function sentNames(names: readonly string[]): readonly string[] {
  const sorted = names.toSorted(compareCodePoints);
  const isReadAsItIs = (name: string, frame: number) =>
    name === sorted[frame] && transferName(name) === name &&
    extname(name) === extname(name).toLowerCase();
  if (names.every(isReadAsItIs) && new Set(names.map(nameKey)).size === names.length) return names;
  return names.map((name, frame) => {
    const number = String(frame).padStart(String(names.length).length, "0");
    const ending = extname(name).toLowerCase();
    // The results get the original name in the space of this one, so it should be no shorter.
    const numbered = `${number}_${parse(name).name}${ending}`;
    return transferName(numbered) === numbered ? numbered : number + ending;
  });
}
