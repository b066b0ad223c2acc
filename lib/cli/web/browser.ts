/** Opens an address in the user's browser, if there is a screen to show it on. */

import type { Io } from "../terminal/io.ts";

/** The command that opens an address; `undefined` without a desktop, or with `BROWSER=none`. */
export function browserCommand(
  { env, isTerminal }: Pick<Io, "env" | "isTerminal">,
  os: typeof Deno.build.os,
): string | undefined {
  const chosen = env("BROWSER");
  if (chosen) return chosen === "none" ? undefined : chosen;
  if (!isTerminal || env("SSH_CONNECTION")) return undefined;
  if (os === "darwin") return "open";
  // By its full path: Windows would look in the current folder first.
  if (os === "windows") return `${env("SystemRoot") ?? "C:\\Windows"}\\explorer.exe`;
  return env("DISPLAY") || env("WAYLAND_DISPLAY") ? "xdg-open" : undefined;
}

/** Starts `command` on `url` and leaves it running. Says so if it cannot be started. */
export function openBrowser(command: string, url: string, io: Pick<Io, "err">): void {
  // The browser outlives us, and has no use for an invite.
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
    const reason = error instanceof Error ? error.message : String(error);
    io.err(`Could not start a browser (${reason}). Copy the address into your browser.`);
  }
}
