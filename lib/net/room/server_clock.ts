/** Compares this computer's clock with the signaling server's, before anything is deleted by age. */

import { z } from "zod";
import { formatDuration, HOUR_MS, SECOND_MS } from "../../base/time.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import { requestServer, type ServerAddress } from "../paths/server_connection.ts";

/** Higher: data expires earlier by as much. Lower: a drifting clock stops the cleanup sooner. */
const SKEW_MS_MAX = HOUR_MS;
/** A command may wait for this before it exits. */
const ANSWER_MS = 3 * SECOND_MS;

/** The answer of `GET /health`, in every release. */
export const healthSchema = z.object({
  status: z.literal("ok"),
  version: z.string().max(64),
  timestamp: z.iso.datetime(),
});

/** Returns a clause such as "2 h ahead of the server's". */
export function skewText(aheadMs: number): string {
  return `${formatDuration(Math.abs(aheadMs))} ${aheadMs > 0 ? "ahead of" : "behind"} the server's`;
}

/** Returns why `nowMs` cannot be trusted, or `undefined` if the server confirms it. */
export async function clockDoubt(
  { server, authority }: ServerAddress,
  nowMs: number,
): Promise<string | undefined> {
  const deadline = new AbortController();
  const timer = setTimeout(() => deadline.abort(), ANSWER_MS);
  const request = { path: "/health", signal: deadline.signal };
  const [answer] = await Promise.allSettled([requestServer({ server, authority }, request)]);
  clearTimeout(timer);
  const health = decodeJson(answer.status === "fulfilled" ? answer.value.text : "", healthSchema);
  if (!health.ok) return "the signaling server cannot be reached to confirm the date";
  const aheadMs = nowMs - Date.parse(health.value.timestamp);
  return Math.abs(aheadMs) > SKEW_MS_MAX
    ? `this computer's clock is ${skewText(aheadMs)}`
    : undefined;
}
