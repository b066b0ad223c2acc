/** How a job ended, and the three ways to say so: the desktop, a webhook, a shell command. */

import { setTimeout as pause } from "node:timers/promises";
import { z } from "zod";
import { formatDuration, MINUTE_MS, SECOND_MS } from "../../base/time.ts";
import { findExecutable } from "../../runtime/system/executable.ts";
import type { Io } from "../terminal/io.ts";
import { Mistake } from "../terminal/mistake.ts";

/** Hands the targets to the notifier, as JSON. Other users could read a webhook's URL among its arguments. */
export const TARGETS_VARIABLE = "SLEAP_RTC_NOTIFY_TARGETS";

/** What is sent. `lost` means that the job may well go on, but nobody follows it any more. */
export const notificationSchema = z.object({
  status: z.enum(["done", "failed", "cancelled", "lost"]),
  text: z.string(),
  job_id: z.string().nullable(),
  folder: z.string().nullable(),
  exit_code: z.int().nullable(),
});
/** What is sent. */
export type JobNotification = z.infer<typeof notificationSchema>;

const WEBHOOK = /^https?:\/\//;
const POST_MS = 10 * SECOND_MS;
/** Before each further attempt: a laptop that has just woken up has no network yet. */
const RETRIES_MS = [SECOND_MS, 5 * SECOND_MS, 20 * SECOND_MS];
/** Higher: a command that hangs stays longer; lower: copying results is cut short. */
const COMMAND_MS = 60 * MINUTE_MS;
/** Discord refuses longer messages. */
const TEXT_LENGTH_MAX = 2_000;

const POWERSHELL = ["powershell", "-NoProfile", "-Command"];
const BALLOON = `Add-Type -AssemblyName System.Windows.Forms, System.Drawing
$icon = New-Object Windows.Forms.NotifyIcon -Property @{Icon = [Drawing.SystemIcons]::Information; Visible = $true}
$icon.ShowBalloonTip(10000, 'sleap-rtc', $env:SLEAP_RTC_MESSAGE, 'Info'); Start-Sleep 10; $icon.Dispose()`;
const APPLESCRIPT = `on run argv
display notification (item 2 of argv) with title (item 1 of argv)
end run`;

/** @throws {Mistake} Where `target` cannot work, which nobody should find out the next morning. */
export async function checkTarget(target: string, env: Io["env"]): Promise<void> {
  const isAddress = /^[\w.+-]+@[\w.-]+$/.test(target);
  if (target.trim() === "" || isAddress || (WEBHOOK.test(target) && !URL.canParse(target))) {
    throw new Mistake(
      "--notify must be desktop, a URL or a command. To send an email, use: --notify 'echo " +
        '"$SLEAP_RTC_MESSAGE" | mail -s sleap-rtc ADDRESS\'',
    );
  }
  const [program = ""] = desktopCommand("");
  if (target === "desktop" && await findExecutable(program, env) === undefined) {
    throw new Mistake(
      `--notify desktop needs ${program}, which is not on PATH. ` +
        "Install it, or use a URL or a command.",
    );
  }
}

/**
 * Notifies one target. The text may quote a worker, so it is never part of a script.
 *
 * @throws {Error} Where that fails. The message never has a webhook's path, which is its secret.
 */
export async function deliver(target: string, notification: JobNotification): Promise<void> {
  if (WEBHOOK.test(target)) return await post(new URL(target), notification);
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

/** Slack and Mattermost show `text`, Discord shows `content`. */
async function post(url: URL, notification: JobNotification): Promise<void> {
  // It may quote a worker. A zero-width space keeps `@everyone` and `<!channel>` from paging a whole lab.
  const text = notification.text.replace(/(?<!\w)@|<(?=[!#])/g, "$&\u200b");
  const body = JSON.stringify({
    ...notification,
    text,
    content: text.slice(0, TEXT_LENGTH_MAX),
  });
  const request = { method: "POST", headers: { "content-type": "application/json" }, body };
  let fault = "";
  for (const waitMs of [0, ...RETRIES_MS]) {
    await pause(waitMs);
    try {
      const response = await fetch(url, { ...request, signal: AbortSignal.timeout(POST_MS) });
      await response.body?.cancel();
      if (response.ok) return;
      fault = `HTTP ${response.status}`;
      if (response.status < 500 && response.status !== 429) break;
    } catch (error) {
      fault = String(error).replace(/https?:\/\/[^\s)]+/g, url.origin);
    }
  }
  throw new Error(`${url.host}: ${fault}`);
}
