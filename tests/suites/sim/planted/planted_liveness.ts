/** Lists faults in the reconnection to the server that the room simulation must find. */

import type { PlantedFault } from "./planted_fault.ts";

export const PLANTED_IN_RECONNECTION: readonly PlantedFault[] = [{
  name: "a worker trusts a quiet socket",
  replacements: [{
    file: "reconnection.ts",
    sound: 'if (this.#role === "client") return missedMs;',
    faulty: "return missedMs;",
  }, {
    file: "reconnection.ts",
    sound: 'case "pinged":\n',
    faulty: 'case "pinged":\n        return [];\n',
  }],
  report: /is not registered after/,
}];
