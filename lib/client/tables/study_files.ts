/** Writes the files beside a study's tables: their record, their index and the combined table. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { replaceText, withStagingFile } from "../../remote/run/staging_file.ts";
import { digestFile, sha256OfBytes } from "../../files/transfer/file_digest.ts";
import { removeIfPresent } from "../../os/file_removal.ts";
import { flushTree } from "../../os/platform/flushing.ts";
import { renamePath } from "../../os/platform/renaming.ts";
import type { FileContents } from "../study/file_contents.ts";
import { TABLES_FOLDER, TABLES_RECORD, type TablesRecord } from "../study/study_records.ts";

/** They lie outside the folder, so that a script can take every file in it for a recording's table. */
export const INDEX_NAME = `${TABLES_FOLDER}-index.csv`;
export const COMBINED_NAME = `${TABLES_FOLDER}-combined.csv`;

/** A combined table that may have to be written. */
export interface WantedCombination {
  /** Identifies its content. */
  readonly basis: string;
  write(path: string): Promise<void>;
}

/** A file's new digest is recorded before the file is replaced, so a crash leaves one that is known. */
export class StudyFiles {
  /** Changes are written by {@linkcode save}. */
  readonly record: TablesRecord;
  readonly #home: string;
  readonly #contents: FileContents;
  #saved: string | undefined;

  constructor(home: string, saved: TablesRecord | undefined, contents: FileContents) {
    this.record = structuredClone(saved) ??
      { format: 1, formats: ["csv"], dropped: [], recordings: {}, tables: {}, index: [] };
    this.#home = home;
    this.#contents = contents;
    this.#saved = saved && JSON.stringify(saved);
  }

  readonly save = async (): Promise<void> => {
    const text = JSON.stringify(this.record);
    if (text !== this.#saved) await replaceText(join(this.#home, TABLES_RECORD), text);
    this.#saved = text;
  };

  /** Returns false if a file of the user's has the name. */
  async saveIndex(text: string): Promise<boolean> {
    const path = join(this.#home, INDEX_NAME);
    const [sha256, found] = [
      sha256OfBytes(new TextEncoder().encode(text)),
      await this.#digest(path),
    ];
    if (found !== sha256) {
      if (found !== undefined && !this.record.index.includes(found)) return false;
      this.record.index = [sha256, ...found ? [found] : []];
      await this.save();
      await replaceText(path, text);
    }
    this.record.index = [sha256];
    return true;
  }

  /** @param wanted Absent if a recording lacks its table. A part of a study must not pass for the whole. */
  async saveCombined(
    wanted: WantedCombination | undefined,
  ): Promise<"none" | "kept" | "written" | "edited"> {
    const [path, known] = [join(this.#home, COMBINED_NAME), this.record.combined];
    if (known === undefined) return "none";
    const found = await this.#digest(path);
    const isOwn = found !== undefined && known.sha256.includes(found);
    if (isOwn && known.sha256.length === 1 && known.basis === wanted?.basis) return "kept";
    if (found !== undefined && !isOwn && known.sha256.length > 0) return "edited";
    if (isOwn) {
      // Until the new one is complete, there is none.
      await removeIfPresent(path);
      known.sha256 = [];
      await this.save();
    }
    if (wanted === undefined) return "none";
    return await withStagingFile(path, async (staged) => {
      await wanted.write(staged);
      const { sha256 } = await digestFile(staged);
      // A file without a record is ours if it has the same bytes.
      if (found !== undefined && !isOwn && found !== sha256) return "edited";
      await flushTree(staged);
      await renamePath(staged, path);
      this.record.combined = { sha256: [sha256], basis: wanted.basis };
      return "written";
    });
  }

  /** Something unreadable has an empty digest. */
  async #digest(path: string): Promise<string | undefined> {
    return await this.#contents.sha256(path) ?? (existsSync(path) ? "" : undefined);
  }
}
