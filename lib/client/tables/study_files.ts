/** Writes the files beside a study's tables: their ledger, their index and the combined table. */

import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { badInput, type UsageError } from "../../base/usage_error.ts";
import { digestFile, sha256OfText } from "../../files/transfer/file_digest.ts";
import { flushTree } from "../../os/platform/flushing.ts";
import { renamePath } from "../../os/platform/renaming.ts";
import { shownPath } from "../../os/shown_path.ts";
import { replaceText, withStagingFile } from "../../results/staging_file.ts";
import { OLD_TABLES_RECORD } from "../study/compat/old_records.ts";
import { COMBINED_NAME, INDEX_NAME, tableName, TABLES_FOLDER } from "../study/core/file_names.ts";
import type { StudyLedger } from "../study/core/ledger.ts";
import { frameTimesOf } from "../study/saved_times.ts";
import type { StudyDisk } from "../study/study_disk.ts";
import type { SavedLedger } from "../study/study_scan.ts";
import { TABLES_RECORD } from "../../sleap/runner/result_files.ts";
import { changeUnlessBusy } from "./busy_file.ts";
import type { CombinedStep } from "./core/combined_plan.ts";

/** A file's new digest is recorded before the file is replaced, so a crash leaves one that is known. */
export class StudyFiles {
  readonly #home: string;
  readonly #disk: StudyDisk;
  #savedText: string;
  #isOld: boolean;

  constructor(home: string, saved: SavedLedger | undefined, disk: StudyDisk) {
    this.#home = home;
    this.#disk = disk;
    this.#isOld = saved?.isConverted ?? false;
    this.#savedText = JSON.stringify(saved?.isConverted === false ? saved.ledger : null);
  }

  /** Writes the ledger, unless only the order of its keys has changed. A study may be read-only. */
  async save(ledger: StudyLedger): Promise<void> {
    const path = join(this.#home, TABLES_RECORD);
    const text = JSON.stringify(ledger);
    const isSame = text === this.#savedText ||
      isDeepStrictEqual(JSON.parse(text), JSON.parse(this.#savedText));
    if (this.#isOld) {
      await replaceText(join(this.#home, OLD_TABLES_RECORD), await Deno.readTextFile(path));
    }
    if (!isSame) await replaceText(path, text);
    this.#isOld = false;
    this.#savedText = text;
  }

  /** @throws {UsageError} If a file has other content than when the export began. */
  async requireUnchanged(path: string): Promise<void> {
    if (!await this.#disk.isUnchanged(path)) throw changedMeanwhile(path);
  }

  /** Returns false if a file that may be the user's has the name. Changes `ledger`. */
  async saveIndex(text: string, ledger: StudyLedger): Promise<boolean> {
    const path = join(this.#home, INDEX_NAME);
    const sha256 = sha256OfText(text);
    const found = await this.#disk.sha256(path);
    if (found.state === "unknown") return false;
    const old = found.state === "present" ? [found.value] : [];
    if (!old.includes(sha256)) {
      if (!old.every((one) => ledger.index.includes(one))) return false;
      await this.save({ ...ledger, index: [sha256, ...old] });
      await changeUnlessBusy(path, () => replaceText(path, text));
    }
    ledger.index = [sha256];
    return true;
  }

  /** Returns false if a file of the user's has the name. Changes `ledger`. */
  async writeCombined(
    { parts, awaited, basis, unrecorded }: Extract<CombinedStep, { type: "write" }>,
    ledger: StudyLedger,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { writeCombinedTable } = await import("./combined_table.ts");
    const path = join(this.#home, COMBINED_NAME);
    const tables = parts.map(({ name, clock }) => ({
      name,
      table: join(this.#home, TABLES_FOLDER, tableName(name, "csv")),
      readTimes: async () => clock && await frameTimesOf(clock, this.#home),
    }));
    return await withStagingFile(path, async (staged) => {
      await writeCombinedTable(staged, tables, { awaited, signal });
      const { sha256, bytes } = await digestFile(staged);
      if (unrecorded !== undefined && unrecorded !== sha256) return false;
      await flushTree(staged);
      await this.requireUnchanged(path);
      const old = ledger.combined?.sha256 ?? [];
      if (old.length > 0) {
        await this.save({ ...ledger, combined: { sha256: [sha256, ...old], basis } });
      }
      await changeUnlessBusy(path, () => renamePath(staged, path));
      await this.#disk.known.addMoved(path, { bytes, sha256 });
      ledger.combined = { sha256: [sha256], basis };
      return true;
    });
  }
}

export function changedMeanwhile(path: string): UsageError {
  return badInput(`${shownPath(path)} has changed while this command was running. Repeat it.`);
}
