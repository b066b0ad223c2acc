/**
 * Tests the HTTP app without a port: refusals, rate limits, store outages and its own description.
 */

import assert from "node:assert/strict";
import { z } from "zod";
import { signPass } from "../../lib/protocol/member/pass.ts";
import { signRemoval } from "../../lib/protocol/member/removal.ts";
import { restorationBytes, roomKeyOf } from "../../lib/protocol/member/room_key.ts";
import { addressPrefix } from "../../signaling/guard/caller.ts";
import { ROUTES } from "../../signaling/http/route.ts";
import { MemoryStore } from "../../signaling/store/memory.ts";
import { AppWorld, refusalOf } from "./app_world.ts";
import { METRICS_TOKEN } from "../support/server_metrics.ts";

Deno.test("app: malformed, oversized, unknown and unauthenticated requests get an error code", async () => {
  const world = new AppWorld();
  const room = await world.createRoom();
  const table: [Promise<Response>, number, string][] = [
    [world.post("/create-room", {}), 401, "UNAUTHORIZED"],
    [world.post("/create-room", {}, "forged"), 401, "UNAUTHORIZED"],
    [world.post("/create-room", "{", "id.of.ann"), 400, "BAD_REQUEST"],
    [world.post("/create-room", "[]", "id.of.ann"), 400, "BAD_REQUEST"],
    [world.post("/create-room", { expires_days: 3 }, "id.of.ann"), 400, "BAD_REQUEST"],
    [world.post("/create-room", { ttl_seconds: 59 }, "id.of.ann"), 400, "BAD_REQUEST"],
    [world.post("/create-room", { ttl_seconds: 1e9 }, "id.of.ann"), 400, "BAD_REQUEST"],
    [world.post("/create-room", "x".repeat(70_000), "id.of.ann"), 413, "BODY_TOO_LARGE"],
    [world.post("/extend-room", { room_id: "../etc" }, room.token), 400, "BAD_REQUEST"],
    [
      world.post("/extend-room", { room_id: room.room_id, by_seconds: 1e9 }, room.token),
      400,
      "BAD_REQUEST",
    ],
    [world.get("/discover-workers", room.token), 400, "BAD_REQUEST"],
    [world.get("/nowhere"), 404, "NOT_FOUND"],
  ];
  for (const [asked, status, code] of table) {
    assert.deepEqual(await refusalOf(await asked), [status, code]);
  }
});

Deno.test("app: token guessing and excessive room creation are throttled", async () => {
  const world = new AppWorld({
    limits: {
      authFailures: { capacity: 2, perSecond: 0.1 },
      creations: { capacity: 2, perSecond: 0.1 },
    },
  });
  const { room_id, token } = await world.createRoom();
  const other = await world.createRoom();
  const third = await world.post("/create-room", {}, "id.of.ann");
  assert.deepEqual([third.status, third.headers.get("retry-after")], [429, "10"]);
  assert.equal((await world.post("/anonymous-signin", "", undefined, "192.0.2.2")).status, 200);

  const discover = (room: string, shown: string, address?: string) =>
    world.post("/discover-workers", { room_id: room, token: shown }, undefined, address);
  assert.equal((await discover(room_id, "a")).status, 403);
  assert.equal((await discover(room_id, "b")).status, 403);
  const limited = await discover(room_id, "c");
  assert.deepEqual([limited.status, limited.headers.get("retry-after")], [429, "10"]);
  // A caller with the right token is not throttled, even at the guesser's address.
  assert.equal((await discover(room_id, token)).status, 200);
  assert.equal((await discover(other.room_id, other.token)).status, 200);
  world.nowMs += 10_000;
  assert.equal((await discover(room_id, "d")).status, 403);
});

Deno.test("app: cross-site requests are refused without using up their address's rate limit", async () => {
  const world = new AppWorld({ limits: { requests: { capacity: 3, perSecond: 0.1 } } });
  const { room_id, token } = await world.createRoom();
  const ask = (headers: Record<string, string>) => {
    const body = JSON.stringify({ room_id, token });
    const request = { method: "POST", headers, body };
    return world.app.request("/discover-workers", request, { address: "192.0.2.1", program: "it" });
  };
  for (let count = 0; count < 10; count++) {
    const refused = await ask({ host: "lab:8080", origin: "https://evil.example" });
    assert.deepEqual(await refusalOf(refused), [403, "FOREIGN_PAGE"]);
  }
  assert.equal((await ask({ host: "lab:8080" })).status, 200);
});

Deno.test("app: metrics need their token, even from a caller that looks local", async () => {
  const world = new AppWorld();
  const ask = async (address: string, host: string, bearer?: string) => {
    const headers = {
      host,
      ...(bearer === undefined ? {} : { authorization: `Bearer ${bearer}` }),
    };
    return (await world.app.request("/metrics", { headers }, { address, program: "it" })).status;
  };
  const table: [address: string, host: string, bearer: string | undefined, status: number][] = [
    ["127.0.0.1", "127.0.0.1:8080", undefined, 401],
    ["127.0.0.1", "127.0.0.1:8080", METRICS_TOKEN, 200],
    [addressPrefix("::1"), "localhost:8080", undefined, 401],
    ["127.0.0.1", "evil.example:8080", undefined, 401],
    ["192.0.2.1", "127.0.0.1:8080", undefined, 401],
    ["192.0.2.1", "lab:8080", "another-one-of-16", 401],
    ["192.0.2.1", "lab:8080", METRICS_TOKEN, 200],
  ];
  for (const [address, host, bearer, status] of table) {
    assert.equal(await ask(address, host, bearer), status, `${address} ${host} ${bearer}`);
  }
});

Deno.test("app: the request rate limit of an address covers all routes", async () => {
  const world = new AppWorld({ limits: { requests: { capacity: 3, perSecond: 0.1 } } });
  const room = await world.createRoom();
  const ask = (path: string, address = "192.0.2.1") =>
    world.app.request(path, {}, { address, program: "test" });
  assert.equal((await ask("/health")).status, 200);
  assert.equal((await ask("/nowhere")).status, 404);
  const hurried = await ask("/docs");
  assert.deepEqual([hurried.status, hurried.headers.get("retry-after")], [429, "10"]);
  assert.equal((await world.post("/extend-room", room)).status, 429);
  assert.equal((await ask("/health", "192.0.2.2")).status, 200);
  world.nowMs += 10_000;
  assert.equal((await ask("/docs")).status, 200);
});

Deno.test("app: health says what runs, and readiness whether it can work", async () => {
  const world = new AppWorld();
  const health = z.object({
    status: z.literal("ok"),
    version: z.string(),
    timestamp: z.iso.datetime(),
    peers: z.literal(2),
  });
  health.parse(await (await world.get("/health")).json());
  assert.equal((await world.get("/ready")).status, 200);
  world.rooms.draining = true;
  assert.equal((await world.get("/ready")).status, 503);
});

Deno.test("app: readiness only pings the store, with a timeout", async () => {
  const store = new MemoryStore();
  // A probe must never count rooms, which is expensive in a large table.
  store.countRooms = () => Promise.reject(new Error("Counted"));
  const world = new AppWorld({ store, limits: { readyMs: 20 } });
  assert.equal((await world.get("/ready")).status, 200);
  const answer = Promise.withResolvers<void>();
  store.ping = () => answer.promise;
  const late = await world.get("/ready");
  assert.deepEqual([late.status, late.headers.get("retry-after")], [503, "1"]);
  assert.match(await late.text(), /SERVER_BUSY/);
  answer.resolve();
  assert.equal((await world.get("/ready")).status, 200);
});

Deno.test("app: a store outage gives 503 with Retry-After, and is logged", async () => {
  const down = new MemoryStore();
  down.findRoom = () => Promise.reject(new Error("disk on fire"));
  down.countRooms = () => Promise.reject(new Error("disk on fire"));
  down.ping = () => Promise.reject(new Error("disk on fire"));
  const world = new AppWorld({ store: down });
  for (
    const response of [
      await world.post("/discover-workers", { room_id: "unknownroom1", token: "x" }),
      await world.post("/create-room", {}, "id.of.ann"),
      await world.get("/ready"),
    ]
  ) {
    assert.equal(response.headers.get("retry-after"), "2");
    const text = await response.text();
    assert.match(text, /SERVER_BUSY/);
    assert(!text.includes("disk on fire"), "strangers learn nothing of the inside");
  }
  assert.equal((await world.get("/health")).status, 200);
  assert.match(world.log.join(), /disk on fire/);
});

Deno.test("app: the description names the routes that there are, and no others", () => {
  const { app } = new AppWorld();
  const there = app.routes.filter(({ method }) => method !== "ALL")
    .map(({ method, path }) => `${method} ${path}`);
  const described = ROUTES.map(({ method, path }) => `${method.toUpperCase()} ${path}`);
  assert.deepEqual(there.toSorted(), described.toSorted());
});

Deno.test("app: every route's response matches its documented schema", async () => {
  const world = new AppWorld();
  const { room_id, token } = await world.createRoom();
  const key = roomKeyOf(token);
  const pass = { room_id, key: roomKeyOf("ann's").publicKey };
  const bodies: Readonly<Record<string, unknown>> = {
    "/delete-peer": { room_id, peer_id: "w1" },
    "/delete-peers-and-room": { room_id },
    "/extend-room": { room_id },
    "/members": { room_id },
    "/contacts": { room_id },
    "/merge-members": { room_id, passes: [], removals: [] },
    "/restore-room": {
      room_id,
      token_key: key.publicKey,
      signature: key.sign(restorationBytes(room_id, "id.of.ann")),
    },
    "/add-pass": {
      pass: signPass({ ...pass, name: "ann", uses: null, expires_at: null, made_at: 1 }, key),
    },
    "/remove-members": { removal: signRemoval({ ...pass, at: 1, staying: [] }, key) },
    "/discover-workers": { room_id },
  };
  const lastly = (path: string) => Number(path === "/delete-peers-and-room");
  for (const route of ROUTES.toSorted((a, b) => lastly(a.path) - lastly(b.path))) {
    const member = route.path === "/metrics" ? METRICS_TOKEN : token;
    const bearer = route.credentials === "identity" ? "id.of.ann" : member;
    const response = route.method === "get"
      ? await world.get(`${route.path}${route.query ? `?room_id=${room_id}` : ""}`, bearer)
      : await world.post(route.path, bodies[route.path] ?? {}, bearer);
    assert.equal(response.status, 200, route.path);
    const type = response.headers.get("content-type") ?? "";
    if (typeof route.reply === "string") {
      assert(type.startsWith(route.reply), `${route.path} is ${type}`);
      await response.body?.cancel();
    } else route.reply.parse(await response.json());
  }
});

Deno.test("app: requests, refusals and deprecated calls are counted, with one label for unknown paths", async () => {
  const world = new AppWorld();
  const { room_id, token } = await world.createRoom();
  await world.post("/discover-workers", { room_id, token });
  await world.post("/discover-workers", { room_id, token: "wrong" });
  await world.get("/one");
  await world.get("/two");
  const text = await (await world.get("/metrics", METRICS_TOKEN)).text();
  for (
    const line of [
      'legacy_uses_total{feature="POST /discover-workers",client="test"} 1',
      'discovery_seconds_count{way="http"} 1',
      'refusals_total{by="http",code="ROOM_REFUSED"} 1',
      'http_requests_total{method="GET",route="unknown",status="404"} 2',
      "rooms_created_total 1",
    ]
  ) assert(text.includes(`sleap_rtc_${line}`), line);
});

Deno.test("app: pages may load nothing", async () => {
  for (const path of ["/docs", "/"]) {
    const response = await new AppWorld().look(path);
    assert.match(response.headers.get("content-security-policy") ?? "", /default-src 'none'/);
    assert.doesNotMatch(await response.text(), /<script|<link|<img|@import|url\(|style="/);
  }
});

Deno.test("app: a browser gets a landing page, and a program gets a JSON 404", async () => {
  const world = new AppWorld();
  for (
    const [path, status, root] of [["/", 200, ""], ["/rooms", 404, ""], [
      "/a/b/",
      404,
      "../../",
    ]] as const
  ) {
    const page = await world.look(path);
    assert.equal(page.status, status);
    assert.equal(page.headers.get("vary"), "accept");
    const text = await page.text();
    assert.match(text, /<h1>A sleap-rtc signaling server<.*create-room --server ADDRESS/s);
    assert(text.includes(`href="${root}docs"`));
    assert.match(text, /sleap-rtc dashboard.*Never enter an invite/s);
    assert.doesNotMatch(text, /<(script|form|input|textarea)/);
    for (const accept of ["*/*", "application/json", "application/json, text/html;q=0.5", ""]) {
      const answer = await world.look(path, accept);
      assert.equal(answer.status, 404, accept);
      const { code, message } = (await answer.json()).error;
      assert.equal(code, "NOT_FOUND");
      assert.match(message, path === "/" ? /sleap-rtc server.*sleap-rtc join/ : /^Unknown route/);
    }
  }
});
