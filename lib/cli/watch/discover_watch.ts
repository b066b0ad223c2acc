/** Implements `discover --watch`: shows a room's changes until Ctrl-C. */

import { type LinkedOptions, LinkedSession } from "../../remote/room/linked_session.ts";
import { findNamedWorker } from "../../remote/room/named_worker.ts";
import { RoomWatch } from "../../remote/room/room_watch.ts";
import { systemClock } from "../../os/clock.ts";
import type { Filters } from "../../protocol/worker/query.ts";
import { EXIT } from "../terminal/exit_code.ts";
import type { Io } from "../terminal/io.ts";
import { abortOnBrokenPipe } from "../terminal/reader.ts";
import { WatchScreen } from "./watch_screen.ts";

/** The options of `discover --watch`. */
export interface DiscoverWatchOptions {
  readonly filters: Filters;
  /** The name or ID of the worker to watch first. */
  readonly from: string | undefined;
  readonly json: boolean;
  readonly showsAdmin: boolean;
}

/**
 * Shows the room until `options.signal` is aborted, and returns the exit code, which is 0 after
 * Ctrl-C.
 *
 * @throws {Failure} If the server is unreachable or denies access.
 * @throws {Deno.errors.BrokenPipe} If the output is closed.
 * @throws The signal's reason, if it is aborted before the room is joined.
 */
export async function showRoom(
  { filters, from: name, json, showsAdmin }: DiscoverWatchOptions,
  options: LinkedOptions,
  io: Io,
): Promise<number> {
  await using linked = await LinkedSession.open(options);
  const from = name === undefined
    ? undefined
    : await findNamedWorker(name, linked.session, options.signal);
  const pipeClosed = new AbortController();
  const screen = new WatchScreen(abortOnBrokenPipe(io, pipeClosed), {
    json,
    showsAdmin,
    filters,
    clock: systemClock,
    list: () => watch.list({}),
    roomName: linked.session.roomName,
  });
  const watch = new RoomWatch(linked.session, linked.backend, {
    ...options,
    signal: AbortSignal.any([options.signal, pipeClosed.signal]),
    from,
    hear: (event) => screen.handle(event),
  });
  try {
    await watch.over;
  } finally {
    screen.close();
  }
  pipeClosed.signal.throwIfAborted();
  return options.signal.reason === "SIGTERM" ? EXIT.terminated : EXIT.ok;
}
