/** Sends the outcome of a job to a `--notify` target: the desktop, a webhook or a shell command. */

import { formatDuration, MINUTE_MS } from "../../base/time.ts";
import { UsageError } from "../../base/usage_error.ts";
import { findExecutable } from "../../os/executable.ts";
import { type JobNotification, postWebhook } from "../../net/notification/webhook.ts";
import type { Io } from "../terminal/io.ts";

/**
 * Passes the targets to the notifier as JSON. As arguments, a webhook's URL would be visible to
 * other users.
 */
export const TARGETS_VARIABLE = "SLEAP_RTC_NOTIFY_TARGETS";

/** Sent if the process that follows a job is killed. */
export const ORPHANED: JobNotification = {
  status: "lost",
  text: "The command that was following a job was killed. Run `sleap-rtc follow` to reattach.",
  job_id: null,
  folder: null,
  exit_code: null,
};

const WEBHOOK = /^https?:\/\//;
/** Timeout for a notification command. It is long because the command may copy results. */
const COMMAND_MS = 60 * MINUTE_MS;

const POWERSHELL = ["powershell", "-NoProfile", "-Command"];
const BALLOON = `Add-Type -AssemblyName System.Windows.Forms, System.Drawing
$icon = New-Object Windows.Forms.NotifyIcon -Property @{Icon = [Drawing.SystemIcons]::Information; Visible = $true}
$icon.ShowBalloonTip(10000, 'sleap-rtc', $env:SLEAP_RTC_MESSAGE, 'Info'); Start-Sleep 10; $icon.Dispose()`;
const APPLESCRIPT = `on run argv
display notification (item 2 of argv) with title (item 1 of argv)
end run`;

/** Returns the variables for a notifier process. */
export function notifierEnvironment(targets: readonly string[]): Record<string, string> {
  // Clear SLEAP_RTC_NOTIFY, so that a command that submits a job does not trigger itself again.
  return { [TARGETS_VARIABLE]: JSON.stringify(targets), SLEAP_RTC_NOTIFY: "" };
}

/** Returns whether a target is a shell command. */
export function isCommand(target: string): boolean {
  return target !== "desktop" && !WEBHOOK.test(target);
}

/**
 * Validates a target before the job starts, so that a mistake does not surface hours later.
 *
 * @throws {UsageError} If it cannot work.
 */
export async function checkTarget(target: string, env: Io["env"]): Promise<void> {
  const isAddress = /^[\w.+-]+@[\w.-]+$/.test(target);
  if (target.trim() === "" || isAddress || (WEBHOOK.test(target) && !URL.canParse(target))) {
    throw new UsageError(
      "--notify must be desktop, a URL or a command. To send an email, use: --notify 'echo " +
        '"$SLEAP_RTC_MESSAGE" | mail -s sleap-rtc ADDRESS\'',
    );
  }
  const [program = ""] = desktopCommand("");
  if (target === "desktop" && await findExecutable(program, env) === undefined) {
    throw new UsageError(
      `--notify desktop needs ${program}, which is not on PATH. ` +
        "Install it, or use a URL or a command.",
    );
  }
}

/**
 * Notifies one target. The text may come from a worker, so it is never interpolated into a script.
 *
 * @throws {Error} On failure. The message omits a webhook's path, which is its secret.
 */
export async function deliver(target: string, notification: JobNotification): Promise<void> {
  if (WEBHOOK.test(target)) return await postWebhook(new URL(target), notification);
  const shell = Deno.build.os === "windows" ? POWERSHELL : ["/bin/sh", "-c"];
  const { status, text, job_id, folder } = notification;
  const [program = "", ...args] = target === "desktop" ? desktopCommand(text) : [...shell, target];
  const env = {
    SLEAP_RTC_STATUS: status,
    SLEAP_RTC_MESSAGE: text,
    SLEAP_RTC_JOB: job_id ?? "",
    SLEAP_RTC_RESULTS: folder ?? "",
  };
  const signal = AbortSignal.timeout(COMMAND_MS);
  const { code } = await new Deno.Command(program, { args, env, stdin: "null", signal }).spawn()
    .status;
  if (signal.aborted) throw new Error(`${program} took more than ${formatDuration(COMMAND_MS)}`);
  if (code !== 0) throw new Error(`${program} exited with code ${code}`);
}

function desktopCommand(text: string): string[] {
  if (Deno.build.os === "windows") return [...POWERSHELL, BALLOON];
  if (Deno.build.os === "darwin") return ["osascript", "-e", APPLESCRIPT, "sleap-rtc", text];
  return ["notify-send", "--", "sleap-rtc", text];
}
