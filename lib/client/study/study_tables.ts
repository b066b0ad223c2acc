/** Finds the tables that `export` has written for a recording, and judges each by its content. */

import { dirname, join, resolve } from "node:path";
import { memoized } from "../../base/memoized.ts";
import type { VideoExport } from "../../sleap/quality/core/proofreading.ts";
import { EXPORT_FORMATS, EXPORT_REVISION } from "../../sleap/runner/prediction_export.ts";
import type { FileContents } from "./file_contents.ts";
import type { RecordingSearch } from "./recording_search.ts";
import type { StudyFolders } from "./study_folders.ts";
import { tableName, type TableRecord, TABLES_FOLDER } from "./study_records.ts";

export class StudyTables {
  readonly #folders: StudyFolders;
  readonly #contents: FileContents;
  readonly #search: RecordingSearch;

  constructor(folders: StudyFolders, contents: FileContents, search: RecordingSearch) {
    this.#folders = folders;
    this.#contents = contents;
    this.#search = search;
  }

  /**
   * @param files The paths of a recording's files.
   * @param counts Whether a table was made from the poses that count.
   */
  async of(
    files: readonly string[],
    counts: (table: TableRecord) => boolean,
  ): Promise<VideoExport[]> {
    const tables: VideoExport[] = [];
    for (
      const home of new Set(files.flatMap((file) => this.#search.exportedAround(dirname(file))))
    ) {
      const [name] = files.flatMap((file) => this.#namesIn(home).get(file) ?? []);
      for (
        const path of name === undefined ? [] : EXPORT_FORMATS.map((one) => tableName(name, one))
      ) {
        const table = this.#folders.tablesRecord(home)?.tables[path];
        const file = join(home, TABLES_FOLDER, path);
        const sha256 = table && await this.#contents.sha256(file);
        if (table === undefined || sha256 === undefined) continue;
        const isSound = table.revision >= EXPORT_REVISION;
        const own = !counts(table) ? "stale" : isSound ? "current" : "outdated";
        tables.push({
          file,
          state: sha256 === table.sha256 ? own : "changed",
          table: `${TABLES_FOLDER}/${path}`,
        });
      }
    }
    return tables;
  }

  /** Maps the predictions of a study to the names of their recordings. */
  readonly #namesIn = memoized((home: string) =>
    new Map(
      Object.entries(this.#folders.tablesRecord(home)?.recordings ?? {}).map((
        [name, { predictions }],
      ) => [resolve(home, predictions), name]),
    )
  );
}
