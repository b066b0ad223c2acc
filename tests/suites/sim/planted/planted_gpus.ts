/** Lists faults that show only on a worker with several GPUs. */

import type { PlantedFault } from "./planted_fault.ts";

/** The race simulation must find each of these. */
export const PLANTED_IN_GPUS: readonly PlantedFault[] = [
  {
    name: "a job's second GPU is given to another job",
    replacements: [{
      file: "jobs/job_slots.ts",
      sound: "refusals = this.#leads",
      faulty: "refusals = this.#slots",
    }],
    report: /while job-\S+ holds it/,
  },
  {
    name: "a job's second GPU is shown as free",
    replacements: [{
      file: "jobs/job_slots.ts",
      sound: "slots = this.#leads.map",
      faulty: "slots = this.#slots.map",
    }],
    report: /shows itself available with no job/,
  },
  {
    name: "a restarted worker forgets which GPU a job runs on",
    replacements: [{
      file: "jobs/job_slots.ts",
      sound: "own.length > 0 ? own : free",
      faulty: "free",
    }],
    report: /beside the trainer of/,
  },
  {
    name: "a job starts on fewer GPUs than it asked for",
    replacements: [{
      file: "jobs/job_slots.ts",
      sound: "free.length >= count",
      faulty: "free.length > 0",
    }],
    report: /gets 1 of 2 GPUs/,
  },
  {
    name: "a job gets the small GPU of a machine that has a large one",
    replacements: [{
      file: "jobs/job_slots.ts",
      sound: "{ min_gpu_memory_mb, free",
      faulty: "{ min_gpu_memory_mb: 0, free",
    }],
    report: /its GPU is too small/,
  },
  {
    name: "only the first slot is woken",
    replacements: [{
      file: "jobs/job_slots.ts",
      sound: "this.#slots.indexOf(slot)",
      faulty: "0",
    }],
    report: /is still leased to/,
  },
];

/** Faults in the queue and the room state, which the room simulation must find. */
export const PLANTED_IN_GPU_ROOMS: readonly PlantedFault[] = [
  {
    name: "small jobs overtake one that waits for two GPUs",
    replacements: [{
      file: "queue/slot_hold.ts",
      sound: "reservingWorker(able, needs) === self",
      faulty: "able.length < 0",
    }],
    report: /takes job-\S+ before/,
    firstSeed: 25,
  },
  {
    name: "a worker holds one slot at a time",
    replacements: [{
      file: "queue/slot_hold.ts",
      sound: "if (slots.length === 0)",
      faulty: "if (slots.length === 0 || held.size > 0)",
    }],
    report: /is free, and does not take/,
    firstSeed: 10,
  },
  {
    name: "the room hears only of changes to the first slot",
    replacements: [{
      file: "replica/room_draft.ts",
      sound: "if (same(old, value)) continue;",
      faulty:
        "if (same(old, value) || (old !== undefined && /^slot\\D*[1-9]/.test(key))) continue;",
    }],
    report: /in the room state|its own entry says/,
    firstSeed: 10,
  },
];
