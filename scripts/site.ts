/**
 * Previews the manual as a site, or builds it strictly with `--build`. Zensical reads only one
 * folder and its own dialect of Markdown, so it works on a converted copy in dist/site.
 */

import { cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { parse, stringify } from "smol-toml";
import { collectSite, type SiteContents } from "./site/site_contents.ts";
import { MERMAID_SCRIPT } from "./site/site_markdown.ts";

const ROOT = fileURLToPath(new URL("..", import.meta.url));
const SITE = join(ROOT, "dist/site");
const PAGES = join(SITE, "pages");
const USAGE = "Usage: deno task site [--build | HOST:PORT]\n";

/** Writes the files that differ from those in `before`, so that a preview rebuilds only these. */
function writeSite({ files, navigation }: SiteContents, before?: SiteContents): void {
  for (const [path, bytes] of files) {
    if (before?.files.get(path)?.equals(bytes)) continue;
    mkdirSync(dirname(join(PAGES, path)), { recursive: true });
    writeFileSync(join(PAGES, path), bytes);
  }
  if (JSON.stringify(navigation) === JSON.stringify(before?.navigation)) return;
  const settings = parse(Deno.readTextFileSync(join(ROOT, "scripts/site/zensical.toml")));
  const project = { ...settings, nav: navigation };
  writeFileSync(join(SITE, "zensical.toml"), stringify({ project }));
}

/** Returns Zensical's exit code. */
async function runZensical(args: readonly string[]): Promise<number> {
  const pins = join(ROOT, ".ci/python/site.txt");
  const command = new Deno.Command("uv", {
    args: ["tool", "run", "--quiet", "--constraints", pins, "zensical", ...args],
    cwd: SITE,
  });
  try {
    return (await command.spawn().status).code;
  } catch (cause) {
    if (!(cause instanceof Deno.errors.NotFound)) throw cause;
    throw new Error("The site needs uv. Install it, for example with `pip install uv`.", { cause });
  }
}

/** Converts the manual again whenever a page is saved. A mistake does not end the preview. */
async function followEdits(site: SiteContents): Promise<void> {
  const folders = new Set(site.pages.map((page) => join(ROOT, dirname(page))));
  for await (const { kind } of Deno.watchFs([...folders], { recursive: false })) {
    if (kind === "access") continue;
    try {
      const edited = collectSite(ROOT);
      writeSite(edited, site);
      site = edited;
    } catch (error) {
      process.stderr.write(`${error}\n`);
    }
  }
}

if (import.meta.main) {
  const [argument = "localhost:8000", ...others] = Deno.args;
  if (others.length > 0 || !/^(--build|.+:\d+)$/.test(argument)) {
    process.stderr.write(USAGE);
    process.exit(2);
  }
  const site = collectSite(ROOT);
  rmSync(SITE, { recursive: true, force: true });
  writeSite(site);
  cpSync(join(ROOT, "scripts/site/site.css"), join(PAGES, "assets/site.css"));
  cpSync(join(ROOT, "lib/web/page/asset/icon.svg"), join(PAGES, "assets/icon.svg"));
  const mermaid = import.meta.resolve("@mermaid-js/tiny/dist/mermaid.tiny.js");
  cpSync(new URL(mermaid), join(PAGES, MERMAID_SCRIPT));
  cpSync(new URL("../LICENSE", mermaid), join(PAGES, `${MERMAID_SCRIPT}.LICENSE.txt`));

  if (argument === "--build") process.exit(await runZensical(["build", "--strict"]));
  void followEdits(site);
  process.exit(await runZensical(["serve", "--dev-addr", argument]));
}
