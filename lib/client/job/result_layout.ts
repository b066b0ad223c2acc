/** Which of a job's results come to stand where, below the folder that they are for. Looks at no disk. */

import { z } from "zod";
import { decodeFileName } from "../../protocol/name/name_encoding.ts";

/** Beginnings of the results' paths, and what stands there at home: the first that fits counts. */
export const resultLayoutSchema = z.array(
  z.object({ from: z.string().max(512), to: z.string().max(512) }),
).min(1).max(32);
/** Beginnings of the results' paths, and what stands there at home: the first that fits counts. */
export type ResultLayout = z.infer<typeof resultLayoutSchema>;

/**
 * Where the result at `path` belongs.
 *
 * @example
 * ```ts
 * import { equal } from "node:assert/strict";
 * const layout = [{ from: "run/", to: "models/260807_175658/" }, { from: "", to: "predictions/" }];
 * equal(placeOfResult("run/best.ckpt", layout), "models/260807_175658/best.ckpt");
 * ```
 */
export function placeOfResult(path: string, layout: ResultLayout): string {
  const rule = layout.find(({ from }) => path.startsWith(from));
  return rule === undefined ? decodeFileName(path) : rule.to + path.slice(rule.from.length);
}
