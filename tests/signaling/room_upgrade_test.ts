/** Tests a real server on a version 1 database, with that version's invites and requests. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { createHash } from "node:crypto";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { SILENT_LOG } from "../../lib/base/log.ts";
import { enter } from "../../lib/cli/dispatch.ts";
import { authorizationOf, roomKeyOf } from "../../lib/protocol/member/room_key.ts";
import { TOKEN_PROOF_HEADER, tokenProof } from "../../lib/protocol/member/token_proof.ts";
import { roomIdSchema } from "../../lib/protocol/name/name.ts";
import { decodeInvite, encodeInvite } from "../../lib/protocol/signal/invite.ts";
import { startSignaling } from "../../signaling/server.ts";
import { readFrame } from "../../signaling/socket/frame.ts";
import { fakeIo } from "../cli/fake_io.ts";
import { withFolder } from "../support/condition.ts";

const room_id = roomIdSchema.parse("aaaaaaaaaaaa");
const TOKEN = "t".repeat(26);
const WRONG = "w".repeat(26);
const HASH = createHash("sha256").update(TOKEN).digest("hex");
const BODY = JSON.stringify({ room_id });

interface OldRoom {
  run(token: string, ...args: string[]): Promise<{ code: number; out: string }>;
  post(path: string, headers: Record<string, string>): Promise<number>;
  storedKey(): unknown;
}

function test(title: string, body: (room: OldRoom) => Promise<void>): void {
  Deno.test(`version 1 room: ${title}`, () =>
    withFolder(async (dataFolder) => {
      const database = new DatabaseSync(join(dataFolder, "signaling.sqlite"));
      database.exec(`
        PRAGMA journal_mode = WAL;
        CREATE TABLE rooms (room_id TEXT PRIMARY KEY, name TEXT NOT NULL, owner TEXT NOT NULL,
          token_hash TEXT NOT NULL, created_at INTEGER NOT NULL, expires_at INTEGER) STRICT, WITHOUT ROWID;
        INSERT INTO rooms VALUES ('${room_id}', 'Lab', 'anonymous-x', '${HASH}', 100, NULL);
        PRAGMA user_version = 1`);
      const server = await startSignaling({
        hostname: "127.0.0.1",
        port: 0,
        store: "sqlite",
        dataFolder,
      }, SILENT_LOG);
      try {
        await body({
          async run(token, ...args) {
            const invite = encodeInvite({
              server: server.url,
              room_id,
              token,
              secret: "s".repeat(26),
            });
            const io = fakeIo({
              env: { SLEAP_RTC_HOME: join(dataFolder, "home"), SLEAP_RTC_INVITE: invite },
            });
            return { code: await enter([...args, "--json"], io), out: io.outLines.join("\n") };
          },
          async post(path, headers) {
            const response = await fetch(server.url + path, {
              method: "POST",
              headers,
              body: BODY,
            });
            await response.body?.cancel();
            return response.status;
          },
          storedKey: () => database.prepare("SELECT token_key FROM rooms").get()?.["token_key"],
        });
      } finally {
        await server.stop();
        database.close();
      }
    }));
}

for (const command of ["discover", "extend-room"]) {
  test(`${command} with the old invite replaces the hash`, async ({ run, storedKey }) => {
    deepEqual([(await run(WRONG, command)).code, storedKey()], [5, HASH]);
    deepEqual([(await run(TOKEN, command)).code, storedKey()], [0, roomKeyOf(TOKEN).publicKey]);
    const { room_name, epoch, term } = JSON.parse((await run(TOKEN, "discover")).out);
    deepEqual([room_name, epoch, term], ["Lab", 0, 0]);
  });
}

test("its token works over HTTP; its hash or a proof for another key does not", async (room) => {
  const path = "/extend-room";
  const request = { path, body: BODY, atSeconds: Math.floor(Date.now() / 1_000) };
  const authorization = authorizationOf(request, roomKeyOf(WRONG));
  equal(await room.post(path, { authorization, [TOKEN_PROOF_HEADER]: tokenProof(TOKEN) }), 403);
  equal(await room.post(path, { authorization: `Bearer ${HASH}` }), 403);
  equal(await room.post(path, { authorization: `Bearer ${TOKEN}` }), 200);
  equal(room.storedKey(), roomKeyOf(TOKEN).publicKey);
});

test("a member's token reads and extends until revoked, and never deletes", async ({ run, post }) => {
  const invite = decodeInvite(JSON.parse((await run(TOKEN, "invite", "--for", "ann")).out).invite);
  ok(invite.ok);
  const statuses = () =>
    Promise.all(
      ["/discover-workers", "/extend-room", "/delete-peers-and-room"].map((path) =>
        post(path, { authorization: `Bearer ${invite.value.token}` })
      ),
    );
  deepEqual(await statuses(), [200, 200, 403]);
  equal((await run(TOKEN, "room", "kick", "ann")).code, 0);
  deepEqual(await statuses(), [403, 403, 403]);
});

Deno.test("a protocol 1 peer is told to upgrade", () => {
  const frame = readFrame(JSON.stringify({ type: "register", protocol: 1, room_id, token: TOKEN }));
  ok(!frame.ok);
  equal(frame.refusal.code, "PROTOCOL_VERSION");
  match(frame.refusal.message, /Upgrade sleap-rtc on this computer/);
});
