/** Converts GitHub's Markdown to that of Python-Markdown, which Zensical uses. */

import GithubSlugger from "github-slugger";
import { marked, type Token, type Tokens } from "marked";

/** Mermaid's path in the site. Zensical would load it from a CDN if a page had not loaded it. */
export const MERMAID_SCRIPT = "assets/mermaid.js";
const WIDE_DIAGRAM = /^(flowchart LR|sequenceDiagram)/;

/** Where a page's links lead in the site. */
export interface SiteLinks {
  /** Returns the new address of a link or an image. */
  readonly relink: (href: string) => string;
  /** {@linkcode MERMAID_SCRIPT}, relative to the page. */
  readonly mermaid: string;
}

/** Returns a page that has the same anchors, lists and diagrams in the site as on GitHub. */
export function siteMarkdown(markdown: string, { relink, mermaid }: SiteLinks): string {
  const slugger = new GithubSlugger();
  let hasDiagram = false;

  function convertBlocks(blocks: readonly Token[], separator = "\n\n"): string {
    return blocks.filter(({ type }) => type !== "space").map(convertBlock).join(separator);
  }

  function convertBlock(block: Token): string {
    if (block.type === "list") {
      // Python-Markdown ends an item at any block that is indented by less than four spaces.
      const separator = block.loose ? "\n\n" : "\n";
      return block.items.map(({ tokens }: Tokens.ListItem, index: number) =>
        (block.ordered ? `${block.start + index}. ` : "- ") +
        convertBlocks(tokens, separator).replace(/\n(?=.)/g, "\n    ")
      ).join(separator);
    }
    const text = relinkBlock(block, relink).trimEnd();
    if (block.type === "heading") return `${text} {#${slugger.slug(plainText(block))}}`;
    if (block.type === "code" && block.lang === "console") return withCopyText(text, block.text);
    if (block.type !== "code" || block.lang !== "mermaid") return text;
    hasDiagram = true;
    if (!WIDE_DIAGRAM.test(block.text)) return text;
    return `<div class="wide-diagram" markdown>\n\n${text}\n\n</div>`;
  }

  const page = convertBlocks(marked.lexer(markdown));
  return hasDiagram ? `${page}\n\n<script src="${mermaid}"></script>\n` : `${page}\n`;
}

/** Makes the copy button take only a transcript's commands, without prompts and output. */
function withCopyText(fenced: string, transcript: string): string {
  const commands = transcript.match(/(?<=^\$ )(?:.*\\\n)*.*/gm);
  if (commands === null) return fenced;
  const escaped = commands.join("\n").replace(/[^\w ./-]/gu, (sign) => `&#${sign.codePointAt(0)};`);
  return fenced.replace("console", `{ .console data-copy="${escaped}" }`);
}

function plainText(token: Token): string {
  if ("tokens" in token && token.tokens !== undefined) return token.tokens.map(plainText).join("");
  return "text" in token ? token.text : "";
}

/** Replaces the addresses in a block, but not code that only looks like a link. */
function relinkBlock(block: Token, relink: SiteLinks["relink"]): string {
  if (block.type === "html") return block.raw.replace(/(?<=\b(?:src|href)=")[^"]+/g, relink);
  const hrefs = new Set<string>();
  marked.walkTokens([block], (token) => {
    if (token.type === "link" || token.type === "image") hrefs.add(token.href);
  });
  return block.raw.replace(/(?<=\]\()[^)\s]+/g, (href) => hrefs.has(href) ? relink(href) : href);
}
