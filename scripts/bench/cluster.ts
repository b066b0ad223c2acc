/**
 * Compares three servers with one: the CPU cost of a message, and the latency added by bridging.
 */

import { median, p99, rounded } from "../../tests/support/statistics.ts";
import { Chatter } from "../../tests/suites/system/harness/chatter.ts";
import { ClusterLab } from "../../tests/suites/system/harness/cluster_lab.ts";
import { waitFor } from "../../tests/suites/system/harness/condition.ts";
import type { Bench } from "./bench.ts";
import { processorMs } from "./lab/processor_time.ts";

const ROOMS = 90;
const WORKERS = 3;
/** Messages per worker in one flood. Six floods must fit within a socket's burst limit. */
const MESSAGES = 150;
/** Messages in flight per worker: enough to keep a server busy. */
const WINDOW = 20;
const TIMED_MESSAGES = 3_000;

/**
 * Applies the same load to one server, to three with one server per room, and to three with each
 * room spread over all of them.
 */
export const bench: Bench = {
  summary: "Messages through three servers and Redis, beside one server",
  rounds: 1,
  options: {
    bin: { value: "PATH", summary: "A compiled program (the sources if left out)" },
  },
  async *run({ rounds, options }) {
    for (let round = 0; round < rounds; round++) {
      await using lab = await ClusterLab.start({ bin: options.get("bin") });
      const alone = await lab.startSingleServer();
      const pids = lab.servers.map(({ pid }) => pid);
      const one = await measure([alone.pid], () => alone.url, lab.redis.pid);
      yield { layout: "one server", ...one };
      const byRoom = await measure(pids, (room) => lab.urls[room % 3] ?? "", lab.redis.pid);
      yield { layout: "by room", ...byRoom };
      const spread = await measure(
        pids,
        (room, at) => lab.urls[(room + at) % 3] ?? "",
        lab.redis.pid,
      );
      yield { layout: "spread", ...spread };
      yield {
        cores: navigator.hardwareConcurrency,
        by_room_capacity_ratio: rounded(byRoom.capacity_per_s / one.capacity_per_s),
        spread_capacity_ratio: rounded(spread.capacity_per_s / one.capacity_per_s),
        bridged_extra_p50_ms: rounded(spread.p50_ms - one.p50_ms),
        bridged_extra_p99_ms: rounded(spread.p99_ms - one.p99_ms),
      };
    }
  },
};

async function measure(
  servers: readonly number[],
  serverOf: (room: number, worker: number) => string,
  redis: number,
) {
  /** Starts a meter that returns the CPU microseconds used since, divided by `count`. */
  const meter = () => {
    const read = () => [redis, ...servers].map(processorMs);
    const before = read();
    return (count: number) => {
      const all = read().map((ms, at) => (ms - (before[at] ?? 0)) * 1_000 / count);
      const sum = all.slice(1).reduce((sum, us) => sum + us);
      return { redis: rounded(all[0] ?? 0), servers: rounded(sum), busiest: Math.max(...all) };
    };
  };
  // Scale with the servers, so that each gets the same JIT warm-up.
  const messages = ROOMS * WORKERS * MESSAGES * servers.length;
  await using chatter = await Chatter.join({ rooms: ROOMS, workers: WORKERS, serverOf });
  for (const _ of servers) await flood(chatter);
  const flooding = meter();
  const startedAt = performance.now();
  for (const _ of servers) await flood(chatter);
  const seconds = (performance.now() - startedAt) / 1_000;
  const busy = flooding(messages);
  const timing = meter();
  const tookMs = await timeMessages(chatter);
  const lone = timing(TIMED_MESSAGES);
  return {
    messages_per_s: Math.round(messages / seconds),
    // The rate that the busiest process could sustain on a dedicated core.
    capacity_per_s: Math.round(1e6 / busy.busiest),
    server_us: busy.servers,
    redis_us: busy.redis,
    lone_server_us: lone.servers,
    lone_redis_us: lone.redis,
    p50_ms: rounded(median(tookMs)),
    p99_ms: rounded(p99(tookMs)),
  };
}

/** Each worker sends its next message as soon as an earlier one has arrived. */
async function flood(chatter: Chatter): Promise<void> {
  const goal = chatter.total("heard") + chatter.talkers.length * MESSAGES;
  for (const talker of chatter.talkers) {
    let left = MESSAGES - WINDOW;
    talker.neighbour.onWord = () => void (left-- > 0 && talker.say());
    for (let word = 0; word < WINDOW; word++) talker.say();
  }
  await waitFor("all words", () => chatter.total("heard") === goal);
}

/** Times one message at a time, from each worker in turn. */
async function timeMessages({ talkers }: Chatter): Promise<number[]> {
  const tookMs: number[] = [];
  const next = () => talkers[tookMs.length % talkers.length]?.say();
  for (const talker of talkers) {
    talker.onWord = (ms) => void (tookMs.push(ms) < TIMED_MESSAGES && next());
  }
  next();
  await waitFor("all timed words", () => tookMs.length === TIMED_MESSAGES);
  return tookMs;
}
