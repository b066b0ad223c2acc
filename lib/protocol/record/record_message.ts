/** What peers say on a link about the ledger, holds and timelines. */

import { z } from "zod";
import { personSchema } from "../member/person.ts";
import { requestIdSchema } from "../name/name.ts";
import { millisecondsSchema, signedRecordSchema } from "./ledger_record.ts";
import { clockIdSchema, timelineEntrySchema } from "./timeline_entry.ts";

/** Records or entries in one answer. Higher: checking a page holds a worker up for longer. */
export const PAGE_LENGTH_MAX = 100;

const request = { request_id: requestIdSchema };
const cursorSchema = z.string().max(160);

/** I have these days; send the records of those that differ, newest first, from `before` on. */
const ledgerQuerySchema = z.object({
  type: z.literal("ledger_query"),
  ...request,
  digests: z.array(z.tuple([z.int().min(0), z.string().max(16)])).max(400),
  before: cursorSchema.optional(),
});
/** A request for what a copy of the ledger lacks. */
export type LedgerQuery = z.infer<typeof ledgerQuerySchema>;

const ledgerPageSchema = z.object({
  type: z.literal("ledger_page"),
  ...request,
  records: z.array(signedRecordSchema).max(PAGE_LENGTH_MAX),
  /** What to ask for next, as `before`; absent on the last page. */
  next: cursorSchema.optional(),
});
/** The answer to a {@linkcode LedgerQuery}. */
export type LedgerPage = z.infer<typeof ledgerPageSchema>;

/** This record was just written. */
const ledgerNewsSchema = z.object({ type: z.literal("ledger_news"), record: signedRecordSchema });

/** Take only my jobs from now on, for this long; 0 ends the hold. A duration needs no common clock. */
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
  /** Who asked, as the worker sees it. */
  person: personSchema,
  /** Why nothing changed; absent if the request was granted. */
  refusal: z.string().max(512).optional(),
});

/** Send the entries of your timeline that follow this sequence number. */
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
  ledgerNewsSchema,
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
  ledgerNewsSchema,
  clockQuerySchema,
  clockReadingSchema,
]);

/** Any of them. */
export const recordMessageSchema = z.discriminatedUnion("type", [
  recordFromClientSchema,
  recordFromWorkerSchema,
  clockQuerySchema,
  clockReadingSchema,
]);
/** Any of them. */
export type RecordMessage = z.infer<typeof recordMessageSchema>;
/** Those that a worker can receive. */
export type RecordToWorker =
  | z.infer<typeof recordFromClientSchema>
  | z.infer<typeof recordBetweenWorkersSchema>;
/** Those that copy the ledger. */
export type LedgerMessage = Extract<RecordMessage, { type: `ledger_${string}` }>;
