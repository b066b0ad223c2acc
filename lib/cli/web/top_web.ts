/** Implements the `dashboard` command, which serves the room's dashboard until Ctrl-C. */

import type { Room } from "../../api/room.ts";
import { dropPermissions, logPermissions } from "../../os/permissions.ts";
import { jsonText } from "../../text/terminal_text.ts";
import { JobRoutes, type RouteOptions } from "../../web/job_routes.ts";
import { loadPageFiles } from "../../web/page_files.ts";
import { PageServer } from "../../web/page_server.ts";
import { RoomFeed } from "../../web/room_feed.ts";
import { planSettings } from "../job/job_planning.ts";
import { withRoom } from "../job/job_session.ts";
import type { LinkFlags } from "../setup/link_setting.ts";
import { EXIT } from "../terminal/exit_code.ts";
import type { Io } from "../terminal/io.ts";
import { browserCommand, openBrowser } from "./browser.ts";

/** The options of `dashboard`. */
export interface TopWebFlags extends LinkFlags {
  readonly port: number | undefined;
  readonly json: boolean;
  readonly readOnly: boolean;
}

/** The output of `dashboard --json`. */
export interface DashboardJson {
  readonly event: "ready";
  readonly url: string;
}

/**
 * Serves the dashboard to this computer, and returns the exit code.
 *
 * @throws {UsageError} If the port cannot be used.
 * @throws {Failure} If the server is unreachable at startup, or denies access.
 */
export async function serveTop(flags: TopWebFlags, io: Io): Promise<number> {
  const settings = flags.readOnly ? undefined : await planSettings(flags, io);
  return await withRoom({ ...flags, keepsRights: true }, io, async (room) => {
    await using server = new PageServer(await loadPageFiles(), flags.port ?? 0);
    if (flags.json) io.out(jsonText({ event: "ready", url: server.url } satisfies DashboardJson));
    else announce(server, io);
    return await runDashboard(server, room, { mayAct: !flags.readOnly });
  }, settings);
}

/** Shows `room` on `server` until the command is interrupted, and returns the exit code. */
export async function runDashboard(
  server: PageServer,
  room: Room,
  routeOptions: RouteOptions,
  onFirstPage?: () => void,
): Promise<number> {
  const { log, signal } = room.options;
  // The browser was the last program to run. Drop the permissions before any input from the room
  // arrives.
  await dropPermissions();
  await logPermissions(log);
  const feed = new RoomFeed(room);
  await using routes = new JobRoutes(room, feed, routeOptions);
  server.serveApi((request) => routes.answer(request));
  let isFirst = true;
  await feed.run((model) => {
    server.show(model);
    if (isFirst) onFirstPage?.();
    isFirst = false;
  });
  return signal.reason === "SIGTERM" ? EXIT.terminated : EXIT.ok;
}

function announce(server: PageServer, io: Io): void {
  io.err("The dashboard is at this address until you press Ctrl-C:");
  io.out(server.url);
  const browser = browserCommand(io, Deno.build.os);
  if (browser !== undefined) openBrowser(browser, server.singleUseUrl(), io);
}
