/** Lists faults in the queue that the room simulation must find. */

import type { PlantedFault } from "./planted_fault.ts";

export const PLANTED_IN_QUEUES: readonly PlantedFault[] = [
  {
    name: "a partitioned worker takes no job from the queue",
    replacements: [{
      file: "queue.ts",
      sound: "others: this.#livingOthers(now),\n      requests",
      faulty: "others: this.#livingOthers(now),\n      requests: " +
        '(this.#parts.election.quorum === "majority" ? this.#requests(now) : [])',
    }],
    report: /is free, and does not take/,
    firstSeed: 14,
  },
  {
    name: "the queue in the order of arrival instead of tickets",
    replacements: [{
      file: "queue/waiting_list.ts",
      sound: "return requests.toSorted(compareRequests);",
      faulty: "return requests;",
    }],
    report: /takes job-\S+ before/,
    firstSeed: 15,
  },
  {
    name: "a hold never ends",
    replacements: [{
      file: "queue/slot_hold.ts",
      sound: "addMs(now, HOLD_MS)",
      faulty: "addMs(now, Infinity)",
    }],
    report: /for too long|still waits/,
    firstSeed: 6,
  },
  {
    name: "a newcomer jumps the queue",
    replacements: [{
      file: "queue/slot_hold.ts",
      sound: "if (first === undefined) return undefined;",
      faulty: "if (first === undefined || slot >= 0) return undefined;",
    }],
    report: /takes job-\S+ before|is held for/,
    firstSeed: 12,
  },
  {
    name: "slots are held for requests whose client is disconnected",
    replacements: [{
      file: "queue/waiting_list.ts",
      sound: "const is_present = present.length > 0;",
      faulty: "const is_present = present.length >= 0;",
    }],
    report: /still waits|No rest/,
  },
];
