/** Prints this version's section of the changelog: `deno run -A scripts/release/notes.ts URL`. */

import process from "node:process";
import { SOFTWARE_VERSION } from "../../lib/protocol/name/version.ts";

/**
 * Returns the notes of `version`, with links that work on the release's page.
 *
 * @param base The URL of the repository's files at that version.
 * @throws {Error} If the changelog has no dated section for it.
 */
export function releaseNotes(changelog: string, version: string, base: string): string {
  const notes = changelog.split(/^## /m)
    .map((section) => /^(\S+) \(\d{4}-\d\d-\d\d\)\n(.*)/s.exec(section))
    .find((section) => section?.[1] === version)?.[2]?.trim();
  if (!notes) throw new Error(`CHANGELOG.md needs a section "## ${version} (YYYY-MM-DD)".`);
  return `${notes}\n\nSee [Upgrading](docs/upgrading.md) for required steps.\n`
    .replaceAll(/(?<=\]\()[^)\s]+/g, (link) => new URL(link, `${base}/CHANGELOG.md`).href);
}

if (import.meta.main) {
  const [base] = Deno.args;
  if (base === undefined || !URL.canParse(base)) {
    process.stderr.write("Usage: deno run -A scripts/release/notes.ts URL\n");
    process.exit(2);
  }
  const changelog = await Deno.readTextFile(new URL("../../CHANGELOG.md", import.meta.url));
  process.stdout.write(releaseNotes(changelog, SOFTWARE_VERSION, base));
}
