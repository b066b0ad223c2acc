/**
 * Simulates clients that disconnect abruptly from the server's relay while frames are sent to them.
 */

import { once } from "node:events";
// @ts-types="@types/ws"
import { WebSocket } from "ws";
import { createRoom, enter, PeerKey } from "../../../signaling/lab_peer.ts";

const FRAME = new Uint8Array(60_000);

/**
 * Aborts `flows` relayed connections on the server at `url`, each after a different number of
 * frames.
 */
export async function breakRelayedFlows(url: string, flows: number): Promise<void> {
  const room = await createRoom(url);
  const ada = new PeerKey("ada");
  const bob = new PeerKey("bob");
  const { socket: asker } = await enter(url, ada, room);
  const { socket: target } = await enter(url, bob, room);
  const open = ({ ticket }: { ticket: string }) =>
    new WebSocket(`${url}/relay`, { headers: { authorization: `Bearer ${ticket}` } });
  for (let flow = 0; flow < flows; flow++) {
    asker.say({ type: "relay_link", link_id: `ada.bob.${flow}`, target_peer_id: bob.peerId });
    const tickets = [await asker.next("link_relayed"), await target.next("link_relayed")] as const;
    const sender = open(tickets[0]);
    const reader = open(tickets[1]);
    await Promise.all([once(sender, "message"), once(reader, "message")]);
    let frames = 0;
    reader.on("message", () => frames++ === flow && reader.terminate());
    const pour = (error?: Error) => error instanceof Error || sender.send(FRAME, pour);
    pour();
    await once(reader, "close");
    sender.terminate();
  }
  await Promise.all([asker.close(), target.close()]);
}
