/** Restarts a cluster's three servers in turn while their rooms exchange messages. */

import { Chatter } from "../harness/chatter.ts";
import type { ClusterLab } from "../harness/cluster_lab.ts";
import type { Finding } from "../harness/finding.ts";

/**
 * Passes if no message is lost, duplicated or reordered, and no peer disconnects or appears to
 * leave.
 */
export async function rollUnderLoad(
  lab: ClusterLab,
  { rooms, workers, perSecond }: { rooms: number; workers: number; perSecond: number },
): Promise<Finding> {
  await using chatter = await Chatter.join({ rooms, workers, serverOf: () => lab.url });
  let slowestMs = 0;
  for (const talker of chatter.talkers) {
    talker.onWord = (tookMs) => void (slowestMs = Math.max(slowestMs, tookMs));
  }
  chatter.talk(perSecond);
  const handOvers = await lab.roll();
  await chatter.hush();
  const faults = {
    lost: chatter.total("said") - chatter.total("heard"),
    out_of_order: chatter.total("out_of_order"),
    disconnected: chatter.total("disconnected"),
    seen_leaving: chatter.total("seen_leaving"),
  };
  const each = (name: string) => handOvers.map((line) => line[name]).join(" ");
  return {
    ok: Object.values(faults).every((count) => count === 0) && each("rooms_left") === "0 0 0",
    rooms,
    peers: rooms * workers,
    messages: chatter.total("said"),
    ...faults,
    slowest_message_ms: Math.round(slowestMs),
    rooms_handed_over: each("rooms"),
    peers_moved: each("sockets"),
    hand_over_ms: each("took_ms"),
  };
}
