/** Finds the source lines that a script of the bundle executed, through its source map. */

import type { SourceMap } from "node:module";
import type { Executed } from "./profiles.ts";

/**
 * Returns the executed line numbers by source, as the map names it. A source line counts only if
 * all of each generated line that it contributes to was executed.
 */
export function executedLines(
  script: string,
  map: SourceMap,
  { characters }: Executed,
): Map<string, number[]> {
  const sources = new Map<string, Map<number, boolean>>();
  let offset = 0;
  for (const [index, text] of script.split("\n").entries()) {
    const indent = text.length - text.trimStart().length;
    // The brace of a block that was not entered says nothing about the condition before it.
    const end = text.replace(/(?<=\S) \{$/, "").length;
    const isExecuted = !characters.subarray(offset + indent, offset + end).includes(0);
    offset += text.length + 1;
    for (let column = text.length - 1; column >= 0;) {
      // The entry at or before the position, which can be on an earlier line.
      const entry = map.findEntry(index, column);
      if (!("generatedLine" in entry) || entry.generatedLine !== index) break;
      const lines = sources.getOrInsert(entry.originalSource, new Map());
      const line = entry.originalLine + 1;
      lines.set(line, isExecuted && (lines.get(line) ?? true));
      column = entry.generatedColumn - 1;
    }
  }
  return new Map([...sources].map(([source, lines]) => [
    source,
    [...lines].flatMap(([line, isExecuted]) => isExecuted ? [line] : []),
  ]));
}
