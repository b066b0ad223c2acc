/** Decodes the output of `discover --json`. */

import { z } from "zod";
import type { Program } from "../../../../lib/demo/lab/program.ts";
import { decodeJson } from "../../../../lib/protocol/decoding/decode.ts";
import { type WorkerList, workerListSchema } from "../../../../lib/protocol/worker/query.ts";

const viaSchema = z.enum(["admin", "server", "worker"]);
const answerSchema = workerListSchema.extend({ via: viaSchema });

/** A worker list, or the reason why there was none. */
export type Answer =
  | { readonly ok: true; readonly list: WorkerList; readonly via: z.infer<typeof viaSchema> }
  | { readonly ok: false; readonly reason: string };

/** Decodes the output of a finished `discover --json`. */
export function answerOf({ text }: Program): Answer {
  const decoded = decodeJson(text.stdout.trim().split("\n").at(-1) ?? "", answerSchema);
  if (!decoded.ok) return { ok: false, reason: `${text.stdout}${text.stderr}`.trim() };
  const { via, ...list } = decoded.value;
  return { ok: true, list, via };
}
