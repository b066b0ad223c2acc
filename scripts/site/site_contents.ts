/**
 * Collects the site: the pages that the manual's index lists, and every file that they link to. A
 * source file becomes a page too, so its links need no hosted repository and show this version.
 */

import { Buffer } from "node:buffer";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join, posix } from "node:path";
import { MERMAID_SCRIPT, siteMarkdown } from "./site_markdown.ts";

const INDEX = "docs/README.md";
const FOLDER_INDEX = /^docs\/[^/]+\/README\.md$/;
/** Files that a browser shows or downloads as they are. */
const ASSET = /\.(ipynb|png|svg|webp)$/;
const SOURCE_FRONT_MATTER = "---\nsearch:\n  exclude: true\nhide: [navigation, toc]\n---";

/** A page that an index lists, by its path in the repository. */
interface IndexEntry {
  readonly title: string;
  readonly path: string;
}

/** A title with its page or its entries, as in Zensical's `nav`. */
interface NavigationEntry {
  readonly [title: string]: string | readonly NavigationEntry[];
}

/** Zensical's input. */
export interface SiteContents {
  /** The manual's pages, by their paths in the repository. */
  readonly pages: readonly string[];
  /** By their paths in the site. */
  readonly files: ReadonlyMap<string, Buffer>;
  readonly navigation: readonly NavigationEntry[];
}

/**
 * Reads the manual of the repository at `root`.
 *
 * @throws {Error} If a link leads to no file, or to a page that the index does not list.
 */
export function collectSite(root: string): SiteContents {
  const sections = indexSections(root);
  const pages = [INDEX, ...sections.flatMap(({ entries }) => entries.map(({ path }) => path))];
  const reached = new Set(pages);

  function relink(from: string, href: string): string {
    if (URL.canParse(href) || href.startsWith("#")) return href;
    const [file = ""] = href.split("#");
    const target = posix.join(posix.dirname(from), file, ".");
    if (target.startsWith("..") || !existsSync(join(root, target))) {
      throw new Error(`${from} links to ${href}, which is not in the repository.`);
    }
    if (target.endsWith(".md") && !pages.includes(target)) {
      throw new Error(`${target} is not in the navigation. List it in ${INDEX}.`);
    }
    reached.add(target);
    return addressFrom(from, sitePath(target)) + href.slice(file.length);
  }

  function convert(path: string): Buffer {
    const file = join(root, path);
    if (ASSET.test(path)) return readFileSync(file);
    const links = {
      relink: (href: string) => relink(path, href),
      mermaid: addressFrom(path, MERMAID_SCRIPT),
    };
    if (pages.includes(path)) return Buffer.from(siteMarkdown(readFileSync(file, "utf8"), links));
    const body = statSync(file).isDirectory()
      ? siteMarkdown(folderList(posix.basename(path), readdirSync(file)), links)
      : codeBlock(posix.extname(path).slice(1), readFileSync(file, "utf8"));
    return Buffer.from(`${SOURCE_FRONT_MATTER}\n\n# \`${path}\`\n\n${body}`);
  }

  const files = new Map<string, Buffer>();
  // The loop also visits the files that `convert` adds to the set.
  for (const path of reached) files.set(sitePath(path), convert(path));
  const tabs = sections.map(({ heading, entries }) => ({
    [heading]: entries.map(({ title, path }) => ({ [title]: sitePath(path) })),
  }));
  return { pages, files, navigation: [{ Home: sitePath(INDEX) }, ...tabs] };
}

/** Returns each section of the manual's index, with its pages. */
function indexSections(root: string): { heading: string; entries: IndexEntry[] }[] {
  return readFileSync(join(root, INDEX), "utf8").split(/^## /m).slice(1).map((section) => ({
    heading: section.slice(0, section.indexOf("\n")),
    entries: listedPages(root, INDEX, section),
  }));
}

/** Returns the pages whose links start list items of `text`. A folder's index adds its own pages. */
function listedPages(root: string, index: string, text: string): IndexEntry[] {
  const links = [...text.matchAll(/^- \[([^\]]+)\]\((\S+?\.md)\)/gm)];
  return links.flatMap(([, title = "", href = ""]) => {
    const path = posix.join(posix.dirname(index), href);
    if (!FOLDER_INDEX.test(path)) return [{ title, path }];
    return [{ title, path }, ...listedPages(root, path, readFileSync(join(root, path), "utf8"))];
  });
}

/** Puts docs/ at the top of the site, and all other files in repository/. */
function sitePath(path: string): string {
  if (path === INDEX) return "index.md";
  const moved = path.startsWith("docs/") ? path.slice("docs/".length) : `repository/${path}`;
  // Zensical skips hidden folders, such as .github.
  const visible = moved.replaceAll("/.", "/_");
  return ASSET.test(path) || path.endsWith(".md") ? visible : `${visible}.md`;
}

/** Returns the address of a file of the site, as seen from the page of the repository's `from`. */
function addressFrom(from: string, siteFile: string): string {
  return posix.relative(posix.dirname(`/${sitePath(from)}`), `/${siteFile}`);
}

function folderList(folder: string, names: readonly string[]): string {
  return names.toSorted().map((name) => `- [\`${name}\`](${folder}/${name})\n`).join("");
}

function codeBlock(language: string, code: string): string {
  // A doc comment may hold a fence of its own.
  const longest = Math.max(2, ...(code.match(/`+/g) ?? []).map(({ length }) => length));
  const fence = "`".repeat(longest + 1);
  return `${fence}${language}\n${code.trimEnd()}\n${fence}\n`;
}
