/** Draws what the network of the plan simulation does. It tells no process. */

import { pick } from "../../../../lib/base/random.ts";
import { SECOND_MS } from "../../../../lib/base/time.ts";
import type { Trouble } from "../network/network.ts";
import { SERVER } from "../network/signal_server.ts";
import { REGISTERED_MS } from "./network_referee.ts";
import type { SimHost } from "./sim_host.ts";
import type { SimRoom } from "./sim_room.ts";

export const NETWORK_FAULTS = [
  ...["partition", "partition", "cut", "wifi", "routes", "flap", "link"],
  ...["firewall", "address", "slow", "server"],
] as const;
export type NetworkFault = typeof NETWORK_FAULTS[number];

/** The time after which a mesh has replaced a link that has died silently. */
const RELINKED_MS = 9 * SECOND_MS;

export class NetworkFaults {
  readonly #room: SimRoom;
  readonly #later: (action: () => void) => void;
  /** Ends each fault that is in progress. */
  readonly #ends = new Set<() => void>();

  /** @param later Schedules the end of a fault. */
  constructor(room: SimRoom, later: (action: () => void) => void) {
    this.#room = room;
    this.#later = later;
  }

  strike(fault: NetworkFault, host: SimHost): void {
    const room = this.#room;
    const { network } = room;
    const client = pick(room.hosts.filter(({ role }) => role === "laptop"), room.random) ?? host;
    switch (fault) {
      case "partition":
        return this.#last(this.#begin({ blocks: this.#drawSides(host) }));
      case "cut":
        return this.#last(this.#begin({ blocks: touches(host) }));
      case "wifi":
        return this.#last(this.#begin({ blocks: touches(client) }));
      case "routes":
        return this.#last(this.#begin({ blocks: this.#drawRoutes() }));
      case "flap":
        return this.#last(this.#flap(room.oneIn(2) ? touches(host) : this.#drawRoutes()));
      case "link":
        return room.links.breakAll(host);
      case "firewall":
        network.forget(room.oneIn(2) ? touches(host) : this.#drawRoutes(), []);
        return this.#unsettle(this.#names, RELINKED_MS);
      case "address":
        network.changeAddress(host.name, []);
        return this.#unsettle(this.#names, RELINKED_MS);
      case "slow": {
        const isSlow = touches(room.oneIn(2) ? host : client);
        const rate = room.between(4_000, room.oneIn(2) ? 5_000 : 30_000);
        const bytesPerSecond = (from: string, to: string) => isSlow(from, to) ? rate : Infinity;
        return this.#last(network.begin({ bytesPerSecond }, []));
      }
      case "server":
        if (!room.server.isUp) return;
        room.server.losePower();
        this.#unsettle(this.#names);
        return this.#last(() => {
          room.note("### the server is back");
          room.server.isUp = true;
          this.#unsettle(this.#names);
        });
      default:
        fault satisfies never;
    }
  }

  /** Ends all faults. */
  repair(): void {
    for (const end of this.#ends) end();
    this.#ends.clear();
  }

  get #names(): string[] {
    return [...new Set(this.#room.hosts.map(({ name }) => name)), SERVER];
  }

  /** Each machine is on one of two sides. A personal computer or the server may reach both. */
  #drawSides(host: SimHost): NonNullable<Trouble["blocks"]> {
    const room = this.#room;
    const drawSide = (mayBridge: boolean) =>
      mayBridge && room.oneIn(2) ? 0 : room.oneIn(3) ? 1 : -1;
    const sides = new Map(room.hosts.map(({ name, isClient }) => [name, drawSide(isClient)]));
    sides.set(SERVER, drawSide(true)).set(host.name, 1);
    return (from, to) => (sides.get(from) ?? 0) * (sides.get(to) ?? 0) < 0;
  }

  /** Draws each direction of each pair by itself. */
  #drawRoutes(): NonNullable<Trouble["blocks"]> {
    const room = this.#room;
    const odds = room.between(2, 8);
    const names = this.#names;
    const blocked = new Set(
      names.flatMap((from) => names.map((to) => `${from}>${to}`)).filter(() => room.oneIn(odds)),
    );
    return (from, to) => from !== to && blocked.has(`${from}>${to}`);
  }

  #begin(trouble: Required<Pick<Trouble, "blocks">>): () => void {
    const room = this.#room;
    const names = this.#names;
    const routes = names.flatMap((from) =>
      names.filter((to) => trouble.blocks(from, to)).map((to) => [from, to])
    );
    const end = room.network.begin(trouble, []);
    room.note(`### blocked: ${routes.map((route) => route.join(">"))}`);
    this.#unsettle(routes.flat());
    return () => {
      end();
      room.note(`### open again: ${routes.map((route) => route.join(">"))}`);
      this.#unsettle(routes.flat());
    };
  }

  #flap(blocks: NonNullable<Trouble["blocks"]>): () => void {
    const room = this.#room;
    const periodMsMax = room.between(2, 30) * SECOND_MS;
    let end: (() => void) | undefined;
    let isOver = false;
    const toggle = () => {
      if (isOver) return;
      end = end === undefined ? this.#begin({ blocks }) : void end();
      room.timeline.after(room.between(200, periodMsMax), toggle);
    };
    toggle();
    return () => {
      isOver = true;
      end?.();
    };
  }

  #last(end: () => void): void {
    this.#ends.add(end);
    this.#later(() => this.#ends.delete(end) && end());
  }

  /** Tells the referee from when on it may expect these machines to know their new network. */
  #unsettle(names: readonly string[], delayMs = 0): void {
    const room = this.#room;
    const steadyAt = room.now + (room.needsServer ? REGISTERED_MS : delayMs);
    for (const host of room.hosts.filter(({ name }) => names.includes(name))) {
      host.steadySince = Math.max(host.steadySince, steadyAt);
    }
  }
}

function touches({ name }: SimHost): NonNullable<Trouble["blocks"]> {
  return (from, to) => from !== to && (from === name || to === name);
}
