/** The one process per installation that downloads the results of all detached jobs. */

import { join } from "node:path";
import { jobsFolderIn } from "../../settings/setting.ts";
import { Room } from "../../api/room.ts";
import { errorMessage } from "../../base/error_message.ts";
import { SILENT_LOG } from "../../base/log.ts";
import { SECOND_MS } from "../../base/time.ts";
import { loadNativeCode } from "../../net/link/webrtc/backend.ts";
import { namesIn, removeTree } from "../../os/folder_content.ts";
import { pause } from "../../os/pause.ts";
import { dropPermissions } from "../../os/permissions.ts";
import { enableWakeLock } from "../../os/wake_lock.ts";
import { loadIdentity } from "../../settings/credentials.ts";
import type { Io } from "../terminal/io.ts";
import { logIo } from "../detach/job_log.ts";
import { tryLock } from "../../downloader/locks.ts";
import type { PendingDownloads } from "../../downloader/pending_downloads.ts";
import { NotificationRelay } from "./notification_relay.ts";
import { DownloadTask } from "./download_task.ts";

const POLL_MS = SECOND_MS / 2;

/** One connection, shared by the downloads with the same room and link settings. */
interface SharedRoom {
  readonly client: Room;
  readonly tasks: Set<DownloadTask>;
}

/**
 * Serves downloads until none is left or the process is interrupted. Unfinished downloads stay on disk
 * for the next process.
 *
 * @param lock The lock that marks this as the background process. Released on return.
 */
export async function serveDownloads(
  downloads: PendingDownloads,
  lock: Disposable,
  io: Io,
): Promise<void> {
  await using relay = new NotificationRelay(downloads);
  await loadNativeCode("auto");
  // This process has no log of its own.
  await enableWakeLock(SILENT_LOG);
  await dropPermissions();
  const stopped = io.interruption();
  const rooms = new Map<string, SharedRoom>();
  const running = new Map<string, { left: AbortController; done: Promise<void> }>();
  /** Unreadable or failing downloads. They are left for the next process. */
  const skipped = new Set<string>();

  const serve = async (name: string, signal: AbortSignal) => {
    const download = await downloads.read(name);
    if (download === undefined) return;
    const identity = await loadIdentity(downloads.home);
    const key = JSON.stringify(download.link);
    const sharing = rooms.get(key)?.tasks ?? new Set();
    const client = rooms.get(key)?.client ?? new Room({
      ...download.link,
      identity,
      jobsFolder: jobsFolderIn(downloads.home),
      log: { write: (...entry) => sharing.forEach((task) => task.logConnection(...entry)) },
      signal: stopped,
    });
    const task = new DownloadTask(download, downloads, client, logIo(download.log.path, io));
    rooms.set(key, { client, tasks: sharing.add(task) });
    try {
      const outcome = await task.outcome(signal);
      if (outcome === undefined) return;
      if (download.notify !== undefined && !await relay.send(name, outcome)) {
        throw new Error("The notifier has stopped. Run `sleap-rtc jobs` to try again.");
      }
      await downloads.remove(name);
    } finally {
      sharing.delete(task);
      if (sharing.size === 0 && rooms.delete(key)) await client[Symbol.asyncDispose]();
    }
  };
  const openNames = async () => (await downloads.names()).filter((name) => !skipped.has(name));

  for (; !stopped.aborted; await pause(POLL_MS, stopped)) {
    const before = new Set(running.keys());
    const names = new Set(await openNames());
    for (const name of before.difference(names)) {
      running.get(name)?.left.abort(new Error("The download was removed"));
    }
    for (const name of names.difference(before)) {
      const aborter = new AbortController();
      const done = serve(name, AbortSignal.any([stopped, aborter.signal])).catch(
        (error: unknown) => {
          skipped.add(name);
          logIo(downloads.logOf(name), io).err(`Error: ${errorMessage(error)}`);
        },
      ).finally(() => running.delete(name));
      running.set(name, { left: aborter, done });
    }
    if (running.size > 0) continue;
    if ((await namesIn(downloads.folder, 1)).length === 0) break;
    using intake = await tryLock(downloads, "intake.lock", "exclusive");
    if (intake === undefined || (await openNames()).length > 0) continue;
    for (const file of await namesIn(downloads.folder)) {
      if (/\.(work|wanted)$/.test(file)) await removeTree(join(downloads.folder, file));
    }
    return lock[Symbol.dispose]();
  }
  await Promise.all([...running.values()].map(({ done }) => done));
  lock[Symbol.dispose]();
}
