/** Tests a node whose room has its mesh turned off, and switching it on and off. */

import assert from "node:assert/strict";
import type { Effect } from "../../lib/mesh/step/effect.ts";
import { automergeReady } from "../suites/sim/base/automerge.ts";
import { link, metadataOf, peer } from "./peers.ts";
import { LoneNode } from "./lone_node.ts";

await automergeReady();

/** Names each effect other than a timer. */
function meshWork(effects: readonly Effect[]): string[] {
  return effects.flatMap((effect) =>
    effect.type === "tell_server"
      ? [effect.message.type]
      : effect.type === "log"
      ? [String(effect.fields["event"])]
      : effect.type === "wake"
      ? []
      : [effect.type]
  );
}

Deno.test("in a room without a mesh a node dials nobody, leads nobody and follows nobody", () => {
  using subject = new LoneNode();
  const effects = [...subject.enters(false, ["w2", "w3"]), ...subject.pass(60)];
  assert.deepEqual(meshWork(effects), []);
  const { admin, leads, partitioned, liveness, entries } = subject.view;
  assert.deepEqual([admin, leads, partitioned, liveness.size], [undefined, false, false, 0]);
  assert.deepEqual([...entries.keys()], ["w1"], "its own entry, which nobody is told of");
  // The node reports its status only to the server.
  const busy = subject.take({
    type: "status_changed",
    slots: [{ status: "busy", current_job: null }],
  });
  assert.deepEqual(meshWork(busy), ["update_metadata"]);
});

Deno.test("in a room without a mesh, links from workers are dropped and clients are answered", () => {
  using subject = new LoneNode();
  subject.enters(false, ["w2"]);
  const opened = { linkId: link("w2"), peerId: peer("w2"), incarnation: 1 } as const;
  const effects = subject.take({
    type: "link_opened",
    role: "worker",
    metadata: metadataOf(80_000),
    ...opened,
  });
  assert.ok(effects.some((effect) => effect.type === "drop" && effect.linkId === "w2"));
  subject.loses("w2");
  assert.deepEqual(meshWork(subject.pass(60)), []);

  const offer = { type: "offer", sdp: "v=0" } as const;
  const dialled = subject.take({
    type: "server_said",
    message: { type: "mesh_offer", from_peer_id: peer("ann"), link_id: link("ann"), offer },
  });
  assert.deepEqual(meshWork(dialled), ["answer", "deliver"]);
  const watched = subject.take({
    type: "watched",
    linkId: link("ann"),
    peerId: peer("ann"),
    heads: [],
  });
  assert.match(
    JSON.stringify(watched),
    /"type":"watch_refused","reason":"Cannot watch the room because its mesh is turned off/,
  );
});

Deno.test("turning the mesh off drops its links, and turning it on forms it again", () => {
  using subject = new LoneNode();
  for (const effect of subject.enters(true, ["w2", "w3"])) {
    if (effect.type !== "dial") continue;
    const { linkId, peerId } = effect;
    subject.take({ type: "link_closed", linkId, peerId, reason: "they dialled first" });
  }
  for (const name of ["w2", "w3"]) subject.meets(name);
  const w2Leads = { admin_peer_id: peer("w2"), term: 1, agreed_term: 1 };
  for (const name of ["w2", "w3"]) subject.beats(name, w2Leads);
  assert.equal(subject.view.admin, "w2");

  subject.take({ type: "server_lost" });
  const ended = subject.enters(false, ["w2", "w3"]).filter(({ type }) => type === "drop");
  assert.equal(ended.length, 2);
  for (const name of ["w2", "w3"]) subject.loses(name);
  assert.deepEqual(meshWork(subject.pass(60)), []);
  assert.deepEqual([subject.view.admin, subject.view.partitioned], [undefined, false]);

  subject.take({ type: "server_lost" });
  const again = [...subject.enters(true, ["w2", "w3"]), ...subject.pass(1)];
  assert.deepEqual(meshWork(again).filter((kind) => kind === "dial"), ["dial", "dial"]);
  for (const name of ["w2", "w3"]) subject.meets(name);
  for (const name of ["w2", "w3"]) subject.beats(name, { ...w2Leads, term: 2, agreed_term: 2 });
  assert.equal(subject.view.admin, "w2");
});
