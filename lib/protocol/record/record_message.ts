/** Link messages for the ledger, holds and timelines. */

import { z } from "zod";
import { personSchema } from "../member/person.ts";
import { requestIdSchema } from "../name/name.ts";
import { millisecondsSchema, signedRecordSchema } from "./ledger_record.ts";
import { clockIdSchema, timelineEntrySchema } from "./timeline_entry.ts";

/** Maximum records or entries per page. Higher: verifying a page blocks a worker for longer. */
export const PAGE_LENGTH_MAX = 100;

const request = { request_id: requestIdSchema };
const cursorSchema = z.string().max(160);

/**
 * Sends a digest per day, and requests the records of the days that differ, newest first, starting
 * at the cursor `before`.
 */
const ledgerQuerySchema = z.object({
  type: z.literal("ledger_query"),
  ...request,
  digests: z.array(z.tuple([z.int().min(0), z.string().max(16)])).max(400),
  before: cursorSchema.optional(),
});
/** A request for the records that a ledger replica lacks. */
export type LedgerQuery = z.infer<typeof ledgerQuerySchema>;

const ledgerPageSchema = z.object({
  type: z.literal("ledger_page"),
  ...request,
  records: z.array(signedRecordSchema).max(PAGE_LENGTH_MAX),
  /** The cursor to send as `before` next. Absent on the last page. */
  next: cursorSchema.optional(),
});
/** The answer to a {@linkcode LedgerQuery}. */
export type LedgerPage = z.infer<typeof ledgerPageSchema>;

/** Pushes a new record. */
const ledgerUpdateSchema = z.object({ type: z.literal("ledger_news"), record: signedRecordSchema });

/**
 * Holds the worker for the sender's jobs; 0 ends the hold. Sending a duration avoids the need for
 * synchronized clocks.
 */
const holdRequestSchema = z.object({
  type: z.literal("hold_request"),
  ...request,
  duration_ms: millisecondsSchema,
  /** Whether to override limits and other people's holds. Only the room's owner may. */
  is_forced: z.boolean(),
});
/** A request to hold a worker. */
export type HoldRequest = z.infer<typeof holdRequestSchema>;

const holdAnswerSchema = z.object({
  type: z.literal("hold_answer"),
  ...request,
  /** The requester, as the worker identified them. */
  person: personSchema,
  /** Why nothing changed; absent if the request was granted. */
  refusal: z.string().max(512).optional(),
});

/** Requests the timeline entries after this sequence number. */
const timelineQuerySchema = z.object({
  type: z.literal("timeline_query"),
  ...request,
  after: z.int().min(0),
});

/** A full page means that there may be more. */
const timelinePageSchema = z.object({
  type: z.literal("timeline_page"),
  ...request,
  entries: z.array(timelineEntrySchema).max(PAGE_LENGTH_MAX),
});

const clockQuerySchema = z.object({ type: z.literal("clock_query"), ...request });
const clockReadingSchema = z.object({
  type: z.literal("clock_reading"),
  ...request,
  clock: clockIdSchema,
  at_ms: millisecondsSchema,
});

/** From a client to a worker. */
export const recordFromClientSchema = z.discriminatedUnion("type", [
  ledgerQuerySchema,
  ledgerUpdateSchema,
  holdRequestSchema,
  timelineQuerySchema,
]);

/** From a worker to a client. */
export const recordFromWorkerSchema = z.discriminatedUnion("type", [
  ledgerPageSchema,
  holdAnswerSchema,
  timelinePageSchema,
]);

/** From one worker to another. */
export const recordBetweenWorkersSchema = z.discriminatedUnion("type", [
  ledgerQuerySchema,
  ledgerPageSchema,
  ledgerUpdateSchema,
  clockQuerySchema,
  clockReadingSchema,
]);

/** Any ledger, hold or timeline message. */
export const recordMessageSchema = z.discriminatedUnion("type", [
  recordFromClientSchema,
  recordFromWorkerSchema,
  clockQuerySchema,
  clockReadingSchema,
]);
export type RecordMessage = z.infer<typeof recordMessageSchema>;
/** The messages that a worker can receive. */
export type RecordToWorker =
  | z.infer<typeof recordFromClientSchema>
  | z.infer<typeof recordBetweenWorkersSchema>;
/** The messages that replicate the ledger. */
export type LedgerMessage = Extract<RecordMessage, { type: `ledger_${string}` }>;
