/** Describes links in text, for both the diagram and the table. */

import { formatBytes } from "../../text/amount.ts";
import type { PageLink, PagePath } from "./model.ts";

/** The display name of each path. */
export const PATH_NAMES: Readonly<Record<PagePath, string>> = {
  local: "same network",
  internet: "over the internet",
  worker: "through a worker",
  relay: "through a relay",
  unknown: "unknown path",
};

/** Formats the round-trip time and the rate; `-` if not yet measured. */
export function linkFigures({ rttMs, bytesPerS }: PageLink): [rtt: string, rate: string] {
  return [
    rttMs === null ? "-" : rttMs < 1 ? "<1 ms" : `${Math.round(rttMs)} ms`,
    bytesPerS === null ? "-" : `${formatBytes(bytesPerS)}/s`,
  ];
}
