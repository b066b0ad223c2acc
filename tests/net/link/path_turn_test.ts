/** Tests links whose other end misuses the messages that switch paths. */

import { deepEqual, equal, match } from "node:assert/strict";
import { decodeTurn, encodeTurn, type Turn } from "../../../lib/net/link/framing.ts";
import { Path } from "../../../lib/net/link/path.ts";
import { PeerLink } from "../../../lib/net/link/peer_link.ts";
import { RoomMembership } from "../../../lib/net/room/room_membership.ts";
import { signRemoval } from "../../../lib/protocol/member/removal.ts";
import { roomKeyOf } from "../../../lib/protocol/member/room_key.ts";
import { invitedAs, linkOf, roomOf, selfOf } from "./hello_self.ts";
import { ManualTimers } from "./manual_timers.ts";
import { MemoryBackend, settled } from "./memory_backend.ts";

const ID = linkOf("ada.bob.1");
const ROOM = { roomId: roomOf("room12345"), token: "t".repeat(26) };
const COMMON = { id: ID, iceServers: [], expectedPeerId: undefined, openTimeoutMs: 2_000 };

/** A real link, whose other end the test controls one path at a time. */
class Scene {
  readonly timers = new ManualTimers();
  readonly link: PeerLink;
  readonly #ours: "offerer" | "answerer";
  readonly first = new MemoryBackend(true, undefined, { name: "websocket" });
  readonly membership = new RoomMembership(ROOM);
  isOpened = false;
  closed = "";

  constructor(ours: "offerer" | "answerer") {
    this.#ours = ours;
    this.link = new PeerLink(this.first, {
      ...COMMON,
      role: ours,
      self: { ...selfOf("bob", "b"), membership: this.membership },
      timers: this.timers,
      handlers: {
        signal: () => {},
        opened: () => this.isOpened = true,
        message: () => {},
        data: () => {},
        closed: (reason) => this.closed = reason,
      },
    });
  }

  /** Opens the other end of a path, and records what the link sends on it. */
  async theirs(
    backend: MemoryBackend,
    self = selfOf("ada", "a", "client"),
  ): Promise<{
    say: (turn: Turn) => void;
    leave: () => void;
    heard: string[];
  }> {
    const heard: string[] = [];
    const path = new Path(backend, {
      ...COMMON,
      role: this.#ours === "offerer" ? "answerer" : "offerer",
      self,
      timers: new ManualTimers(),
      handlers: {
        signal: () => {},
        authenticated: () => {},
        received: (frame) => heard.push(decodeTurn(frame) ?? "frame"),
        closed: () => heard.push("closed"),
      },
    });
    await settled();
    return {
      say: (turn) => path.send(encodeTurn(turn)),
      leave: () => path.leave(),
      heard,
    };
  }

  /** Adds another path to the link, and opens its other end. */
  async further(name: MemoryBackend["name"]) {
    const backend = new MemoryBackend(true, undefined, { name });
    this.link.addPath(backend);
    return await this.theirs(backend);
  }
}

Deno.test("a peer that authenticates and then chooses no path is disconnected", async () => {
  const scene = new Scene("answerer");
  await scene.theirs(scene.first);
  scene.timers.elapse(5_000);
  await settled();
  match(scene.closed, /^The peer did not choose this path within 5000 ms/);
  equal(scene.timers.pending.size, 0);
});

Deno.test("a peer that is removed between its hello and the opening of the link is refused", async () => {
  const scene = new Scene("answerer");
  const { say } = await scene.theirs(scene.first, invitedAs("ada", selfOf("ada", "a", "client")));
  const info = { room_id: ROOM.roomId, key: null, at: 2, staying: [] };
  scene.membership.learn([signRemoval(info, roomKeyOf(ROOM.token))]);
  say("here");
  await settled();
  equal(scene.closed, "The room's owner has revoked this invite");
  equal(scene.isOpened, false);
});

Deno.test("an extra path that is never chosen is closed without affecting the link", async () => {
  const scene = new Scene("answerer");
  (await scene.theirs(scene.first)).say("here");
  const { heard } = await scene.further("tls");
  scene.timers.elapse(5_000);
  scene.timers.elapse(15_000);
  await settled();
  deepEqual([heard, scene.closed], [["closed"], ""]);
});

Deno.test("an extra path can still be chosen after a slow switch has held up the offerer", async () => {
  const scene = new Scene("answerer");
  const first = await scene.theirs(scene.first);
  first.say("here");
  const better = await scene.further("tls");
  scene.timers.elapse(5_000);
  await settled();
  better.say("here");
  first.say("last");
  await settled();
  deepEqual([better.heard, scene.closed], [["on"], ""]);
});

Deno.test("a repeated path message closes the link instead of getting more answers", async () => {
  for (const turn of ["last", "here"] as const) {
    const scene = new Scene("answerer");
    const { say, heard } = await scene.theirs(scene.first);
    say("here");
    for (let count = 0; count < 100; count++) say(turn);
    await settled();
    match(scene.closed, /^(Received a frame after the path ended|The same path was chosen twice)/);
    deepEqual(heard, turn === "last" ? ["on", "on", "closed"] : ["on", "closed"]);
  }
});

Deno.test("a link limits its number of concurrent paths", async () => {
  const scene = new Scene("answerer");
  let made = 0;
  for (let count = 0; count < 100; count++) {
    const backend = new MemoryBackend();
    const create = backend.create.bind(backend);
    backend.create = (options) => {
      made++;
      return create(options);
    };
    scene.link.addPath(backend);
  }
  equal(made, 7);
  scene.link.close("Over");
  await settled();
});

Deno.test("no second path is chosen until the other end has confirmed the first", async () => {
  const scene = new Scene("offerer");
  const relay = await scene.theirs(scene.first);
  const direct = await scene.further("native");
  deepEqual([relay.heard, direct.heard], [["here"], []]);
  relay.say("on");
  await settled();
  deepEqual([relay.heard, direct.heard], [["here", "last"], ["here"]]);
  scene.link.close("Over");
  await settled();
});

Deno.test("no path is chosen while the other end is still moving from an earlier one", async () => {
  const scene = new Scene("offerer");
  const relay = await scene.theirs(scene.first);
  relay.say("on");
  const direct = await scene.further("native");
  direct.say("on");
  await settled();
  deepEqual([relay.heard, direct.heard], [["here", "last"], ["here"]]);
  const best = await scene.further("tls");
  deepEqual(best.heard, []);
  relay.say("last");
  await settled();
  deepEqual([direct.heard, best.heard], [["here", "on", "last"], ["here"]]);
  equal(scene.closed, "");
  scene.link.close("Over");
  await settled();
});

Deno.test("a path choice that arrives during a move is followed after that move", async () => {
  const scene = new Scene("answerer");
  const relay = await scene.theirs(scene.first);
  relay.say("here");
  const direct = await scene.further("native");
  const best = await scene.further("tls");
  direct.say("here");
  relay.say("last");
  best.say("here");
  await settled();
  deepEqual([relay.heard, direct.heard, best.heard], [["on", "last"], ["on"], []]);
  direct.say("on");
  direct.say("last");
  await settled();
  deepEqual([relay.heard, direct.heard, best.heard], [["on", "last"], ["on", "last"], ["on"]]);
  best.say("on");
  await settled();
  deepEqual([scene.link.backend, scene.closed], ["tls", ""]);
  scene.link.close("Over");
  await settled();
});

Deno.test("a link does not move to a path that closes together with the old one", async () => {
  const scene = new Scene("offerer");
  const relay = await scene.theirs(scene.first);
  relay.say("on");
  const direct = await scene.further("native");
  direct.say("on");
  const best = await scene.further("tls");
  best.leave();
  relay.say("last");
  await settled();
  deepEqual([best.heard, scene.closed, scene.link.backend], [["closed"], "", "native"]);
  scene.link.close("Over");
  await settled();
});

Deno.test("losing the old path during a move closes the link at once, unless all of it was read", async () => {
  for (const ours of ["offerer", "answerer"] as const) {
    for (const arrived of ["nothing", "on", "last"] as const) {
      const scene = new Scene(ours);
      const relay = await scene.theirs(scene.first);
      relay.say(ours === "offerer" ? "on" : "here");
      const direct = await scene.further("native");
      if (ours === "answerer") direct.say("here");
      if (arrived !== "nothing") (arrived === "on" ? direct : relay).say(arrived);
      await settled();
      relay.leave();
      await settled();
      equal(scene.closed === "", arrived === "last", `${ours}, after ${arrived}`);
      scene.link.close("Over");
      await settled();
    }
  }
});

Deno.test("a third peer that joins a path in place of the other end is refused, and the link stays open", async () => {
  const scene = new Scene("answerer");
  const { say, heard } = await scene.theirs(scene.first);
  say("here");
  const backend = new MemoryBackend(true, undefined, { name: "tls" });
  scene.link.addPath(backend);
  const other = await scene.theirs(backend, selfOf("eve", "e", "client"));
  await settled();
  deepEqual([other.heard, heard, scene.closed], [["closed"], ["on"], ""]);
  equal(scene.link.backend, "websocket");
  scene.link.close("Over");
  await settled();
});
