/**
 * Posts to the lab's webhook when a job finishes. Keepers notify the worker that has the URL, so no
 * other machine learns it. That worker posts once per job, however many keepers notify it, and
 * again if late results make more of its tasks succeed after all.
 */

import { join } from "node:path";
import { setNewest } from "../../base/bounded_map.ts";
import { Bucket } from "../../base/bucket.ts";
import type { JobId, PeerId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { DAY_MS, SECOND_MS } from "../../base/time.ts";
import { mergeShares, noticeOf, shareOf } from "../../keeper/core/job_share.ts";
import { lastEventMs } from "../../keeper/core/task_expiry.ts";
import type { Task } from "../../keeper/core/task_record.ts";
import type { PeerLink } from "../../net/link/peer_link.ts";
import { BackgroundTasks } from "../../os/background_tasks.ts";
import { ResourceLocks } from "../../os/resource_locks.ts";
import { systemClock } from "../../os/clock.ts";
import { writeWhole } from "../../os/disk/whole_file.ts";
import { datedEntries, infoIfPresent, removeTree } from "../../os/folder_content.ts";
import { pause } from "../../os/pause.ts";
import { tryLockFile } from "../../os/platform/file_lock.ts";
import { type JobNotification, postWebhook } from "../../net/notification/webhook.ts";
import { givenName } from "../../protocol/job/shared_name.ts";
import type { Hello } from "../../protocol/link/hello.ts";
import type { JobNotice, JobShare, TaskMessage } from "../../protocol/link/task_message.ts";
import { decodeNames } from "../../text/name_encoding.ts";
import { propertyOf } from "../../protocol/worker/property.ts";

/** How long a notice is resent to a worker that was offline. */
const NOTICE_MS = DAY_MS;
/** Any worker can send notices, and must not flood the lab's channel. */
const POSTS = { capacity: 100, perSecond: 0.1 };
/** The delay before a keeper reports a part of a job. Lower: a large batch sends more reports. */
const SHARE_AFTER_MS = 2 * SECOND_MS;
/** The delay before a post is corrected to anything but `done`. Lower: a batch gets more corrections. */
export const CORRECT_AFTER_MS = 5 * SECOND_MS;
/** Unfinished jobs whose reports are kept. Higher: more memory, up to 10 kB each. */
const SHARES_MAX = 200;

type EndMessage = Extract<TaskMessage, { type: "job_finished" | "job_share" }>;

export interface LabWebhookParts {
  /** Absent on workers that only send notices. */
  readonly url: URL | undefined;
  /** The installation folder. Workers that share it, and so their settings, post once between them. */
  readonly home: string;
  readonly log: Log;
  /** Returns the tasks that this worker has of a job. */
  tasksOf(jobId: JobId): readonly Task[];
  send(worker: PeerId, message: TaskMessage): void;
}

export class LabWebhook {
  readonly #parts: LabWebhookParts;
  readonly #posting: BackgroundTasks;
  readonly #posts = new Bucket(POSTS, systemClock.now());
  /** The most succeeded tasks in any notice of a job that is about to be posted. */
  readonly #underway = new Map<JobId, number>();
  readonly #turns = new ResourceLocks();
  readonly #waiting = new Set<JobId>();
  /** What other keepers have said about jobs that have yet to end, oldest first. */
  readonly #shares = new Map<JobId, JobShare>();
  readonly #listeners = new Map<PeerLink, PeerId>();
  readonly #stopped = new AbortController();

  constructor(parts: LabWebhookParts) {
    this.#parts = parts;
    this.#posting = new BackgroundTasks(parts.log);
  }

  /**
   * Handles a new link. If that worker has the webhook, sends it the notices it may have missed.
   */
  opened(link: PeerLink, { peer_id, metadata }: Hello, finished: () => readonly JobId[]): void {
    if (propertyOf(metadata, "has_webhook") !== true) return;
    this.#listeners.set(link, peer_id);
    for (const message of finished().flatMap((jobId) => this.#messageAbout(jobId))) {
      this.#parts.send(peer_id, message);
    }
  }

  closed(link: PeerLink): void {
    this.#listeners.delete(link);
  }

  /**
   * Announces a job once all the tasks that this worker has of it have finished.
   *
   * @param isWhole If false, more tasks may still arrive, so it waits a moment.
   */
  announce(jobId: JobId, isWhole: boolean): void {
    if (this.#parts.url === undefined && this.#listeners.size === 0) return;
    if (isWhole) return this.#tell(jobId);
    if (this.#waiting.has(jobId)) return;
    this.#waiting.add(jobId);
    this.#posting.begin("Cannot announce the end of a job", jobId, async () => {
      await pause(SHARE_AFTER_MS, this.#stopped.signal);
      this.#waiting.delete(jobId);
      if (!this.#stopped.signal.aborted) this.#tell(jobId);
    });
  }

  /** Posts once the job is known to have ended, if this worker has the URL. */
  hear(message: EndMessage): void {
    if (this.#parts.url === undefined) return;
    if (message.type === "job_finished") return this.#post(message.notice);
    const { job_id: jobId } = message.share;
    const heard = mergeShares(this.#shares.get(jobId), message.share);
    const own = shareOf(this.#parts.tasksOf(jobId));
    const notice = noticeOf(mergeShares(own, heard));
    this.#shares.delete(jobId);
    if (notice !== undefined) return this.#post(notice);
    setNewest(this.#shares, jobId, heard, SHARES_MAX);
  }

  /** Aborts the posts in progress. */
  async stop(): Promise<void> {
    this.#stopped.abort(new Error("the worker is stopping"));
    await this.#posting.done();
  }

  #tell(jobId: JobId): void {
    for (const message of this.#messageAbout(jobId)) {
      this.hear(message);
      for (const worker of this.#listeners.values()) this.#parts.send(worker, message);
    }
  }

  #messageAbout(jobId: JobId): EndMessage[] {
    const tasks = this.#parts.tasksOf(jobId);
    const lastMs = tasks.reduce(
      (last, task) => Math.max(last, lastEventMs(task), task.record.trouble?.at_ms ?? 0),
      0,
    );
    if (systemClock.wallMs() - lastMs > NOTICE_MS) return [];
    const share = shareOf(tasks);
    if (share === undefined) return [];
    const notice = noticeOf(share);
    return [notice ? { type: "job_finished", notice } : { type: "job_share", share }];
  }

  #post(notice: JobNotice): void {
    const { url } = this.#parts;
    const { job_id, succeeded } = notice;
    if (url === undefined || succeeded <= (this.#underway.get(job_id) ?? -1)) return;
    this.#underway.set(job_id, succeeded);
    // A correction must not overtake the post that it corrects.
    const posting = this.#turns.released([job_id])
      .then(() => this.#postIfNew(url, notice))
      .finally(() => this.#underway.get(job_id) === succeeded && this.#underway.delete(job_id));
    this.#turns.hold([job_id], posting);
    this.#posting.begin("Cannot post to the lab's webhook", job_id, () => posting);
  }

  async #postIfNew(url: URL, notice: JobNotice): Promise<void> {
    const { job_id: jobId, succeeded } = notice;
    const notification = notificationOf(notice);
    const folder = join(this.#parts.home, "notified");
    const marker = join(folder, jobId);
    if (!await isNews(marker, notice)) return;
    if (notification.status !== "done" && await infoIfPresent(marker) !== undefined) {
      // Late results come in a burst, of which only the last is worth a post.
      await pause(CORRECT_AFTER_MS, this.#stopped.signal);
      if (this.#underway.get(jobId) !== succeeded) return;
    }
    await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
    using lock = await tryLockFile(`${marker}.lock`, { isOptional: true });
    if (lock === undefined || !await isNews(marker, notice)) return;
    if (!this.#posts.take(1, systemClock.now())) throw new Error("too many jobs have finished");
    await postWebhook(url, notification, this.#stopped.signal);
    const { status } = notification;
    await writeWhole(marker, status === "done" ? status : `${status} ${succeeded}`);
    await removeOldMarkers(folder, jobId);
  }
}

/**
 * A marker contains the status that was posted and, unless that is `done`, how many tasks had succeeded.
 * Earlier releases wrote no count, and 0.3.0 not even the status. Fewer successes are no news: they
 * come from a keeper that has not heard of a result yet.
 */
async function isNews(marker: string, notice: JobNotice): Promise<boolean> {
  if (await infoIfPresent(marker) === undefined) return true;
  const [status = "", succeeded = Infinity] = (await Deno.readTextFile(marker)).split(" ");
  return ["failed", "cancelled"].includes(status) &&
    (notificationOf(notice).status === "done" || notice.succeeded > Number(succeeded));
}

/** Measures ages from the newest post's marker, because a file server has a clock of its own. */
async function removeOldMarkers(folder: string, newest: JobId): Promise<void> {
  const markers = await datedEntries(folder);
  const nowMs = markers.find(({ name }) => name === newest)?.sinceMs;
  if (nowMs === undefined) return;
  for (const { path, sinceMs } of markers) {
    if (nowMs - sinceMs > 2 * NOTICE_MS) await removeTree(path);
  }
}

function notificationOf(notice: JobNotice): JobNotification {
  const { job_id, person, succeeded, failed, cancelled } = notice;
  const total = succeeded + failed + cancelled;
  const status = failed > 0 ? "failed" : cancelled > 0 ? "cancelled" : "done";
  const what = total > 1 ? `${succeeded} of ${total} videos tracked` : givenName(notice);
  const detail = what === undefined ? "" : `: ${decodeNames(what)}`;
  const text = `${job_id} ${status}${detail} (${decodeNames(person)})`;
  return { status, text, job_id, folder: null, exit_code: null };
}
