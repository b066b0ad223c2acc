/** Opens a page in a real Chromium, if one is installed. */

import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { eventually, HANG_MS } from "./condition.ts";
import { processesOf } from "./process_table.ts";

const NAMES = ["chromium", "chromium-browser", "google-chrome"];
/** Flags that disable the browser's own network requests. */
const QUIET = [
  "--headless",
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
];

/** The path of Chromium, or `undefined` if it is not on the PATH. */
export const CHROMIUM = (Deno.env.get("PATH") ?? "").split(delimiter)
  .flatMap((folder) => NAMES.map((name) => join(folder, name)))
  .find((path) => existsSync(path));

/**
 * Keeps `url` open in a new browser until `use` settles.
 *
 * @param strangers Host names that resolve to this machine, as an attacker's DNS could arrange.
 */
export async function withPage(
  url: string,
  strangers: readonly string[],
  use: () => Promise<void>,
): Promise<void> {
  if (CHROMIUM === undefined) throw new Error("Expected a Chromium on the PATH, got none");
  const profile = await Deno.makeTempDir({ prefix: "sleap-rtc-browser-" });
  // Chromium refuses to start as root with its sandbox enabled.
  const asRoot = Deno.uid() === 0 ? ["--no-sandbox"] : [];
  const rules = strangers.map((name) => `MAP ${name} 127.0.0.1`).join(",");
  const browser = new Deno.Command(CHROMIUM, {
    args: [
      ...QUIET,
      ...asRoot,
      `--host-resolver-rules=${rules}`,
      `--user-data-dir=${profile}`,
      url,
    ],
    // Redirects its home files too. The variables also identify its processes for cleanup.
    env: { HOME: profile, XDG_CONFIG_HOME: profile, XDG_CACHE_HOME: profile },
    stdout: "null",
    stderr: "null",
  }).spawn();
  try {
    await use();
  } finally {
    browser.kill("SIGTERM");
    await browser.status;
    const isGone = () => processesOf(profile).length === 0 ? true : undefined;
    await eventually("no process of the browser", isGone, HANG_MS);
    await Deno.remove(profile, { recursive: true });
  }
}
