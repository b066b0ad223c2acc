/**
 * The files in which a trainer reports its progress. Model N of a job, counted from 1, has:
 *
 * - `N.csv`, with a row for each epoch. Without it, the worker follows the trainer's own log.
 * - `N.name`, by which a training that starts again finds its number.
 * - `N.json`, a {@linkcode LiveModel}, which is replaced as a whole.
 * - `N.train.EPOCH.png` and `N.validation.EPOCH.png`, written before that epoch's row.
 */

import { z } from "zod";

/** Environment variable naming the folder. */
export const LIVE_VARIABLE = "SLEAP_RTC_LIVE";
/** Maximum models reported per job. */
export const LIVE_MODELS_MAX = 16;
/** Recent batches kept per model. Higher: longer answers to each poll. */
export const LIVE_BATCHES_MAX = 64;
/** Recent epochs per model whose previews are kept. */
export const PREVIEW_EPOCHS_MAX = 1_000;
/** Maximum size of a preview. */
export const PREVIEW_BYTES_MAX = 1024 ** 2;
/** Maximum preview width or height in pixels, which bounds the memory needed to decode one. */
export const PREVIEW_SIDE_MAX = 4_096;
/** The data splits that have previews. */
export const PREVIEW_SPLITS = ["train", "validation"] as const;

/** Counted from 0. */
const indexSchema = z.int().min(0).max(999_999_999);

/** Training progress of one model. */
export const liveModelSchema = z.object({
  /** The name of the model's folder. */
  name: z.string().max(512),
  /** A sample of the batches, with the last of each epoch. */
  batches: z.array(z.object({ epoch: indexSchema, batch: indexSchema, loss: z.number() }))
    .max(LIVE_BATCHES_MAX),
  /** The epochs that have previews. */
  previews: z.array(indexSchema).max(PREVIEW_EPOCHS_MAX),
});
export type LiveModel = z.infer<typeof liveModelSchema>;

/** Identifies one preview image. */
export const previewIdSchema = z.object({
  model: z.int().min(1).max(LIVE_MODELS_MAX),
  epoch: indexSchema,
  split: z.enum(PREVIEW_SPLITS),
});
export type PreviewId = z.infer<typeof previewIdSchema>;

/** Returns the name that sleap-nn gives a preview. The live folder adds the model's number. */
export function previewName({ split, epoch }: Omit<PreviewId, "model">): string {
  return `${split}.${String(epoch).padStart(4, "0")}.png`;
}

const PNG_START = [0x89, 0x50, 0x4e, 0x47, 13, 10, 26, 10, 0, 0, 0, 13, 0x49, 0x48, 0x44, 0x52];
const PNG_END = [0, 0, 0, 0, 0x49, 0x45, 0x4e, 0x44, 0xae, 0x42, 0x60, 0x82];

/** Whether `bytes` has a PNG header and trailer, and is within the preview limits. */
export function isPreview(bytes: Uint8Array): boolean {
  const has = (part: readonly number[], at: number) =>
    part.every((byte, index) => bytes[at + index] === byte);
  const isPng = has(PNG_START, 0) && has(PNG_END, bytes.length - PNG_END.length);
  if (!isPng || bytes.length > PREVIEW_BYTES_MAX) return false;
  const header = new DataView(bytes.buffer, bytes.byteOffset + PNG_START.length, 8);
  return [0, 4].map((at) => header.getUint32(at))
    .every((side) => side > 0 && side <= PREVIEW_SIDE_MAX);
}
