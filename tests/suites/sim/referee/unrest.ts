/** Identifies the effects that a worker in a converged room must not have. */

import type { Effect } from "../../../../lib/mesh/step/effect.ts";

/**
 * The messages that an idle worker may send to the server. It answers clients' dials, and pings
 * while the server could break a tie, as when one of two voters is dead but still counts.
 */
const WORDS_AT_REST: ReadonlySet<string> = new Set(["mesh_answer", "ice_candidate", "ping"]);

/**
 * Describes an effect that an idle worker must not have. It may only answer and send heartbeats.
 */
export function unrestIn(effect: Effect): string | undefined {
  switch (effect.type) {
    case "send":
      return effect.message.type === "heartbeat" ? undefined : `says ${effect.message.type}`;
    case "tell_server": {
      const { type } = effect.message;
      return WORDS_AT_REST.has(type) ? undefined : `tells the server ${type}`;
    }
    case "dial":
      return `dials ${effect.peerId}`;
    default:
      return undefined;
  }
}
