/** Extracts an untrusted ZIP file with zip.js. A refusal leaves no partial file behind. */

import { dirname, join } from "node:path";
// This entry point has no WebAssembly or worker files, which a bundle would have to carry.
import * as zip from "@zip.js/zip.js/lib/zip-core-native.js";
import { isSystemFile } from "../../../base/system_file.ts";
import { isWithin } from "../../../os/platform/paths.ts";
import {
  checkDistinctNames,
  checkEntry,
  checkTotalSize,
  ENTRIES_MAX,
  entryLabelOf,
} from "./entry_checks.ts";
import { type ArchiveFault, ArchiveRefused } from "./refusal.ts";

/** The library reads the whole index at once, and file contents in small chunks. */
const INDEX_BYTES_MAX = 16 * 1024 ** 2;

const OPTIONS: zip.ZipReaderConstructorOptions = {
  useWebWorkers: false,
  checkCrc32: true,
  checkLocalDirectory: true,
  checkOverlappingEntry: true,
  maxAppendedDataSize: 0,
  // `checkEntry` is stricter, and explains its refusals.
  filenameValidation: "tolerant",
};

/** Damage that the library would repair by guessing. Its strict mode also refuses valid files. */
const DAMAGE: ReadonlySet<string> = new Set([
  zip.WARNING_MISMATCHED_CENTRAL_DIRECTORY_OFFSET,
  zip.WARNING_MISMATCHED_ZIP64_END_OF_CENTRAL_DIRECTORY,
  zip.WARNING_MISSING_ZIP64_EXTRA_FIELD,
  zip.WARNING_TRAILING_CENTRAL_DIRECTORY_DATA,
  zip.WARNING_WRAPPED_ENTRIES_COUNT,
]);

/** The library's errors that have a more specific description than "is damaged". */
const PROBLEMS: ReadonlyMap<string, readonly [ArchiveFault, string]> = new Map([
  [zip.ERR_EOCDR_NOT_FOUND, ["damaged", "is incomplete"]],
  [zip.ERR_SPLIT_ZIP_FILE, ["unsupported", "is split into several parts"]],
  [zip.ERR_ENCRYPTED_CENTRAL_DIRECTORY, ["unsupported", "is encrypted"]],
  [zip.ERR_UNSUPPORTED_UINT64, ["too_large", "lists an impossible size"]],
  [zip.ERR_OVERLAPPING_ENTRY, ["overlap", "overlaps another entry"]],
  [zip.ERR_INVALID_CRC32, ["checksum", "is damaged: its checksum is wrong"]],
  [zip.ERR_INVALID_UNCOMPRESSED_SIZE, ["checksum", "is damaged: its size is wrong"]],
]);

/** Gives the library random access to an open file. */
class FileReader extends zip.Reader<Deno.FsFile> {
  readonly #file: Deno.FsFile;

  constructor(file: Deno.FsFile, size: number) {
    super(file);
    this.#file = file;
    this.size = size;
  }

  // Synchronous reads, because concurrent calls share the file's position.
  override readUint8Array(offset: number, length: number): Promise<Uint8Array<ArrayBuffer>> {
    const bytes = offset < 0 ? 0 : Math.max(0, Math.min(length, this.size - offset));
    if (bytes > INDEX_BYTES_MAX) {
      throw new ArchiveRefused("too_large", `The ZIP file's index is too large: ${bytes} bytes`);
    }
    const buffer = new Uint8Array(bytes);
    for (let filled = 0; filled < bytes;) {
      this.#file.seekSync(offset + filled, Deno.SeekMode.Start);
      const count = this.#file.readSync(buffer.subarray(filled));
      if (count === null) throw new ArchiveRefused("damaged", "The ZIP file shrank while in use");
      filled += count;
    }
    return Promise.resolve(buffer);
  }
}

/**
 * Extracts the archive at `path` into the empty folder `folder`. Nested archives stay packed, and
 * system files are left out.
 *
 * @throws {ArchiveRefused} If it is damaged, unsafe or too large.
 * @throws {Error} If it cannot be read, or the folder cannot be written.
 */
export async function unpackZip(path: string, folder: string): Promise<void> {
  using file = await Deno.open(path);
  const reader = new zip.ZipReader(new FileReader(file, (await file.stat()).size), OPTIONS);
  const listed = await explained("The ZIP file", listEntries(reader));
  const entries = listed.map((entry) => ({ entry, ...checkEntry(entry) }));
  checkTotalSize(listed);
  checkDistinctNames(entries);
  for (const { entry, name, isFolder } of entries) {
    if (name === "") continue;
    const subject = `The ZIP entry ${entryLabelOf(name)}`;
    const target = join(folder, ...name.split("/"));
    if (!isWithin(folder, target)) {
      throw new ArchiveRefused("name", `${subject} points outside the destination folder`);
    }
    await Deno.mkdir(isFolder ? target : dirname(target), { recursive: true, mode: 0o700 });
    if (isFolder) continue;
    if (entry.directory) throw new ArchiveRefused("not_a_file", `${subject} is marked as a folder`);
    await explained(subject, extract(entry, target));
  }
}

async function listEntries(reader: zip.ZipReader<Deno.FsFile>): Promise<zip.Entry[]> {
  const entries: zip.Entry[] = [];
  for await (const entry of reader.getEntriesGenerator()) {
    // The Finder adds one for each file, and some have names that other systems do not allow.
    if (entry.filename.split(/[\\/]/).some(isSystemFile)) continue;
    if (entries.push(entry) > ENTRIES_MAX) {
      throw new ArchiveRefused("too_large", `The ZIP file has more than ${ENTRIES_MAX} entries`);
    }
    if (entry.filename.includes("\ufffd")) {
      throw new ArchiveRefused("name", "The ZIP file has names that are not valid UTF-8");
    }
  }
  const damage = reader.warnings?.find(({ reason }) => DAMAGE.has(reason));
  if (damage === undefined) return entries;
  throw new ArchiveRefused("damaged", `The ZIP file is damaged: ${damage.reason}`);
}

async function extract(entry: zip.FileEntry, target: string): Promise<void> {
  // Never overwrite: names that are equal only on this file system would collide here.
  using output = await Deno.open(target, { write: true, createNew: true, mode: 0o600 });
  let bytes = 0;
  const sink = new WritableStream<Uint8Array>({
    async write(chunk) {
      bytes += chunk.length;
      if (bytes > entry.uncompressedSize) throw new Error(zip.ERR_INVALID_UNCOMPRESSED_SIZE);
      for (let rest = chunk; rest.length > 0;) rest = rest.subarray(await output.write(rest));
    },
  });
  try {
    await entry.getData(sink);
  } catch (error) {
    await Deno.remove(target);
    throw error;
  }
}

/** Turns the library's errors into refusals. Errors of the operating system pass through. */
async function explained<T>(subject: string, work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (cause) {
    if (!(cause instanceof Error) || cause instanceof ArchiveRefused) throw cause;
    if (/\(os error \d+\)/.test(cause.message)) throw cause;
    const [fault, problem] = PROBLEMS.get(cause.message) ?? ["damaged", "is damaged"];
    throw new ArchiveRefused(fault, `${subject} ${problem}`, { cause });
  }
}
