/** Reads the files and folders of a study. Each is present, absent, or unknown with a reason. */

import { readdir } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { setImmediate } from "node:timers/promises";
import type { z } from "zod";
import { memoized } from "../../base/memoized.ts";
import { ABSENT, present, type ReadResult, type Unknown, unknown } from "../../base/read_result.ts";
import { digestFile } from "../../files/transfer/file_digest.ts";
import { stampOf } from "../../os/disk/file_stamp.ts";
import { unknownAfter } from "../../os/disk/probe.ts";
import { readFully } from "../../os/file_bytes.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import { nextProvenanceSchema } from "../../results/provenance.ts";
import type { PoseDifference } from "../../sleap/labels/core/pose_signature.ts";
import { fingerprintFile } from "../../sleap/labels/fingerprint.ts";
import type { ResultReader } from "../../sleap/labels/result_reader.ts";
import { LabelsRefused, LabelsUnsupported } from "../../sleap/labels/slp/refusal.ts";
import { hdf5Bytes, isHdf5, SIGNATURE_BYTES } from "../../sleap/labels/slp/signature.ts";
import type { KnownPrediction, KnownPredictions } from "../local/known_predictions.ts";
import { FOLDER_RECORD, spellingKey } from "./core/file_names.ts";
import type { StudyJob } from "./core/job_record.ts";
import type { Unreadable } from "./core/scan.ts";
import { folderRecordSchema } from "./core/study_records.ts";
import { DiskAccess } from "./disk_access.ts";
import { ReaderPool } from "./reader_pool.ts";

const RECORD_BYTES_MAX = 256 * 1024 ** 2;
/** Reads in one turn of the event loop. Higher: a slow disk delays other work for longer. */
const READS_PER_TURN = 64;

export const DAMAGED = unknown("it is damaged");
const BUSY = unknown("another program has it open");

/** The names in a folder. A link is in both sets, because it may lead to either. */
export interface Listing {
  readonly files: ReadonlySet<string>;
  readonly folders: ReadonlySet<string>;
}

const NO_NAMES: Listing = { files: new Set(), folders: new Set() };

type Labels = ResultReader["labels"];
type Read<Value> = Promise<ReadResult<Value>>;
type CachedFact<Name extends keyof KnownPrediction> = NonNullable<KnownPrediction[Name]>;

/** Returns a value for a search, which can only follow what it sees. It treats unknown as absent. */
export async function ifPresent<Value>(read: Read<Value>): Promise<Value | undefined> {
  const result = await read;
  return result.state === "present" ? result.value : undefined;
}

function unsupported({ message }: LabelsUnsupported): Unknown & { readonly isUnsupported: true } {
  return { ...unknown(message), isUnsupported: true };
}

export function faultOf(path: string, result: Unknown): Unreadable {
  if ("isUnsupported" in result) return { path, reason: result.reason, cause: "unsupported" };
  const cause = result === DAMAGED ? "damaged" : result === BUSY ? "busy" : "other";
  return { path, reason: result.reason, cause };
}

/**
 * A snapshot, which reads each fact at most once. Take a new one after the files have changed. A file
 * whose stamp is unchanged since an earlier command is not read again.
 */
export class StudyDisk implements AsyncDisposable {
  readonly known: KnownPredictions;
  readonly readers = new ReaderPool();
  readonly #access = new DiskAccess();
  readonly #signal: AbortSignal | undefined;
  readonly #busy: ReadonlySet<string> | undefined;
  readonly #jobs = new Map<string, Read<StudyJob>>();
  #reads = 0;

  /** `busy` has the files that could not be replaced or removed. Their content may be about to change. */
  constructor(
    known: KnownPredictions,
    options: { readonly signal?: AbortSignal | undefined; readonly busy?: ReadonlySet<string> } =
      {},
  ) {
    this.known = known;
    this.#signal = options.signal;
    this.#busy = options.busy;
  }

  /** Absent if the path is a file. */
  async folder(path: string): Read<Deno.FileInfo> {
    const info = await this.#access.folderInfo(path);
    return info.state === "present" && !info.value.isDirectory ? ABSENT : info;
  }

  /** Absent if the path is a folder. */
  async file(path: string): Read<Deno.FileInfo> {
    const info = await this.#access.fileInfo(path);
    return info.state === "present" && !info.value.isFile ? ABSENT : info;
  }

  readonly listing = memoized((path: string) => this.#readFolder(path, listFolder));
  readonly realPath = memoized((path: string) => this.#readFolder(path, Deno.realPath));

  readonly sha256 = memoized((path: string): Read<string> =>
    this.#busy?.has(path)
      ? Promise.resolve(BUSY)
      : this.#cached(path, "sha256", async () => (await digestFile(path)).sha256)
  );
  /** Identifies a video without reading all of it. It begins with the size. */
  readonly fingerprint = memoized((path: string) =>
    this.#cached(path, "fingerprint", () => fingerprintFile(path))
  );
  readonly videoLengths = memoized((path: string) =>
    this.#cached(path, "lengths", async () => {
      const shapes = await this.readers.use((labels) => labels.readShapes(path, undefined));
      return shapes.flatMap(({ frames }) => frames ?? []);
    })
  );
  readonly signature = memoized((path: string) =>
    this.#readPoses(path, "signature", (labels) => labels.poseSignature(path))
  );
  readonly outline = memoized((path: string) =>
    this.#readPoses(path, "outline", (labels) => labels.outline(path))
  );
  readonly count = memoized((path: string) =>
    this.#readPoses(path, "count", (labels) => labels.countPredictions(path))
  );
  /** The export formats in which releases up to 0.7.0 have lost some of a file's poses. */
  readonly lossyFormats = memoized((path: string) =>
    this.#readPoses(path, "lossyFormats", (labels) => labels.lossyFormats(path))
  );
  /** The first file of each video that a pose file refers to. */
  readonly videoFiles = memoized((path: string) =>
    this.#readPoses(path, "videos", async (labels) => {
      const [listed = []] = await labels.listVideos([path]);
      return listed.map(({ files: [first = ""] }) => first);
    })
  );
  readonly folderRecord = memoized((folder: string) =>
    this.record(join(folder, FOLDER_RECORD), folderRecordSchema)
  );

  /** Returns whether a file is still as this snapshot has it, or has gone. A user may save at any time. */
  async isUnchanged(path: string): Promise<boolean> {
    const now = await new StudyDisk(this.known).sha256(path);
    return now.state === "absent" ||
      now.state === "present" && now.value === await ifPresent(this.sha256(path));
  }

  /** Returns the names that can be seen in a folder. */
  async names(folder: string): Promise<Listing> {
    return await ifPresent(this.listing(folder)) ?? NO_NAMES;
  }

  provenance(path: string): Read<StudyJob> {
    return this.#jobs.getOrInsertComputed(path, () => this.record(path, nextProvenanceSchema()));
  }

  /** Saves a second read of a record that the caller has. */
  addProvenance(path: string, record: StudyJob): void {
    this.#jobs.set(path, Promise.resolve(present(record)));
  }

  /** A record is unknown if it is damaged, or comes from a later release. */
  async record<Value>(path: string, schema: z.ZodType<Value>): Read<Value> {
    const text = await this.text(path, (bytes) => new TextDecoder().decode(bytes));
    if (text.state !== "present") return text;
    const decoded = decodeJson(text.value, schema);
    return decoded.ok ? present(decoded.value) : DAMAGED;
  }

  async text(path: string, decode: (bytes: Uint8Array) => string): Read<string> {
    const text = await this.#readFile(
      path,
      ({ size }) => size > RECORD_BYTES_MAX ? undefined : decode(Deno.readFileSync(path)),
    );
    if (text.state !== "present") return text;
    return text.value === undefined || text.value.includes("\0") ? DAMAGED : present(text.value);
  }

  /** Returns the frames in which two files show different poses or tracks. */
  async difference(path: string, other: string): Read<PoseDifference> {
    const digest = await this.sha256(other);
    if (digest.state !== "present") return digest;
    return await this.#readFile(path, async (info) => {
      const { differences } = this.known.get(path, stampOf(info));
      const found = differences?.[digest.value] ??
        await this.readers.use((labels) => labels.poseDifference(path, other));
      this.known.add(path, stampOf(info), {
        differences: { ...differences, [digest.value]: found },
      });
      return found;
    });
  }

  /**
   * Returns a typed or recorded path as its folders spell it, from `top` on.
   *
   *     mice/Videos/a.mp4   <- on a Mac, also the answer for mice/videos/a.mp4
   */
  async spelled(top: string, path: string): Promise<string> {
    if (spellingKey(path) === spellingKey(top)) return top;
    if (dirname(path) === path || !spellingKey(path).startsWith(spellingKey(top))) return path;
    const folder = await this.spelled(top, dirname(path));
    const name = basename(path);
    const { files, folders } = await this.names(folder);
    if (files.has(name) || folders.has(name)) return join(folder, name);
    const twin = (await this.namesByKey(folder)).get(spellingKey(name));
    // A disk that tells the two apart has nothing under a name that it does not list.
    const isSame = twin && (await this.#access.fileInfo(join(folder, name))).state === "present";
    return join(folder, isSame ? twin : name);
  }

  /** Returns the names in a folder, by the form in which they are compared. */
  readonly namesByKey = memoized(async (folder: string) => {
    const { files, folders } = await this.names(folder);
    return new Map([...files, ...folders].map((name) => [spellingKey(name), name]));
  });

  async [Symbol.asyncDispose](): Promise<void> {
    this.known.save();
    await this.readers[Symbol.asyncDispose]();
  }

  async #readFolder<Value>(path: string, read: (path: string) => Promise<Value>): Read<Value> {
    this.#signal?.throwIfAborted();
    const folder = await this.folder(path);
    if (folder.state !== "present") return folder;
    return await this.#access.withDeadline(path, () => read(path).then(present, unknownAfter));
  }

  /** A file that vanishes during the read is unknown too: SLEAP deletes a file before it saves it. */
  async #readFile<Value>(
    path: string,
    read: (info: Deno.FileInfo) => Promise<Value> | Value,
  ): Read<Value> {
    if (++this.#reads % READS_PER_TURN === 0) await setImmediate();
    this.#signal?.throwIfAborted();
    const info = await this.#access.fileInfo(path);
    if (info.state !== "present") return info;
    if (!info.value.isFile) return unknown("it is not a file");
    try {
      return present(await read(info.value));
    } catch (error) {
      if (error instanceof LabelsUnsupported) return unsupported(error);
      return error instanceof LabelsRefused ? DAMAGED : unknownAfter(error);
    }
  }

  #cached<Name extends keyof KnownPrediction>(
    path: string,
    name: Name,
    read: () => Promise<CachedFact<Name>>,
  ): Read<CachedFact<Name>> {
    return this.#readFile(
      path,
      (info) => this.known.fact({ path, stamp: stampOf(info) }, name, read),
    );
  }

  #readPoses<Name extends keyof KnownPrediction>(
    path: string,
    name: Name,
    read: (labels: Labels) => Promise<CachedFact<Name>>,
  ): Read<CachedFact<Name>> {
    return this.#cached(path, name, async () => {
      await requireWhole(path);
      return await this.readers.use(read);
    });
  }
}

/** The reader would not tell a denied file from a damaged one, and has to restart after each of those. */
async function requireWhole(path: string): Promise<void> {
  using file = await Deno.open(path);
  const head = new Uint8Array(SIGNATURE_BYTES);
  await readFully(file, head);
  const { size } = await file.stat();
  if (isHdf5(head) && size < (hdf5Bytes(head) ?? 0)) {
    throw new LabelsRefused(`${path} is incomplete`);
  }
}

async function listFolder(path: string): Promise<Listing> {
  const listing = { files: new Set<string>(), folders: new Set<string>() };
  for (const entry of await readdir(path, { withFileTypes: true })) {
    if (!entry.isDirectory()) listing.files.add(entry.name);
    if (!entry.isFile()) listing.folders.add(entry.name);
  }
  return listing;
}
