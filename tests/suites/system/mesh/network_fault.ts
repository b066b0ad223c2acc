/**
 * Scenarios with network faults between workers: loss, delay, one-way cuts and partitions. Each
 * checks the mesh's behaviour and returns its durations in ms.
 */

import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { join } from "node:path";
import type { LabWorker } from "../../../../lib/demo/lab/lab.ts";
import { SERVER_PLACE } from "../../../../lib/demo/lab/site.ts";
import { writeSamplePackage } from "../../../../lib/sleap/labels/sample/label_writer.ts";
import { HANG_MS } from "../harness/condition.ts";
import type { Fault, Netlab } from "../harness/network/netlab.ts";
import type { MeshRoom } from "./mesh_room.ts";
import type { Measured } from "./process_fault.ts";

/**
 * How long a fault lasts after detection: longer than the 10 s for which dead workers count in the
 * quorum.
 */
export const HOLD_MS = 15_000;

/** A network partition. The worker of rank 0 is the admin beforehand. */
export interface Split {
  /** The workers on each side, by rank from 0. */
  readonly sides: readonly [one: readonly number[], other: readonly number[]];
  /** The side that can reach the server, if any. It is also the side that leads. */
  readonly server: 0 | 1 | undefined;
  /** The side that has an admin during the partition, if any. */
  readonly leads: 0 | 1 | undefined;
  /** How long the partition lasts after detection. */
  readonly holdMs: number;
}

/** Forms a mesh while `fault` affects all traffic, and asserts that no worker is declared dead. */
export async function formUnder(
  fault: Fault,
  room: MeshRoom,
  net: Netlab,
): Promise<Measured> {
  await net.everywhere(fault);
  const formMs = await room.form(net.workers, HANG_MS);
  const mark = room.mark();
  await room.agreed({ admin: room.worker(0), living: room.workers }, HANG_MS);
  await sleep(HOLD_MS);
  room.assertSilent(mark, "peer_dead", "admin_elected");
  return { form_ms: formMs, links_lost: room.count(mark, "link_closed") };
}

/**
 * Blocks one direction between two workers. Both must close their link and reconnect through the
 * server, without any worker being declared dead.
 */
export async function cutOneWay(
  [from, to]: readonly [number, number],
  room: MeshRoom,
  net: Netlab,
): Promise<Measured> {
  await room.form(net.workers, HANG_MS);
  const expected = { admin: room.worker(0), living: room.workers };
  await room.agreed(expected, HANG_MS);
  const pair = [room.worker(from), room.worker(to)];
  const mark = room.mark();
  const pairMark = room.mark(pair);
  await net.cut(`w${from + 1}`, `w${to + 1}`);
  const downMs = await room.logged(pairMark, "link_closed", HANG_MS);
  const wholeMs = await room.logged(pairMark, "mesh_complete", HANG_MS, { workers: net.workers });
  await sleep(HOLD_MS);
  await room.agreed(expected, HANG_MS);
  await net.heal();
  await room.agreed(expected, HANG_MS);
  room.assertSilent(mark, "peer_dead", "partitioned", "admin_elected");
  return { down_ms: downMs, whole_ms: wholeMs };
}

/**
 * Partitions the room. At most one side may have an admin, and any other must report that it is
 * stale. After healing, there must be one admin, and every worker must have every entry.
 */
export async function split(
  { sides, server, leads, holdMs }: Split,
  room: MeshRoom,
  net: Netlab,
): Promise<Measured> {
  await room.form(net.workers, HANG_MS);
  const whole = { admin: room.worker(0), living: room.workers };
  await room.agreed(whole, HANG_MS);
  const one = workersOf(room, sides[0]);
  const other = workersOf(room, sides[1]);
  const cutOff = [one, other].filter((_, side) => side !== leads);
  const leading = leads === undefined ? [] : [one, other][leads] ?? [];
  // A client watches the room through a worker on a side that will lose its admin.
  const watched = cutOff[0]?.at(-1);
  assert.ok(watched !== undefined);
  const args = ["discover", "--watch", "--json", "--from", watched.peerId];
  const watch = room.lab.start(args, {}, watched.name);
  await watch.line(({ event }) => event === "watching", "that it watches", HANG_MS);

  const mark = room.mark();
  const marks = cutOff.map((workers) => room.mark(workers));
  const leadingMark = room.mark(leading);
  await net.split([
    [...one.map(({ name }) => name), ...(server === 0 ? [SERVER_PLACE] : [])],
    [...other.map(({ name }) => name), ...(server === 1 ? [SERVER_PLACE] : [])],
  ]);
  const partitioned = marks.map((cut) => room.logged(cut, "partitioned", HANG_MS));
  const partitionedMs = Math.max(...await Promise.all(partitioned));
  await watch.line(
    ({ event, stale }) => event === "staleness_changed" && stale === true,
    "that the room is stale",
    HANG_MS,
  );
  const [next] = leading;
  const keepsAdmin = next === undefined || next === room.worker(0);
  const electedMs = keepsAdmin
    ? 0
    : await room.logged(leadingMark, "admin_elected", HANG_MS, { admin_peer_id: next.peerId });
  await sleep(holdMs);
  for (const cut of marks) room.assertSilent(cut, "admin_elected", "healed");
  if (server !== undefined && next !== undefined) {
    await room.agreed({ admin: next, living: leading }, HANG_MS);
    await room.assertDiscovered({ admin: next, living: leading });
  }

  const healed = room.mark();
  const healedCut = room.mark(cutOff.flat());
  await net.heal();
  const healedMs = await room.logged(healedCut, "healed", HANG_MS);
  await room.agreed(whole, HANG_MS);
  // Only workers that lost a link log `mesh_complete` again.
  const wholeMs = await room.logged(healedCut, "mesh_complete", HANG_MS, {
    workers: net.workers,
  });
  const names = new Set(room.workers.map(({ peerId }) => peerId));
  const answer = await room.discover();
  assert.ok(answer.ok);
  assert.deepEqual(new Set(answer.list.workers.map(({ peer_id }) => peer_id)), names);
  watch.signal("SIGINT");
  await watch.exited(HANG_MS);
  return {
    partitioned_ms: partitionedMs,
    elected_ms: electedMs,
    healed_ms: healedMs,
    whole_ms: wholeMs,
    elections: room.count(mark, "admin_elected"),
    elections_after: room.count(healed, "admin_elected"),
  };
}

/**
 * Cuts the last worker and the server off from the rest. That worker must take the role from an
 * admin that still has its majority, and return it after healing.
 */
export async function fence(room: MeshRoom, net: Netlab): Promise<Measured> {
  await room.form(net.workers, HANG_MS);
  const whole = { admin: room.worker(0), living: room.workers };
  await room.agreed(whole, HANG_MS);
  const last = room.worker(net.workers - 1);
  const mark = room.mark([last]);
  await net.split([room.workers.slice(0, -1).map(({ name }) => name), [last.name, SERVER_PLACE]]);
  const electedMs = await room.logged(mark, "admin_elected", HANG_MS);
  await room.assertDiscovered({ admin: last, living: [last] });
  await net.heal();
  await room.agreed(whole, HANG_MS);
  return { elected_ms: electedMs };
}

/** Runs one demo training from the server's host while `fault` affects all traffic. */
export async function trainUnder(
  fault: Fault,
  room: MeshRoom,
  net: Netlab,
): Promise<Measured> {
  await net.everywhere(fault);
  await room.form(net.workers, HANG_MS);
  const file = join(room.lab.folder, "animal.pkg.slp");
  await writeSamplePackage(file, { frames: 4, seed: 1, width: 32, height: 32 });
  const results = join(room.lab.folder, "results");
  const startedAt = performance.now();
  const job = room.lab.start(["train", file, "--json", "--output", results, "--runner", "demo"]);
  const { code } = await job.exited(HANG_MS);
  assert.equal(code, 0, `${job.text.stdout}\n${job.text.stderr}`);
  const trainMs = performance.now() - startedAt;
  const files = [...Deno.readDirSync(results)].map(({ name }) => name);
  assert.ok(files.length > 0, "The job brought no results");
  return { train_ms: trainMs, files: files.length };
}

function workersOf(room: MeshRoom, ranks: readonly number[]): readonly LabWorker[] {
  return ranks.map((rank) => room.worker(rank));
}
