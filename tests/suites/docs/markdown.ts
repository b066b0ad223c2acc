/** Extracts links, anchors and shell commands from Markdown, so that tests can check and run them. */

import GithubSlugger from "github-slugger";
import { marked } from "marked";
import { parse } from "shell-quote";

/** The parts of a page that can go out of date. */
export interface Page {
  readonly anchors: string[];
  readonly links: string[];
  /** `section` is the nearest heading above the block. */
  readonly blocks: { readonly language: string; readonly section: string; readonly text: string }[];
  /** Inline code. */
  readonly spans: string[];
}

/** Parses GitHub-flavored Markdown. */
export function parsePage(markdown: string): Page {
  const page: Page = { anchors: [], links: [], blocks: [], spans: [] };
  const slugger = new GithubSlugger();
  let section = "";
  marked.walkTokens(marked.lexer(markdown), (token) => {
    if (token.type === "heading") {
      section = token.text;
      page.anchors.push(slugger.slug(section));
    } else if (token.type === "link" || token.type === "image") {
      page.links.push(token.href);
    } else if (token.type === "html") {
      page.links.push(...token.raw.match(/(?<=\b(?:src|href)=")[^"]+/g) ?? []);
    } else if (token.type === "code") {
      page.blocks.push({ language: token.lang ?? "", section, text: token.text });
    } else if (token.type === "codespan") {
      page.spans.push(token.text);
    }
  });
  return page;
}

/** Splits a script into commands and their words. Leaves variables and globs unexpanded. */
export function shellCommands(script: string): string[][] {
  const commands: string[][] = [];
  for (const line of script.replaceAll("\\\n", " ").split("\n")) {
    commands.push([]);
    for (const word of parse(line, (name) => `$${name}`)) {
      if (typeof word === "string") commands.at(-1)?.push(word);
      else if ("pattern" in word) commands.at(-1)?.push(word.pattern);
      else commands.push([]);
    }
  }
  return commands.filter((words) => words.length > 0);
}

/** One command of a `console` block, without its `$`, and the output below it. */
export interface ConsoleExample {
  readonly command: string;
  readonly output: string;
}

/** Returns the commands of a page's `console` blocks, in order. A backslash continues a command. */
export function consoleExamples({ blocks }: Pick<Page, "blocks">): ConsoleExample[] {
  return blocks.filter(({ language }) => language === "console")
    .flatMap(({ text }) => text.split(/^\$ /m).slice(1))
    .map((example) => {
      const [command = "", ...output] = example.trimEnd().replace(/ \\\n +/g, " ").split("\n");
      return { command, output: output.join("\n") };
    });
}

/** Reads the commands under one heading of a page, given its path from the repository root. */
export function sectionCommands(path: string, heading: string): string[][] {
  return sectionBlocks(path, heading, ["sh", "console"]).flatMap((block) =>
    block.language === "sh"
      ? block.text
      : consoleExamples({ blocks: [block] }).map(({ command }) => command)
  ).flatMap(shellCommands);
}

/** Reads the `text` blocks under one heading of a page, which show a program's output. */
export function sectionOutput(path: string, heading: string): string {
  return sectionBlocks(path, heading, ["text"]).map(({ text }) => text).join("\n");
}

function sectionBlocks(path: string, heading: string, wanted: readonly string[]): Page["blocks"] {
  const { blocks } = parsePage(Deno.readTextFileSync(new URL(`../../../${path}`, import.meta.url)));
  const found = blocks.filter(({ language, section }) =>
    wanted.includes(language) && section === heading
  );
  if (found.length === 0) throw new Error(`${path} has no ${wanted[0]} block under "${heading}".`);
  return found;
}
