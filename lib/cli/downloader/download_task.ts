/** Follows a detached job while no foreground command does, and returns its outcome. */

import type { Job } from "../../api/job.ts";
import type { Room } from "../../api/room.ts";
import { errorMessage } from "../../base/error_message.ts";
import { Failure, type FailureKind } from "../../base/failure.ts";
import type { Log, LogLevel } from "../../base/log.ts";
import { DAY_MS, MINUTE_MS, SECOND_MS } from "../../base/time.ts";
import { jsonLine } from "../../os/logging.ts";
import { pause } from "../../os/pause.ts";
import { redactedFields, withoutInvites } from "../../os/redaction.ts";
import type { JobNotification } from "../../net/notification/webhook.ts";
import { cleanText, escapeHarmful } from "../../text/terminal_text.ts";
import { printFailure } from "../command/command.ts";
import { printJobEnd, showJob } from "../job/shown_job.ts";
import { EXIT } from "../terminal/exit_code.ts";
import type { Io, JobMilestone } from "../terminal/io.ts";
import { isTakenOver, tryWork } from "../../downloader/locks.ts";
import type { PendingDownload, PendingDownloads } from "../../downloader/pending_downloads.ts";
import { doneNotification, failureNotification } from "../detach/notifier.ts";

/** Interval between checks for a foreground command that takes over the job. */
const POLL_MS = SECOND_MS / 2;
const RETRY_MS_MIN = 2 * SECOND_MS;
const RETRY_MS_MAX = MINUTE_MS;
/** How long one process retries. The room may be gone for good, and `results` works at any time. */
const PERSIST_MS = 90 * DAY_MS;
/**
 * Failures to join the room that are retried here. After joining, the job's follower retries all
 * other transient failures itself.
 */
const OUTAGES: readonly FailureKind[] = ["server_unreachable", "room_full"];
const LEVELS: readonly LogLevel[] = ["debug", "info", "warning", "error"];

export class DownloadTask {
  readonly #pending: PendingDownload;
  readonly #downloads: PendingDownloads;
  readonly #job: Job;
  readonly #io: Io;
  readonly #giveUpAtMs: number;
  /** Notes already logged. An outage would otherwise repeat its note on every retry. */
  readonly #loggedNotes = new Set<string>();
  #milestone: JobMilestone;
  #hasFailed = false;

  /** @param io Writes to the download's log. */
  constructor(download: PendingDownload, downloads: PendingDownloads, room: Room, io: Io) {
    this.#pending = download;
    this.#downloads = downloads;
    this.#job = room.jobWithId(download.job_id);
    this.#giveUpAtMs = Date.now() + PERSIST_MS;
    this.#milestone = { standing: "waiting", jobId: download.job_id };
    this.#io = { ...io, reached: (milestone) => this.#milestone = milestone };
  }

  /** Returns how the job ended, or `undefined` if `signal` is aborted first. */
  async outcome(signal: AbortSignal): Promise<JobNotification | undefined> {
    const { job_id: jobId, log } = this.#pending;
    for (let retryMs = RETRY_MS_MIN; !signal.aborted;) {
      try {
        if (await this.#attempt(signal)) return doneNotification(this.#milestone, EXIT.ok);
      } catch (error) {
        if (signal.aborted) break;
        const isOutage = error instanceof Failure && OUTAGES.includes(error.kind);
        if (!isOutage || Date.now() > this.#giveUpAtMs) {
          this.#hasFailed = true;
          await printFailure(error, log, this.#io);
          return await failureNotification({ standing: "waiting", jobId }, error);
        }
        this.#note(`Will keep trying: ${error.message}`);
        await pause(retryMs, signal);
        retryMs = Math.min(2 * retryMs, RETRY_MS_MAX);
      }
    }
    return undefined;
  }

  /**
   * Logs a message of the connection that this download shares with others. The connection outlives
   * the download, whose log must still end with its outcome.
   */
  logConnection(...[level, text, flags = {}]: Parameters<Log["write"]>): void {
    if (this.#hasFailed || this.#milestone.standing === "done") return;
    if (LEVELS.indexOf(level) < LEVELS.indexOf(this.#pending.log.level)) return;
    const message = withoutInvites(text);
    const fields = redactedFields(flags);
    this.#io.err(escapeHarmful(jsonLine({ timeMs: Date.now(), level, message, fields })));
  }

  /** Returns false if a command has taken over. */
  async #attempt(signal: AbortSignal): Promise<boolean> {
    const download = this.#pending;
    const downloads = this.#downloads;
    await this.#job.keep(download.task_ids);
    using locks = new DisposableStack();
    while (!locks.use(await tryWork(downloads, download))) {
      await pause(POLL_MS, signal);
      signal.throwIfAborted();
    }
    const aborter = new AbortController();
    const ended = AbortSignal.any([signal, aborter.signal]);
    const watching = (async () => {
      while (!ended.aborted && !await isTakenOver(downloads, download)) await pause(POLL_MS, ended);
    })().catch((error: unknown) => this.#io.err(errorMessage(error)))
      .finally(() => aborter.abort(new Error("Another command follows the job")));
    try {
      await this.#download(ended);
      return true;
    } catch (error) {
      if (!ended.aborted) throw error;
      if (!signal.aborted) this.#io.err("Another command follows the job now.");
      return false;
    } finally {
      aborter.abort(new Error("The attempt is over"));
      await watching;
    }
  }

  async #download(signal: AbortSignal): Promise<void> {
    const { job_id, task_ids: taskIds, follow, log, reattach_ms: reattachMs } = this.#pending;
    // A command that has just released the job may already have downloaded the results.
    const downloaded = await this.#job.downloaded(follow?.output, true);
    const isReported = downloaded !== undefined &&
      (follow !== undefined || !downloaded.isFetchedOnly);
    if (isReported) return void await printJobEnd(job_id, downloaded, log, this.#io);
    await showJob(
      this.#job,
      {
        output: follow?.output,
        isFromStart: follow?.from_start,
        skipsDownloaded: follow === undefined,
        taskIds,
        reattachMs,
        persistsUntilMs: this.#giveUpAtMs,
        onNote: (note) => this.#note(note),
        signal,
      },
      log,
      this.#io,
    );
  }

  #note(text: string): void {
    if (!this.#loggedNotes.has(text)) this.#io.err(cleanText(text));
    this.#loggedNotes.add(text);
  }
}
