/** Lists faults in a slot that both the race and the room simulation must find. */

import type { PlantedFault } from "./planted_fault.ts";

export const PLANTED_IN_SLOTS: readonly PlantedFault[] = [
  {
    name: "a lease is granted twice",
    replacements: [{
      file: "slot/slot.ts",
      sound: 'if (this.#state.name !== "free") return { code: "busy",',
      faulty: 'if (this.#state.name === "running") return { code: "busy",',
    }],
    report: /is given to job-\S+ while job-\S+ holds it/,
    firstSeed: 3,
  },
  {
    name: "a lease that ended is not freed",
    replacements: [{
      file: "slot/slot.ts",
      sound: 'if (this.#state.name === "leased" && now >= this.#state.until) this.#discard();',
      faulty: "if (now < 0) this.#discard();",
    }],
    report: /is still leased to|is woken all the time/,
    firstSeed: 10,
  },
  {
    name: "a leased slot sets no expiry timer",
    replacements: [{
      file: "slot/slot.ts",
      sound: 'this.#effects.push({ type: "wake", at: this.#state.until });',
      faulty: "",
    }],
    report: /is still leased to/,
    firstSeed: 10,
  },
  {
    name: "available while it is leased",
    replacements: [{
      file: "slot/slot.ts",
      sound: 'this.#publishStatus("reserved", { job_id: jobId, client_id: client });',
      faulty: 'this.#publishStatus("available", null);',
    }],
    report: /shows itself available with no job, although its slot is leased/,
  },
  {
    name: "the room is not told that a job is over",
    replacements: [{
      file: "slot/slot.ts",
      sound: "    this.#report((stamp) => ({ ...fields, ...stamp, duration_ms }));\n" +
        "    this.#free();",
      faulty: "    this.#report((stamp) => ({ ...fields, ...stamp, duration_ms }));\n" +
        '    this.#state = { name: "free" };',
    }],
    report: /shows itself busy with job-\S+, although its slot is free/,
  },
  {
    name: "a recovered job's events are numbered from the start",
    replacements: [{
      file: "slot/slot.ts",
      sound: "spec, startedAt, epochsMax, sequence };",
      faulty: "spec, startedAt, epochsMax, sequence: 0 };",
    }],
    report: /as word 1, not/,
  },
];
