/** The one process per installation that downloads the results of all detached jobs. */

import { join } from "node:path";
import { jobsFolderIn } from "../../api/local_jobs.ts";
import { Room } from "../../api/room.ts";
import { errorMessage } from "../../base/error_message.ts";
import { type Log, type LogLevel, SILENT_LOG } from "../../base/log.ts";
import { SECOND_MS } from "../../base/time.ts";
import { loadNativeCode } from "../../net/link/webrtc/backend.ts";
import { namesIn, removeTree } from "../../os/folder_content.ts";
import { jsonLine } from "../../os/logging.ts";
import { pause } from "../../os/pause.ts";
import { dropPermissions } from "../../os/permissions.ts";
import { redactedFields, withoutInvites } from "../../os/redaction.ts";
import { enableWakeLock } from "../../os/wake_lock.ts";
import { escapeHarmful } from "../../protocol/name/terminal_text.ts";
import { loadIdentity } from "../../settings/credentials.ts";
import type { Io } from "../terminal/io.ts";
import { logIo } from "../ticket/job_log.ts";
import { tryLock } from "../ticket/locks.ts";
import type { Ticket, Tickets } from "../ticket/ticket.ts";
import { NotificationRelay } from "./notification_relay.ts";
import { TicketWork } from "./ticket_work.ts";

const POLL_MS = SECOND_MS / 2;
const LEVELS: readonly LogLevel[] = ["debug", "info", "warning", "error"];

/** One connection, shared by the tickets with the same room and link settings. */
interface SharedRoom {
  readonly client: Room;
  readonly tickets: Set<Ticket>;
}

/**
 * Serves tickets until none is left or the process is interrupted. Unfinished tickets stay on disk
 * for the next process.
 *
 * @param lock The lock that marks this as the background process. Released on return.
 */
export async function serveTickets(tickets: Tickets, lock: Disposable, io: Io): Promise<void> {
  await using relay = new NotificationRelay(tickets);
  await loadNativeCode("auto");
  // This process has no log of its own.
  await enableWakeLock(SILENT_LOG);
  await dropPermissions();
  const stopped = io.interruption();
  const rooms = new Map<string, SharedRoom>();
  const running = new Map<string, { left: AbortController; done: Promise<void> }>();
  /** Unreadable or failing tickets. They are left for the next process. */
  const skipped = new Set<string>();

  const serve = async (name: string, signal: AbortSignal) => {
    const ticket = await tickets.read(name);
    if (ticket === undefined) return;
    const identity = await loadIdentity(tickets.home);
    const key = JSON.stringify(ticket.link);
    const sharing = rooms.get(key)?.tickets ?? new Set();
    const client = rooms.get(key)?.client ?? new Room({
      ...ticket.link,
      identity,
      jobsFolder: jobsFolderIn(tickets.home),
      log: sharedLog(sharing, io),
      signal: stopped,
    });
    rooms.set(key, { client, tickets: sharing.add(ticket) });
    const logged = logIo(ticket.log.path, io);
    try {
      const outcome = await new TicketWork(ticket, tickets, client, logged).outcome(signal);
      if (outcome === undefined) return;
      if (ticket.notify !== undefined && !await relay.send(name, outcome)) {
        throw new Error("The notifier has stopped. Run `sleap-rtc jobs` to try again.");
      }
      await tickets.remove(name);
    } finally {
      sharing.delete(ticket);
      if (sharing.size === 0 && rooms.delete(key)) await client[Symbol.asyncDispose]();
    }
  };
  const openNames = async () => (await tickets.names()).filter((name) => !skipped.has(name));

  for (; !stopped.aborted; await pause(POLL_MS, stopped)) {
    const before = new Set(running.keys());
    const names = new Set(await openNames());
    for (const name of before.difference(names)) {
      running.get(name)?.left.abort(new Error("The ticket was removed"));
    }
    for (const name of names.difference(before)) {
      const aborter = new AbortController();
      const done = serve(name, AbortSignal.any([stopped, aborter.signal])).catch(
        (error: unknown) => {
          skipped.add(name);
          logIo(tickets.logOf(name), io).err(`Error: ${errorMessage(error)}`);
        },
      ).finally(() => running.delete(name));
      running.set(name, { left: aborter, done });
    }
    if (running.size > 0) continue;
    if ((await namesIn(tickets.folder, 1)).length === 0) break;
    using intake = await tryLock(tickets, "intake.lock", "exclusive");
    if (intake === undefined || (await openNames()).length > 0) continue;
    for (const file of await namesIn(tickets.folder)) {
      if (/\.(work|wanted)$/.test(file)) await removeTree(join(tickets.folder, file));
    }
    return lock[Symbol.dispose]();
  }
  await Promise.all([...running.values()].map(({ done }) => done));
  lock[Symbol.dispose]();
}

/** Returns a log that copies a shared connection's messages to each of its tickets' logs. */
function sharedLog(tickets: ReadonlySet<Ticket>, io: Io): Log {
  return {
    write(level, text, given = {}) {
      for (const { log } of tickets) {
        if (LEVELS.indexOf(level) < LEVELS.indexOf(log.level)) continue;
        const [message, fields] = [withoutInvites(text), redactedFields(given)];
        const line = jsonLine({ timeMs: Date.now(), level, message, fields });
        logIo(log.path, io).err(escapeHarmful(line));
      }
    },
  };
}
