/** Lists faults in file transfers that the transfer simulation must find. */

import type { PlantedFault } from "./planted_fault.ts";

export const PLANTED_IN_TRANSFERS: readonly PlantedFault[] = [
  {
    name: "an unfinished block is dropped",
    replacements: [{
      file: "file_receiver.ts",
      sound: "await this.#prefixes.keep(block);",
      faulty: "return;",
    }],
    report: /received bytes twice/,
  },
  {
    name: "a second dropout in a block replaces what the first has left",
    replacements: [{
      file: "block_prefixes.ts",
      sound: "{ append: earlier !== undefined }",
      faulty: "{}",
    }],
    report: /received bytes twice/,
  },
  {
    name: "a stall is noticed late",
    replacements: [{
      file: "stall_watch.ts",
      sound: "if (this.#idleChecks < IDLE_CHECKS_MAX) return;",
      faulty: "if (this.#idleChecks < 2 * IDLE_CHECKS_MAX) return;",
    }],
    report: /gave up after/,
  },
  {
    name: "the wait for an earlier transfer counts as a stall",
    replacements: [{
      file: "stall_watch.ts",
      sound: "this.#isSuspended = true;",
      faulty: "",
    }],
    report: /ended on a sound line/,
  },
  {
    name: "a waiting receiver sends no keepalive",
    replacements: [{
      file: "file_receiver.ts",
      sound: "this.#watch.progress();\n        this.#credit(true);",
      faulty: "this.#watch.progress();",
    }],
    report: /ended on a sound line/,
  },
  {
    name: "a held upload sends nothing",
    replacements: [{
      file: "file_sender.ts",
      sound: "this.#isPieceDue = true;",
      faulty: "",
    }],
    report: /ended on a sound line/,
  },
  {
    name: "a held download counts as stalled",
    replacements: [{
      file: "file_receiver.ts",
      sound: "if (this.#place?.isHeld) this.#watch.progress();",
      faulty: "",
    }],
    report: /ended on a sound line/,
  },
];
