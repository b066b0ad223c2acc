/** Downloads a file's exports in place of its earlier ones. An edited export is never replaced. */

import { basename, join } from "node:path";
import type { JobId } from "../../base/id.ts";
import { mayExistSync } from "../../os/disk/existence.ts";
import { type Provenance, replaceProvenance } from "../../results/provenance.ts";
import type { SavedResults } from "../../results/result_folder.ts";
import { digestFile } from "../../files/transfer/file_digest.ts";
import { removeIfPresent } from "../../os/file_removal.ts";
import { infoIfPresent } from "../../os/folder_content.ts";
import type { FolderMark } from "../../os/mount_point.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import { exportFormatOf } from "../../sleap/runner/prediction_export.ts";
import type { ExportPlace } from "../local/export_place.ts";
import type { KnownPredictions } from "../local/known_predictions.ts";
import { StudyState } from "../study/study_state.ts";
import { readSavedExports } from "../study/saved_exports.ts";
import { VideoFolder } from "./video_folder.ts";
import type { SavedExport } from "../study/core/job_record.ts";

export class ExportFolder extends VideoFolder {
  readonly #place: ExportPlace;
  readonly #known: KnownPredictions;

  constructor(
    place: ExportPlace,
    runId: JobId,
    options: { known: KnownPredictions; mark?: FolderMark | undefined },
  ) {
    super(place, runId, options.mark);
    this.#place = place;
    this.#known = options.known;
  }

  /** The new files are staged by now, so an interrupted command finishes the replacement later. */
  override async complete(results: Manifest): Promise<SavedResults> {
    const digests = new Map<string, string>(
      results.files.map(({ path, sha256 }) => [basename(this.#place.pathOf(path)), sha256]),
    );
    const saved = await readSavedExports(this.#place);
    for (const name of new Set(saved.map(({ path }) => path))) {
      const path = join(this.parent, name);
      if (!isSuperseded(name, results.files) || !(await infoIfPresent(path))?.isFile) continue;
      const { sha256 } = await digestFile(path);
      if (digests.get(name) !== sha256 && await this.#isUnedited(path, sha256, saved)) {
        await removeIfPresent(path);
      }
    }
    return await super.complete(results);
  }

  /** The record keeps the exports in other formats, so that a later job can renew them too. */
  override readonly saveRecord = async (record: Provenance): Promise<void> => {
    const others = (await readSavedExports(this.#place))
      .filter((old) =>
        !isSuperseded(old.path, record.results) && mayExistSync(join(this.parent, old.path))
      );
    const newest = new Map(others.toReversed().map((old) => [old.path, old]));
    await replaceProvenance(this.#place.record, {
      ...record,
      earlier_exports: [...newest.values()],
    });
  };

  /** Returns whether a job has saved these bytes for the video, so that replacing them loses nothing. */
  async #isUnedited(path: string, sha256: string, saved: readonly SavedExport[]): Promise<boolean> {
    if (saved.some((one) => one.sha256 === sha256)) return true;
    // A sync may have put the table of another version here.
    await using study = new StudyState(this.#known, { exportPlaces: [this.#place] });
    const { exports } = await study.video(this.#place.predictions);
    return exports.some(({ file, input }) => file === path && input !== undefined);
  }
}

/** Each job replaces the measurements and warnings, but only the formats that it has written. */
function isSuperseded(old: string, results: readonly { readonly path: string }[]): boolean {
  const format = exportFormatOf(old);
  return format === undefined || results.some(({ path }) => exportFormatOf(path) === format);
}
