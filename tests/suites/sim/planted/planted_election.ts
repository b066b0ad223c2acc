/** Lists faults in elections, terms and quorums that the room simulation must find. */

import type { PlantedFault } from "./planted_fault.ts";

export const PLANTED_IN_ELECTIONS: readonly PlantedFault[] = [
  {
    name: "tie-break reversed",
    replacements: [{
      file: "election/candidate.ts",
      sound: "one.peerId < other.peerId ? -1 : one.peerId > other.peerId ? 1 : 0",
      faulty: "one.peerId > other.peerId ? -1 : one.peerId < other.peerId ? 1 : 0",
    }],
    report: /follows|leads/,
    firstSeed: 9,
  },
  {
    name: "other workers' terms are ignored",
    replacements: [{
      file: "election/term.ts",
      sound: "if (term <= this.#held || !this.isCredible(term)) return false;",
      faulty: "if (term >= 0) return false;",
    }],
    report: /\bterm\b/,
  },
  {
    name: "a minority leads before the server has granted its claim",
    replacements: [{
      file: "election/election.ts",
      sound: 'this.claims && (this.#quorum === "majority" || isGranted);',
      faulty: "this.claims;",
    }],
    report: /without a majority or a grant/,
    firstSeed: 12,
  },
  {
    name: "partition never left",
    replacements: [{
      file: "election/election.ts",
      sound: "    this.#quorum = quorum;",
      faulty: '    if (before !== "none") this.#quorum = quorum;',
    }],
    report: /partitioned|view says/,
    firstSeed: 3,
  },
  {
    name: "partition flag set after its handler",
    replacements: [{
      file: "election/election.ts",
      sound: "    this.#quorum = quorum;",
      faulty: "    this.#late = quorum;",
    }, {
      file: "election/election.ts",
      sound: "  #server: ServerRecord | undefined;",
      faulty: '  #server: ServerRecord | undefined;\n  #late = "majority";',
    }, {
      file: "election/election.ts",
      sound: "    this.#server = situation.server;",
      faulty: "    this.#server = situation.server;\n    this.#quorum = this.#late;",
    }],
    report: /its own view says otherwise/,
  },
  {
    name: "candidates asked one after the other",
    replacements: [{
      file: "election/election.ts",
      sound: "      .filter((peerId) => linked.has(peerId) && !this.#verification.has(peerId));",
      faulty: "      .filter((peerId) => linked.has(peerId) && !this.#verification.has(peerId))" +
        ".slice(0, 1);",
    }],
    report: /asks one candidate/,
  },
  {
    name: "a claim reuses the current term",
    replacements: [{
      file: "election/term.ts",
      sound: "return ++this.#held;",
      faulty: "return this.#held;",
    }],
    report: /\bterm\b|server holds|lead/,
  },
  {
    name: "any term is accepted",
    replacements: [{
      file: "election/term.ts",
      sound: "return term <= Math.max(this.#held + 1, this.#serverTerm + GOSSIP_JUMP_MAX);",
      faulty: "return term >= 0;",
    }],
    report: /\bterm\b|server holds|Threw/,
    firstSeed: 57,
  },
];

/** Faults in the server's part of an election, relative to `signaling/rooms`. */
export const PLANTED_IN_WITNESS: readonly PlantedFault[] = [
  {
    name: "the server passes on a replaced admin's answers",
    replacements: [{
      file: "request_handler.ts",
      sound: "if (room.admin !== member) {",
      faulty: "if (room.admin === undefined) {",
    }],
    report: /passes on an answer/,
    firstSeed: 12,
  },
  {
    name: "the server grants a term twice",
    replacements: [{
      file: "admin_role.ts",
      sound: "(isHeld && term === this.#term)",
      faulty: "term === this.#term",
    }],
    report: /grants term/,
    firstSeed: 5,
  },
];
