/** Reads the folders of a study and the records in them, each at most once. */

import { homedir } from "node:os";
import { basename, dirname, extname, join, resolve } from "node:path";
import type { z } from "zod";
import { isJobId, type JobId } from "../../base/id.ts";
import { memoized } from "../../base/memoized.ts";
import { badInput } from "../../base/usage_error.ts";
import { type Provenance, readProvenance } from "../../remote/run/provenance.ts";
import { replaceText } from "../../remote/run/staging_file.ts";
import { readTextInline, readTextSync, TextFileError } from "../../os/disk/text_file.ts";
import { isPublicMode } from "../../os/folder_content.ts";
import { ancestorsOf, isWithin } from "../../os/platform/paths.ts";
import { isStorageFolder } from "../../base/storage_folder.ts";
import { jobOfRunId } from "../../protocol/job/run.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import {
  MODEL_LOG_NAME,
  PROVENANCE_NAME,
  provenancePathOf,
} from "../../sleap/runner/result_files.ts";
import { OLD_COPY_RECORD, oldCopyRecordSchema } from "./compat/old_copies.ts";
import {
  CORRECTION_ENDING,
  type CorrectionRecord,
  correctionSchema,
  FOLDER_RECORD,
  type FolderRecord,
  folderRecordSchema,
  TABLES_RECORD,
  type TablesRecord,
  tablesRecordSchema,
} from "./study_records.ts";

const RECORD_BYTES_MAX = 256 * 1024 ** 2;
/** Levels above a folder that are searched for a renamed one. Three reach over `study/day1/predictions`. */
const LEVELS_MAX = 3;
/** A folder with more subfolders is not searched. Higher: a study with a folder per video is slower. */
const SUBFOLDERS_MAX = 256;

/** The names in a folder. A link is among the files, and may also be a folder. */
interface Listing {
  readonly files: ReadonlySet<string>;
  readonly folders: ReadonlySet<string>;
}

/** A snapshot of folders. All paths are absolute. */
export class StudyFolders {
  /** A sentence for each record that cannot be read, by its folder. */
  readonly problems = new Map<string, string>();
  readonly #home = homedir();
  readonly #unreadable = new Set<string>();
  readonly #provenances = new Map<string, Promise<Provenance | undefined>>();

  readonly list = memoized((folder: string): Listing => {
    const [files, folders] = [new Set<string>(), new Set<string>()];
    try {
      for (const { name, isFile, isDirectory } of Deno.readDirSync(folder)) {
        if (!isDirectory) files.add(name);
        if (!isFile && !name.startsWith(".")) folders.add(name);
      }
    } catch (error) {
      if (!isUnreachable(error)) throw error;
      this.#unreadable.add(folder);
    }
    return { files, folders };
  });

  /**
   * Returns whether a folder may be one study's. The folders in `/mnt`, `/tmp` or a home folder belong to
   * anything, may be shares that hang, or need macOS's consent.
   */
  readonly maySearch = memoized((folder: string): boolean =>
    ancestorsOf(folder).length > 2 && !isWithin(folder, this.#home) &&
    !isPublicMode(pathInfo(folder)?.mode)
  );

  /** Returns a folder and those above it that may hold the rest of its study, the nearest first. */
  readonly around = memoized((folder: string): string[] =>
    ancestorsOf(folder).filter((one, level) =>
      level <= 1 || level <= LEVELS_MAX && this.maySearch(one)
    )
  );

  /** Returns the folders in which the rest of a study may lie, the nearest first. */
  readonly neighbours = memoized((folder: string): string[] => [
    ...new Set(this.around(folder).flatMap(this.#withSubfolders)),
  ]);

  /** Returns `top` and its subfolders at all depths, without hidden ones and those of trained models. */
  below(
    top: string,
    { max, followsLinks }: { readonly max: number; readonly followsLinks: boolean },
  ): { folders: string[]; unreadable: string[]; isComplete: boolean } {
    const [folders, linked] = [[top], new Array<string>()];
    const [visited, broken] = [new Set<string>(), new Array<string>()];
    // A folder that is also reached through a link keeps its own path.
    const found: string[] = [];
    for (let folder; found.length < max && (folder = folders.pop() ?? linked.pop());) {
      const { files, folders: inner } = this.list(folder);
      const real = followsLinks && !this.#unreadable.has(folder)
        ? Deno.realPathSync(folder)
        : folder;
      if (visited.has(real) || folder !== top && files.has(MODEL_LOG_NAME)) continue;
      visited.add(real);
      found.push(folder);
      for (const name of [...inner].filter((one) => !isStorageFolder(one)).sort().reverse()) {
        const path = join(folder, name);
        if (!files.has(name)) folders.push(path);
        else if (!followsLinks) continue;
        else if (pathInfo(path)?.isDirectory) linked.push(path);
        // A share that is not mounted leaves a broken link. One with an extension led to a file.
        else if (folder === top && !pathInfo(path) && extname(name) === "") broken.push(path);
      }
    }
    const unreadable = [...found.filter((folder) => this.#unreadable.has(folder)), ...broken];
    return { folders: found, unreadable, isComplete: folders.length + linked.length === 0 };
  }

  /** Returns the `.slp` files in a folder that have a provenance record, whether or not they still exist. */
  readonly recordedIn = memoized(async (folder: string): Promise<string[]> => {
    const own = await this.provenance(join(folder, PROVENANCE_NAME));
    const ending = provenancePathOf("");
    return [
      ...own?.results.map(({ path }) => path).filter((path) => path === basename(path)) ?? [],
      ...[...this.list(folder).files].filter((name) => name.endsWith(ending))
        .map((name) => name.slice(0, -ending.length)),
    ].filter((name) => /\.slp$/i.test(name) && !name.startsWith("."))
      .map((name) => join(folder, name)).sort();
  });

  /** Links are left out for the same reason. */
  readonly #withSubfolders = memoized((folder: string): string[] => {
    const { files, folders } = this.list(folder);
    const names = [...folders].filter((name) => !files.has(name)).sort();
    return [
      folder,
      ...names.length > SUBFOLDERS_MAX ? [] : names.map((name) => join(folder, name)),
    ];
  });

  readonly record = memoized((folder: string): FolderRecord => this.#readRecord(folder));

  /** Returns what `export` has recorded in the folder of a study. */
  readonly tablesRecord = memoized((folder: string): TablesRecord | undefined =>
    this.#read(
      join(folder, TABLES_RECORD),
      tablesRecordSchema,
      "Delete it, and repeat `sleap-rtc export` with your formats.",
    )
  );

  /** Returns the copies that any release has recorded in a folder, by their names. */
  copies(folder: string): FolderRecord["copies"] {
    const old = this.#read(join(folder, OLD_COPY_RECORD), oldCopyRecordSchema);
    return { ...old, ...this.record(folder).copies };
  }

  /** Returns whether its folder lists a file. */
  has(path: string): boolean {
    return this.list(dirname(path)).files.has(basename(path));
  }

  correction(file: string): CorrectionRecord | undefined {
    const path = file + CORRECTION_ENDING;
    return this.has(path) ? this.#read(path, correctionSchema) : undefined;
  }

  /** Returns the poses with which the user has decided against a file, and the path of the chosen one. */
  rejection(file: string): { poses: string; chosen: string } | undefined {
    const rejection = this.record(dirname(file)).rejected?.[basename(file)];
    return rejection && { ...rejection, chosen: resolve(dirname(file), rejection.chosen) };
  }

  provenance(path: string): Promise<Provenance | undefined> {
    const known = this.#provenances.get(path);
    if (known !== undefined || !this.has(path)) return known ?? Promise.resolve(undefined);
    const reading = readProvenance(path, readTextInline);
    this.#provenances.set(path, reading);
    return reading;
  }

  /** Saves a second read of a record that the caller has. */
  addProvenance(path: string, record: Provenance | undefined): void {
    this.#provenances.set(path, Promise.resolve(record));
  }

  /** Returns the record of the job that has made `file`, in a shared folder or in its own. */
  async tracking(file: string): Promise<Provenance | undefined> {
    const record = await this.provenance(provenancePathOf(file)) ??
      await this.provenance(join(dirname(file), PROVENANCE_NAME));
    return downloadedDigest(record, file) === undefined ? undefined : record;
  }

  /**
   * Changes the record of a folder as it is on the disk now. The snapshot keeps the old one.
   *
   * @throws {UsageError} If a record in the folder is damaged.
   */
  async update(folder: string, change: (record: FolderRecord) => void): Promise<void> {
    const record = this.#readRecord(folder);
    this.requireReadable(folder);
    const before = JSON.stringify(record);
    change(record);
    const text = JSON.stringify(record);
    if (text !== before) await replaceText(join(folder, FOLDER_RECORD), text);
  }

  /** @throws {UsageError} If a record that was read in the folder is damaged. */
  requireReadable(folder: string): void {
    const problem = this.problems.get(folder);
    if (problem !== undefined) throw badInput(problem);
  }

  #readRecord(folder: string): FolderRecord {
    return this.#read(join(folder, FOLDER_RECORD), folderRecordSchema) ??
      { format: 1, copies: {}, copy_folders: [], exports: {} };
  }

  #read<Value>(
    path: string,
    schema: z.ZodType<Value>,
    advice = "Delete it, and repeat `sleap-rtc review --swaps`, which keeps all copies.",
  ): Value | undefined {
    const info = fileInfo(path);
    if (info === undefined) return undefined;
    // The reader allocates its whole limit. Another command may have just replaced the file.
    const bytesMax = Math.min(RECORD_BYTES_MAX, 2 * info.size + 65_536);
    try {
      const decoded = decodeJson(readTextSync(path, { what: "study record", bytesMax }), schema);
      if (decoded.ok) return decoded.value;
      this.problems.set(dirname(path), `${path} is damaged or from a later release. ${advice}`);
    } catch (error) {
      if (!(error instanceof TextFileError)) throw error;
      this.problems.set(dirname(path), error.message);
    }
    return undefined;
  }
}

/** Returns the digest that a result had when it was downloaded. */
export function downloadedDigest(record: Provenance | undefined, file: string): string | undefined {
  const name = basename(file).normalize();
  return record?.results.find(({ path }) => path.normalize() === name)?.sha256;
}

/** Returns the task that has made a result. */
export function taskOf(record: Provenance | undefined): JobId | undefined {
  return record && isJobId(record.job_id) ? jobOfRunId(record.job_id) : undefined;
}

/** Returns `undefined` unless `path` leads to a file that this user may see. */
export function fileInfo(path: string): Deno.FileInfo | undefined {
  const info = pathInfo(path);
  return info?.isFile ? info : undefined;
}

function pathInfo(path: string): Deno.FileInfo | undefined {
  try {
    return Deno.statSync(path);
  } catch (error) {
    if (isUnreachable(error)) return undefined;
    throw error;
  }
}

/** A neighbouring folder may be a colleague's, or a share that has gone. Each has its own error code. */
function isUnreachable(error: unknown): boolean {
  return error instanceof Deno.errors.NotCapable || error instanceof Error && "code" in error;
}
