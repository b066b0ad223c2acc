/** Decodes and checks the output of `train --json` and `discover --json`. */

import assert from "node:assert/strict";
import { join } from "node:path";
import { z } from "zod";
import { digestFile } from "../../../../lib/files/transfer/file_digest.ts";
import { manifestSchema } from "../../../../lib/protocol/job/manifest.ts";
import { decodeJson } from "../../../../lib/protocol/decoding/decode.ts";
import { workerListSchema } from "../../../../lib/protocol/worker/query.ts";
import { endsWith, type Stage } from "./stage.ts";

const trainedSchema = z.object({
  ok: z.literal(true),
  job: z.object({
    id: z.string(),
    worker: z.string(),
    folder: z.string(),
    epochs: z.int(),
    first_loss: z.number(),
    last_loss: z.number(),
    metrics: z.array(z.unknown()).optional(),
    files: manifestSchema.shape.files,
  }),
});
const discoveredSchema = workerListSchema.extend({
  via: z.enum(["admin", "server"]),
  took_ms: z.number(),
});
const failedSchema = z.object({
  ok: z.literal(false),
  error: z.string(),
  message: z.string(),
  exit_code: z.int(),
});

/** The final line of a successful training. */
export type Trained = z.infer<typeof trainedSchema>["job"];
/** The output of `discover --json`. */
export type Discovered = z.infer<typeof discoveredSchema>;
/** The final line of a failed command with `--json`. */
export type Failed = z.infer<typeof failedSchema>;

function lastLine<T>(text: string, schema: z.ZodType<T>): T {
  const decoded = decodeJson(text.trim().split("\n").at(-1) ?? "", schema);
  assert.ok(decoded.ok, decoded.ok ? "" : `${decoded.reason}: ${text}`);
  return decoded.value;
}

export function trained({ stdout }: { readonly stdout: string }): Trained {
  return lastLine(stdout, trainedSchema).job;
}

export function failed({ stdout }: { readonly stdout: string }): Failed {
  return lastLine(stdout, failedSchema);
}

/** Asserts that the downloaded files match both the manifest and the worker's originals. */
export async function assertWhole(
  stage: Stage,
  { id, worker, folder, files }: Trained,
): Promise<void> {
  assert.equal(folder, stage.results);
  assert.ok(files.some(({ path }) => path === "training_log.csv"));
  const here = [...Deno.readDirSync(folder)].map(({ name }) => name).sort();
  assert.deepEqual(here, [...files.map(({ path }) => path), "provenance.json"].sort());
  const there = join(stage.folder, "home", "workers", worker, "jobs", id, "output");
  for (const { path, sha256, bytes } of files) {
    const got = await digestFile(join(folder, path));
    assert.deepEqual(got, { sha256, bytes });
    assert.deepEqual(await digestFile(join(there, path)), got);
  }
}

/** Runs `discover --json` as a process. */
export async function discover({ lab }: Stage): Promise<Discovered> {
  const { stdout } = await endsWith(lab.start(["discover", "--json"]), 0);
  return lastLine(stdout, discoveredSchema);
}
