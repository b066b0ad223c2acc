/** Describes each HTTP route, for the OpenAPI document and the metrics. */

import type { z } from "zod";
import { contactListSchema } from "../../lib/protocol/member/contact.ts";
import { roomMembersSchema } from "../../lib/protocol/member/member_list.ts";
import { workerListSchema } from "../../lib/protocol/worker/query.ts";
import {
  createdReplySchema,
  doneReplySchema,
  extendedReplySchema,
  healthReplySchema,
  readyReplySchema,
  removedReplySchema,
  signInReplySchema,
} from "./reply.ts";
import {
  addPassSchema,
  createRoomSchema,
  deletePeerSchema,
  deleteRoomSchema,
  discoverQuerySchema,
  discoverSchema,
  extendRoomSchema,
  membersSchema,
  mergeMembersSchema,
  removeMembersSchema,
  restoreRoomSchema,
} from "./request_body.ts";

export interface Route {
  readonly method: "get" | "post";
  readonly path: string;
  /** One line. */
  readonly summary: string;
  /** `identity` needs an ID token. `room` needs the room's token, or the ID token that created it without a key. */
  readonly credentials: "none" | "identity" | "room";
  readonly body?: z.ZodType;
  readonly query?: z.ZodType;
  /** A schema, or the media type of a response that is not JSON. */
  readonly reply: z.ZodType | string;
  /** Its error statuses, besides {@linkcode REFUSED_EVERYWHERE}. */
  readonly refusals: readonly number[];
  readonly isDeprecated?: true;
}

/**
 * Errors that any route can return: cross-site request, body too large, rate limit and server
 * fault.
 */
export const REFUSED_EVERYWHERE = [403, 413, 429, 500] as const;
/** `epoch` is the earlier name of `term`. */
const discoveredSchema = workerListSchema.extend({ epoch: workerListSchema.shape.term });

const BY_ROOM = [400, 401, 403, 503] as const;

export const ROUTES: readonly Route[] = [
  {
    method: "post",
    path: "/anonymous-signin",
    summary: "Creates an anonymous identity that can create rooms",
    credentials: "none",
    reply: signInReplySchema,
    refusals: [503],
  },
  {
    method: "post",
    path: "/create-room",
    summary: "Creates a room and returns its token, which cannot be retrieved later",
    credentials: "identity",
    body: createRoomSchema,
    reply: createdReplySchema,
    refusals: [400, 401, 503],
  },
  {
    method: "post",
    path: "/restore-room",
    summary: "Creates a room again under its ID; must be signed with the room's key",
    credentials: "identity",
    body: restoreRoomSchema,
    reply: createdReplySchema,
    refusals: [400, 401, 409, 410, 503],
  },
  {
    method: "post",
    path: "/extend-room",
    summary: "Extends a room's expiry (default: by two hours), or makes the room permanent",
    credentials: "room",
    body: extendRoomSchema,
    reply: extendedReplySchema,
    refusals: BY_ROOM,
  },
  {
    method: "post",
    path: "/delete-peer",
    summary: "Disconnects a peer from the room",
    credentials: "room",
    body: deletePeerSchema,
    reply: doneReplySchema,
    refusals: [...BY_ROOM, 404],
  },
  {
    method: "post",
    path: "/delete-peers-and-room",
    summary: "Deletes a room and disconnects its peers",
    credentials: "room",
    body: deleteRoomSchema,
    reply: doneReplySchema,
    refusals: BY_ROOM,
  },
  {
    method: "post",
    path: "/add-pass",
    summary: "Adds a personal invite, signed with the room's key",
    credentials: "room",
    body: addPassSchema,
    reply: doneReplySchema,
    refusals: BY_ROOM,
  },
  {
    method: "post",
    path: "/members",
    summary: "Lists a room's invites, removed members and connected peers",
    credentials: "room",
    body: membersSchema,
    reply: roomMembersSchema,
    refusals: BY_ROOM,
  },
  {
    method: "post",
    path: "/contacts",
    summary: "Lists the names and last contacts of a room's computers",
    credentials: "room",
    body: membersSchema,
    reply: contactListSchema,
    refusals: BY_ROOM,
  },
  {
    method: "post",
    path: "/merge-members",
    summary: "Adds the invites and removals that a restored room lacks, from a member's copy",
    credentials: "room",
    body: mergeMembersSchema,
    reply: removedReplySchema,
    refusals: BY_ROOM,
  },
  {
    method: "post",
    path: "/remove-members",
    summary: "Removes members from a room; must be signed with the room's key",
    credentials: "room",
    body: removeMembersSchema,
    reply: removedReplySchema,
    refusals: BY_ROOM,
  },
  {
    method: "get",
    path: "/discover-workers",
    summary: "Lists a room's workers as known to the server",
    credentials: "room",
    query: discoverQuerySchema,
    reply: discoveredSchema,
    refusals: BY_ROOM,
    isDeprecated: true,
  },
  {
    method: "post",
    path: "/discover-workers",
    summary: "Lists a room's workers as known to the server",
    credentials: "room",
    body: discoverSchema,
    reply: discoveredSchema,
    refusals: BY_ROOM,
    isDeprecated: true,
  },
  {
    method: "get",
    path: "/health",
    summary: "Reports that the server is running, and its load",
    credentials: "none",
    reply: healthReplySchema,
    refusals: [],
  },
  {
    method: "get",
    path: "/ready",
    summary: "Reports whether the server is ready: its store responds and it is not stopping",
    credentials: "none",
    reply: readyReplySchema,
    refusals: [503],
  },
  {
    method: "get",
    path: "/metrics",
    summary: "Prometheus metrics; requires the metrics token",
    credentials: "none",
    reply: "text/plain; version=0.0.4",
    refusals: [401],
  },
  {
    method: "get",
    path: "/openapi.json",
    summary: "This API as an OpenAPI document",
    credentials: "none",
    reply: "application/json",
    refusals: [],
  },
  {
    method: "get",
    path: "/docs",
    summary: "This API as a web page",
    credentials: "none",
    reply: "text/html",
    refusals: [],
  },
];
