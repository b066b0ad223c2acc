/** Downloads a file's exports in place of its earlier ones. An edited export is never replaced. */

import { basename, join } from "node:path";
import type { JobId } from "../../base/id.ts";
import { type Provenance, replaceProvenance } from "../../client/job/provenance.ts";
import type { SavedResults } from "../../client/job/result_folder.ts";
import { removeIfPresent } from "../../os/file_removal.ts";
import type { Manifest } from "../../protocol/job/manifest.ts";
import { exportFormatOf } from "../../sleap/runner/prediction_export.ts";
import { isExportPresent, isExportUnedited, savedExports } from "../local/export_history.ts";
import type { ExportPlace } from "../local/export_place.ts";
import { VideoFolder } from "./video_folder.ts";

export class ExportFolder extends VideoFolder {
  readonly #place: ExportPlace;

  constructor(place: ExportPlace, runId: JobId, options?: { hasExisted: boolean }) {
    super(place, runId, options);
    this.#place = place;
  }

  /** The new files are staged by now, so an interrupted command finishes the replacement later. */
  override async complete(results: Manifest): Promise<SavedResults> {
    const digests = new Map<string, string>(
      results.files.map(({ path, sha256 }) => [basename(this.#place.pathOf(path)), sha256]),
    );
    for (const old of await savedExports(this.#place)) {
      const isOutdated = isSuperseded(old.path, results.files) &&
        digests.get(old.path) !== old.sha256;
      if (isOutdated && await isExportUnedited(this.parent, old)) {
        await removeIfPresent(join(this.parent, old.path));
      }
    }
    return await super.complete(results);
  }

  /** The record keeps the exports in other formats, so that a later job can renew them too. */
  override readonly saveRecord = async (record: Provenance): Promise<void> => {
    const others = (await savedExports(this.#place))
      .filter((old) =>
        !isSuperseded(old.path, record.results) && isExportPresent(this.parent, old)
      );
    const newest = new Map(others.toReversed().map((old) => [old.path, old]));
    await replaceProvenance(this.#place.record, {
      ...record,
      earlier_exports: [...newest.values()],
    });
  };
}

/** Each job replaces the measurements and warnings, but only the formats that it has written. */
function isSuperseded(old: string, results: readonly { readonly path: string }[]): boolean {
  const format = exportFormatOf(old);
  return format === undefined || results.some(({ path }) => exportFormatOf(path) === format);
}
