/**
 * Models the bus's Redis script. `tests/signaling/cluster/redis_bus_slow_test.ts` checks that the
 * two agree.
 */

import type { RoomId } from "../../../../lib/base/id.ts";
import { instant, msBetween } from "../../../../lib/base/time.ts";
import type { BusCommand, BusEvent, ServerId } from "../../../../signaling/ownership/bus.ts";

/** The state of the bus from one start of Redis to the next. */
export class SimBus {
  /** When each server's lease ends. */
  readonly leases: Map<ServerId, number> = new Map();
  readonly owners: Map<RoomId, { server: ServerId; epoch: number; held?: BusEvent[] }> = new Map();
  readonly #draining = new Set<ServerId>();
  readonly #leaseMs: number;
  readonly #tell: (server: ServerId, event: BusEvent) => void;
  #opensAt: number | undefined;
  #epoch = 0;

  constructor(leaseMs: number, tell: (server: ServerId, event: BusEvent) => void) {
    this.#leaseMs = leaseMs;
    this.#tell = tell;
  }

  apply(from: ServerId, command: BusCommand, now: number): void {
    if (command.kind === "leave") return this.#remove(command.server);
    if (command.kind === "join") {
      this.#opensAt ??= now + this.#leaseMs;
      if (now < this.#opensAt) return this.#tell(from, { kind: "wait" });
      this.leases.set(from, now);
      this.#announce();
    }
    if (!this.leases.has(from)) return this.#tell(from, { kind: "expired" });
    const owner = "room" in command ? this.owners.get(command.room) : undefined;
    if ("epoch" in command && (owner?.server !== from || owner.epoch !== command.epoch)) return;
    switch (command.kind) {
      case "join":
      case "renew":
        this.leases.set(from, now + this.#leaseMs);
        this.#tell(from, { kind: "renewed", at: msBetween(instant(0), command.at) });
        for (const id of this.#ids) if ((this.leases.get(id) ?? 0) <= now) this.#remove(id);
        return;
      case "drain":
        if (this.#draining.has(from)) return;
        this.#draining.add(from);
        return this.#announce();
      case "input": {
        const event = { ...command, from };
        if (owner?.held !== undefined) return void owner.held.push(event);
        return this.#tell(owner?.server ?? this.#grant(command.room, [from, from], null), event);
      }
      case "output":
      case "mail":
        return this.#tell(command.server, { kind: "mail", from, body: command.body });
      case "freeze":
        if (owner !== undefined) owner.held ??= [];
        return this.#tell(from, { kind: "frozen", room: command.room });
      case "hand_over": {
        const held = owner?.held ?? [];
        if (command.body === null && held.length === 0) {
          return void this.owners.delete(command.room);
        }
        const heir = this.#grant(command.room, [command.server, from], command.body);
        return held.forEach((event) => this.#tell(heir, event));
      }
    }
    return command satisfies never;
  }

  get #ids(): ServerId[] {
    return [...this.leases.keys()].sort();
  }

  #grant(room: RoomId, [wanted, last]: readonly [ServerId, ServerId], body: unknown): ServerId {
    const isOpen = (id: ServerId) => this.leases.has(id) && !this.#draining.has(id);
    const server = [wanted, ...this.#ids].find(isOpen) ?? last;
    const epoch = ++this.#epoch;
    this.owners.set(room, { server, epoch });
    this.#tell(server, { kind: "granted", room, epoch, body });
    return server;
  }

  #remove(server: ServerId): void {
    if (!this.leases.delete(server)) return;
    this.#draining.delete(server);
    const rooms = [...this.owners.keys()].filter((room) => this.owners.get(room)?.server === server)
      .sort();
    for (const room of rooms) this.owners.delete(room);
    for (const id of rooms.length > 0 ? this.#ids : []) this.#tell(id, { kind: "lost", rooms });
    this.#announce();
  }

  #announce(): void {
    const servers = this.#ids.map((id) => ({
      id,
      address: id,
      isDraining: this.#draining.has(id),
    }));
    for (const id of this.#ids) this.#tell(id, { kind: "servers", servers });
  }
}
