/**
 * Defines a publication: a task that never runs, and whose inputs are a model for the whole room.
 * Other tasks depend on it as they do on a training.
 */

import { createHash } from "node:crypto";
import { z } from "zod";
import type { JobId } from "../../base/id.ts";
import { jobIdSchema, sha256Schema } from "../name/name.ts";
import { trainerNeedSchema, trainerVersionSchema } from "./run.ts";

/** Models under one name. A pipeline has at most two steps. */
export const PUBLISHED_STEPS_MAX = 2;

/** The word for `--model` that means the project's newest model. */
export const LATEST_MODEL = "latest";

const ID_PREFIX = "job-model";
/** With the prefix, the longest ID that a mandate allows. */
const ID_DIGITS = 16;
const ID_PATTERN = new RegExp(`^${ID_PREFIX}[0-9a-f]{${ID_DIGITS}}$`);

const timeSchema = z.number().min(0).max(8e15);

/** The name of a published model. Lower case only, so that two names never look alike. */
export const modelNameSchema = z.string()
  .regex(/^[a-z0-9][a-z0-9._-]{0,63}$/, "Use 1 to 64 characters (a-z 0-9 . _ -), as in flies-v1")
  .refine((name) => name !== LATEST_MODEL && !name.startsWith("job-"), "Choose another name");

/** What a publication says about its model. Its owner signs this as the specification's `model`. */
export const publicationSchema = z.object({
  name: modelNameSchema,
  /** Identifies the files by their paths and content. */
  digest: sha256Schema,
  runner: z.string().max(32),
  /** The type of each step. */
  types: z.array(z.string().max(64)).min(1).max(PUBLISHED_STEPS_MAX),
  trainer_version: trainerVersionSchema.optional(),
  /** Set if some supported trainers cannot run it. */
  trainer_need: trainerNeedSchema.optional(),
  labelled_frames: z.int().min(0).optional(),
  /** Absent if it may be too good. */
  error_median_px: z.number().min(0).optional(),
  /** The frames that it was measured on. */
  validation_frames: z.int().min(0).optional(),
  trained_at_ms: timeSchema,
  published_at_ms: timeSchema,
});

/** What a publication says about its model. */
export type Publication = z.infer<typeof publicationSchema>;

/**
 * Returns the ID of a publication. Every member sees these IDs, so each is derived from its owner and
 * content: nobody can give another task the same ID, and a task that names one gets exactly that model.
 */
export function publicationId(ownerKey: string, model: Publication): JobId {
  const info = [ownerKey, model.name, model.digest, model.published_at_ms];
  const digest = createHash("sha256").update(JSON.stringify(info)).digest("hex");
  return jobIdSchema.parse(ID_PREFIX + digest.slice(0, ID_DIGITS));
}

/** Returns whether a text has the form of a publication's ID. No generated job ID has. */
export function isPublicationId(id: string): boolean {
  return ID_PATTERN.test(id);
}

/** Returns the prefix of one step's files among a publication's inputs. */
export function publishedFolder(step: number): string {
  return `${step + 1}/`;
}
