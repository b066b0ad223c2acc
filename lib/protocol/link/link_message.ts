/**
 * All messages allowed on a link after its handshake, grouped by direction, and their decoders. An
 * unknown message type is not an error, because the peer may run another version.
 */

import { z } from "zod";
import type { RequestId } from "../../base/id.ts";
import { MINUTE_MS } from "../../base/time.ts";
import { memberMessageSchema } from "../member/member_message.ts";
import { decode, decodeJson, lazilyCompiled } from "../decoding/decode.ts";
import { requestIdSchema } from "../name/name.ts";
import { isNestedTooDeeply, NESTING_FAULT } from "../decoding/nesting.ts";
import {
  recordBetweenWorkersSchema,
  recordFromClientSchema,
  recordFromWorkerSchema,
  type RecordMessage,
  recordMessageSchema,
} from "../record/record_message.ts";
import { queueFromClientSchema, queueFromWorkerSchema } from "../worker/queue_message.ts";
import {
  type CopyFromClient,
  copyFromClientSchema,
  type CopyFromWorker,
  copyFromWorkerSchema,
} from "./copy_message.ts";
import {
  serverReportSchema,
  workerListMessageSchema,
  workerQuerySchema,
} from "./directory_message.ts";
import { diskQuerySchema, diskReportSchema } from "./disk_message.ts";
import {
  jobAliveSchema,
  jobFromClientSchema,
  jobFromWorkerSchema,
  type JobMessage,
} from "./job_message.ts";
import {
  equivocationMessageSchema,
  forgetWorkersSchema,
  type MeshMessage,
  meshMessageSchema,
  stateBroadcastSchema,
} from "./mesh_message.ts";
import { directPortSchema, type PathMessage, pathMessageSchema } from "./path_message.ts";
import { progressQuerySchema, progressReportSchema } from "./progress_message.ts";
import { type TaskMessage, taskMessageSchema } from "./task_message.ts";
import { type TransferMessage, transferMessageSchema } from "./transfer_message.ts";
import { messageTypeSchema, unknownRequestSchema } from "./unknown_request.ts";
import {
  type SubscriberMessage,
  watchFromClientSchema,
  watchFromWorkerSchema,
} from "./watch_message.ts";

/** Backpressure from a worker, before it blocks a machine: send only keepalives for this long. */
const linkPauseSchema = z.object({
  type: z.literal("link_pause"),
  duration_ms: z.int().min(0).max(MINUTE_MS),
});

/**
 * From a worker, and answered at once, to measure the round trip. TCP paths and relays report none,
 * and WebRTC's own figure can be 200 ms too high on a quiet link.
 */
const pingSchema = z.object({ type: z.literal("link_ping") });

/** The answer, from a worker or a client. */
const pongSchema = z.object({ type: z.literal("link_pong") });

/** From a client to a worker. */
export const fromClientSchema = z.discriminatedUnion("type", [
  workerQuerySchema,
  recordFromClientSchema,
  watchFromClientSchema,
  progressQuerySchema,
  pongSchema,
  queueFromClientSchema,
  jobFromClientSchema,
  jobAliveSchema,
  copyFromClientSchema,
  taskMessageSchema,
  transferMessageSchema,
  forgetWorkersSchema,
  memberMessageSchema,
  directPortSchema,
  diskQuerySchema,
]);
export type FromClient = z.infer<typeof fromClientSchema>;

/** From a worker to a client. */
export const fromWorkerSchema = z.discriminatedUnion("type", [
  workerListMessageSchema,
  serverReportSchema,
  recordFromWorkerSchema,
  watchFromWorkerSchema,
  progressReportSchema,
  pingSchema,
  linkPauseSchema,
  queueFromWorkerSchema,
  stateBroadcastSchema,
  equivocationMessageSchema,
  jobFromWorkerSchema,
  copyFromWorkerSchema,
  taskMessageSchema,
  jobAliveSchema,
  transferMessageSchema,
  memberMessageSchema,
  directPortSchema,
  diskReportSchema,
  unknownRequestSchema,
]);
export type FromWorker = z.infer<typeof fromWorkerSchema>;

/** From one worker to another. */
export const betweenWorkersSchema = z.discriminatedUnion("type", [
  meshMessageSchema,
  recordBetweenWorkersSchema,
  taskMessageSchema,
  pingSchema,
  pongSchema,
  memberMessageSchema,
  pathMessageSchema,
]);
export type BetweenWorkers = z.infer<typeof betweenWorkersSchema>;

/** Any message on a link. */
export type LinkMessage = FromClient | FromWorker | BetweenWorkers;

export const linkMessageSchema: z.ZodType<LinkMessage> = z.discriminatedUnion("type", [
  meshMessageSchema,
  recordMessageSchema,
  workerQuerySchema,
  workerListMessageSchema,
  serverReportSchema,
  watchFromClientSchema,
  watchFromWorkerSchema,
  progressQuerySchema,
  progressReportSchema,
  pingSchema,
  pongSchema,
  linkPauseSchema,
  queueFromClientSchema,
  queueFromWorkerSchema,
  jobFromClientSchema,
  jobFromWorkerSchema,
  jobAliveSchema,
  copyFromClientSchema,
  copyFromWorkerSchema,
  taskMessageSchema,
  transferMessageSchema,
  memberMessageSchema,
  pathMessageSchema,
  diskQuerySchema,
  diskReportSchema,
]);

const anyJsonSchema = z.unknown();

/** The envelope that messages of every version share. */
const anyMessageSchema = z.object({
  type: messageTypeSchema,
  /** Present in requests. */
  request_id: requestIdSchema.optional().catch(undefined),
});

/** The result of decoding a message. */
export type DecodedLinkMessage<Message> =
  | { readonly is: "message"; readonly message: Message }
  /**
   * A message type from another version. If it has a request ID, the sender may be waiting for an
   * answer.
   */
  | { readonly is: "unknown"; readonly type: string; readonly requestId: RequestId | undefined }
  | { readonly is: "nonsense"; readonly reason: string };

const betweenWorkers = lazilyCompiled(betweenWorkersSchema);
const taskMessages = lazilyCompiled(taskMessageSchema);
/** About a hundred records. */
const LONG_NEWS_LENGTH = 64 * 1024;

/** Decodes a message from a client to a worker. Never throws. */
export function readFromClient(text: string): DecodedLinkMessage<FromClient> {
  return read(text, fromClientSchema, "a client may send");
}

/** Decodes a message from a worker to a client. Never throws. */
export function readFromWorker(text: string): DecodedLinkMessage<FromWorker> {
  // The records of a large batch come in many long messages, which repay compiling their schema.
  const isLongNews = text.length > LONG_NEWS_LENGTH && text.startsWith('{"type":"task_news"');
  const schema = isLongNews ? taskMessages() : fromWorkerSchema;
  return read<FromWorker>(text, schema, "a worker may send to a client");
}

/**
 * Decodes a message between workers. Never throws.
 *
 * @example
 * ```ts
 * import { readBetweenWorkers } from "./link_message.ts";
 * import { deepEqual } from "node:assert/strict";
 * const heard = readBetweenWorkers('{"type":"moon_phase"}');
 * deepEqual(heard, { is: "unknown", type: "moon_phase", requestId: undefined });
 * ```
 */
export function readBetweenWorkers(text: string): DecodedLinkMessage<BetweenWorkers> {
  return read(text, betweenWorkers(), "a worker may send to another");
}

function read<Message extends LinkMessage>(
  text: string,
  schema: z.ZodType<Message>,
  allowed: string,
): DecodedLinkMessage<Message> {
  const json = decodeJson(text, anyJsonSchema);
  if (!json.ok) return { is: "nonsense", reason: json.reason };
  const decoded = decode(json.value, schema);
  if (decoded.ok) {
    const message = decoded.value;
    // Only a job's specification keeps fields that no schema has checked.
    const isTooDeep = "spec" in message && isNestedTooDeeply(message.spec);
    return isTooDeep ? { is: "nonsense", reason: NESTING_FAULT } : { is: "message", message };
  }
  const any = decode(json.value, anyMessageSchema);
  if (!any.ok) return { is: "nonsense", reason: decoded.reason };
  const { type, request_id: requestId } = any.value;
  if (!typesOf(linkMessageSchema).has(type)) return { is: "unknown", type, requestId };
  if (typesOf(schema).has(type)) return { is: "nonsense", reason: decoded.reason };
  return { is: "nonsense", reason: `${type} is not a message that ${allowed}` };
}

const MESH_TYPES = typesOf(meshMessageSchema);
const RECORD_TYPES = typesOf(recordMessageSchema);
const TASK_TYPES = typesOf(taskMessageSchema);
const PATH_TYPES = typesOf(pathMessageSchema);
const COPY_TYPES = typesOf(copyFromClientSchema).union(typesOf(copyFromWorkerSchema));
const JOB_TYPES = new Set(
  [jobFromClientSchema, jobFromWorkerSchema, jobAliveSchema, transferMessageSchema]
    .flatMap((schema) => [...typesOf(schema)]),
);
const SUBSCRIBER_TYPES = new Set(
  [watchFromWorkerSchema, queueFromWorkerSchema, stateBroadcastSchema, equivocationMessageSchema]
    .flatMap((schema) => [...typesOf(schema)]),
);

/** Whether it belongs to the mesh protocol. */
export function isMeshMessage(message: LinkMessage): message is MeshMessage {
  return MESH_TYPES.has(message.type);
}

/** Whether it is about the ledger, a hold or a timeline. */
export function isRecordMessage(message: LinkMessage): message is RecordMessage {
  return RECORD_TYPES.has(message.type);
}

/** Whether it is about copies of a job's files. */
export function isCopyMessage(message: LinkMessage): message is CopyFromClient | CopyFromWorker {
  return COPY_TYPES.has(message.type);
}

/** Whether it is about the records of tasks. */
export function isTaskMessage(message: LinkMessage): message is TaskMessage {
  return TASK_TYPES.has(message.type);
}

/** Whether it is about the paths of links. */
export function isPathMessage(message: BetweenWorkers): message is PathMessage {
  return PATH_TYPES.has(message.type);
}

/** Whether it is a job or transfer message. */
export function isClientMessage(message: LinkMessage): message is JobMessage | TransferMessage {
  return JOB_TYPES.has(message.type);
}

/** Whether a worker sends it to clients that watch the room. */
export function isSubscriberMessage(message: LinkMessage): message is SubscriberMessage {
  return SUBSCRIBER_TYPES.has(message.type);
}

/** Returns the `type` values that `schema` accepts, from zod's own discriminator table. */
function typesOf(schema: z.ZodType): ReadonlySet<unknown> {
  return schema._zod.propValues?.["type"] ?? new Set();
}
