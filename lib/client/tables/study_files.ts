/** Writes the files beside a study's tables: their record, their index and the combined table. */

import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { digestFile, sha256OfText } from "../../files/transfer/file_digest.ts";
import { flushTree } from "../../os/platform/flushing.ts";
import { renamePath } from "../../os/platform/renaming.ts";
import { replaceText, withStagingFile } from "../../remote/run/staging_file.ts";
import {
  COMBINED_NAME,
  INDEX_NAME,
  tableName,
  TABLES_FOLDER,
  type TablesRecord,
} from "../study/core/study_records.ts";
import type { StudyState } from "../study/study_state.ts";
import { TABLES_RECORD } from "../../sleap/runner/result_files.ts";
import { changeUnlessBusy } from "./busy_file.ts";
import type { CombinedStep } from "./core/combined_plan.ts";

/** A file's new digest is recorded before the file is replaced, so a crash leaves one that is known. */
export class StudyFiles {
  readonly #home: string;
  readonly #state: StudyState;
  #savedText: string;

  constructor(home: string, saved: TablesRecord | undefined, state: StudyState) {
    this.#home = home;
    this.#state = state;
    this.#savedText = JSON.stringify(saved ?? null);
  }

  /** Writes the record, unless only the order of its keys has changed. A study may be read-only. */
  async save(record: TablesRecord): Promise<void> {
    const text = JSON.stringify(record);
    const isSame = text === this.#savedText ||
      isDeepStrictEqual(JSON.parse(text), JSON.parse(this.#savedText));
    if (!isSame) await replaceText(join(this.#home, TABLES_RECORD), text);
    this.#savedText = text;
  }

  /** Returns false if a file that may be the user's has the name. Changes `record`. */
  async saveIndex(text: string, record: TablesRecord): Promise<boolean> {
    const path = join(this.#home, INDEX_NAME);
    const sha256 = sha256OfText(text);
    const found = await this.#state.decide((inventory) => inventory.fact("sha256", path));
    if (found.state === "unknown") return false;
    const old = found.state === "present" ? [found.value] : [];
    if (!old.includes(sha256)) {
      if (!old.every((one) => record.index.includes(one))) return false;
      await this.save({ ...record, index: [sha256, ...old] });
      await changeUnlessBusy(path, () => replaceText(path, text));
    }
    record.index = [sha256];
    return true;
  }

  /** Returns false if a file of the user's has the name. Changes `record`. */
  async writeCombined(
    { parts, basis, unrecorded }: Extract<CombinedStep, { type: "write" }>,
    record: TablesRecord,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { writeCombinedTable } = await import("./combined_table.ts");
    const { frameTimesOf } = await import("./video_clock.ts");
    const path = join(this.#home, COMBINED_NAME);
    const tables = parts.map((part) => ({
      name: part.name,
      table: join(this.#home, TABLES_FOLDER, tableName(part.name, "csv")),
      readTimes: () => frameTimesOf(part, this.#home),
    }));
    return await withStagingFile(path, async (staged) => {
      await writeCombinedTable(staged, tables, signal);
      const { sha256, bytes } = await digestFile(staged);
      if (unrecorded !== undefined && unrecorded !== sha256) return false;
      await flushTree(staged);
      await this.#state.requireUnchanged([path]);
      const old = record.combined?.sha256 ?? [];
      if (old.length > 0) {
        await this.save({ ...record, combined: { sha256: [sha256, ...old], basis } });
      }
      await changeUnlessBusy(path, () => renamePath(staged, path));
      await this.#state.known.addMoved(path, { bytes, sha256 });
      record.combined = { sha256: [sha256], basis };
      return true;
    });
  }
}
