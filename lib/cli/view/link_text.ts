/** Which way a link goes, in the words of `train`, `track` and `top`. */

import { formatDuration } from "../../base/time.ts";
import type { PeerId } from "../../base/id.ts";
import type { LinkedEvent } from "../../client/job/event.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import { cleanText } from "../terminal/terminal_text.ts";

const WAYS: Readonly<Record<LinkedEvent["path"], string>> = {
  machine: "same machine",
  host: "same network",
  srflx: "over the internet",
  relay: "by a relay",
  unknown: "-",
};

/** The way as a word or three; a dash where nobody knows it. */
export function wayText(path: LinkedEvent["path"]): string {
  return WAYS[path];
}

/** A link to a worker that has just opened, and whether another network would be faster. */
export function linkText({ backend, path, tookMs }: LinkedEvent): string {
  const isKnown = path !== "unknown";
  const way = path === "relay" ? wayText(path) : `direct${isKnown ? `, ${wayText(path)}` : ""}`;
  return [
    `${way}, open after ${formatDuration(tookMs)}`,
    ...(backend === "werift" ? ["by werift, which is slower than the native library"] : []),
    ...(path === "relay" ? ["in the worker's own network, or by its VPN, it is faster"] : []),
  ].join("; ");
}

/** What somebody reads who waits for a link. */
export function linkingText(worker: PeerId): string {
  const name = cleanText(workerName(worker));
  return `no way to ${name} yet, still trying; why, says \`sleap-rtc doctor ${name}\``;
}

/** What somebody reads whose worker has stopped answering. */
export function stallText(worker: PeerId): string {
  const name = cleanText(workerName(worker));
  return `${name} does not answer, still trying; check your network, or \`sleap-rtc doctor ${name}\``;
}
