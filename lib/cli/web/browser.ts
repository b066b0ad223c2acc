/** Opens a URL in the user's browser, if there is a desktop. */

import { errorMessage } from "../../base/error_message.ts";
import type { Io } from "../terminal/io.ts";

/**
 * Returns the command that opens a URL, or `undefined` without a desktop or with `BROWSER=none`.
 */
export function browserCommand(
  { env, isTerminal }: Pick<Io, "env" | "isTerminal">,
  os: typeof Deno.build.os,
): string | undefined {
  const chosen = env("BROWSER");
  if (chosen) return chosen === "none" ? undefined : chosen;
  if (!isTerminal || env("SSH_CONNECTION")) return undefined;
  if (os === "darwin") return "open";
  // Use the full path, or Windows would search the current folder first.
  if (os === "windows") return `${env("SystemRoot") ?? "C:\\Windows"}\\explorer.exe`;
  return env("DISPLAY") || env("WAYLAND_DISPLAY") ? "xdg-open" : undefined;
}

/** Starts `command` on `url` as a detached process. Prints a note if that fails. */
export function openBrowser(command: string, url: string, io: Pick<Io, "err">): void {
  // The browser outlives this process and must not inherit an invite.
  const kept = Object.entries(Deno.env.toObject()).filter(([name]) => !/^SLEAP_RTC_/i.test(name));
  try {
    new Deno.Command(command, {
      args: [url],
      clearEnv: true,
      env: Object.fromEntries(kept),
      detached: true,
      stdin: "null",
      stdout: "null",
      stderr: "null",
    }).spawn().unref();
  } catch (error) {
    const reason = errorMessage(error);
    io.err(`Could not start a browser (${reason}). Copy the address into your browser.`);
  }
}
