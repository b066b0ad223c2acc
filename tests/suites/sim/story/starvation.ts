/**
 * Simulates workers that stall periodically, as under training load. Measures false deaths, and the
 * time to replace an admin that freezes permanently.
 */

import { SeededRandom } from "../../../../lib/base/random.ts";
import type { PeerId } from "../../../../lib/base/id.ts";
import { HOUR_MS } from "../../../../lib/base/time.ts";
import type { NodeFactory } from "../world/surroundings.ts";
import { World } from "../world/world.ts";

/**
 * The time allowed for the room to form before the first pause, and to converge before the admin is
 * frozen.
 */
const SETTLE_MS = 15_000;
/** The timeout for replacing a frozen admin. */
const REPLACED_MS_MAX = 60_000;
/** The interval between checks for a new admin. */
const LOOK_MS = 10;

/** The room, the length of the run and the pattern of pauses. Durations are in virtual time. */
export interface StarvationOptions {
  readonly seed: number;
  readonly workers: number;
  readonly durationMs: number;
  /** The length of each pause. */
  readonly pauseMs: number;
  /** The mean time between the end of a worker's pause and the start of its next. */
  readonly everyMs: number;
  readonly createNode?: NodeFactory;
}

/** The measurements of one run. */
export interface Starvation {
  readonly workerHours: number;
  readonly pauses: number;
  /** How often a running or paused worker was declared dead. */
  readonly falseDeaths: number;
  /** How often the room elected another admin during the pauses. */
  readonly reelections: number;
  /** The time from freezing the admin until all others follow the same new one. */
  readonly replacedMs: number;
}

/** Runs one room. Automerge must be ready. */
export function starve(options: StarvationOptions): Starvation {
  const { seed, workers, durationMs, pauseMs, everyMs, createNode } = options;
  const random = new SeededRandom(seed);
  const elected = new Set<string>();
  let pauses = 0;
  let falseDeaths = 0;
  let watching = false;
  const isAlive = (peerId: unknown) => world.lives.some((life) => life.peerId === peerId);
  const world: World = new World({
    seed,
    gpuMemoryMb: Array.from({ length: workers }, (_, index) => 80_000 - 1_000 * index),
    watcher: {
      stepped: (_life, _input, effects) => {
        for (const effect of effects) {
          if (effect.type !== "log" || !watching) continue;
          const { event, peer_id, term } = effect.fields;
          if (event === "peer_dead" && isAlive(peer_id)) falseDeaths++;
          if (event === "admin_elected") elected.add(String(term));
        }
      },
    },
    ...(createNode === undefined ? {} : { createNode }),
  });
  try {
    const { timeline } = world;
    world.startAll();
    timeline.run(SETTLE_MS);
    watching = true;
    const until = timeline.now + durationMs;
    for (const life of world.lives) {
      const again = () => {
        if (timeline.now + pauseMs > until) return;
        pauses++;
        world.pause(life, pauseMs);
        timeline.after(pauseMs + 2 * everyMs * random.next(), again);
      };
      timeline.after(2 * everyMs * random.next(), again);
    }
    timeline.run(until + SETTLE_MS);
    watching = false;
    return {
      workerHours: workers * durationMs / HOUR_MS,
      pauses,
      falseDeaths,
      reelections: elected.size,
      replacedMs: replacedMs(world, random.next()),
    };
  } finally {
    world.dispose();
  }
}

/**
 * Freezes the admin at a random point between heartbeats, and times the election of its successor.
 */
function replacedMs(world: World, phase: number): number {
  const { timeline } = world;
  timeline.run(timeline.now + 1_000 * phase);
  const [admin, ...others] = world.lives;
  if (admin === undefined) throw new Error("Expected workers in the room");
  const frozenAt = timeline.now;
  admin.process.pause();
  const followed = () => new Set<PeerId | undefined>(others.map(({ view }) => view.admin));
  while (timeline.now - frozenAt < REPLACED_MS_MAX) {
    timeline.run(timeline.now + LOOK_MS);
    const admins = followed();
    if (admins.size === 1 && !admins.has(admin.peerId) && !admins.has(undefined)) {
      return timeline.now - frozenAt;
    }
  }
  throw new Error(`Expected another admin within ${REPLACED_MS_MAX} ms, got none`);
}
