/** Remembers what predictions files and their exports contain, so that a growing study does not read them again. */

import { basename, dirname, join } from "node:path";
import { z } from "zod";
import type { SavedResults } from "../../results/result_folder.ts";
import { cacheFormat, StampedCache } from "../../files/stamped_cache.ts";
import { sha256OfText } from "../../files/transfer/file_digest.ts";
import { stampOf } from "../../os/disk/file_stamp.ts";
import { infoIfPresent } from "../../os/folder_content.ts";
import { JobRecords } from "../../results/job_records.ts";
import { poseOutlineSchema } from "../../sleap/labels/core/pose_outline.ts";
import {
  poseDifferenceSchema,
  poseSignatureSchema,
} from "../../sleap/labels/core/pose_signature.ts";
import type { PredictionCount } from "../../sleap/labels/prediction_summary.ts";
import { isExportedFile } from "../../sleap/runner/result_files.ts";

const countSchema: z.ZodType<PredictionCount> = z.object({
  animals: z.number(),
  frames: z.number(),
  perFrame: z.number(),
  perFrameMax: z.number(),
  untrackedMax: z.number(),
  tracks: z.number(),
  missingParts: z.array(z.string()),
  hasOnlyCentroids: z.boolean(),
  hasLabels: z.literal(true).exactOptional(),
});

const factsSchema = z.object({
  count: countSchema.optional(),
  sha256: z.string().optional(),
  signature: poseSignatureSchema.optional(),
  outline: poseOutlineSchema.optional(),
  lossyFormats: z.array(z.string()).optional(),
  /** How it differs from other files, by their digests. */
  differences: z.record(z.string(), poseDifferenceSchema).optional(),
  /** Of a video. */
  fingerprint: z.string().optional(),
  /** The numbers of frames that SLEAP may have recorded for a video. */
  lengths: z.array(z.int()).optional(),
  /** The first file of each video that it refers to. */
  videos: z.array(z.string()).optional(),
});
/** What is known about one version of a predictions file. */
export type KnownPrediction = z.infer<typeof factsSchema>;

const FORMAT = cacheFormat("predictions", factsSchema);

/** The facts that one installation has, in a cache for each folder of predictions. */
export class KnownPredictions {
  readonly records: JobRecords;
  readonly #caches = new Map<string, StampedCache<KnownPrediction>>();

  constructor(jobsFolder: string, records = new JobRecords(jobsFolder)) {
    this.records = records;
  }

  get(path: string, stamp: string | undefined): KnownPrediction {
    return this.#cacheOf(path).get(basename(path), stamp) ?? {};
  }

  /** Adds to the facts about the file with that stamp. */
  add(path: string, stamp: string | undefined, facts: KnownPrediction): void {
    this.#cacheOf(path).set(basename(path), stamp, { ...this.get(path, stamp), ...facts });
  }

  /** Calls `read` unless the fact is known about the file with that stamp. */
  async fact<Name extends keyof KnownPrediction>(
    { path, stamp }: { readonly path: string; readonly stamp: string | undefined },
    name: Name,
    read: () => Promise<NonNullable<KnownPrediction[Name]>>,
  ): Promise<NonNullable<KnownPrediction[Name]>> {
    const known = this.get(path, stamp)[name];
    if (known !== undefined) return known;
    const fact = await read();
    this.add(path, stamp, { [name]: fact });
    return fact;
  }

  /** Counts predictions that have just been downloaded. Saves the count, their digest and those of their exports. */
  async countDownload(
    path: string,
    { folder, files }: SavedResults,
    countFile: (path: string) => Promise<PredictionCount>,
  ): Promise<PredictionCount> {
    for (const { path: name, bytes, sha256 } of files.filter((file) => isExportedFile(file.path))) {
      await this.addMoved(join(folder, name), { bytes, sha256 });
    }
    const info = await Deno.stat(path);
    const count = await countFile(path);
    const saved = files.find((file) =>
      join(folder, file.path) === path && file.bytes === info.size
    );
    // Moving the file has just set the time of its status, but any edit would also set that of its content.
    const stamp = stampOf(info, Infinity);
    const cache = this.#cacheOf(path);
    cache.set(basename(path), stamp, { count, sha256: saved?.sha256 });
    cache.save();
    return count;
  }

  /** Saves the digest of a file that has just been moved into place. */
  async addMoved(
    path: string,
    { bytes, sha256 }: { bytes: number; sha256: string },
  ): Promise<void> {
    const info = await infoIfPresent(path);
    if (info?.size !== bytes) return;
    this.#cacheOf(path).set(basename(path), stampOf(info, Infinity), { sha256 });
  }

  save(): void {
    for (const cache of this.#caches.values()) cache.save();
  }

  #cacheOf(path: string): StampedCache<KnownPrediction> {
    const folder = dirname(path);
    const cache = this.#caches.get(folder) ??
      new StampedCache(
        this.records.folder,
        FORMAT,
        sha256OfText(folder).slice(0, 32),
      );
    this.#caches.set(folder, cache);
    return cache;
  }
}
