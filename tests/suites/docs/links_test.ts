/** Checks that links and anchors resolve, in the manual and in source files. */

import { deepEqual, ok } from "node:assert/strict";
import { existsSync, globSync } from "node:fs";
import { dirname, join } from "node:path";
import { parsePage } from "./markdown.ts";
import { PAGES, ROOT } from "./pages.ts";

const SOURCES = [
  "{lib,signaling,scripts,tests}/**/*.{ts,tsx,py,sh}",
  "deploy/*",
  "docs/**/*.{md,py}",
  "*.md",
];
/** References to documents that are not in this repository. */
const UNAVAILABLE =
  /\b(?:ARCHITECTURE|TRAPS|UPSTREAM)\b|\b[Ss]eeds? 00\d\b|\.\.\/shared\b|\(issue \d+|\bdecision \d+|docs\/decisions/g;

function targetOf(from: string, link: string): string {
  const [path] = link.split("#");
  return path ? join(dirname(from), path) : from;
}

function isBroken(from: string, link: string): boolean {
  if (URL.canParse(link)) return false;
  const target = targetOf(from, link);
  const [, anchor] = link.split("#");
  return anchor === undefined
    ? !existsSync(join(ROOT, target))
    : !PAGES.get(target)?.anchors.includes(anchor);
}

Deno.test("docs: links, anchors and source paths resolve", () => {
  const broken = [...PAGES].flatMap(([path, { links, spans }]) =>
    [
      ...links.filter((link) => isBroken(path, link)),
      ...spans.filter((span) =>
        /^(lib|signaling|scripts|tests|deploy)\/[\w./-]+$/.test(span) && isBroken(".", span)
      ),
    ].map((link) => `${path}: ${link}`)
  );
  deepEqual(broken, []);
});

Deno.test("docs: every page can be reached from the README", () => {
  const reached = new Set(["README.md"]);
  for (const path of reached) {
    for (const link of PAGES.get(path)?.links ?? []) reached.add(targetOf(path, link));
  }
  deepEqual([...PAGES.keys()].filter((path) => !reached.has(path)), []);
});

Deno.test("docs: comments and messages cite pages that exist", () => {
  const paths = globSync(SOURCES, { cwd: ROOT })
    .filter((path) => join(ROOT, path) !== import.meta.filename);
  ok(paths.length > 500, `Found only ${paths.length} source files`);
  const broken = paths.flatMap((path) => {
    const text = Deno.readTextFileSync(join(ROOT, path));
    const cited = text.match(/\bdocs\/[\w/-]+\.md(#[\w-]+)?/g) ?? [];
    return [...cited.filter((link) => isBroken(".", link)), ...text.match(UNAVAILABLE) ?? []]
      .map((link) => `${path}: ${link}`);
  });
  deepEqual(broken, []);
});

Deno.test("docs: the link check finds missing files and anchors", () => {
  const { links } = parsePage(
    '[a](none.md) [b](#none) [c](settings.md#folders) `d[0](e)` <img src="none.png">\n\n' +
      "| table |\n| - |\n| [f](settings.md#none) |",
  );
  deepEqual(
    links.filter((link) => isBroken("docs/jobs.md", link)),
    ["none.md", "#none", "none.png", "settings.md#none"],
  );
});
