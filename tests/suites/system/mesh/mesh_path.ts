/**
 * Scenarios in which workers can connect only over TCP, or only through a relay. The mesh must form
 * and survive the loss of the signaling server. Each scenario returns its durations in ms.
 */

import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { HANG_MS } from "../harness/condition.ts";
import type { Netlab } from "../harness/network/netlab.ts";
import type { MeshRoom } from "./mesh_room.ts";
import type { Measured } from "./process_fault.ts";

/** How long the mesh must stay complete: longer than failure detection takes. */
const HOLD_MS = 15_000;

/** Forms a mesh while every host blocks UDP, then kills the server. */
export async function formWithoutUdp(room: MeshRoom, net: Netlab): Promise<Measured> {
  net.withoutUdp();
  const formMs = await room.form(net.workers, HANG_MS);
  await room.agreed({ admin: room.worker(0), living: room.workers }, HANG_MS);
  const mark = room.mark();
  await room.lab.killServer();
  await sleep(HOLD_MS);
  room.assertSilent(mark, "link_closed", "peer_dead", "admin_elected");
  return { form_ms: formMs };
}

/**
 * Two workers cannot reach each other, and the server that relays their link dies. A third worker
 * must take over as their relay.
 */
export async function relayByWorker(room: MeshRoom, net: Netlab): Promise<Measured> {
  net.withoutUdp();
  await net.cut("w1", "w2");
  await net.cut("w2", "w1");
  const formMs = await room.form(net.workers, HANG_MS);
  const expected = { admin: room.worker(0), living: room.workers };
  await room.agreed(expected, HANG_MS);
  const pair = room.mark([room.worker(0), room.worker(1)]);
  const third = room.mark([room.worker(2)]);
  await room.lab.killServer();
  const wholeMs = await room.logged(pair, "mesh_complete", HANG_MS, { workers: net.workers });
  const all = room.mark();
  await sleep(HOLD_MS);
  room.assertSilent(all, "link_closed", "peer_dead", "partitioned", "admin_elected");
  assert.equal(room.count(third, "link_carried"), 1);
  await room.lab.restartServer();
  await room.agreed(expected, HANG_MS);
  return { form_ms: formMs, whole_ms: wholeMs };
}
