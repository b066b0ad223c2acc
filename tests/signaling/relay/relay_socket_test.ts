/** Tests the WebSockets of a relayed link on a real server. */

import { deepEqual, equal } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { once } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
// @ts-types="@types/ws"
import { WebSocket } from "ws";
import { SignalingLab } from "../../support/signaling_lab.ts";
import { enter, PeerKey } from "../lab_peer.ts";

Deno.test("relay: an endpoint that pings is disconnected, so that no pongs queue up", () =>
  SignalingLab.with(async ({ room: { server, roomId, token } }) => {
    const room = { room_id: roomId, token };
    const ada = new PeerKey("ada");
    const bob = new PeerKey("bob");
    const { socket: asker } = await enter(server, ada, room);
    const { socket: target } = await enter(server, bob, room);
    asker.say({ type: "relay_link", link_id: "ada.bob.1", target_peer_id: bob.peerId });
    const { ticket } = await asker.next("link_relayed");
    const end = new WebSocket(`${server.replace("http", "ws")}/relay`, {
      headers: { authorization: `Bearer ${ticket}` },
    });
    const closed = new Promise<number>((resolve) => end.on("close", resolve));
    await new Promise((resolve) => end.on("open", resolve));
    end.ping();
    equal(await closed, 1006);
    await Promise.all([asker.close(), target.close()]);
  }));

Deno.test("relay: frames arrive whole at an end whose socket was full", () =>
  SignalingLab.with(async ({ room: { server, roomId, token } }) => {
    const room = { room_id: roomId, token };
    const ada = new PeerKey("ada");
    const bob = new PeerKey("bob");
    const { socket: asker } = await enter(server, ada, room);
    const { socket: target } = await enter(server, bob, room);
    asker.say({ type: "relay_link", link_id: "ada.bob.1", target_peer_id: bob.peerId });
    const tickets = [await asker.next("link_relayed"), await target.next("link_relayed")] as const;
    const connect = ({ ticket }: { ticket: string }) =>
      new WebSocket(`${server.replace("http", "ws")}/relay`, {
        headers: { authorization: `Bearer ${ticket}` },
      });
    const sender = connect(tickets[0]);
    const receiver = connect(tickets[1]);
    await Promise.all([once(sender, "message"), once(receiver, "message")]);
    const closed = Promise.all([once(sender, "close"), once(receiver, "close")]);

    // 16 MB: more than the system buffers between the server and the receiver.
    const frames = Array.from({ length: 256 }, (_, index) => Buffer.alloc(64 * 1024, index));
    const intact: boolean[] = [];
    receiver.on("message", (data) => {
      const expected = frames[intact.length];
      intact.push(Buffer.isBuffer(data) && expected?.equals(data) === true);
      if (intact.length === frames.length || intact.includes(false)) receiver.close();
    });
    receiver.pause();
    let sent = 0;
    const sending = (async () => {
      for (; sent < frames.length; sent++) {
        await new Promise((resolve) => sender.send(frames[sent] ?? "", resolve));
      }
    })();
    for (let before = -1; sent > before; await delay(50)) before = sent;
    receiver.resume();
    await Promise.all([sending, closed]);
    await Promise.all([asker.close(), target.close()]);
    deepEqual(intact, frames.map(() => true));
  }));
