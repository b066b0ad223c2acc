/** Restricts a test transfer to one kind of path, and opens that path. */

import { z } from "zod";
import type { LinkBackend } from "../../../../../lib/net/link/lifecycle/link.ts";
import { dialPort } from "../../../../../lib/net/paths/direct_dial.ts";
import { ServerRelay } from "../../../../../lib/net/paths/server_relay.ts";
import { directPortSchema } from "../../../../../lib/protocol/link/path_message.ts";

/** WebRTC, TCP to the receiver's port, or the signaling server's relay. */
export const onlyPathSchema = z.enum(["webrtc", "direct", "relay"]);
/** The only kind of path that a transfer may use. */
export type OnlyPath = z.infer<typeof onlyPathSchema>;

/** The endpoint of a path: the other peer's port, or the server. */
export const pathPlaceSchema = z.discriminatedUnion("at", [
  z.object({ at: z.literal("port"), port: directPortSchema }),
  z.object({ at: z.literal("server"), server: z.url(), ticket: z.string().min(1) }),
]);
export type PathPlace = z.infer<typeof pathPlaceSchema>;

/** Opens the path at `place`. @throws {Error} If the endpoint is unreachable. */
export async function openPath(place: PathPlace): Promise<LinkBackend> {
  if (place.at === "server") {
    const { server, ticket } = place;
    return new ServerRelay({ server }, () => false).by(ticket);
  }
  const path = await dialPort(place.port);
  if (path === undefined) throw new Error(`Expected a path to port ${place.port.port}, got none`);
  return path;
}
