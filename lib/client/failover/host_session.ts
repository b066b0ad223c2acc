/** A worker's session as a client of its own room. */

import type { CopyHost } from "../../runtime/failover/copy_client.ts";
import { Session } from "../room/session.ts";
import type { RestartParts } from "./restart.ts";

/**
 * Enters the room with the worker's key and backend.
 *
 * @throws {Failure} Where the server does not answer, or does not let it in.
 * @throws The signal's reason, where it is aborted.
 */
export async function openHostSession(
  { room, identity, iceServers, backend, log }: CopyHost,
  signal: AbortSignal,
): Promise<RestartParts & AsyncDisposable> {
  const options = { room, identity, iceServers, log, signal, watch: () => {} };
  const session = await Session.open(options);
  return { session, backend, options, [Symbol.asyncDispose]: () => session.close() };
}
