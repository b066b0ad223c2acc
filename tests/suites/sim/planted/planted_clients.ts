/**
 * Lists faults to plant in a client's job logic: reattaching, waiting, fetching results and giving
 * up.
 */

import type { PlantedFault } from "./planted_fault.ts";

/** The race simulation must find each of these. */
export const PLANTED_IN_CLIENTS: readonly PlantedFault[] = [
  {
    name: "a job whose start had no answer is asked of another worker",
    replacements: [{
      file: "client_job.ts",
      sound: 'this.#stage = "starting";',
      faulty: "",
    }],
    report: /begins job-\S+, attempt 1, which|which may run at/,
  },
  {
    name: "a worker that is lost is given up at once",
    replacements: [{
      file: "client_job.ts",
      sound: "leftMs <= 0",
      faulty: "leftMs <= reattachMs",
    }],
    report: /gives \S+ up after 0 ms/,
  },
  {
    name: "a client that leaves does not release its slot",
    replacements: [{
      file: "client_job.ts",
      sound: 'this.#send({ type: "job_release", job_id: this.#options.jobId });',
      faulty: "",
    }],
    report: /which holds its slot for/,
  },
  {
    name: "a client's retry timer is not set",
    replacements: [{
      file: "client_job.ts",
      sound: 'this.#effects.push({ type: "wake", at: activity.until });',
      faulty:
        'if (activity.name !== "away") this.#effects.push({ type: "wake", at: activity.until });',
    }],
    report: /waits for job-/,
  },
  {
    name: "a client that reattaches replays the job from the start",
    replacements: [{
      file: "client_job.ts",
      sound: 'return { type: "job_follow", after_sequence: sequence };',
      faulty: 'return { type: "job_follow", after_sequence: sequence * 0 };',
    }],
    report: /asks for the words of/,
  },
  {
    name: "a client that gives up does not wait to learn whether the job runs",
    replacements: [{
      file: "client_job.ts",
      sound: 'if (activity.name !== "asking" || activity.request.type !== "job_start") return',
      faulty: 'if (activity.name !== "asking" || activity.until > now) return',
    }],
    report: /has not heard whether/,
  },
  {
    name: "results count as downloaded as soon as they are offered",
    replacements: [{
      file: "client_job.ts",
      sound: 'this.#effects.push({ type: "receive", results });',
      faulty: 'this.#end({ type: "done" });',
    }],
    report: /without its results/,
  },
  {
    name: "results that were lost on the way are not fetched again",
    replacements: [{
      file: "client_job.ts",
      sound:
        '    case "running":\n      return { type: "job_follow", after_sequence: sequence };\n' +
        '    case "done":\n      return undefined;',
      faulty: '    case "running":\n    case "done":\n' +
        '      return { type: "job_follow", after_sequence: sequence };',
    }],
    report: /waits for job-/,
  },
  {
    name: "a client searches for a lost worker forever",
    replacements: [{
      file: "client_job.ts",
      sound: "leftMs <= 0",
      faulty: "leftMs <= -Infinity",
    }],
    report: /still looks for/,
  },
];
