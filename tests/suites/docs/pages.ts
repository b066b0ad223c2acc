/** Loads every page of the manual, including the notebook's text. */

import { globSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { z } from "zod";
import { type Page, parsePage } from "./markdown.ts";

export const ROOT = fileURLToPath(new URL("../../../", import.meta.url));

const notebookSchema = z.object({
  cells: z.array(z.object({ cell_type: z.string(), source: z.array(z.string()) })),
});

/** Pages by their path from the repository root. */
export const PAGES: ReadonlyMap<string, Page> = new Map(
  globSync(["*.md", "docs/**/*.{md,ipynb}", "lib/python/README.md"], { cwd: ROOT })
    .map((path) => [path, parsePage(readMarkdown(path))]),
);

function readMarkdown(path: string): string {
  const text = Deno.readTextFileSync(join(ROOT, path));
  if (path.endsWith(".md")) return text;
  return notebookSchema.parse(JSON.parse(text)).cells
    .filter((cell) => cell.cell_type === "markdown")
    .map((cell) => cell.source.join("")).join("\n\n");
}
