/**
 * Answers the requests of a client whose release is too old. Its link stays open, because it would
 * take a closed one for a network fault, and wait in the queue without saying why.
 */

import { outdatedReason } from "../worker/oldest_peer.ts";
import type { Hello } from "./hello.ts";
import {
  type FromClient,
  type FromWorker,
  isClientMessage,
  isCopyMessage,
} from "./link_message.ts";

/** Returns the refusal of a request for a slot, a place in the queue or files, if the client is too old. */
export function refusalIfOutdated(
  { version }: Pick<Hello, "version">,
  request: FromClient,
): FromWorker | undefined {
  if (!("job_id" in request)) return undefined;
  const outdated = outdatedReason(version);
  if (outdated === undefined) return undefined;
  const refusal = { job_id: request.job_id, reason: `Your computer ${outdated}` };
  if (request.type === "queue_join") return { type: "queue_refused", ...refusal };
  if (isCopyMessage(request)) return { type: "copy_refused", ...refusal };
  if (!isClientMessage(request) || !("request_id" in request)) return undefined;
  return { type: "job_refused", request_id: request.request_id, code: "unsuitable", ...refusal };
}
