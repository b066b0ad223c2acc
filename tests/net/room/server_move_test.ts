/** Tests a peer that a scripted server asks to move. */

import { deepEqual } from "node:assert/strict";
import { once } from "node:events";
// @ts-types="@types/ws"
import { WebSocketServer } from "ws";
import { roomIdSchema } from "../../../lib/protocol/name/name.ts";
import { eventually } from "../../signaling/lab_peer.ts";
import { Talker } from "../../suites/system/harness/chatter.ts";
import { sparePort } from "../../suites/system/harness/daemon.ts";

const ROOM = { roomId: roomIdSchema.parse("aaaaaaaa"), token: "a".repeat(26) };
const WELCOME = {
  type: "registered_auth",
  room_id: ROOM.roomId,
  peer_id: "w",
  admin_peer_id: null,
  term: 0,
  peers: [],
  peer_list: [],
  peer_metadata: {},
  expires_at: null,
  ping_interval_ms: 60_000,
};

/**
 * Each case lists the server's close codes in order, the messages that it should receive, and the
 * expected number of disconnections.
 */
const CASES = [
  ["a busy server is tried again", [4003, 1013], "register moving resume resume peer_message", 0],
  ["a lost seat counts as a disconnection", [4003, 4004], "register moving resume register", 1],
  ["any other close code counts as a disconnection", [1001], "register moving register", 1],
] as const;

for (const [name, codes, wanted, disconnected] of CASES) {
  Deno.test(`move: ${name}`, async () => {
    const port = sparePort();
    const server = new WebSocketServer({ host: "127.0.0.1", port });
    await once(server, "listening");
    const talker = new Talker({ ...ROOM, server: `http://127.0.0.1:${port}` });
    const heard: string[] = [];
    const closes = [...codes];
    server.on("connection", (socket) => {
      const say = (message: unknown) => socket.send(JSON.stringify(message));
      say({ type: "challenge", nonce: "n".repeat(16) });
      socket.on("message", (data) => {
        const { type, resumes } = JSON.parse(String(data));
        if (heard.push(resumes ? "resume" : type) === 1) {
          return [WELCOME, { type: "move" }].forEach(say);
        }
        if (type === "moving") talker.say();
        if (closes.length > 0) socket.close(closes.shift());
        else if (resumes) say({ type: "resumed" });
      });
    });
    try {
      await eventually("the last frame", () => heard[wanted.split(" ").length - 1]);
      deepEqual([heard.join(" "), talker.counts.disconnected], [wanted, disconnected]);
    } finally {
      await talker.client.stop();
      await new Promise((resolve) => server.close(resolve));
    }
  });
}
