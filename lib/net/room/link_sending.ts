/** Sends messages on a link that may be closed or congested. */

import type { LinkMessage } from "../../protocol/link/link_message.ts";
import type { PeerLink } from "../link/peer_link.ts";
import { messageCost } from "./link_budget.ts";

/**
 * Maximum bytes buffered on a link. Higher: a peer that does not read costs more; lower: bursts
 * fail.
 */
const BUFFERED_BYTES_MAX = 32 * 1024 * 1024;

/** Messages that come at a fixed low rate, and whose delay would pass for a dead or slow link. */
const UNPACED: ReadonlySet<LinkMessage["type"]> = new Set(["job_alive", "link_ping", "link_pong"]);

/** The part of a link that sending needs. */
export type SendingLink = Pick<PeerLink, "hello" | "bufferedBytes" | "sendPaced" | "close">;

/**
 * Sends `message`, and returns whether the link accepted it. Never throws: a link that cannot take
 * it is closed, and its owner gets the usual `closed` event.
 */
export function sendToPeer(link: SendingLink, message: LinkMessage): boolean {
  if (link.hello === undefined) return false;
  if (link.bufferedBytes > BUFFERED_BYTES_MAX) {
    link.close("The peer is receiving data too slowly");
    return false;
  }
  const text = JSON.stringify(message);
  link.sendPaced(text, UNPACED.has(message.type) ? 0 : messageCost(message.type, text.length));
  return link.hello !== undefined;
}
