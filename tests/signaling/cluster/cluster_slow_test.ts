/** Tests room operations across three servers on a real Redis. Ada's server owns the room. */

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
// @ts-types="@types/ws"
import { WebSocket } from "ws";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { signRemoval } from "../../../lib/protocol/member/removal.ts";
import { roomKeyOf } from "../../../lib/protocol/member/room_key.ts";
import { startSignaling } from "../../../signaling/server.ts";
import { lacks } from "../../requirements.ts";
import { Chatter } from "../../suites/system/harness/chatter.ts";
import { RedisLab } from "../../suites/system/harness/redis_lab.ts";
import {
  createRoom,
  enter,
  eventually,
  LabSocket,
  type OpenRoom,
  PeerKey,
  registration,
} from "../lab_peer.ts";

const ADA = new PeerKey("ada");
const BOB = new PeerKey("bob");

async function post(url: string, bearer: string, body: unknown = {}) {
  const headers = { authorization: `Bearer ${bearer}` };
  const response = await fetch(url, { method: "POST", headers, body: JSON.stringify(body) });
  assert.equal(response.status, 200, url);
  return await response.json();
}

Deno.test("cluster", { ignore: lacks("redis") }, async (t) => {
  await using redis = await RedisLab.start();
  await using running = new AsyncDisposableStack();
  const { url } = redis;
  await redis.skipFirstWait();
  const start = async () => {
    const shared = {
      store: { kind: "redis", url },
      cluster: { url, port: 0, leaseMs: 60_000 },
    } as const;
    const options = { hostname: "127.0.0.1", port: 0, dataFolder: "unused", ...shared };
    return running.adopt(await startSignaling(options, SILENT_LOG), (server) => server.stop());
  };
  const a = await start();
  const b = await start();
  const c = await start();
  const meet = async () => {
    const room = await createRoom(c.url);
    const { socket: ada } = await enter(a.url, ADA, room);
    const { socket: bob } = await enter(b.url, BOB, room);
    return { room, ada, bob, [Symbol.asyncDispose]: () => ada.close().then(() => bob.close()) };
  };

  await t.step("a sign-in at one server is good at another", async () => {
    const { id_token } = await post(`${a.url}/anonymous-signin`, "");
    await post(`${b.url}/create-room`, id_token);
  });

  await t.step(
    "a server with no peer in the room can list it, remove a peer, and delete it",
    async () => {
      await using met = await meet();
      const { room: { room_id, token }, ada, bob } = met;
      assert.equal((await post(`${c.url}/discover-workers`, token, { room_id })).total_count, 2);
      assert.equal((await post(`${c.url}/members`, token, { room_id })).present.length, 2);
      await post(`${c.url}/delete-peer`, token, { peer_id: BOB.peerId });
      assert.equal(await bob.ended(), 4002);
      assert.equal((await ada.next("peer_left")).peer_id, BOB.peerId);
      await post(`${c.url}/delete-peers-and-room`, token, { room_id });
      assert.equal(await ada.ended(), 4002);
    },
  );

  /**
   * Registers at the third server, and runs `overtake` while the registration is in transit to the
   * owner.
   */
  const overtaken = async (room: OpenRoom, overtake: (key: string) => Promise<unknown>) => {
    const { room_id } = room;
    const owners = "sleap-rtc:bus:owners";
    const held = `sleap-rtc:bus:held:${room_id}`;
    const grant = String(await redis.ask("HGET", owners, room_id));
    await redis.ask("HSET", owners, room_id, `${grant} frozen`);
    const late = new LabSocket(c.url);
    late.say(registration(new PeerKey("late"), room, (await late.next("challenge")).nonce));
    const isHeld = async () => String(await redis.ask("LRANGE", held, "0", "-1")).includes("late-");
    await eventually("the registration on its way", async () => await isHeld() || undefined);
    await overtake(`sleap-rtc:room:${room_id}`);
    await redis.ask("HSET", owners, room_id, grant);
    const events = `[${await redis.ask("LRANGE", held, "0", "-1")}]`;
    await redis.ask("PUBLISH", `sleap-rtc:inbox:${grant.split(" ")[0]}`, events);
    return late;
  };

  await t.step("a registration that races with the room's deletion is closed", async () => {
    await using met = await meet();
    const late = await overtaken(met.room, (key) => redis.ask("DEL", key));
    assert.equal(await late.ended(), 1013);
  });

  await t.step("a peer hears of a removal that overtakes its registration", async () => {
    await using met = await meet();
    const { room_id, token } = met.room;
    const removals = [signRemoval({ room_id, key: null, at: 0, staying: [] }, roomKeyOf(token))];
    const members = JSON.stringify({ passes: [], removals });
    const late = await overtaken(met.room, (key) => redis.ask("HSET", key, "members", members));
    assert.deepEqual((await late.next("members_removed")).removals, removals);
    await late.close();
  });

  await t.step("the ends of a relayed link meet, whichever servers they land on", async () => {
    await using met = await meet();
    met.bob.say({ type: "relay_link", link_id: "bob.ada.1", target_peer_id: ADA.peerId });
    const open = (server: string, { ticket }: { ticket: string }) =>
      new WebSocket(`${server}/relay`, { headers: { authorization: `Bearer ${ticket}` } });
    const first = await met.ada.next("link_relayed");
    const second = await met.bob.next("link_relayed");
    const from = open(b.url, first);
    const to = open(c.url, second);
    await Promise.all([once(from, "message"), once(to, "message")]);
    assert.match(String(await once(open(c.url, first), "error")), /401/);
    const sent = Array.from({ length: 64 }, () => randomBytes(60_000));
    const got: Buffer[] = [];
    to.on("message", (frame: Buffer) => got.push(frame));
    for (const frame of sent) from.send(frame);
    await eventually("all frames", () => got[sent.length - 1]);
    assert(Buffer.concat(got).equals(Buffer.concat(sent)));
    from.terminate();
    await once(to, "close");
  });

  await t.step("large responses from another server are rate limited", async () => {
    await using met = await meet();
    const properties = Object.fromEntries(
      Array.from({ length: 30 }, (_, at) => [`p${at}`, "x".repeat(250)]),
    );
    met.ada.say({ type: "update_metadata", metadata: { properties } });
    await met.ada.next("metadata_updated");
    const { socket } = await enter(a.url, new PeerKey("cy"), met.room);
    socket.say({ type: "update_metadata", metadata: { properties } });
    const refusal = await eventually("a refusal", async () => {
      for (let asked = 0; asked < 40; asked++) met.bob.say({ type: "discover_peers" });
      await eventually("answers", () => met.bob.heard[39] ?? met.bob.closed);
      return met.bob.heard.splice(0).find((message) => message.type === "error");
    });
    assert.match(refusal.message, /exceeded the limit of .* bytes per second/);
    await socket.close();
  });

  await t.step("an unsolicited moving message does not park a peer's seat", async () => {
    await using met = await meet();
    met.bob.say({ type: "moving" });
    met.bob.say({ type: "ping" });
    await met.bob.next("pong");
  });

  await t.step("servers that lose Redis disconnect their peers, which all reconnect", async () => {
    const serverOf = (_: number, worker: number) => (worker === 0 ? a : b).url;
    await using chatter = await Chatter.join({ rooms: 1, workers: 2, serverOf });
    await redis.ask("CLIENT", "KILL", "TYPE", "normal");
    await eventually("both out", () => chatter.total("disconnected") >= 2 || undefined);
    await chatter.hush();
  });

  await t.step(
    "a room keeps its admin and term when its owner stops; an older peer is sent off",
    async () => {
      await using met = await meet();
      met.bob.say({ type: "claim_admin", term: 5 });
      await met.bob.next("admin_changed");
      await a.stop();
      await met.ada.next("server_draining");
      const { socket, welcome } = await enter(c.url, ADA, met.room);
      await socket.close();
      assert.deepEqual([welcome.admin_peer_id, welcome.term, met.bob.closed], [
        BOB.peerId,
        5,
        undefined,
      ]);
    },
  );
});

Deno.test("cluster: Ctrl-C ends the wait for a new Redis", { ignore: lacks("redis") }, async () => {
  await using redis = await RedisLab.start();
  const { url } = redis;
  const interruption = new AbortController();
  const starting = startSignaling({
    hostname: "127.0.0.1",
    port: 0,
    dataFolder: "unused",
    store: { kind: "redis", url },
    cluster: { url, port: 0, leaseMs: 20_000 },
    signal: interruption.signal,
  }, SILENT_LOG);
  await eventually("its first try", async () => await redis.ask("DBSIZE") || undefined);
  interruption.abort();
  await assert.rejects(starting, /could not join its cluster: it is stopping/);
});
