/** Replaces a job's labels files with temporary packages that embed the needed frames. */

import { join } from "node:path";
import { z } from "zod";
import { errorMessage } from "../base/error_message.ts";
import { totalBytes } from "../sleap/labels/fingerprint.ts";
import type { InputFile } from "../sleap/labels/input_bundle.ts";
import { type EmbeddingOptions, embedFrames, InexactPackage } from "./frame_embedding.ts";
import { checkedSpec, type SentJob } from "./input_option.ts";
import type { JobVideo } from "./job_videos.ts";

/** A job with temporary packages. Disposing of it deletes them. */
export interface EmbeddedJob extends SentJob, AsyncDisposable {
  /** The total size of the packages. */
  readonly bytes: number;
}

/** The fields of a specification that list additional labels files. */
const LABEL_LISTS: readonly string[] = ["more_packages", "val_packages"];
const configFilesSchema = z.array(z.looseObject({ path: z.string() })).optional();

/** Why the frames could not be embedded, as a message for the user. */
export interface EmbeddingFailure {
  readonly reason: string;
  readonly code: "no_sleap_io" | "inexact" | "failed";
}

/**
 * Replaces each labels file that `videos` belong to with a package.
 *
 * @throws The signal's reason, if it is aborted.
 */
export async function embeddedJob(
  job: SentJob,
  videos: readonly JobVideo[],
  options: EmbeddingOptions,
): Promise<EmbeddedJob | EmbeddingFailure> {
  await using made = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-package-" });
  made.defer(() => Deno.remove(folder, { recursive: true }));
  const packages = new Map<string, InputFile>();
  const madeOf = new Map(job.madeOf);
  for (const [input, own] of Map.groupBy(videos, ({ labels }) => labels)) {
    const frames = own[0]?.packed ?? "all";
    const target = join(folder, `${packages.size}.pkg.slp`);
    const places = own.map(({ index, local = [] }) => [index, local] as const);
    try {
      const embedding = { labels: input.local, target, frames, videos: places };
      if (!await embedFrames(embedding, options)) {
        return {
          reason:
            'To upload only the needed frames, install SLEAP here: `uv tool install "sleap[nn]"`',
          code: "no_sleap_io",
        };
      }
    } catch (error) {
      options.signal.throwIfAborted();
      const code = error instanceof InexactPackage ? "inexact" : "failed";
      return { reason: errorMessage(error), code };
    }
    const path = input.path.replace(/(\.pkg)?(\.slp)?$/i, ".pkg.slp");
    packages.set(input.path, { path, local: target });
    madeOf.set(target, madeOf.get(input.local) ?? input.local);
  }
  const bytes = await totalBytes([...packages.values()].map(({ local }) => local));
  const kept = made.move();
  return {
    ...withPackages(job, packages),
    madeOf,
    bytes,
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}

function withPackages(
  { spec, packagePath, others }: SentJob,
  packages: ReadonlyMap<string, InputFile>,
): SentJob {
  const renamed = (path: unknown) => packages.get(String(path))?.path ?? path;
  const lists = Object.entries(spec).flatMap(([key, value]) =>
    LABEL_LISTS.includes(key) && Array.isArray(value) ? [[key, value.map(renamed)]] : []
  );
  return {
    spec: checkedSpec({
      ...spec,
      package: renamed(spec.package),
      ...Object.fromEntries(lists),
      config_files: configFilesSchema.parse(spec["config_files"])
        ?.map((file) => ({ ...file, path: renamed(file.path) })),
      restore_source_videos: true,
    }),
    packagePath: packages.get(spec.package)?.local ?? packagePath,
    others: others.map((file) => packages.get(file.path) ?? file),
  };
}
