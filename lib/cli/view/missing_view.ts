/** Formats the videos that workers could not find. */

import { joinWorkerNames } from "../../remote/run/message_groups.ts";
import type { WorkerMissing } from "../../remote/run/refusal.ts";
import { cleanText } from "../../text/terminal_text.ts";
import type { Io } from "../terminal/io.ts";
import { tableLines } from "./table.ts";

/**
 * Returns a table of missing files and their nearest matches, for each group of workers that miss
 * the same files.
 */
export function missingLines(lists: readonly WorkerMissing[], io: Io): string[] {
  const room = lists.map(({ worker }) => worker);
  const alike = Map.groupBy(lists, ({ missing }) => JSON.stringify(missing));
  return [...alike.values()].flatMap((group) => {
    const rows = (group[0]?.missing ?? []).flatMap(({ path, candidates }) =>
      candidates.length === 0
        ? [{ path, nearest: "no similar file" }]
        : candidates.map((nearest, index) => ({ path: index === 0 ? path : "", nearest }))
    );
    const table = tableLines(rows, [
      { head: "MISSING", droppedAt: 0, cell: ({ path }) => path },
      { head: "NEAREST", droppedAt: 0, cell: ({ nearest }) => nearest },
    ], {
      // A truncated path is useless, so long ones may overflow the screen.
      columns: Number.MAX_SAFE_INTEGER,
      isColored: io.isColored && io.isErrTerminal,
    });
    const workers = group.map(({ worker }) => worker);
    const names = cleanText(joinWorkerNames(workers, room));
    return [`Videos not found on ${names}:`, ...table];
  });
}
