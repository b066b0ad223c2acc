/**
 * Load-tests a signaling server with rooms of workers that join, send messages and rejoin. Uses
 * only the server's public API.
 */

import { setTimeout as pause } from "node:timers/promises";
import { ROOMS_PER_OWNER_MAX } from "../base/limits.ts";
import type { Log } from "../base/log.ts";
import { pick } from "../base/random.ts";
import { addMs, msBetween, SECOND_MS } from "../base/time.ts";
import { createRoom, signIn } from "../remote/room/room_api.ts";
import { requestServer } from "../net/paths/server_connection.ts";
import type { RoomCredentials } from "../net/room/server_api_call.ts";
import { systemClock } from "../os/clock.ts";
import { systemRandom } from "../os/random_ids.ts";
import { type ErrorCounts, LoadTally, type TallyReport } from "./load_tally.ts";
import { LoadWorker } from "./load_worker.ts";
import { MemoryCurve, type MemoryReport } from "./memory_curve.ts";
import { type MemoryListener, MemoryPoller, type MetricsTarget } from "./memory_poller.ts";

/** The size and duration of a load test. */
export interface LoadOptions extends MetricsTarget {
  readonly rooms: number;
  /** Workers per room. */
  readonly workers: number;
  /** Duration after all workers have joined. */
  readonly seconds: number;
  /** Percentage of workers that rejoin each second. Half of them use a new identity. */
  readonly churnPercent: number;
  /** Messages per second from all workers together. Default: one from each. */
  readonly messagesPerSecond?: number;
  /** Called when the workers start to send messages. Its result is disposed of when they stop. */
  readonly onExchange?: () => Disposable;
  /** Called every 30 s with the server's memory in MB. */
  readonly onMemory: MemoryListener;
  readonly signal: AbortSignal;
  readonly log: Log;
}

/** The results of a load test. */
export interface LoadReport {
  readonly numbers: TallyReport & {
    /** The server's peak resident memory in MB, or 0 if it does not report it. */
    readonly rss_mb: number;
  };
  readonly errorCounts: ErrorCounts;
  readonly memory: MemoryReport;
}

/** The default churn, in percent of the workers per second. */
export const CHURN_PERCENT = 1;
/** Rate of new connections. Higher: joins queue behind each other. Lower: a slower start. */
const JOINS_PER_SECOND = 200;
const WARM_UP_SECONDS = 3;
const ANSWER_MS_MAX = 5 * SECOND_MS;
/** Scheduling interval. Higher: messages go out in bursts and queue behind each other. */
const TICK_MS = 1;

/**
 * Creates rooms, fills them with workers, exchanges messages, and deletes the rooms again.
 *
 * @throws {Failure} If the server does not respond, or refuses to create rooms.
 */
export async function runLoad(options: LoadOptions): Promise<LoadReport> {
  // A discarded first run warms up both processes.
  const { server, workers, churnPercent, signal, log } = options;
  const warmUp = { rooms: 1, seconds: WARM_UP_SECONDS, onMemory: () => {} };
  await measure({ server, workers, churnPercent, signal, log, ...warmUp });
  return await measure(options);
}

async function measure(options: LoadOptions): Promise<LoadReport> {
  const tally = new LoadTally();
  const memory = new MemoryCurve();
  const rooms: RoomCredentials[] = [];
  let crew: readonly LoadWorker[] = [];
  try {
    const { server, signal } = options;
    let idToken = "";
    for (let index = 0; index < options.rooms; index++) {
      // Sign in as rarely as possible: the server limits sign-ins and new rooms per address.
      if (index % ROOMS_PER_OWNER_MAX === 0) idToken = await signIn(server, signal);
      const { roomId, token } = await createRoom(server, { ttlSeconds: 600, idToken, signal });
      rooms.push({ server, roomId, token });
    }
    // Round-robin, so that each room fills gradually, as it would in a lab.
    const places = Array.from({ length: options.workers }, () => rooms).flat();
    crew = places.map((room) => new LoadWorker(room, tally, options.log));
    await join(crew, options.signal);
    await exchangeMessages(crew, options, memory);
    const rss_mb = Math.round(memory.peakMb);
    const numbers = { ...tally.report(options.seconds), rss_mb };
    return { numbers, errorCounts: tally.errorCounts(), memory: memory.report() };
  } finally {
    await Promise.all(crew.map((worker) => worker.stop()));
    await Promise.allSettled(rooms.map(removeRoom));
  }
}

/** Joins the workers at `JOINS_PER_SECOND`. */
async function join(crew: readonly LoadWorker[], signal: AbortSignal): Promise<void> {
  const joined: Promise<void>[] = [];
  const startedAt = systemClock.now();
  for (const worker of crew) {
    const dueMs = joined.length / JOINS_PER_SECOND * SECOND_MS;
    while (msBetween(startedAt, systemClock.now()) < dueMs) await pause(TICK_MS);
    signal.throwIfAborted();
    joined.push(worker.join());
  }
  await Promise.all(joined);
}

async function exchangeMessages(
  crew: readonly LoadWorker[],
  options: LoadOptions,
  memory: MemoryCurve,
): Promise<void> {
  const { seconds, churnPercent, messagesPerSecond = crew.length, signal } = options;
  using _exchange = options.onExchange?.();
  const byRoom = Map.groupBy(crew, (worker) => worker.roomId);
  const ends = addMs(systemClock.now(), seconds * SECOND_MS);
  let messages = 0;
  let rejoins = 0;
  const pendingRejoins = new Set<Promise<void>>();
  const poller = new MemoryPoller(options, memory, options.onMemory);
  const started = systemClock.now();
  while (systemClock.now() < ends && !signal.aborted) {
    const passedSeconds = msBetween(started, systemClock.now()) / SECOND_MS;
    for (; messages < passedSeconds * messagesPerSecond; messages++) {
      const sender = crew[messages % crew.length];
      if (sender === undefined) break;
      const others = byRoom.get(sender.roomId)?.filter((other) => other !== sender) ?? [];
      const recipient = pick(others, systemRandom);
      if (recipient !== undefined) sender.sendTo(recipient);
    }
    for (; rejoins < passedSeconds * crew.length * churnPercent / 100; rejoins++) {
      const worker = pick(crew, systemRandom);
      if (worker === undefined) break;
      const back = worker.rejoin(rejoins % 2 === 0).finally(() => pendingRejoins.delete(back));
      pendingRejoins.add(back);
    }
    poller.read(Math.floor(passedSeconds));
    await pause(TICK_MS);
  }
  await Promise.all([...pendingRejoins, poller.settled]);
  await Promise.all(crew.map((worker) => worker.delivered()));
  signal.throwIfAborted();
}

async function removeRoom({ server, roomId, token }: RoomCredentials): Promise<void> {
  await requestServer({ server }, {
    path: "/delete-peers-and-room",
    body: JSON.stringify({ room_id: roomId, token }),
    signal: AbortSignal.timeout(ANSWER_MS_MAX),
  });
}
