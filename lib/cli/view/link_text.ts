/** Describes a link's network path for `train`, `track` and `top`. */

import type { PeerId } from "../../base/id.ts";
import { formatDuration } from "../../base/time.ts";
import type { LinkedEvent } from "../../remote/run/event.ts";
import { workerArgument, workerName } from "../../protocol/name/peer_name.ts";
import { cleanText } from "../../text/terminal_text.ts";

const PATH_NAMES: Readonly<Record<LinkedEvent["path"], string>> = {
  machine: "same computer",
  host: "same network",
  srflx: "over the internet",
  relay: "through a relay",
  unknown: "-",
};

/** Returns a short name for the path, or a dash if it is unknown. */
export function linkPathText(path: LinkedEvent["path"]): string {
  return PATH_NAMES[path];
}

/** Returns whether {@linkcode linkText} has advice on making the link faster. */
export function isSlowLink({ backend, path }: LinkedEvent): boolean {
  return backend === "werift" || path === "relay";
}

/** Describes a newly opened link, and whether another network would be faster. */
export function linkText({ backend, path, tookMs }: LinkedEvent): string {
  const isKnown = path !== "unknown";
  const route = path === "relay"
    ? linkPathText(path)
    : `direct${isKnown ? `, ${linkPathText(path)}` : ""}`;
  return [
    `${route}, connected in ${formatDuration(tookMs)}`,
    ...(backend === "werift" ? ["using werift, which is slower than the native library"] : []),
    ...(path === "relay" ? ["transfers are faster on the worker's network or VPN"] : []),
  ].join("; ");
}

/** Returns the message for a connection attempt that is taking long. */
export function linkingText(worker: PeerId): string {
  const name = cleanText(workerName(worker));
  return `still trying to connect to ${name}; to diagnose, run \`sleap-rtc doctor ${
    workerArgument(worker)
  }\``;
}

/** Returns the message for a worker that has stopped responding. */
export function stallText(worker: PeerId): string {
  const name = cleanText(workerName(worker));
  return `${name} is not responding, still trying; its disk or the network may be stuck; ` +
    `to diagnose, run \`sleap-rtc doctor ${name}\``;
}
