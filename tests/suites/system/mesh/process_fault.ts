/**
 * Scenarios with process faults: workers that leave, crash or pause, and a server that crashes.
 * Each checks the mesh's behaviour and returns its durations in ms.
 */

import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { LabWorker } from "../../../../lib/demo/lab/lab.ts";
import { HANG_MS } from "../harness/condition.ts";
import type { MeshRoom } from "./mesh_room.ts";
import { Witness } from "./witness.ts";

/** The durations and counts that a scenario measured. */
export type Measured = Readonly<Record<string, number>>;

/** How long the admin is paused: close to the failure detector's timeout, and far beyond it. */
const PAUSE_MS = 4_000;
const FREEZE_MS = 60_000;
const FAILOVER_MS = { SIGKILL: 5_000, SIGSTOP: 10_000 };

/** Forms a full mesh of `count` workers and waits until they converge. */
export async function form(room: MeshRoom, count: number): Promise<Measured> {
  const formMs = await room.form(count, HANG_MS);
  await room.agreed({ admin: room.worker(0), living: room.workers }, HANG_MS);
  return { form_ms: formMs };
}

/**
 * The admin leaves gracefully. Its successor must take over at once, with no worker declared dead.
 */
export async function leave(room: MeshRoom): Promise<Measured> {
  const [admin, next, others] = ranksOf(room);
  await using witness = await Witness.begin(room);
  const mark = room.mark(others);
  room.remove(admin, "SIGTERM");
  const electedMs = await followed(room, mark, next);
  assert.equal((await admin.program.exited(HANG_MS)).code, 0);
  await room.agreed({ admin: next, living: others }, HANG_MS);
  await witness.end();
  room.assertSilent(mark, "peer_dead", "partitioned");
  witness.assertNeverMissed(others);
  witness.assertAlwaysAnswered();
  return { elected_ms: electedMs, blind_ms: witness.blindMs };
}

/** The admin is killed. Its successor must take over, with no other worker declared dead. */
export async function kill(room: MeshRoom): Promise<Measured> {
  const [admin, next, others] = ranksOf(room);
  await using witness = await Witness.begin(room);
  const mark = room.mark(others);
  room.remove(admin, "SIGKILL");
  const electedMs = await followed(room, mark, next);
  await room.agreed({ admin: next, living: others }, HANG_MS);
  await witness.end();
  assert.deepEqual([...new Set(room.declaredDead(mark))], [admin.peerId]);
  room.assertSilent(mark, "partitioned");
  witness.assertNeverMissed(others);
  witness.assertAlwaysAnswered();
  return { elected_ms: electedMs, blind_ms: witness.blindMs };
}

/**
 * All workers but one are killed or frozen, and stay so. The survivor must become the admin in the
 * promised time, and answer.
 */
export async function loseOthers(
  room: MeshRoom,
  signal: keyof typeof FAILOVER_MS,
): Promise<Measured> {
  const survivor = room.worker(room.workers.length - 1);
  const mark = room.mark([survivor]);
  for (const worker of room.workers.slice(0, -1)) room.remove(worker, signal);
  const electedMs = await followed(room, mark, survivor);
  assert.ok(electedMs < FAILOVER_MS[signal], `The survivor took ${electedMs} ms`);
  await room.assertDiscovered({ admin: survivor, living: [survivor] });
  return { elected_ms: electedMs };
}

/**
 * The admin is paused for 4 s. The others must tolerate that: it stays admin, and they declare no
 * worker dead.
 */
export async function pause(room: MeshRoom): Promise<Measured> {
  const [admin, , others] = ranksOf(room);
  await using witness = await Witness.begin(room);
  const mark = room.mark(others);
  const stoppedAt = performance.now();
  admin.program.signal("SIGSTOP");
  await sleep(PAUSE_MS);
  admin.program.signal("SIGCONT");
  const wokeAt = performance.now();
  await room.agreed({ admin, living: room.workers }, HANG_MS);
  const agreedMs = performance.now() - wokeAt;
  await witness.end();
  const dead = room.declaredDead(mark);
  const pausedMs = Math.round(wokeAt - stoppedAt);
  assert.deepEqual(dead, [], `Declared dead by those who went on, after ${pausedMs} ms`);
  room.assertSilent(mark, "partitioned");
  // The resumed worker has lost its links, and may report others as dead until it reconnects.
  witness.assertNeverForgot(room.workers);
  return { agreed_ms: agreedMs, declared_dead: dead.length, blind_ms: witness.blindMs };
}

/**
 * The admin is paused for a minute, and its successor takes over. After resuming, the old admin
 * must step down before it is re-elected in a later term. No worker may be listed twice.
 */
export async function freeze(room: MeshRoom): Promise<Measured> {
  const [admin, next, others] = ranksOf(room);
  const before = await termOf(room);
  await using witness = await Witness.begin(room);
  const mark = room.mark(others);
  admin.program.signal("SIGSTOP");
  const stoppedAt = performance.now();
  const electedMs = await followed(room, mark, next);
  await room.agreed({ admin: next, living: others }, HANG_MS);
  const meanwhile = await termOf(room);
  await sleep(stoppedAt + FREEZE_MS - performance.now());
  // `calm` excludes the resumed worker, which may consider others dead until it reconnects.
  const back = room.mark();
  const calm = room.mark(others);
  admin.program.signal("SIGCONT");
  const leadsAgainMs = await followed(room, back, admin);
  await room.agreed({ admin, living: room.workers }, HANG_MS);
  await witness.end();
  const answer = await room.discover();
  assert.ok(answer.ok);
  const names = answer.list.workers.map(({ peer_id }) => peer_id);
  assert.deepEqual(names, room.workers.map(({ peerId }) => peerId), "Once each, the best first");
  const terms = [before, meanwhile, answer.list.term];
  assert.ok(before < meanwhile && meanwhile < answer.list.term, `Terms ${terms.join()}`);
  room.assertSilent(calm, "peer_dead", "partitioned");
  witness.assertNeverForgot(others);
  witness.assertAlwaysAnswered();
  return { elected_ms: electedMs, leads_again_ms: leadsAgainMs, blind_ms: witness.blindMs };
}

/**
 * The server is killed and restarted. The mesh must be unaffected, a watching client must see
 * changes during the outage, and every worker must register again.
 */
export async function server(room: MeshRoom): Promise<Measured> {
  const [admin, , others] = ranksOf(room);
  const last = others.at(-1);
  const staying = room.workers.slice(0, -1);
  assert.ok(last !== undefined);
  await using witness = await Witness.begin(room);
  const mark = room.mark(staying);
  await room.lab.killServer();
  const seen = witness.watch.lines.length;
  room.remove(last, "SIGTERM");
  const hasLeft = (line: Readonly<Record<string, unknown>>) =>
    line["event"] === "worker_left" && JSON.stringify(line["worker"]).includes(last.peerId);
  await witness.saw(hasLeft, `that ${last.name} has left`, HANG_MS, seen);
  await room.logged(mark, "server_lost", HANG_MS);
  const downAt = Date.now();
  await room.lab.restartServer();
  const upAt = Date.now();
  await room.agreed({ admin, living: staying }, HANG_MS);
  const backMs = Date.now() - upAt;
  await room.assertDiscovered({ admin, living: staying });
  await witness.end();
  room.assertSilent(mark, "admin_elected", "partitioned", "peer_dead");
  const lost = room.count(mark, "link_closed");
  assert.ok(lost <= staying.length, `${lost} links were lost, and only one worker has left`);
  witness.assertNeverMissed(staying);
  return { back_ms: backMs, down_ms: upAt - downAt, blind_ms: witness.blindMs };
}

/** Returns the admin, its successor, and all workers but the admin. */
function ranksOf(room: MeshRoom): readonly [LabWorker, LabWorker, readonly LabWorker[]] {
  return [room.worker(0), room.worker(1), room.workers.slice(1)];
}

/** Waits until all marked workers follow `admin`, and returns the time since the mark. */
async function followed(
  room: MeshRoom,
  mark: ReturnType<MeshRoom["mark"]>,
  admin: LabWorker,
): Promise<number> {
  return await room.logged(mark, "admin_elected", HANG_MS, { admin_peer_id: admin.peerId });
}

async function termOf(room: MeshRoom): Promise<number> {
  const answer = await room.discover();
  assert.ok(answer.ok, answer.ok ? "" : answer.reason);
  return answer.list.term;
}
