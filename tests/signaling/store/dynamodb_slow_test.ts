/** Tests the DynamoDB store against dynalite, including outages. */

import assert from "node:assert/strict";
import { DynamoDBClient, GetItemCommand, PutItemCommand } from "@aws-sdk/client-dynamodb";
import { instant } from "../../../lib/base/time.ts";
import { roomIdSchema } from "../../../lib/protocol/name/name.ts";
import { DynamoStore } from "../../../signaling/store/dynamodb.ts";
import { guardedStore } from "../../../signaling/store/guarded.ts";
import { MembersFull, StoreUnavailable } from "../../../signaling/store/store.ts";
import { testStore } from "../../support/contract/store_contract.ts";
import { startDynalite, startWeather } from "./dynamo_stand_in.ts";

const ROOM = {
  room_id: roomIdSchema.parse("aaaaaaaaaaaa"),
  name: "lab",
  owner: "anonymous-x",
  token_key: "A".repeat(43),
  members: "",
  max_workers: 10,
  created_at: 100,
  expires_at: 200,
};

function openAt(endpoint: string): Promise<DynamoStore> {
  const options = { table: "rooms", region: "eu-west-1", endpoint, createsTable: true };
  return DynamoStore.open(options);
}

testStore("dynamodb", async () => {
  const { endpoint, stop } = await startDynalite();
  return { store: await openAt(endpoint), dispose: stop };
});

Deno.test("store dynamodb, defect n: rooms outlive the server that made them", async () => {
  const { endpoint, stop } = await startDynalite();
  try {
    const first = await openAt(endpoint);
    await first.createRoom(ROOM, 100);
    await first.close();
    const second = await openAt(endpoint);
    assert.deepEqual(await second.findRoom(ROOM.room_id, 100), ROOM);
    await second.close();
  } finally {
    await stop();
  }
});

Deno.test("store dynamodb: retrying createRoom after a lost response succeeds", async () => {
  const { endpoint, stop } = await startDynalite();
  const store = await openAt(endpoint);
  try {
    assert.equal(await store.createRoom(ROOM, 100), true);
    assert.equal(await store.createRoom(ROOM, 100), true);
    assert.equal(await store.createRoom({ ...ROOM, token_key: "Q".repeat(43) }, 100), false);
  } finally {
    await store.close();
    await stop();
  }
});

Deno.test("store dynamodb: a missing table is created only on request", async () => {
  const { endpoint, stop } = await startDynalite();
  try {
    const options = { table: "rooms", region: "eu-west-1", endpoint, createsTable: false };
    await assert.rejects(
      DynamoStore.open(options),
      /DynamoDB table rooms not found in eu-west-1\. Create it with the string key room_id/,
    );
    await (await openAt(endpoint)).close();
    await (await DynamoStore.open(options)).close();
  } finally {
    await stop();
  }
});

Deno.test("store dynamodb: a foreign item is reported instead of being read as a room", async () => {
  const { endpoint, stop } = await startDynalite();
  const store = await openAt(endpoint);
  const client = new DynamoDBClient({ region: "eu-west-1", endpoint });
  try {
    const Item = { room_id: { S: ROOM.room_id }, token: { S: "abc123" } };
    await client.send(new PutItemCommand({ TableName: "rooms", Item }));
    await assert.rejects(
      store.findRoom(ROOM.room_id, 100),
      /Item "aaaaaaaaaaaa" .* is not a sleap-rtc room/,
    );
  } finally {
    client.destroy();
    await store.close();
    await stop();
  }
});

Deno.test("store dynamodb: a count and a sweep read every page", async () => {
  const { endpoint, stop } = await startDynalite();
  const store = await openAt(endpoint);
  try {
    // A page holds 1 MB, so these fill three pages.
    const name = "x".repeat(300_000);
    const ids = Array.from({ length: 8 }, (_, index) => roomIdSchema.parse(`aaaaaaaaaaa${index}`));
    await Promise.all(ids.map((room_id) => store.createRoom({ ...ROOM, room_id, name }, 100)));
    assert.equal(await store.countRooms(100), 8);
    assert.equal(await store.sweepExpired(200), 8);
    assert.equal(await store.countRooms(100), 0);
  } finally {
    await store.close();
    await stop();
  }
});

for (const bad of ["failing", "silent"] as const) {
  Deno.test(`store dynamodb: while it is ${bad}, the circuit breaker opens and later recovers`, async () => {
    const { endpoint, stop } = await startDynalite();
    const weather = startWeather(endpoint);
    let now = 0;
    const store = guardedStore(await openAt(weather.endpoint), { now: () => instant(now) });
    try {
      await store.createRoom(ROOM, 100);
      weather.become(bad);
      const failed = await Promise.allSettled(
        [1, 2, 3].map(() => store.findRoom(ROOM.room_id, 100)),
      );
      for (const result of failed) {
        assert(result.status === "rejected" && result.reason instanceof StoreUnavailable);
        assert(result.reason.retryAfterMs >= 1_000);
        if (bad === "silent") assert.match(Deno.inspect(result.reason), /Timeout.* (500|1000) ms/);
      }
      const before = weather.requests();
      await assert.rejects(store.findRoom(ROOM.room_id, 100), StoreUnavailable);
      assert.equal(weather.requests(), before, "without asking");

      weather.become("clear");
      now += 60_000;
      assert.deepEqual(await store.findRoom(ROOM.room_id, 100), ROOM);
      assert.equal(await store.countRooms(100), 1);
    } finally {
      weather.become("clear");
      await store.close();
      await weather.stop();
      await stop();
    }
  });
}

Deno.test("store dynamodb: a service that fails is reported at the start", async () => {
  const weather = startWeather("http://nowhere.invalid");
  weather.become("failing");
  try {
    await assert.rejects(
      openAt(weather.endpoint),
      (error) => error instanceof StoreUnavailable && /Check the network/.test(error.message),
    );
  } finally {
    await weather.stop();
  }
});

Deno.test("store dynamodb: a row from protocol 1 is read, upgraded, and takes members", async () => {
  const { endpoint, stop } = await startDynalite();
  const store = await openAt(endpoint);
  const client = new DynamoDBClient({ region: "eu-west-1", endpoint });
  try {
    const { room_id, name, owner, token_key } = ROOM;
    const hash = "ab".repeat(32);
    const Item = {
      room_id: { S: room_id },
      name: { S: name },
      owner: { S: owner },
      token_hash: { S: hash },
      created_at: { N: "100" },
      expires_at: { N: "200" },
    };
    await client.send(new PutItemCommand({ TableName: "rooms", Item }));
    assert.deepEqual(await store.findRoom(room_id, 100), { ...ROOM, token_key: hash });
    await store.replaceTokenHash(room_id, hash, token_key);
    await store.replaceMembers(room_id, "ann", "");
    assert.deepEqual(await store.findRoom(room_id, 100), { ...ROOM, members: "ann" });
  } finally {
    client.destroy();
    await store.close();
    await stop();
  }
});

Deno.test("store dynamodb: no new or renewed room has the attribute by which DynamoDB deletes", async () => {
  const { endpoint, stop } = await startDynalite();
  const store = await openAt(endpoint);
  const client = new DynamoDBClient({ region: "eu-west-1", endpoint });
  const place = { TableName: "rooms", Key: { room_id: { S: ROOM.room_id } } };
  const read = async () => (await client.send(new GetItemCommand(place))).Item ?? {};
  try {
    await store.createRoom(ROOM, 100);
    const { kept_until, ...rest } = await read();
    assert.deepEqual([kept_until, rest["expires_at"]], [{ N: "200" }, undefined]);
    for (const [wanted, expires_at] of [[150, 200], [300, 300]] as const) {
      // This is how earlier releases stored a room.
      const Item = { ...rest, expires_at: { N: "200" }, is_unused: { BOOL: true } };
      await client.send(new PutItemCommand({ TableName: "rooms", Item }));
      const room = await store.renewRoom(ROOM.room_id, { expires_at: wanted, ttl_seconds: 100 });
      assert.deepEqual(room, { ...ROOM, expires_at, ttl_seconds: 100 });
      assert.equal((await read())["expires_at"], undefined);
    }
  } finally {
    client.destroy();
    await store.close();
    await stop();
  }
});

Deno.test("store dynamodb: counts share one scan a minute, and include this server's changes", async () => {
  const { endpoint, stop } = await startDynalite();
  const meter = startWeather(endpoint);
  const store = await openAt(meter.endpoint);
  const other = await openAt(endpoint);
  try {
    const before = meter.requests();
    assert.equal(await store.countRooms(100), 0);
    await store.createRoom(ROOM, 100);
    await other.createRoom({ ...ROOM, room_id: roomIdSchema.parse("bbbbbbbbbbbb") }, 100);
    assert.deepEqual([await store.countRooms(101), await store.countRooms(101, "ann")], [1, 0]);
    assert.equal(meter.requests() - before, 2, "one scan and one write");
    assert.equal(await store.countRooms(160, ROOM.owner), 2);
    await store.deleteRoom(ROOM.room_id);
    assert.equal(await store.countRooms(160), 1);
  } finally {
    await store.close();
    await other.close();
    await meter.stop();
    await stop();
  }
});

Deno.test("store dynamodb: another program's table is refused, and its rows are never swept", async () => {
  const { endpoint, stop } = await startDynalite();
  const store = await openAt(endpoint);
  const client = new DynamoDBClient({ region: "eu-west-1", endpoint });
  try {
    const Item = { room_id: { S: "1a2b3c4d" }, token: { S: "abc123" }, expires_at: { N: "1" } };
    await client.send(new PutItemCommand({ TableName: "rooms", Item }));
    await assert.rejects(openAt(endpoint), /Table rooms holds another program's items/);
    await store.createRoom(ROOM, 100);
    await (await openAt(endpoint)).close();
    assert.equal(await store.sweepExpired(100), 0);
  } finally {
    client.destroy();
    await store.close();
    await stop();
  }
});

Deno.test("store dynamodb: a room that outgrows its item is no outage", async () => {
  const { endpoint, stop } = await startDynalite();
  const store = guardedStore(await openAt(endpoint), { now: () => instant(0) });
  try {
    await store.createRoom(ROOM, 100);
    for (let attempt = 0; attempt < 4; attempt++) {
      await assert.rejects(
        store.replaceMembers(ROOM.room_id, "x".repeat(410_000), ""),
        MembersFull,
      );
    }
    assert.deepEqual(await store.findRoom(ROOM.room_id, 100), ROOM);
  } finally {
    await store.close();
    await stop();
  }
});
