/** A client's direct query for the room's workers, and its answer. */

import { z } from "zod";
import { requestIdSchema } from "../name/name.ts";
import { filtersSchema, workerListSchema } from "../worker/query.ts";

/**
 * From a client: lists the workers that match the filters. With `query_room`, the client asks
 * instead of registering with the server, and a `server_report` may precede the list.
 */
export const workerQuerySchema = z.object({
  type: z.enum(["query_workers", "query_room"]),
  request_id: requestIdSchema,
  filters: filtersSchema.default({}),
});
export type WorkerQueryMessage = z.infer<typeof workerQuerySchema>;

/** The worker's answer. */
export const workerListMessageSchema = z.object({
  type: z.literal("worker_list"),
  request_id: requestIdSchema,
  list: workerListSchema,
});
export type WorkerListMessage = z.infer<typeof workerListMessageSchema>;

/** From the admin: the server would answer with the list that follows, and with these facts. */
export const serverReportSchema = z.object({
  type: z.literal("server_report"),
  room_name: z.string().max(200).optional(),
  server_version: z.string().max(64).optional(),
});
export type ServerReport = z.infer<typeof serverReportSchema>;
