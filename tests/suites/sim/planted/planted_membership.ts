/** Lists faults in dialling and failure detection that the room simulation must find. */

import type { PlantedFault } from "./planted_fault.ts";

export const PLANTED_IN_MEMBERSHIP: readonly PlantedFault[] = [
  {
    name: "suspicion never cleared",
    replacements: [{
      file: "membership/membership.ts",
      sound: "    member.suspicion = undefined;\n    member.deadAt = undefined;\n  }",
      faulty: "    member.deadAt = undefined;\n  }",
    }],
    report: /declared the living|for suspect|for dead/,
    firstSeed: 23,
  },
  {
    name: "stale close acted on",
    replacements: [{
      file: "links/link_table.ts",
      sound: "if (this.#byPeer.get(peerId)?.linkId !== linkId) return false;",
      faulty: "",
    }],
    report: /counts links/,
  },
  {
    name: "unlimited dials",
    replacements: [{
      file: "links/dial_table.ts",
      sound: "if (this.dialling >= this.#timing.dialsInFlightMax) break;",
      faulty: "",
    }],
    report: /dials in flight/,
  },
  {
    name: "glare",
    replacements: [{
      file: "links/dial_table.ts",
      sound: "return this.#self < peerId;",
      faulty: "return this.#self !== peerId;",
    }],
    report: /dial each other/,
  },
  {
    name: "a claim is sent to the server repeatedly",
    replacements: [{
      file: "membership/server_view.ts",
      sound: "return this.#adminPeerId !== self || this.#term < term;",
      faulty: "return this.#adminPeerId !== self || this.#term <= term;",
    }],
    report: /tells the server claim_admin/,
    firstSeed: 3,
  },
  {
    name: "a status change during registration is never sent to the server",
    replacements: [{
      file: "membership/server_view.ts",
      sound: "this.#hasUnsentMetadata = true;",
      faulty: "this.#hasUnsentMetadata = this.#reachable;",
    }],
    report: /The server lists/,
  },
  {
    name: "a fast wake-up storm",
    replacements: [{
      file: "links/dial_table.ts",
      sound: "if (retry.nextAt > now) nextAt",
      faulty: "nextAt",
    }],
    report: /woken all the time/,
  },
  {
    // The pure node has no wall clock, so this fault uses its monotonic clock. The effect is the
    // same, because simulated clocks start up to eleven days apart.
    name: "gossip carries the sender's timestamp instead of an age",
    replacements: [{
      file: "membership/membership.ts",
      sound: "age_ms: Math.ceil(ageMs),",
      faulty: "age_ms: Math.ceil(Math.max(0, evidenceAt)),",
    }, {
      file: "membership/membership.ts",
      sound: "const heardAt = addMs(now, -sign.age_ms);",
      faulty: "const heardAt = sign.age_ms;",
    }],
    report: /holds the|declared the living/,
  },
];
