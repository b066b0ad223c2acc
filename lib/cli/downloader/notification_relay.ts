/**
 * Sends notifications for the background process, which has no permission to run programs. The
 * relay is a child process that never talks to workers. It starts a notifier for each finished
 * download, with the folder and environment of the command that detached the job.
 */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { dirname } from "node:path";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { z } from "zod";
import { errorMessage } from "../../base/error_message.ts";
import { isVisibleSync } from "../../os/disk/existence.ts";
import { withVariables } from "../../os/platform/environment.ts";
import { PLATFORM } from "../../os/platform/platform.ts";
import { selfCommand } from "../../os/self_command.ts";
import { type JobNotification, notificationSchema } from "../../net/notification/webhook.ts";
import type { Io } from "../terminal/io.ts";
import { logIo } from "../detach/job_log.ts";
import type { PendingDownload, PendingDownloads } from "../../downloader/pending_downloads.ts";
import { isCommand, notifierEnvironment, ORPHANED } from "../detach/notification.ts";

/** A download's name and outcome. `null` announces a clean shutdown of the background process. */
const requestSchema = z.tuple([z.string(), notificationSchema]).nullable();

/** The background process's end of the relay. */
export class NotificationRelay implements AsyncDisposable {
  readonly #requests: WritableStreamDefaultWriter<Uint8Array>;
  readonly #waiting = new Map<string, (isSent: boolean) => void>();
  readonly #ended: Promise<boolean>;

  constructor({ home }: PendingDownloads) {
    const { executable, leading } = selfCommand();
    const args = [...leading, "background", "--relay", home];
    // Windows would otherwise open a window for the child, and kill it together with this process.
    const detached = PLATFORM.processTrees === "job_object";
    const child = new Deno.Command(executable, { args, stdin: "piped", stdout: "piped", detached })
      .spawn();
    this.#requests = child.stdin.getWriter();
    linesOf(child.stdout).on("line", (name) => this.#waiting.get(name)?.(true));
    this.#ended = child.status.then(() => false);
  }

  /** Notifies a download's targets. Returns false if the relay has died. */
  async send(name: string, notification: JobNotification): Promise<boolean> {
    const sent = new Promise<boolean>((resolve) => this.#waiting.set(name, resolve));
    const isSent = await this.#write([name, notification]) &&
      await Promise.race([sent, this.#ended]);
    this.#waiting.delete(name);
    return isSent;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#write(null);
    await this.#ended;
  }

  #write(request: z.infer<typeof requestSchema>): Promise<boolean> {
    const line = new TextEncoder().encode(`${JSON.stringify(request)}\n`);
    return this.#requests.write(line).then(() => true, () => false);
  }
}

/** The child's end: answers requests on standard input until the background process is gone. */
export async function relayNotifications(downloads: PendingDownloads, io: Io): Promise<void> {
  const sending = new Map<string, Promise<void>>();
  for await (const line of linesOf(Deno.stdin.readable)) {
    const request = requestSchema.parse(JSON.parse(line));
    if (request === null) return;
    const [name, notification] = request;
    const sent = downloads.read(name).then(async (download) => {
      if (download !== undefined) await notify(download, notification, io);
      // Removed by the relay, so that killing the background process now cannot cause a second
      // notification.
      await downloads.remove(name);
      io.out(name);
    });
    sending.set(name, sent.catch((error: unknown) => io.err(errorMessage(error))));
  }
  const orphans = [...await downloads.all()].filter(([name]) => !sending.has(name));
  await Promise.all([
    ...sending.values(),
    ...orphans.map(([, download]) =>
      notify(download, { ...ORPHANED, job_id: download.job_id }, io)
    ),
  ]);
}

async function notify(
  { notify, log }: PendingDownload,
  outcome: JobNotification,
  io: Io,
): Promise<void> {
  if (notify === undefined) return;
  const { err } = logIo(log.path, io);
  const hasFolder = isVisibleSync(notify.folder);
  const targets = notify.targets.filter((target) => hasFolder || !isCommand(target));
  if (targets.length < notify.targets.length) {
    err(`The --notify command was not run, because ${notify.folder} no longer exists.`);
  }
  const { executable, leading } = selfCommand();
  let output: number | undefined;
  try {
    await Deno.mkdir(dirname(log.path), { recursive: true, mode: 0o700 });
    output = openSync(log.path, "a", 0o600);
    const child = spawn(executable, [...leading, "notifier"], {
      ...(hasFolder && { cwd: notify.folder }),
      env: withVariables(notify.env, notifierEnvironment(targets)),
      stdio: ["pipe", output, output],
      windowsHide: true,
    });
    child.stdin?.on("error", (error) => err(`Could not send the notification: ${error.message}`));
    child.stdin?.end(JSON.stringify(outcome));
    await once(child, "exit");
  } catch (error) {
    err(`Could not send the notification: ${errorMessage(error)}`);
  } finally {
    if (output !== undefined) closeSync(output);
  }
}

function linesOf(stream: ReadableStream<Uint8Array>) {
  return createInterface({ input: Readable.from(stream) });
}
