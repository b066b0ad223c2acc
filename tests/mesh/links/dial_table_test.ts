/** Tests which worker dials, the limit on concurrent dials, their routes and their retries. */

import assert from "node:assert/strict";
import { SeededRandom } from "../../../lib/base/random.ts";
import { instant } from "../../../lib/base/time.ts";
import { DialTable, type SignalRoute } from "../../../lib/mesh/links/dial_table.ts";
import { MESH_TIMING } from "../../../lib/mesh/step/timing.ts";
import { link, peer } from "../peers.ts";

const SERVER: SignalRoute = { by: "server" };
const byServer = () => [SERVER];
const newTable = () => new DialTable(peer("w1"), MESH_TIMING, new SeededRandom(1));

Deno.test("the worker with the smaller ID sends the offer", () => {
  const table = newTable();
  assert.ok(table.offersTo(peer("w2")));
  assert.ok(!table.offersTo(peer("w0")));
  assert.ok(!table.offersTo(peer("w1")));
});

Deno.test("at most three dials are in flight, and one to each peer", () => {
  const table = newTable();
  const wanted = ["w2", "w3", "w4", "w5"].map(peer);
  const dials = table.begin(wanted, byServer, instant(0));
  assert.deepEqual(dials.map((dial) => dial.peerId), ["w2", "w3", "w4"]);
  assert.deepEqual(table.begin(wanted, byServer, instant(0)), []);
  const [first] = dials;
  assert.ok(first);
  table.opened(first.linkId, first.peerId);
  assert.deepEqual(table.begin(wanted.slice(1), byServer, instant(0)).map((dial) => dial.peerId), [
    "w5",
  ]);
});

Deno.test("each retry has a new ID, a longer timeout and the next route", () => {
  const table = newTable();
  const ways: SignalRoute[] = [{ by: "peer", peerId: peer("w9") }, SERVER];
  const seen: { limitMs: number; way: string; linkId: string }[] = [];
  let now = instant(0);
  for (let attempt = 0; attempt < 4; attempt++) {
    const [dial] = table.begin([peer("w2")], () => ways, now);
    assert.ok(dial);
    const way = table.routeOf(dial.linkId)?.by ?? "none";
    seen.push({ limitMs: dial.limitMs, way, linkId: dial.linkId });
    table.closed(dial.linkId, dial.peerId, now);
    now = table.retries.get(peer("w2"))?.nextAt ?? instant(NaN);
    assert.equal(table.nextAt(now), Infinity, "what is due is not planned again");
  }
  assert.deepEqual(seen.map(({ limitMs }) => limitMs), [1_500, 3_000, 6_000, 6_000]);
  assert.deepEqual(seen.map(({ way }) => way), ["peer", "server", "peer", "server"]);
  assert.equal(new Set(seen.map(({ linkId }) => linkId)).size, 4);
});

Deno.test("a peer without a route is not dialled, and an unwanted one is not retried", () => {
  const table = newTable();
  assert.deepEqual(table.begin([peer("w2")], () => [], instant(0)), []);
  const [dial] = table.begin([peer("w2")], byServer, instant(0));
  assert.ok(dial);
  table.closed(dial.linkId, dial.peerId, instant(0));
  assert.equal(table.retries.size, 1);
  table.begin([], byServer, instant(0));
  assert.equal(table.retries.size, 0);
});

Deno.test("a relayed offer does not cancel an attempt that came by another route", () => {
  const table = newTable();
  const [relay, other] = [peer("w3"), peer("w4")].map((
    peerId,
  ) => ({ by: "peer", peerId } as const));
  assert.ok(relay && other);
  assert.deepEqual(table.offered(peer("w0"), link("l1"), relay, false), []);
  assert.deepEqual(table.offered(peer("w0"), link("l2"), other, false), []);
  assert.deepEqual(table.offered(peer("w0"), link("l3"), relay, false), ["l1"]);
  assert.equal(table.peerOf(link("l2")), "w0");
  assert.deepEqual(table.offered(peer("w0"), link("l4"), SERVER, false), ["l2", "l3"]);
});

Deno.test("a peer's new offer replaces its previous one, whose close then has no effect", () => {
  const table = newTable();
  assert.deepEqual(table.offered(peer("w0"), link("l1"), SERVER, false), []);
  assert.deepEqual(table.offered(peer("w0"), link("l2"), SERVER, false), ["l1"]);
  table.closed(link("l1"), peer("w0"), instant(0));
  assert.equal(table.peerOf(link("l2")), "w0");
  assert.equal(table.retries.size, 0, "it is not ours to dial");
});
