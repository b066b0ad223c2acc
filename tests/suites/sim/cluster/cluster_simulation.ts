/**
 * Simulates three servers with two rooms through rolling updates, then faults, then a quiet phase.
 *
 * Invariants:
 * 1. No server still holds a room after another has taken it over.
 * 2. Between two peers that stay registered, no message is lost, repeated or reordered, and the
 *    term never decreases.
 * 3. A drain finishes, and disconnects no peer that can move. No peer is told that it has replaced
 *    itself.
 * 4. In the quiet phase, every peer is registered, can send, and knows exactly which others are
 *    present.
 * 5. Once all peers have left, no room has an owner.
 */

import { pick } from "../../../../lib/base/random.ts";
import { peerIdSchema, roomIdSchema } from "../../../../lib/protocol/name/name.ts";
import { MOVE_MS } from "../../../../lib/protocol/signal/move.ts";
import { type ClusterSimulationOptions, ClusterWorld, SIM_LEASE_MS } from "./cluster_world.ts";
import { SimPeer } from "./sim_peer.ts";
import { SimServer } from "./sim_server.ts";

const UPDATES = 3;
const FAULTS = 6;

/** Runs one seed. */
export function simulateCluster(
  options: ClusterSimulationOptions,
): { violation: string | undefined; virtualMs: number; digest: string } {
  const world = new ClusterWorld(options);
  const { timeline, random } = world;
  const servers = ["a", "b", "c"].map((name) => new SimServer(name, world));
  const pass = (ms: number) => timeline.run(timeline.now + ms, () => world.violation === undefined);
  const join = (room: string, name: string) => {
    const room_id = roomIdSchema.parse(`room0000${room}`);
    const peer_id = peerIdSchema.parse(`${room}-${name}`);
    return new SimPeer({ room_id, peer_id, can_move: random.next() < 0.9 }, servers, world);
  };
  pass(2 * SIM_LEASE_MS);
  const rooms = ["x", "y"].map((room) => ["0", "1", "2"].map((name) => join(room, name)));
  for (const room of rooms) room.forEach((peer, at) => peer.neighbour = room.at(at - 1) ?? peer);
  const peers = rooms.flat();

  for (let round = 0; round < UPDATES + FAULTS; round++) {
    const visitor = join(pick(["x", "y", "z"], random) ?? "z", `visitor${round}`);
    pass(world.between(0, 1_500));
    world.isGentle = round < UPDATES;
    strike(world, servers);
    // Messages dominate the cost of a seed, so they are sent only around a fault.
    for (let word = 0; word < 40; word++) {
      timeline.after(world.between(0, 400), () => pick(peers, random)?.say());
    }
    timeline.after(world.between(0, 400), () => pick(peers, random)?.claim());
    timeline.after(world.between(0, 200), () => visitor.hangUp(true));
    const restless = pick(peers, random);
    for (const atMs of [0, 700]) timeline.after(atMs, () => restless?.hangUp());
  }

  pass(MOVE_MS + 4 * SIM_LEASE_MS);
  for (const peer of peers) peer.say();
  pass(1_000);
  for (const { facts: { peer_id }, isHeard, others } of peers) {
    if (!isHeard) world.violate(`${peer_id} is not heard in the quiet`);
    if (others.size !== 2) world.violate(`${peer_id} takes ${[...others]} to be in its room`);
  }
  for (const peer of peers) peer.hangUp(true);
  pass(3_000);
  if (world.bus.owners.size > 0) world.violate("an empty room still has an owner");
  return { violation: world.violation, virtualMs: timeline.now, digest: world.digest.hex };
}

function strike(world: ClusterWorld, servers: readonly SimServer[]): void {
  const server = pick(servers, world.random);
  const hasHeir = servers.some((other) => other !== server && other.isReady);
  if (server === undefined || (world.isGentle && !(server.isReady && hasHeir))) return;
  const durationMs = world.between(0, 2 * SIM_LEASE_MS);
  const cut = () => server.cutUntil = world.timeline.now + durationMs;
  const faults = Object.entries({
    "is updated": () => server.update(),
    "is killed": () => server.kill(durationMs),
    "is killed while it drains": () => {
      server.update();
      world.timeline.after(world.between(0, 250), () => server.kill(durationMs));
    },
    "is paused": () => server.pause(durationMs),
    "is cut off from Redis": cut,
    "loses its connection to Redis": () => server.breakBus(),
    "is cut off while Redis restarts empty": () => {
      cut();
      world.bus = world.newBus();
      for (const each of servers) each.breakBus();
    },
  });
  const [what, befall] = (world.isGentle ? faults[0] : pick(faults, world.random)) ?? [];
  world.note(`${server.name} ${what}`);
  befall?.();
}
