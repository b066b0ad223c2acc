/**
 * The owner of some rooms is killed, paused past its lease, or cut off from Redis, or Redis itself is killed. Once
 * the rooms have a new owner, all workers claim the same term: two owners would grant it twice.
 */

import { Chatter } from "../harness/chatter.ts";
import { ClusterLab } from "../harness/cluster_lab.ts";
import { waitFor } from "../harness/condition.ts";
import type { Finding } from "../harness/finding.ts";
import { RedisLine } from "./redis_line.ts";

/** What can happen to a cluster. */
export type ClusterFault = "kill" | "pause" | "cut" | "redis";

const ROOMS = 10;
const TERM = 7;

/**
 * Passes if each room gets exactly one admin, and all peers reconnect and exchange messages in
 * order.
 */
export async function loseServer(
  fault: ClusterFault,
  bin: string | undefined,
): Promise<Finding> {
  using line = new RedisLine();
  await using lab = await ClusterLab.start({
    bin,
    leaseSeconds: 5,
    redisUrlOf: (index, redis) => index === 0 ? line.to(redis.port) : redis.url,
  });
  const serverOf = (_room: number, worker: number) => lab.urls[worker] ?? "";
  await using chatter = await Chatter.join({ rooms: ROOMS, workers: 3, serverOf });
  const owned = await lab.metric(0, "rooms");
  const [owner] = lab.servers;
  const { strike, heal } = {
    kill: { strike: () => owner?.signal("SIGKILL"), heal: () => lab.startServer(0) },
    pause: { strike: () => owner?.signal("SIGSTOP"), heal: () => owner?.signal("SIGCONT") },
    cut: { strike: () => line.cut(), heal: () => line.mend() },
    redis: { strike: () => lab.redis.restart(), heal: () => {} },
  }[fault];

  chatter.talk(100);
  const startedAt = performance.now();
  await strike();
  const others = chatter.rooms.flatMap((room) => room.slice(1));
  const areBack = () => others.every(({ isIn, counts }) => isIn && counts.disconnected > 0);
  await waitFor("the rooms at a new owner", areBack);
  const back_ms = Math.round(performance.now() - startedAt);
  for (const { client } of chatter.talkers) client.send({ type: "claim_admin", term: TERM });
  const admins = () =>
    chatter.rooms.map((room) => room.filter(({ terms }) => terms.has(TERM)).length);
  await waitFor("an admin in each room", () => !admins().includes(0));
  await heal();
  const areAllOut = () => chatter.talkers.every(({ counts }) => counts.disconnected > 0);
  await waitFor("the old owner to let its peers go", areAllOut);
  await lab.whole();
  await chatter.hush();

  const rooms_with_two_admins = admins().filter((count) => count > 1).length;
  const out_of_order = chatter.total("out_of_order");
  const ok = owned === ROOMS && rooms_with_two_admins === 0 && out_of_order === 0;
  return { ok, rooms: owned, rooms_with_two_admins, out_of_order, back_ms };
}
