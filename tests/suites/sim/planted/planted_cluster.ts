/** Lists faults to plant in a copy of `signaling/ownership`. */

import type { PlantedFault } from "./planted_fault.ts";

/** The cluster simulation must find each of these. */
export const PLANTED_IN_CLUSTERS: readonly PlantedFault[] = [
  {
    name: "a resumed server does not check its lease",
    replacements: [{
      file: "node.ts",
      sound: "if (this.#lease.isOverdue(now))",
      faulty: 'if (input.kind === "tick" && this.#lease.isOverdue(now))',
    }],
    report: /two owners/,
  },
  {
    name: "a lease is used beyond its end",
    replacements: [{ file: "lease.ts", sound: "USED_SHARE = 0.9", faulty: "USED_SHARE = 1.6" }],
    report: /two owners/,
  },
  {
    name: "a room is handed over without being frozen",
    replacements: [{
      file: "node.ts",
      sound: 'this.#command({ kind: "freeze", ...holding.grant });',
      faulty: "this.#handOver(holding.grant.room, 0);",
    }],
    report: /heard word/,
  },
  {
    name: "a new owner's inputs overtake those on the bus",
    replacements: [{
      file: "node.ts",
      sound: "holding.state.waiting.push(input)",
      faulty: "holding.room.handle(input, this.#options.id, now)",
    }],
    report: /heard word/,
  },
  {
    name: "the sockets of a lost room stay open",
    replacements: [{ file: "node.ts", sound: "lost.has(room)", faulty: "false" }],
    report: /not heard/,
  },
  {
    name: "an empty room is kept",
    replacements: [{
      file: "node.ts",
      sound: "!isWanted && seats.all.length > 0",
      faulty: "!isWanted",
    }],
    report: /still has an owner/,
  },
  {
    name: "a server stops before its rooms are handed over",
    replacements: [{
      file: "node.ts",
      sound: "this.#isDraining && this.#holdings.size === 0 &&",
      faulty: "",
    }],
    report: /disconnected/,
  },
  {
    name: "messages to a moving peer are dropped",
    replacements: [{ file: "seat_table.ts", sound: "place.backlog.push(output);", faulty: "" }],
    report: /heard word/,
  },
  {
    name: "the peers of a dead server stay",
    replacements: [{ file: "seat_table.ts", sound: "!servers.has(place.server)", faulty: "false" }],
    report: /to be in its room/,
  },
  {
    name: "a peer that dies while it moves stays",
    replacements: [{
      file: "seat_table.ts",
      sound: "msBetween(since, now) >= MOVE_MS",
      faulty: "false",
    }],
    report: /to be in its room/,
  },
  {
    name: "a hand-over forgets the term",
    replacements: [{
      file: "owned_room.ts",
      sound: "restore(id, handOver.room, now)",
      faulty:
        "restore(id, { ...handOver.room, adminPlace: { ...handOver.room.adminPlace, term: 0 } }, now)",
    }],
    report: /term fall/,
  },
  {
    name: "a late registration replaces its own process",
    replacements: [{
      file: "owned_room.ts",
      sound: "if (old !== undefined) {",
      faulty: "if (false) {",
    }],
    report: /replaced by itself/,
  },
];
