/** Tests HTTP room requests against a fake server: token secrecy and clock skew. */

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { createRoom, extendRoom } from "../../../lib/remote/room/room_api.ts";
import { readAuthorization, roomKeyOf } from "../../../lib/protocol/member/room_key.ts";
import { roomOf } from "../../net/link/hello_self.ts";

const TOKEN = "t".repeat(26);
const ROOM = roomOf("lab2room0001");

/** Starts a server that responds with `answer` and records the requests. */
function serve(answer: (request: Request, body: string) => Response) {
  const asked: string[] = [];
  const server = Deno.serve(
    { port: 0, hostname: "127.0.0.1", onListen: () => {} },
    async (request) => {
      const body = await request.text();
      asked.push(`${request.headers.get("authorization")} ${body}`);
      return answer(request, body);
    },
  );
  return { url: `http://127.0.0.1:${server.addr.port}`, asked, server };
}

Deno.test("a room's token is generated locally and never sent", async () => {
  const { url, asked, server } = serve((request) =>
    Response.json(
      request.url.endsWith("/anonymous-signin")
        ? { id_token: "id.of.ann" }
        : { room_id: ROOM, expires_at: null },
    )
  );
  const { token, roomId } = await createRoom(url, {});
  await extendRoom({ server: url, roomId, token }, { bySeconds: 60 });
  await server.shutdown();
  equal(asked.length, 4);
  equal(asked.join().includes(token), false);
  match(asked[2] ?? "", new RegExp(roomKeyOf(token).publicKey));
});

Deno.test("a member with a wrong clock retries once with the server's time", async () => {
  const serverSeconds = 1_000_000_000;
  const date = new Date(serverSeconds * 1_000).toUTCString();
  let isRight = true;
  const { url, asked, server } = serve((request) => {
    const { atSeconds } = readAuthorization(request.headers.get("authorization") ?? "") ?? {};
    const isTaken = isRight && atSeconds === serverSeconds;
    const refusal = { error: { code: "ROOM_REFUSED", message: "Expected other credentials" } };
    return Response.json(isTaken ? { room_id: ROOM, expires_at: 7 } : refusal, {
      status: isTaken ? 200 : 403,
      headers: { date },
    });
  });
  const room = { server: url, roomId: ROOM, token: TOKEN };
  equal((await extendRoom(room, { bySeconds: 60 })).expires_at, 7);
  equal(asked.length, 2);
  isRight = false;
  await rejects(extendRoom(room, { bySeconds: 60 }), /ROOM_REFUSED/);
  await server.shutdown();
  deepEqual(asked.length, 4);
});

Deno.test("a server that refuses a request is named as the cause only if it is outdated", async () => {
  const error = { code: "BAD_REQUEST", message: "by_seconds: Invalid input" };
  const expected = {
    "0.2.0":
      /^Failure: The signaling server at \S+ runs sleap-rtc 0\.2\.0, and must be upgraded to 0\.7\.0/,
    "0.7.0": /by_seconds: Invalid input/,
  };
  for (const [version, message] of Object.entries(expected)) {
    const { url, server } = serve((request) =>
      request.url.endsWith("/health")
        ? Response.json({ status: "ok", version })
        : Response.json({ error }, { status: 400 })
    );
    await using _server = server;
    await rejects(
      extendRoom({ server: url, roomId: ROOM, token: "token" }, { bySeconds: null }),
      message,
    );
  }
});
