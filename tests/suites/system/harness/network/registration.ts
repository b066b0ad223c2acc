/** Finds a worker's registrations in the server's log. */

import type { Line } from "../../../../../lib/demo/lab/program.ts";

/** Returns whether a line of the server says that this peer has registered. */
export function isRegistration(line: Line, peerId: string): boolean {
  return line["message"] === "A peer has registered" && line["peer_id"] === peerId;
}
