/** Tests how the signals of a dial are routed, and how incoming signals are handled. */

import assert from "node:assert/strict";
import { SeededRandom } from "../../../lib/base/random.ts";
import { instant } from "../../../lib/base/time.ts";
import { Election } from "../../../lib/mesh/election/election.ts";
import { DialTable, type SignalRoute } from "../../../lib/mesh/links/dial_table.ts";
import { LinkTable } from "../../../lib/mesh/links/link_table.ts";
import { SignalRouter } from "../../../lib/mesh/links/signal_router.ts";
import { Membership } from "../../../lib/mesh/membership/membership.ts";
import { ServerView } from "../../../lib/mesh/membership/server_view.ts";
import type { Effect } from "../../../lib/mesh/step/effect.ts";
import { Outbox } from "../../../lib/mesh/step/outbox.ts";
import { MESH_TIMING } from "../../../lib/mesh/step/timing.ts";
import type { LinkSignal } from "../../../lib/protocol/signal/link_signal.ts";
import { link, metadataOf, peer } from "../peers.ts";

const OFFER: LinkSignal = { kind: "offer", sdp: "v=0" };
const BY_SERVER: SignalRoute = { by: "server" };

/** The router of w1, which follows w9 and has links to w8 and w9. */
class Post {
  readonly links = new LinkTable();
  readonly server = new ServerView({ freshMs: 3_000, pingMs: 1_000 });
  readonly outbox = new Outbox();
  readonly membership = new Membership(MESH_TIMING);
  readonly dials = new DialTable(peer("w1"), MESH_TIMING, new SeededRandom(1));
  readonly router: SignalRouter;

  constructor() {
    const election = new Election(peer("w1"), MESH_TIMING);
    election.onVerified(peer("w9"));
    election.reconcile({
      living: [{ peerId: peer("w9"), gpuMemoryMb: 2 }, { peerId: peer("w1"), gpuMemoryMb: 1 }],
      linked: new Set(),
      inGrace: new Set(),
      server: undefined,
    }, instant(0));
    for (const name of ["w8", "w9"]) {
      this.links.open({ linkId: link(`to${name}`), peerId: peer(name), openedAt: instant(0) });
    }
    this.router = new SignalRouter({ ...this, self: peer("w1"), election, answerMs: 6_000 });
  }

  ways(to: string): string {
    return this.router.routesTo(peer(to))
      .map((route) => route.by === "server" ? "server" : route.peerId).join(" ");
  }

  said(): Effect[] {
    return this.outbox.take();
  }
}

Deno.test("signals prefer the admin's link, then the server, then other linked workers", () => {
  const post = new Post();
  assert.equal(post.ways("w2"), "w9 w8");
  post.server.registered(null, 0, [peer("w2")]);
  assert.equal(post.ways("w2"), "w9 server w8");
  post.links.reported(peer("w9"), [peer("w3")]);
  assert.equal(post.ways("w2"), "server w8", "the admin is not connected to it");
  post.links.introduced(peer("w9"), peer("w2"));
  assert.equal(post.ways("w2"), "w9 server w8");
  assert.equal(post.ways("w9"), "w8", "nobody introduces itself");
  post.server.lost();
  assert.equal(post.ways("w2"), "w9 w8");
});

Deno.test("an offer makes a link, a second one replaces it, a repeated one does nothing", () => {
  const post = new Post();
  const deliver = (id: string) => ({ type: "deliver", linkId: link(id), signal: OFFER });
  const answer = (id: string) => ({
    type: "answer",
    linkId: link(id),
    peerId: peer("w0"),
    isWorker: false,
    limitMs: 6_000,
  });
  post.router.receive(peer("w0"), link("l1"), OFFER, BY_SERVER);
  assert.deepEqual(post.said(), [answer("l1"), deliver("l1")]);
  post.router.receive(peer("w0"), link("l1"), OFFER, BY_SERVER);
  assert.deepEqual(post.said(), []);
  post.router.receive(peer("w0"), link("l2"), OFFER, BY_SERVER);
  assert.deepEqual(post.said(), [
    { type: "drop", linkId: "l1", reason: "The peer started a new connection attempt" },
    answer("l2"),
    deliver("l2"),
  ]);
});

Deno.test("an offer through another worker is a worker's, even before its introduction", () => {
  const post = new Post();
  post.router.receive(peer("w0"), link("l1"), OFFER, { by: "peer", peerId: peer("w9") });
  assert.ok(post.said().some((effect) => effect.type === "answer" && effect.isWorker));
});

Deno.test("offers from invented peers get at most 32 answers, leaving room for known workers", () => {
  const post = new Post();
  const answers = () => post.said().filter((effect) => effect.type === "answer").length;
  const byPeer: SignalRoute = { by: "peer", peerId: peer("w8") };
  for (let index = 0; index < 100; index++) {
    post.router.receive(peer(`nobody${index}`), link(`n${index}`), OFFER, byPeer);
  }
  assert.equal(answers(), 32);
  post.router.receive(peer("nobody0"), link("again"), OFFER, byPeer);
  assert.equal(answers(), 1, "a new attempt of one takes the place of its old one");
  for (let index = 0; index < 100; index++) {
    const known = peer(`a${index}`);
    post.membership.announce(
      { peer_id: known, incarnation: 1, metadata: metadataOf(1) },
      instant(0),
    );
    post.router.receive(known, link(`w${index}`), OFFER, BY_SERVER);
  }
  assert.equal(answers(), 32, "64 in all");
  post.dials.closed(link("n1"), peer("nobody1"), instant(0));
  post.router.receive(peer("nobody99"), link("late"), OFFER, byPeer);
  assert.equal(answers(), 1);
});

Deno.test("a signal for an unknown dial, or for another peer's, is ignored", () => {
  const post = new Post();
  const signal: LinkSignal = { kind: "answer", sdp: "v=0" };
  post.router.receive(peer("w0"), link("l1"), signal, BY_SERVER);
  post.router.receive(peer("w0"), link("l2"), OFFER, BY_SERVER);
  post.said();
  post.router.receive(peer("w7"), link("l2"), signal, BY_SERVER);
  post.router.receive(peer("w7"), link("l2"), OFFER, BY_SERVER);
  assert.deepEqual(post.said(), []);
});

Deno.test("a relaying worker sets the true sender, and reports a recipient that it has no link to", () => {
  const post = new Post();
  const from = post.links.to(peer("w8"));
  assert.ok(from);
  const offer = {
    type: "mesh_offer",
    from_peer_id: peer("w5"),
    link_id: link("l1"),
    offer: { type: "offer", sdp: "v=0" },
  } as const;
  post.router.relay(from, { ...offer, to_peer_id: peer("w9") });
  post.router.relay(from, { ...offer, to_peer_id: peer("w4") });
  assert.deepEqual(post.said(), [
    {
      type: "send",
      linkId: "tow9",
      message: { ...offer, from_peer_id: "w8", to_peer_id: "w9" },
    },
    {
      type: "send",
      linkId: "tow8",
      message: { type: "mesh_undeliverable", to_peer_id: "w4", link_id: "l1" },
    },
  ]);
});

Deno.test("only a dial's own route can report it undeliverable, and only while it is in flight", () => {
  const post = new Post();
  const byAdmin: SignalRoute = { by: "peer", peerId: peer("w9") };
  const [dial] = post.dials.begin([peer("w2")], () => [byAdmin], instant(0));
  assert.ok(dial);
  for (const route of [BY_SERVER, { by: "peer", peerId: peer("w8") } as const]) {
    post.router.undelivered(dial.linkId, route, "no such peer");
  }
  assert.deepEqual(post.said(), []);
  post.router.undelivered(dial.linkId, byAdmin, "no such peer");
  assert.deepEqual(post.said(), [{ type: "drop", linkId: dial.linkId, reason: "no such peer" }]);
  post.dials.opened(dial.linkId, dial.peerId);
  post.router.undelivered(dial.linkId, byAdmin, "no such peer");
  assert.deepEqual(post.said(), []);
});

Deno.test("a dial with no remaining route is dropped", () => {
  const post = new Post();
  const [dial] = post.dials.begin([peer("w2")], () => post.router.routesTo(peer("w2")), instant(0));
  assert.ok(dial);
  post.router.send(dial.linkId, OFFER);
  assert.deepEqual(post.said().map((effect) => effect.type), ["send"]);
  post.links.close(peer("w9"), link("tow9"));
  post.router.send(dial.linkId, OFFER);
  assert.deepEqual(post.said(), [
    { type: "drop", linkId: dial.linkId, reason: "No remaining route to w2" },
  ]);
});

Deno.test("a link without a direct path is relayed by the server, or else by workers that reach both ends", () => {
  const post = new Post();
  const w2 = peer("w2");
  const carriers = () =>
    post.router.carriersTo(w2).map((one) => one.by === "link" ? one.linkId : one.by).join(" ");
  assert.equal(carriers(), "", "nobody says that it hears it");
  post.links.reported(peer("w8"), [w2]);
  assert.equal(carriers(), "tow8");
  post.server.registered(null, 0, [w2]);
  const asked = [];
  for (let failures = 0; failures < 4; failures++) {
    asked.push(carriers());
    post.dials.closed(link("l1"), w2, instant(0));
  }
  assert.deepEqual(asked, ["server tow8", "server tow8", "tow8 server", "server tow8"]);
  post.server.left(w2);
  assert.equal(carriers(), "tow8");
  post.links.reported(peer("w8"), []);
  assert.equal(carriers(), "");
});
