/** Defines the faults that a network does not report to anybody. */

import { pick, type Random } from "../../../../lib/base/random.ts";
import type { World } from "../world/world.ts";

/** The severity `wild` is 1 for mild and 4 for severe. */
type Strike = (world: World, random: Random, wild: number) => void;

export const SILENT_FAULTS: Readonly<Record<string, Strike>> = {
  "routes": (world, random, wild) =>
    world.trouble({ blocks: drawRoutes(world, random, wild) }, 20_000 * wild * random.next()),
  "flapping": (world, random, wild) => {
    const blocks = drawRoutes(world, random, wild);
    for (let flaps = 0, atMs = 0; flaps < 2 * wild; flaps++) {
      const durationMs = 6_000 * random.next();
      world.duringFaults(atMs, () => world.trouble({ blocks }, durationMs));
      atMs += durationMs + 3_000 * random.next();
    }
  },
  "firewall forgets": (world, random, wild) => world.forget(drawRoutes(world, random, wild)),
  "new address": (world, random) => {
    const name = pick(world.machines, random)?.peerId;
    if (name !== undefined) world.changeAddress(name);
  },
  "server loses power": (world, random, wild) =>
    world.serverLosesPower((1_000 + 8_000 * random.next()) * wild),
  "slow line": (world, random, wild) => {
    const name = pick(world.endpoints, random);
    const rate = 4_000 + 64_000 * random.next() / wild ** 2;
    const bytesPerSecond = (from: string, to: string) =>
      from === name || to === name ? rate : Infinity;
    world.trouble({ bytesPerSecond }, 5_000 + 20_000 * random.next());
  },
};

/** Draws each direction of each pair by itself. */
function drawRoutes(world: World, random: Random, wild: number) {
  const { endpoints } = world;
  const routes = endpoints.flatMap((from) => endpoints.map((to) => `${from}>${to}`));
  const hit = new Set(routes.filter(() => random.next() < 0.1 * wild));
  return (from: string, to: string) => from !== to && hit.has(`${from}>${to}`);
}
