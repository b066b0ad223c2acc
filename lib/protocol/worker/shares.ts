/** What the queue needs to know about people to order their jobs. Computed from the ledger. */

import { z } from "zod";
import { personSchema } from "../member/person.ts";

/** People in one message. Those left out have used the least, and count as newcomers. */
export const PEOPLE_MAX = 500;

/** How urgent a job is. */
export const prioritySchema = z.enum(["high", "normal", "low"]);
/** How urgent a job is. */
export type Priority = z.infer<typeof prioritySchema>;

const shareSchema = z.object({
  /** Recent GPU time; older use counts for less. */
  used_ms: z.number().min(0),
  /** When the person's latest job started, in milliseconds since 1970; 0 if none did. */
  last_start_ms: z.number().min(0),
  /** Whether the person has high-priority hours left. */
  has_high_hours: z.boolean(),
});
/** Where one person stands. */
export type Share = z.infer<typeof shareSchema>;

/** Where everybody stands. */
export const sharesSchema = z.object({
  /** When this was computed, in milliseconds since 1970. */
  at_ms: z.number().min(0),
  people: z.array(shareSchema.extend({ person: personSchema })).max(PEOPLE_MAX),
  /** For everybody who is not listed. */
  newcomer: shareSchema,
});
/** Where everybody stands. */
export type Shares = z.infer<typeof sharesSchema>;
