/** One line of what a worker records about its life. */

import { z } from "zod";
import { peerIdSchema } from "../name/name.ts";
import { millisecondsSchema } from "./ledger_record.ts";

/** Characters of a message or a field; longer ones are cut. */
export const ENTRY_MESSAGE_MAX = 500;
/** Fields of an entry; further ones are dropped. */
export const ENTRY_FIELDS_MAX = 8;

/** Names a stretch of time in which one process's wall clock ran without a jump. */
export const clockIdSchema = z.string().min(1).max(96);

/** One line of a timeline. */
export const timelineEntrySchema = z.object({
  worker: peerIdSchema,
  /** Grows with each entry of a worker, across restarts. */
  sequence: z.int().min(1),
  /** Milliseconds since 1970, by `clock`. */
  at_ms: millisecondsSchema,
  clock: clockIdSchema,
  level: z.enum(["debug", "info", "warning", "error"]),
  /** As in the worker's log; `notice` for a line that has none, `clock` for a comparison of clocks. */
  event: z.string().max(64),
  message: z.string().max(ENTRY_MESSAGE_MAX),
  /** The facts of the line in the log, such as `peer_id`. */
  fields: z.record(
    z.string().max(64),
    z.union([z.string().max(ENTRY_MESSAGE_MAX), z.number(), z.boolean(), z.null()]),
  ).refine((fields) => Object.keys(fields).length <= ENTRY_FIELDS_MAX, "Too many fields"),
  /** Another worker's clock was this far ahead of ours, give or take half the round trip. */
  compared: z.object({
    clock: clockIdSchema,
    ahead_ms: z.number().min(-1e13).max(1e13),
    round_trip_ms: z.number().min(0).max(1e6),
  }).optional(),
});
/** One line of a timeline. */
export type TimelineEntry = z.infer<typeof timelineEntrySchema>;
