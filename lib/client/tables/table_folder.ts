/**
 * Brings the folder of a study's tables up to date, from the exports that are on this computer.
 *
 * 1. A file is replaced or removed only if it has the bytes that the record lists for its path.
 * 2. A table is recorded before it is moved into place, so an interrupted export never takes one of
 *    its own for the user's.
 * 3. A stale table is removed even if nothing replaces it yet.
 */

import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { moveIfAbsent } from "../../remote/run/safe_move.ts";
import { digestFile, sha256OfBytes } from "../../files/transfer/file_digest.ts";
import { removeIfEmpty, removeIfPresent } from "../../os/file_removal.ts";
import { ancestorsOf, isWithin } from "../../os/platform/paths.ts";
import { exportStems } from "../../planning/result_stems.ts";
import {
  EXPORT_REVISION,
  type ExportFormat,
  exportFormatOf,
} from "../../sleap/runner/prediction_export.ts";
import { ExportPlace } from "../local/export_place.ts";
import type { KnownPredictions } from "../local/known_predictions.ts";
import {
  isWorkPlace,
  tableName,
  type TableRecord,
  TABLES_FOLDER,
  TABLES_WORK,
  type TablesRecord,
} from "../study/study_records.ts";
import type { StudyState, VideoFile } from "../study/study_state.ts";
import type { ListedRecording } from "./study_listing.ts";

/** A recording with a file that counts. */
export type ReadyRecording = ListedRecording & { readonly file: VideoFile };

/** What an update has done, and what it has left. */
export interface FolderUpdate {
  /** Absolute paths. */
  readonly written: string[];
  readonly removed: string[];
  /** The formats that only a worker can make. */
  readonly due: Map<ReadyRecording, ExportFormat[]>;
  /** The files that are in the way, or would be taken for tables, with their recordings' names. */
  readonly foreign: { readonly path: string; readonly name: string | undefined }[];
}

/** A file that has the content of a wanted table. */
interface Source {
  readonly path: string;
  readonly sha256: string;
}

export function isReady(recording: ListedRecording): recording is ReadyRecording {
  return recording.file !== undefined;
}

/** Returns the subfolder of the work folder for one version of a recording. */
export function workFolderOf({ name, file }: ReadyRecording): string {
  return sha256OfBytes(new TextEncoder().encode(`${name} ${file.sha256}`)).slice(0, 16);
}

/** Returns the place to which a job downloads a recording's exports. */
export function workPlaceOf(recording: ReadyRecording, home: string): ExportPlace {
  const { path } = recording.file;
  const [stem] = exportStems([path], join(home, TABLES_WORK), [workFolderOf(recording)]);
  return new ExportPlace(path, stem);
}

/** Returns whether something was made from a recording's poses, perhaps before the file was saved again. */
export function isMadeFrom(
  { state, file }: ReadyRecording,
  { input, poses }: Pick<TableRecord, "input" | "poses">,
): boolean {
  return poses === file.poses || !!state?.files.some((one) => one.counts && one.sha256 === input);
}

export class TableFolder {
  readonly #home: string;
  readonly #folder: string;
  readonly #record: TablesRecord;
  readonly #study: StudyState;
  readonly #known: KnownPredictions;

  /** @param record Is changed by {@linkcode update}. */
  constructor(
    home: string,
    record: TablesRecord,
    { study, known }: { readonly study: StudyState; readonly known: KnownPredictions },
  ) {
    this.#home = home;
    this.#folder = join(home, TABLES_FOLDER);
    this.#record = record;
    this.#study = study;
    this.#known = known;
  }

  /** @param save Writes the record. */
  async update(
    recordings: readonly ListedRecording[],
    save: () => Promise<void>,
  ): Promise<FolderUpdate> {
    const update: FolderUpdate = { written: [], removed: [], due: new Map(), foreign: [] };
    const old = new Map(Object.entries(this.#record.tables));
    const byInput = Map.groupBy(old, ([, { input }]) => input);
    const tables = new Map<string, TableRecord>();
    const staged = new Map<string, string>();
    const owners = new Map<string, string>();
    for (const recording of recordings.filter(isReady)) {
      for (const format of this.#record.formats) {
        const path = tableName(recording.name, format);
        const [own, found] = [old.get(path), await this.#digestAt(path)];
        const isOwn = found === (own?.sha256 ?? null);
        owners.set(path, recording.name);
        if (own && isOwn && own.revision >= EXPORT_REVISION && isMadeFrom(recording, own)) {
          tables.set(path, own);
          continue;
        }
        const { sha256: input, poses } = recording.file;
        const source = await this.#renamedTable(recording, format, byInput) ??
          await this.#savedExport(recording, format);
        // Without a record, only a new export can show whether a file is one of ours.
        if (found !== null && !isOwn && found !== source?.sha256 && (own ?? source)) {
          if (own === undefined) {
            update.foreign.push({ path: this.#at(path), name: recording.name });
          }
          continue;
        }
        const file = source && await this.#stage(source);
        if (file !== undefined) staged.set(path, file);
        if (file !== undefined || await this.#hasNothingToExport(recording, format)) {
          tables.set(path, {
            sha256: source?.sha256 ?? null,
            input,
            poses,
            revision: EXPORT_REVISION,
          });
        } else update.due.set(recording, [...update.due.get(recording) ?? [], format]);
      }
      for (const { file, state } of recording.state?.exports ?? []) {
        if (state === "missing" || !isWithin(this.#folder, file)) continue;
        update.foreign.push({ path: file, name: recording.name });
      }
    }
    for (const [path, own] of old) {
      const found = tables.get(path) === own ? null : await this.#digestAt(path);
      if (found === null || found === tables.get(path)?.sha256 && found !== own.sha256) continue;
      if (found === own.sha256) {
        await this.#remove(path);
        if (!staged.has(path)) update.removed.push(this.#at(path));
      } else {
        tables.set(path, own);
        update.foreign.push({ path: this.#at(path), name: owners.get(path) });
      }
    }
    this.#record.tables = Object.fromEntries(tables);
    await save();
    for (const [path, file] of staged) {
      const [target, sha256] = [this.#at(path), tables.get(path)?.sha256];
      await Deno.mkdir(dirname(target), { recursive: true });
      const { size: bytes } = await Deno.stat(file);
      if (await moveIfAbsent(file, target)) {
        update.written.push(target);
        if (sha256) await this.#known.addMoved(target, { bytes, sha256 });
      } else if ((await digestFile(target)).sha256 === sha256) await removeIfPresent(file);
      else update.foreign.push({ path: target, name: owners.get(path) });
    }
    return update;
  }

  #at(path: string): string {
    return join(this.#folder, path);
  }

  /** Returns null if there is nothing at the path, and an empty text for something unreadable. */
  async #digestAt(path: string): Promise<string | null> {
    return await this.#study.contents.sha256(this.#at(path)) ??
      (existsSync(this.#at(path)) ? "" : null);
  }

  /** Returns the recording's table under an earlier name. Equal poses may be those of another video. */
  async #renamedTable(
    { state }: ReadyRecording,
    format: ExportFormat,
    byInput: ReadonlyMap<string, readonly (readonly [string, TableRecord])[]>,
  ): Promise<Source | undefined> {
    const own = state?.files.flatMap((one) => one.counts ? byInput.get(one.sha256) ?? [] : []);
    for (const [path, { sha256, revision }] of own ?? []) {
      if (sha256 === null || revision < EXPORT_REVISION || exportFormatOf(path) !== format) {
        continue;
      }
      if (await this.#digestAt(path) === sha256) return { path: this.#at(path), sha256 };
    }
    return undefined;
  }

  async #savedExport({ state }: ReadyRecording, format: ExportFormat): Promise<Source | undefined> {
    const { file: path } =
      state?.exports.find((one) =>
        one.state === "current" && exportFormatOf(one.file) === format
      ) ?? {};
    const sha256 = path && await this.#study.contents.sha256(path);
    return path && sha256 ? { path, sha256 } : undefined;
  }

  /** A video without animals gets no NWB file, for example. */
  async #hasNothingToExport(recording: ReadyRecording, format: ExportFormat): Promise<boolean> {
    const job = await this.#study.folders.provenance(workPlaceOf(recording, this.#home).record);
    const codes = job?.stage_outcomes?.map(({ code }) => code) ?? [];
    return codes.includes("export_skipped") && !codes.includes("export_failed") &&
      [job?.request.options["export"]].flat().includes(format) &&
      !job?.results.some(({ path }) => exportFormatOf(path) === format);
  }

  /** Returns a file that may be moved, or `undefined` if the source has just changed. */
  async #stage({ path, sha256 }: Source): Promise<string | undefined> {
    if (isWorkPlace(path)) return path;
    const copy = join(this.#home, TABLES_WORK, randomUUID());
    await Deno.mkdir(dirname(copy), { recursive: true });
    await Deno.copyFile(path, copy);
    return (await digestFile(copy)).sha256 === sha256 ? copy : undefined;
  }

  async #remove(path: string): Promise<void> {
    await removeIfPresent(this.#at(path));
    const folders = ancestorsOf(dirname(this.#at(path)));
    for (const folder of folders.slice(0, folders.indexOf(this.#folder))) {
      await removeIfEmpty(folder);
    }
  }
}
