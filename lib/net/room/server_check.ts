/**
 * Recognizes the servers that this program cannot use: an outdated one, and the Python one. That has our
 * routes for signing in and creating a room, and each call would leave a user or a room there.
 */

import { z } from "zod";
import { Failure } from "../../base/failure.ts";
import { SECOND_MS } from "../../base/time.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import { isPythonServerRoom, REPLACE_PYTHON_SERVER } from "../../protocol/signal/python_server.ts";
import { outdatedReason } from "../../protocol/worker/oldest_peer.ts";
import { requestServer, type ServerAddress } from "../paths/server_connection.ts";

/** Higher: a silent server is reported later. Lower: a slow Python server is recognized later. */
const ANSWER_MS = 3 * SECOND_MS;

/** The answers that only the Python server gives. Its first versions have no `/health`. */
const ANSWERS = {
  "/health": z.object({ status: z.literal("healthy"), timestamp: z.string(), version: z.string() }),
  "/anonymous-signin": z.object({ id_token: z.string(), username: z.guid() }),
  "/create-room": z.object({ room_id: z.string().refine(isPythonServerRoom), token: z.string() }),
};

const healthSchema = z.object({ status: z.literal("ok"), version: z.string().max(64) });

/** The `Server` header of its second port, which serves only WebSockets. */
const WEBSOCKET_SERVER = /^Python\/\S+ websockets\//;

/**
 * Asks a question that changes nothing. A failed request is left for the caller's own request to report.
 *
 * @throws {Failure} If the Python server or an outdated one answers.
 */
export async function refuseUnusableServer(
  address: ServerAddress,
  signal: AbortSignal | undefined,
): Promise<void> {
  const deadline = new AbortController();
  const timer = setTimeout(() => deadline.abort(), ANSWER_MS);
  const limit = signal === undefined ? deadline.signal : AbortSignal.any([signal, deadline.signal]);
  const request = { path: "/health", signal: limit };
  const [answer] = await Promise.allSettled([requestServer(address, request)]);
  clearTimeout(timer);
  if (answer.status === "rejected") return;
  if (WEBSOCKET_SERVER.test(String(answer.value.headers["server"]))) throw refusal(address.server);
  refusePythonAnswer("/health", answer.value, address.server);
  const health = decodeJson(answer.value.text, healthSchema);
  const outdated = health.ok ? outdatedServer(address.server, health.value.version) : undefined;
  if (outdated !== undefined) throw new Failure("room_refused", outdated);
}

/** Returns why a server with that version of sleap-rtc is refused, if it is. */
export function outdatedServer(server: string, version: string | undefined): string | undefined {
  const reason = outdatedReason(version);
  return reason && `The signaling server at ${server} ${reason}`;
}

/** @throws {Failure} If the answer to `path` is the Python server's. */
export function refusePythonAnswer(
  path: keyof typeof ANSWERS,
  { text }: { readonly text: string },
  server: string,
): void {
  if (decodeJson<unknown>(text, ANSWERS[path]).ok) throw refusal(server);
}

function refusal(server: string): Failure {
  return new Failure(
    "protocol",
    `${server} responds like the Python signaling server, which this program cannot use. ` +
      REPLACE_PYTHON_SERVER,
  );
}
