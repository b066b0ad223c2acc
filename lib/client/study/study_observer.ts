/** Observes the facts that decisions about a study ask for. It decides nothing, and changes no study. */

import { readdir } from "node:fs/promises";
import type { z } from "zod";
import { isJobId } from "../../base/id.ts";
import { ABSENT, present, type ReadResult, unknown } from "../../base/read_result.ts";
import { digestFile } from "../../files/transfer/file_digest.ts";
import { stampOf } from "../../os/disk/file_stamp.ts";
import { unknownAfter } from "../../os/disk/probe.ts";
import { decodeUserText } from "../../os/disk/text_encoding.ts";
import { isPublicMode } from "../../os/folder_content.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import { nextProvenanceSchema } from "../../remote/run/provenance.ts";
import type { PoseDifference } from "../../sleap/labels/core/pose_signature.ts";
import { fingerprintFile } from "../../sleap/labels/fingerprint.ts";
import type { ResultReader } from "../../sleap/labels/result_reader.ts";
import { LabelsRefused } from "../../sleap/labels/training_package/refusal.ts";
import { FAILED_REASON } from "../../sleap/quality/video_quality.ts";
import type { KnownPrediction, KnownPredictions } from "../local/known_predictions.ts";
import { oldCopyRecordSchema } from "./compat/old_copies.ts";
import {
  DAMAGED,
  type FactKind,
  type Listing,
  PAIR_SEPARATOR,
  type PathFacts,
  type Question,
} from "./core/inventory.ts";
import { correctionSchema, folderRecordSchema, tablesRecordSchema } from "./core/study_records.ts";
import { DiskAccess } from "./disk_access.ts";

const RECORD_BYTES_MAX = 256 * 1024 ** 2;

type Labels = ResultReader["labels"];
type Observation<Value> = Promise<ReadResult<Value>>;
type CachedFact<Name extends keyof KnownPrediction> = NonNullable<KnownPrediction[Name]>;

/** A file whose stamp is unchanged since an earlier command is not read again. */
export class StudyObserver implements AsyncDisposable {
  readonly #known: KnownPredictions;
  readonly #disk = new DiskAccess();
  #reader: Promise<ResultReader> | undefined;

  readonly #observers: { [Kind in FactKind]: (subject: string) => Observation<PathFacts[Kind]> } = {
    folder: async (path) => {
      const info = await this.#disk.folderInfo(path);
      if (info.state !== "present") return info;
      return info.value.isDirectory ? present({ isPublic: isPublicMode(info.value.mode) }) : ABSENT;
    },
    listing: (path) => this.#readFolder(path, listFolder),
    realPath: (path) => this.#readFolder(path, Deno.realPath),
    file: async (path) => {
      const info = await this.#disk.fileInfo(path);
      if (info.state !== "present") return info;
      const { isFile, size, mtime, ino } = info.value;
      if (!isFile) return ABSENT;
      return present({ bytes: size, modified: mtime?.toISOString() ?? null, inode: ino });
    },
    sha256: (path) => this.#cached(path, "sha256", async () => (await digestFile(path)).sha256),
    fingerprint: (path) => this.#cached(path, "fingerprint", () => fingerprintFile(path)),
    signature: (path) =>
      this.#readPoseFact(path, "signature", (labels) => labels.poseSignature(path)),
    outline: (path) => this.#readPoseFact(path, "outline", (labels) => labels.outline(path)),
    lossyFormats: (path) =>
      this.#readPoseFact(path, "lossyFormats", (labels) => labels.lossyFormats(path)),
    videoFiles: (path) =>
      this.#readPoseFact(path, "videos", async (labels) => {
        const [listed = []] = await labels.listVideos([path]);
        return listed.map(({ files: [first = ""] }) => first);
      }),
    difference: (pair) => {
      const [one = "", other = ""] = pair.split(PAIR_SEPARATOR);
      return this.difference(one, other);
    },
    provenance: (path) => this.#readRecord(path, nextProvenanceSchema()),
    folderRecord: (path) => this.#readRecord(path, folderRecordSchema),
    oldCopies: (path) => this.#readRecord(path, oldCopyRecordSchema),
    correction: (path) => this.#readRecord(path, correctionSchema),
    tablesRecord: (path) => this.#readRecord(path, tablesRecordSchema),
    failedVideos: async (path) => {
      // A spreadsheet may have saved it again.
      const table = await this.#readText(path, decodeUserText);
      return table.state === "present" ? await failedVideosIn(table.value) : table;
    },
    // If this computer's own folder fails, so does the command.
    seenResults: (job) =>
      Promise.resolve(isJobId(job) ? present(this.#known.seen.read(job)) : ABSENT),
  };

  constructor(known: KnownPredictions) {
    this.#known = known;
  }

  observe<Kind extends FactKind>({ kind, subject }: Question<Kind>): Observation<PathFacts[Kind]> {
    return this.#observers[kind](subject);
  }

  /** Returns the frames in which two files show different poses or tracks. */
  async difference(path: string, other: string): Observation<PoseDifference> {
    const digest = await this.#observers.sha256(other);
    if (digest.state !== "present") return digest;
    return await this.#readFile(path, async (info) => {
      const { differences } = this.#known.get(path, stampOf(info));
      const known = differences?.[digest.value];
      if (known !== undefined) return known;
      const found = await (await this.labels()).poseDifference(path, other);
      this.#known.add(path, stampOf(info), {
        differences: { ...differences, [digest.value]: found },
      });
      return found;
    });
  }

  /** An unchanged study needs no reader, and loading one takes as long as checking a hundred videos. */
  async labels(): Promise<Labels> {
    this.#reader ??= import("../../sleap/labels/result_reader.ts")
      .then((module) => module.borrowResultReader());
    return (await this.#reader).labels;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#known.save();
    await (await this.#reader)?.[Symbol.asyncDispose]();
  }

  async #readFolder<Value>(
    path: string,
    read: (path: string) => Promise<Value>,
  ): Observation<Value> {
    const folder = await this.#observers.folder(path);
    if (folder.state !== "present") return folder;
    return await this.#disk.withDeadline(path, () => read(path).then(present, unknownAfter));
  }

  /** A file that vanishes during the read is unknown too: SLEAP deletes a file before it saves it. */
  async #readFile<Value>(
    path: string,
    read: (info: Deno.FileInfo) => Promise<Value> | Value,
  ): Observation<Value> {
    const info = await this.#disk.fileInfo(path);
    if (info.state !== "present") return info;
    if (!info.value.isFile) return unknown("it is not a file");
    try {
      return present(await read(info.value));
    } catch (error) {
      return error instanceof LabelsRefused ? DAMAGED : unknownAfter(error);
    }
  }

  #cached<Name extends keyof KnownPrediction>(
    path: string,
    name: Name,
    read: () => Promise<CachedFact<Name>>,
  ): Observation<CachedFact<Name>> {
    return this.#readFile(
      path,
      (info) => this.#known.fact({ path, stamp: stampOf(info) }, name, read),
    );
  }

  #readPoseFact<Name extends keyof KnownPrediction>(
    path: string,
    name: Name,
    read: (labels: Labels) => Promise<CachedFact<Name>>,
  ): Observation<CachedFact<Name>> {
    return this.#cached(path, name, async () => {
      // The reader's refusal would not tell a denied file from a damaged one.
      (await Deno.open(path)).close();
      return await read(await this.labels());
    });
  }

  async #readText(path: string, decode: (bytes: Uint8Array) => string): Observation<string> {
    const text = await this.#readFile(
      path,
      ({ size }) => size > RECORD_BYTES_MAX ? undefined : decode(Deno.readFileSync(path)),
    );
    if (text.state !== "present") return text;
    return text.value === undefined || text.value.includes("\0") ? DAMAGED : present(text.value);
  }

  async #readRecord<Value>(path: string, schema: z.ZodType<Value>): Observation<Value> {
    const text = await this.#readText(path, (bytes) => new TextDecoder().decode(bytes));
    if (text.state !== "present") return text;
    const decoded = decodeJson(text.value, schema);
    return decoded.ok ? present(decoded.value) : DAMAGED;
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

/** Their flag is no evidence, because users can turn it off. */
async function failedVideosIn(table: string): Observation<string[]> {
  if (!table.includes(FAILED_REASON)) return present([]);
  const { CsvError, parse } = await import("csv-parse/sync");
  try {
    const rows = parse<Record<string, string | undefined>>(table, { columns: true, bom: true });
    return present(
      rows.flatMap(({ video, unmeasured }) => video && unmeasured === FAILED_REASON ? video : []),
    );
  } catch (error) {
    if (error instanceof CsvError) return DAMAGED;
    throw error;
  }
}
