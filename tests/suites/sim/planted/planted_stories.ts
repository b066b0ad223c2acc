/** Lists faults in the mesh that only a scenario in `../story` reveals. */

import type { Replacement } from "./planted_fault.ts";

export const PLANTED_IN_STORIES = {
  quorumOfAny: {
    file: "election/quorum.ts",
    sound: "voters.intersection(living).size * 2 > voters.size;",
    faulty: "living.size > 0;",
  },
  staleWitness: {
    file: "membership/server_view.ts",
    sound: "!this.#reachable || msBetween(this.#heardAt, now) > this.#timing.freshMs",
    faulty: "!this.#reachable",
  },
  instantVoter: {
    file: "election/voter_set.ts",
    sound: "return count * 2 > this.#settled.size;",
    faulty: "return count >= 0;",
  },
  hastyClaim: { file: "election/quorum.ts", sound: "!isOutnumbered ||", faulty: "true ||" },
  unboundedTerm: {
    file: "election/term.ts",
    sound: "return term <= Math.max(this.#held + 1, this.#serverTerm + GOSSIP_JUMP_MAX);",
    faulty: "return term <= this.#held + TERM_JUMP_MAX;",
  },
} satisfies Record<string, Replacement>;
