/** Finds, creates and lists legacy rooms. Their token is sent to the server, unlike any other. */

import { z } from "zod";
import { Failure } from "../base/failure.ts";
import { UsageError } from "../base/usage_error.ts";
import { signIn } from "../remote/room/room_api.ts";
import { refusePythonAnswer } from "../net/room/server_check.ts";
import { post, read } from "../net/room/server_api_call.ts";
import { bindingIn } from "../protocol/name/identity.ts";
import { roomIdSchema } from "../protocol/name/name.ts";
import { roomSecretSchema } from "../protocol/signal/invite.ts";
import { isLegacyRoom, OLD_WORKER_TAG } from "../protocol/signal/legacy_room.ts";
import { isPythonServerRoom, pythonRoomProblem } from "../protocol/signal/python_server.ts";
import { type Filters, type WorkerList, workerListSchema } from "../protocol/worker/query.ts";
import type { WorkerView } from "../protocol/worker/worker.ts";
import type { Config, RoomAccess } from "../settings/config.ts";
import { readAuthority } from "../settings/server_trust.ts";

const createdSchema = z.object({
  room_id: roomIdSchema,
  token: roomSecretSchema,
  expires_at: z.int().nullable(),
});

/**
 * The legacy room that the settings name. Its token doubles as the secret of its current peers.
 *
 * @throws {UsageError} If the settings are incomplete or name a normal room.
 */
export function legacyRoomAccess(config: Config): RoomAccess {
  const invite = config.get("invite");
  if (invite !== undefined) {
    throw new UsageError(
      `${invite.from} holds an invite, but --legacy takes a room ID and a token. Remove one of them.`,
    );
  }
  const server = config.get("server");
  const roomId = config.get("room_id");
  const token = config.get("token");
  if (roomId !== undefined && isPythonServerRoom(roomId.value)) {
    throw new UsageError(pythonRoomProblem(roomId));
  }
  if (roomId !== undefined && !isLegacyRoom(roomId.value)) {
    throw new UsageError(
      `Room ${roomId.value} (from ${roomId.from}) is not a legacy room. Remove --legacy, or ` +
        "create a room with `sleap-rtc create-room --legacy`.",
    );
  }
  if (server === undefined || roomId === undefined || token === undefined) {
    throw new UsageError(
      "--legacy needs SLEAP_RTC_SERVER, SLEAP_RTC_ROOM_ID and SLEAP_RTC_ROOM_TOKEN, or --server, " +
        "--room-id and --token-file.",
    );
  }
  if (!roomSecretSchema.safeParse(token.value).success) {
    throw new UsageError(`${token.from} is not a legacy room's token (26 characters of a-z 2-7).`);
  }
  const ca = config.get("ca");
  return {
    server: server.value,
    roomId: roomId.value,
    token: token.value,
    secret: token.value,
    ...(ca && { authority: readAuthority(ca) }),
  };
}

/**
 * Creates a legacy room.
 *
 * @throws {Failure} If the server is unreachable, refuses, or has no legacy rooms.
 */
export async function createLegacyRoom(
  { server, authority }: { readonly server: string; readonly authority: string | undefined },
  body: Readonly<Record<string, unknown>>,
  signal: AbortSignal,
): Promise<z.infer<typeof createdSchema>> {
  const request = { server, authority, signal, bearer: await signIn(server, signal, authority) };
  const answer = await post({ ...request, path: "/create-room", body });
  refusePythonAnswer("/create-room", answer, server);
  const room = read(answer, createdSchema, server);
  if (isLegacyRoom(room.room_id)) return room;
  await post({ ...request, path: "/delete-peers-and-room", body: { room_id: room.room_id } });
  throw new Failure(
    "room_refused",
    `The server at ${server} has no legacy rooms. Start it with \`sleap-rtc signal --legacy\`.`,
  );
}

/** The room's old and current workers, from `/discover-workers`. */
export async function listLegacyWorkers(
  { server, authority, roomId, token }: RoomAccess,
  filters: Filters,
  signal: AbortSignal,
): Promise<WorkerList> {
  const request = { path: "/discover-workers", body: { room_id: roomId, filters }, bearer: token };
  return read(await post({ server, authority, signal, ...request }), workerListSchema, server);
}

/** Whether the worker is the Python original. A current worker could give itself the same tag. */
export function isOldWorker({ peer_id, metadata }: WorkerView): boolean {
  return metadata.tags.includes(OLD_WORKER_TAG) && bindingIn(peer_id) === "";
}
