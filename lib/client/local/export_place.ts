/** Names the exports of an existing `.slp` file after it: `fixed.csv` for `fixed.slp`. */

import { lstatSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { pathExistsSync } from "../../os/disk/existence.ts";
import { type FileGroup, type Provenance, readProvenance } from "../../results/provenance.ts";
import { EXPORT_ENDING } from "../../planning/result_stems.ts";
import type { ResultFiles } from "../../sleap/labels/result_text.ts";
import {
  isExportedFile,
  isQualityFile,
  isRenderedVideo,
  provenancePathOf,
} from "../../sleap/runner/result_files.ts";
import type { SubmittedTask } from "../../results/submission_record.ts";
import { VideoPlace, type VideoResults } from "./video_place.ts";

/** The destination of one file's exports. The file itself stands for the predictions. */
export class ExportPlace extends VideoPlace {
  readonly #source: string;

  /** @param stem Defaults to a place beside the source. */
  constructor(source: string, stem = resolve(source).replace(/\.slp$/i, EXPORT_ENDING)) {
    super(stem);
    this.#source = resolve(source);
  }

  override get predictions(): string {
    return this.#source;
  }

  override get record(): string {
    return provenancePathOf(this.stem);
  }

  /** Whether the exports lie beside the source, as those of the job that tracked it do. */
  get isBesideSource(): boolean {
    return new ExportPlace(this.#source).stem === this.stem;
  }

  override pathOf(result: string): string {
    const base = this.stem.slice(0, -EXPORT_ENDING.length);
    const path = `${base}.${result.replace(/^predictions\./, "").replaceAll("/", ".")}`;
    // A rendered video must keep the name that stops `track` from taking it for a recording.
    const isRecognized = !isRenderedVideo(result) || isRenderedVideo(basename(path));
    return isExportedFile(result) && isRecognized ? path : super.pathOf(result);
  }

  /** Returns the path that an export would have if that had not been taken. */
  usualPathOf(path: string): string {
    const at = this.stem.length - EXPORT_ENDING.length;
    return path.slice(0, at) + path.slice(at).replace(/\.job-[a-z0-9]+(\.\w+)$/, "$1");
  }

  /** Other people may write to the folder, so a record cannot name just any file. */
  mayOwn(name: string): boolean {
    return name === basename(name) && name.startsWith(`${basename(this.stem, EXPORT_ENDING)}.`);
  }

  /** Returns whether all files of the last export exist. */
  override async isFilled(): Promise<boolean> {
    const record = await readProvenance(this.record);
    return record?.results.every(({ path }) => pathExistsSync(join(dirname(this.stem), path))) ??
      false;
  }

  /** Unedited predictions keep the measurements of their own job, which has also seen the video. */
  override async results(): Promise<VideoResults> {
    const own = { ...await super.results(), source: this.#source };
    const tracked = this.isBesideSource
      ? await readProvenance(provenancePathOf(this.#source))
      : undefined;
    if (tracked === undefined) return own;
    const animals = own.record?.request.options["max_tracks"];
    const isSame =
      tracked.results.some(({ sha256 }) => sha256 === exportedInput(own.record)?.sha256) &&
      (animals === undefined || animals === tracked.request.options["max_tracks"]);
    const measured = tracked.results.find(({ path }) => isQualityFile(path));
    if (!isSame || measured === undefined || !pathExistsSync(join(own.folder, measured.path))) {
      return own;
    }
    return { ...own, files: own.files.map((file) => isQualityFile(file.path) ? measured : file) };
  }

  /** The source may lie elsewhere, and is not a result of the job. A link could lead to any file. */
  override async predictionsAndExports(): Promise<ResultFiles> {
    const { folder, files } = await this.results();
    const isOwnFile = (path: string) =>
      this.mayOwn(path) && lstatSync(join(folder, path), { throwIfNoEntry: false })?.isFile();
    return { folder, files: files.filter(({ path }) => isExportedFile(path) && isOwnFile(path)) };
  }

  /** Returns whether the last export was submitted after `atMs`, in ms since 1970. */
  async isNewerThan(atMs: number): Promise<boolean> {
    const record = await readProvenance(this.record);
    return record !== undefined && Date.parse(record.request.submitted_at) > atMs;
  }
}

/** Returns what a submission records about a place. */
export function placeFields(place: VideoPlace): Pick<SubmittedTask, "stem" | "is_export"> {
  return { stem: place.stem, ...place instanceof ExportPlace && { is_export: true } };
}

/** Returns the paths of the exports among results. */
export function exportPathsIn({ folder, files }: ResultFiles): string[] {
  return files.flatMap(({ path }) => isExportedFile(path) ? join(folder, path) : []);
}

/** Returns the place of a submitted input of a batch. */
export function submittedPlace(
  entry: Pick<SubmittedTask, "package" | "is_export">,
  stem: string,
): VideoPlace {
  return entry.is_export ? new ExportPlace(entry.package, stem) : new VideoPlace(stem);
}

/** Returns the file that an export has read. */
export function exportedInput(
  record: Provenance | undefined,
): FileGroup["files"][number] | undefined {
  return record?.request.inputs.files[0];
}
