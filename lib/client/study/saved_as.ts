/**
 * Finds the files that were renamed, or saved under a new name, beside a recorded file.
 *
 * Names only select the files to compare, so that one stray file does not make a command read every
 * file of a large study. Their poses decide.
 */

import { basename, join } from "node:path";
import { memoized } from "../../base/memoized.ts";
import { PROVENANCE_NAME } from "../../sleap/runner/result_files.ts";
import { sharePoses } from "../../sleap/labels/core/pose_signature.ts";
import type { CopyLinks } from "./copy_links.ts";
import { type FileContents, recordingName } from "./file_contents.ts";
import { downloadedDigest, type StudyFolders } from "./study_folders.ts";

const SLP = /\.slp$/i;
const RECORD_ENDING = `.${PROVENANCE_NAME}`;
/** The record of results that were moved aside, so that their video could be tracked again. */
const EARLIER_RECORD = /(^|\.)provenance\.(job-[\w-]+|earlier)(\.\w+)*\.json$/;
/** What SLEAP's Save As adds to a name. */
const SAVE_AS_ENDING = /( copy)+(?=\.slp$)/i;

/** Which unrecorded files of a folder are versions of which other files. */
interface FolderVersions {
  readonly originals: ReadonlyMap<string, string>;
  readonly versions: ReadonlyMap<string, readonly string[]>;
}

export class SavedAs {
  readonly #folders: StudyFolders;
  readonly #contents: FileContents;
  readonly #links: CopyLinks;

  constructor(folders: StudyFolders, contents: FileContents, links: CopyLinks) {
    this.#folders = folders;
    this.#contents = contents;
    this.#links = links;
  }

  readonly in = memoized(async (folder: string): Promise<FolderVersions> => {
    const [originals, versions] = [new Map<string, string>(), new Map<string, string[]>()];
    const { files } = this.#folders.list(folder);
    const unrecorded = [...files]
      .filter((name) => SLP.test(name) && !name.startsWith(".") && !files.has(name + RECORD_ENDING))
      .sort().map((name) => join(folder, name));
    for (const file of unrecorded) {
      if ((await this.#recorded(folder)).has(file)) continue;
      for (const original of await this.#originalsOf(file, folder)) {
        if (!originals.has(file)) originals.set(file, original);
        versions.set(original, [...versions.get(original) ?? [], file]);
      }
    }
    return { originals, versions };
  });

  async #originalsOf(file: string, folder: string): Promise<string[]> {
    const matching = async (candidates: readonly string[] = []) => {
      const found = [];
      for (const one of candidates) if (await this.#isVersionOf(file, one, folder)) found.push(one);
      return found;
    };
    const usual = file.replace(SAVE_AS_ENDING, "");
    if (usual !== file && await this.#isVersionOf(file, usual, folder)) {
      const isRecorded = (await this.#recorded(folder)).has(usual);
      const further = isRecorded ? [] : await this.#originalsOf(usual, folder);
      return further.length > 0 ? further : [usual];
    }
    const [byName, name] = [await this.#byName(folder), basename(file).normalize()];
    if (byName.size === 0) return [];
    for (let end = name.length; end > 0; end--) {
      const found = await matching(byName.get(name.slice(0, end)));
      if (found.length > 0) return found;
    }
    return await matching((await this.#byVideo(folder)).get(await this.#contents.videoName(file)));
  }

  async #isVersionOf(file: string, original: string, folder: string): Promise<boolean> {
    const [sha256, tracking] = [
      await this.#contents.sha256(file),
      await this.#folders.tracking(original),
    ];
    if (sha256 === undefined) return false;
    if (sha256 === downloadedDigest(tracking, original)) return true;
    // The input of a tracker, and the result of another one, have the same poses but no corrections.
    const isInput = tracking?.request.inputs.files.some((input) =>
      input.sha256 === sha256 || basename(input.path) === basename(file)
    );
    if (isInput || (await this.#earlierResults(folder)).has(sha256)) return false;
    const signature = await this.#contents.signature(file);
    if (signature === undefined || signature.isSelection) return false;
    const isRelated = await this.#contents.areRelated(file, original);
    if (isRelated !== undefined) return isRelated;
    // The original was renamed, so the video's other files and records have to stand in for it.
    const copy = this.#links.lyingIn(folder).get(original);
    const copies = copy ? [copy] : await this.#links.copiesOf(original);
    const source = copy && await this.#links.sourceOf(copy);
    const samples = [
      source && await this.#contents.signature(source),
      ...copies.map(({ record }) => record.base),
    ]
      .flatMap((one) => one ? [one.sample] : []);
    if (samples.length > 0) return samples.some((sample) => sharePoses(signature.sample, sample));
    // Nothing is left of its poses, so only the video can be compared.
    const ofVideo = (await this.#byVideo(folder)).get(await this.#contents.videoName(file));
    return ofVideo?.includes(original) ?? false;
  }

  /** Returns the predictions and copies that have a record, whether or not they still exist. */
  readonly #recorded = memoized(async (folder: string): Promise<ReadonlySet<string>> =>
    new Set([...await this.#folders.recordedIn(folder), ...this.#links.lyingIn(folder).keys()])
  );

  readonly #byName = memoized(async (folder: string) =>
    Map.groupBy(await this.#recorded(folder), recordingName)
  );

  readonly #byVideo = memoized(async (folder: string) => {
    const names = new Map<string, string | undefined>();
    for (const file of await this.#recorded(folder)) {
      const copy = this.#links.lyingIn(folder).get(file);
      const source = copy && await this.#links.sourceOf(copy) || file;
      const [input] = (await this.#folders.tracking(source))?.request.inputs.files ?? [];
      const name = input !== undefined && !SLP.test(input.path)
        ? recordingName(input.path)
        : await this.#contents.videoName(file) ?? await this.#contents.videoName(source);
      names.set(file, name ?? (this.#folders.has(file) ? undefined : recordingName(file)));
    }
    return Map.groupBy(names.keys(), (file) => names.get(file));
  });

  readonly #earlierResults = memoized(async (folder: string): Promise<ReadonlySet<string>> => {
    const digests = new Set<string>();
    for (const name of this.#folders.list(folder).files) {
      if (!EARLIER_RECORD.test(name)) continue;
      const record = await this.#folders.provenance(join(folder, name));
      for (const { sha256 } of record?.results ?? []) digests.add(sha256);
    }
    return digests;
  });
}
