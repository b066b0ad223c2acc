/** Tests the server against moto, an independent emulator of DynamoDB and Cognito. */

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import {
  CognitoIdentityProviderClient,
  CreateUserPoolClientCommand,
  CreateUserPoolCommand,
} from "@aws-sdk/client-cognito-identity-provider";
import { DynamoDBClient, ListTablesCommand } from "@aws-sdk/client-dynamodb";
import { SILENT_LOG } from "../../lib/base/log.ts";
import { DAY_MS, HOUR_MS } from "../../lib/base/time.ts";
import { Program } from "../../lib/demo/lab/program.ts";
import { systemRandom } from "../../lib/os/random_ids.ts";
import { roomKeyOf } from "../../lib/protocol/member/room_key.ts";
import { roomIdSchema } from "../../lib/protocol/name/name.ts";
import { cleanUsers } from "../../signaling/identity/user_cleanup.ts";
import { CognitoPool } from "../../signaling/identity/user_pool.ts";
import { startSignaling } from "../../signaling/server.ts";
import type { SignalingOptions } from "../../signaling/server_options.ts";
import { DynamoStore } from "../../signaling/store/dynamodb.ts";
import { IGNORE_EXPIRY, type StoredRoom, StoreUnavailable } from "../../signaling/store/store.ts";
import { testStore } from "../support/contract/store_contract.ts";
import { lacks } from "../requirements.ts";
import { LONG_HANG_MS, waitFor } from "../suites/system/harness/condition.ts";
import { DUMMY_CREDENTIALS, useDummyCredentials } from "./aws_credentials.ts";
import { createRoom, enter, LabSocket, PeerKey, registration } from "./lab_peer.ts";
import { startWeather, throttled } from "./store/dynamo_stand_in.ts";
import { fetchMetrics, METRICS_TOKEN } from "../support/server_metrics.ts";

const NEEDS = { ignore: lacks("moto") };
const REGION = "eu-west-1";
const TOKEN = "t".repeat(26);
const HOUR = 3_600;

/**
 * Starts moto on a free port. It has one thread, because its conditional writes take no lock. It logs no
 * requests, because a read of its output during a test would count as a leak.
 */
const SERVE = `
import json, logging, moto.cognitoidp.urls, moto.dynamodb.urls
from moto.server import DomainDispatcherApplication, create_backend_app
from werkzeug.serving import make_server
logging.getLogger("werkzeug").setLevel(logging.ERROR)
server = make_server("127.0.0.1", 0, DomainDispatcherApplication(create_backend_app))
print(json.dumps({"port": server.port}), flush=True)
server.serve_forever()`;

// One process serves all tests, since it takes seconds to start. Each has its own table or pool.
let moto: Program | undefined;
let endpoint = "";
Deno.test.beforeAll(async () => {
  const bin = Deno.env.get("MOTO_PYTHON");
  if (!bin) return;
  useDummyCredentials();
  moto = new Program({ bin, args: ["-c", SERVE], cwd: ".", env: DUMMY_CREDENTIALS });
  const { port } = await moto.line((line) => "port" in line, "moto's port", LONG_HANG_MS);
  endpoint = `http://127.0.0.1:${port}`;
  // The first request loads more, and could exceed the store's timeout.
  const client = new DynamoDBClient({ region: REGION, endpoint });
  await client.send(new ListTablesCommand()).finally(() => client.destroy());
});
Deno.test.afterAll(async () => void await moto?.end());

function newTable() {
  return {
    kind: "dynamodb",
    table: randomUUID(),
    region: REGION,
    endpoint,
    createsTable: true,
  } as const;
}

function storedRoom(letter: string, expires_at: number): StoredRoom {
  const names = { room_id: roomIdSchema.parse(letter.repeat(12)), name: letter, owner: "ann" };
  const times = { created_at: 100, expires_at, ttl_seconds: 24 * HOUR };
  return {
    ...names,
    ...times,
    token_key: roomKeyOf(TOKEN).publicKey,
    members: "",
    max_workers: 10,
  };
}

async function openTable(stack: AsyncDisposableStack, table: ReturnType<typeof newTable>) {
  return stack.adopt(await DynamoStore.open(table), (store) => store.close());
}

function proxy(stack: AsyncDisposableStack, intercept: Parameters<typeof startWeather>[1]): string {
  return stack.adopt(startWeather(endpoint, intercept), (weather) => weather.stop()).endpoint;
}

async function serve(
  stack: AsyncDisposableStack,
  options: Pick<SignalingOptions, "store" | "identity">,
  log = SILENT_LOG,
): Promise<string> {
  const server = await startSignaling({
    hostname: "127.0.0.1",
    port: 0,
    dataFolder: "data",
    metricsToken: METRICS_TOKEN,
    ...options,
  }, log);
  stack.defer(() => server.stop());
  return server.url;
}

async function newPool(stack: AsyncDisposableStack) {
  const place = { region: REGION, endpoint };
  const client = stack.adopt(new CognitoIdentityProviderClient(place), (one) => one.destroy());
  const { UserPool } = await client.send(new CreateUserPoolCommand({ PoolName: "lab" }));
  const { UserPoolClient } = await client.send(
    new CreateUserPoolClientCommand({
      UserPoolId: UserPool?.Id,
      ClientName: "sleap-rtc",
      ExplicitAuthFlows: ["ALLOW_USER_PASSWORD_AUTH"],
    }),
  );
  const userPoolId = UserPool?.Id;
  const clientId = UserPoolClient?.ClientId;
  assert(userPoolId !== undefined && clientId !== undefined);
  const pool = stack.adopt(
    new CognitoPool({ ...place, userPoolId, attemptsMax: 2 }),
    (one) => one.close(),
  );
  return { pool, identity: { kind: "cognito", ...place, userPoolId, clientId } as const };
}

testStore(
  "moto",
  async () => ({ store: await DynamoStore.open(newTable()), dispose: async () => {} }),
  NEEDS,
);

Deno.test(
  "moto: after an outage, rooms work while scans and writes are throttled",
  NEEDS,
  async () => {
    await using stack = new AsyncDisposableStack();
    const table = newTable();
    const store = await openTable(stack, table);
    const now = Math.floor(Date.now() / 1_000);
    const stoppedAt = now - 3 * HOUR;
    const used = storedRoom("a", stoppedAt + HOUR);
    const unused = storedRoom("b", stoppedAt + HOUR);
    for (const room of [used, unused]) await store.createRoom(room, 100);
    await store.writeHeartbeat({ seen_at: stoppedAt, jumped_at: null });

    let isThrottled = true;
    const endpoint = proxy(
      stack,
      (operation) => isThrottled && /Scan|Put|Update/.test(operation) ? throttled() : undefined,
    );
    const url = await serve(stack, { store: { ...table, endpoint } });
    const { socket } = await enter(url, new PeerKey("gpu"), {
      room_id: used.room_id,
      token: TOKEN,
    });
    await socket.close();
    assert.equal((await store.readHeartbeat())?.seen_at, stoppedAt);

    isThrottled = false;
    await waitFor("the credits", async () => (await store.readHeartbeat())?.seen_at !== stoppedAt);
    const creditedAt = Number((await store.findRoom(unused.room_id, now))?.expires_at) - HOUR;
    assert(creditedAt >= now && creditedAt <= Date.now() / 1_000, "it has its hour back");
    assert.match(await fetchMetrics(url), /^sleap_rtc_stored_rooms 2$/m);
  },
);

Deno.test(
  "moto: a sweep outlasts a slow scan, and continues after a room that fails",
  NEEDS,
  async () => {
    await using stack = new AsyncDisposableStack();
    const stuck = storedRoom("a", 200);
    const endpoint = proxy(stack, (operation, body) => {
      // Longer than any other request may take.
      if (operation === "Scan") return delay(1_500, undefined);
      const fails = operation === "DeleteItem" && body.includes(stuck.room_id);
      return fails ? Response.json({}, { status: 500 }) : undefined;
    });
    const store = await openTable(stack, { ...newTable(), endpoint });
    for (const room of [stuck, storedRoom("b", 200)]) await store.createRoom(room, 100);
    await assert.rejects(store.sweepExpired(200), StoreUnavailable);
    assert.deepEqual(await store.expiringRoomIds(IGNORE_EXPIRY), [stuck.room_id]);
  },
);

Deno.test(
  "moto: a user is deleted when its last peer leaves, or else by the cleanup",
  NEEDS,
  async () => {
    await using stack = new AsyncDisposableStack();
    const { pool, identity } = await newPool(stack);
    const errors: string[] = [];
    const url = await serve(stack, { store: newTable(), identity }, {
      write: (level, text) => level === "error" && errors.push(text),
    });
    const room = await createRoom(url);
    const { id_token, username } =
      await (await fetch(`${url}/anonymous-signin`, { method: "POST" })).json();
    const socket = new LabSocket(url);
    const { nonce } = await socket.next("challenge");
    socket.say({ ...registration(new PeerKey("gpu"), room, nonce), id_token });
    await socket.next("registered_auth");
    await waitFor(
      "the user's update",
      async () => (await pool.findUser(username))?.attributes.includes("updated_at") === true,
    );
    await socket.close();
    await waitFor("the user's deletion", async () => await pool.findUser(username) === undefined);

    await pool.createUser(identity.clientId, "ann", "Aa1!password");
    const { deleted } = await cleanUsers(pool, {
      olderThanMs: HOUR_MS,
      isDryRun: false,
      takesUuids: false,
      clock: { wallMs: () => Date.now() + DAY_MS },
      random: systemRandom,
      wait: (delayMs) => delay(delayMs),
      signal: new AbortController().signal,
    });
    const { users } = await pool.listUsers(undefined);
    assert.deepEqual([deleted, users.map(({ username }) => username), errors], [1, ["ann"], []]);
  },
);

Deno.test(
  "moto: a mistyped app client is named at the start, and at each sign-in",
  NEEDS,
  async () => {
    await using stack = new AsyncDisposableStack();
    const identity = { ...(await newPool(stack)).identity, clientId: "mistyped" };
    const errors: string[] = [];
    const url = await serve(stack, { store: "memory", identity }, {
      write: (level, text, fields) =>
        level === "error" && errors.push(text + JSON.stringify(fields)),
    });
    await waitFor("the check", () => errors.length > 0);
    const answer = await fetch(`${url}/anonymous-signin`, { method: "POST" });
    await answer.body?.cancel();
    assert.deepEqual([answer.status, errors.length], [503, 2]);
    for (const error of errors) {
      assert.match(
        error,
        /mistyped does not exist.*COGNITO_APP_CLIENT_ID/,
      );
    }
  },
);
