/** Lists faults in keepers, pools and followers that the plan simulation must find. */

const FOLLOWER = "api/follow/core/task_follower.ts";

/** The fault's name, its file in `lib`, the original and faulty text, and the first seed to try. */
type Planted = [name: string, path: string, sound: string, faulty: string, firstSeed?: number];

/** The faults, keyed by the invariant that they break. */
export const PLANTED_IN_PLANS: Record<number, Planted[]> = {
  1: [[
    "a replaced run counts as cancelled",
    "keeper/core/task_decision.ts",
    'how: "replace"',
    'how: "cancel"',
    513,
  ], [
    "lost runs are not repeated",
    "keeper/core/task_decision.ts",
    'if (this.#state === "queued") return true;',
    'if (this.#state === "queued") return run === undefined;',
  ], [
    "a lost start is never noticed",
    "keeper/core/task_decision.ts",
    "if (self !== undefined) return collect(newest);",
    "if (self !== undefined) return [];",
  ]],
  2: [
    [
      "a lost keeper goes on leading",
      "keeper/core/task_decision.ts",
      "(worker === self || !this.#isGone(worker))",
      "worker !== undefined",
    ],
    [
      "one keeper is enough",
      "keeper/core/keeper_choice.ts",
      "machines.size >= KEEPERS_WANTED",
      "machines.size > 0",
    ],
  ],
  3: [
    [
      "a client reports a closed task only once",
      "keeper/core/task_decision.ts",
      "(self === undefined && holders.some(",
      "(false && holders.some(",
      1180,
    ],
    [
      "origins are not compared",
      "keeper/core/task_decision.ts",
      "digest !== run.origins?.[at]",
      "false",
      36,
    ],
    [
      "a task starts before its keeper has the results",
      "keeper/core/task_decision.ts",
      ".find(({ copies }) => copies.includes(self))",
      ".at(0)",
    ],
  ],
  4: [
    [
      "a keeper trusts its first view",
      "keeper/core/task_decision.ts",
      "!this.#task.wasAway",
      "true",
      66,
    ],
    [
      "a keeper acts without asking",
      "keeper/core/task_decision.ts",
      "[...answers, ...absences, isSettled].every(Boolean)",
      "true",
      190,
    ],
    [
      "outcomes are forgotten too early",
      "keeper/core/task_expiry.ts",
      'has === "nothing"',
      "true",
      137,
    ],
    [
      "a laptop revives expired tasks",
      "keeper/core/scheduler.ts",
      "wallMs >= earliestExpiryMs(entry)",
      "false",
      281,
    ],
  ],
  5: [
    [
      "results count as spare",
      "keeper/core/task_expiry.ts",
      "return resultExpiryMs(task, keepDays)",
      "return earliestExpiryMs(task, keepDays)",
    ],
  ],
  6: [
    [
      "tasks queue under their keeper's name",
      "keeper/core/scheduler.ts",
      "owner: { client_id, ...(pass && { pass: { name: pass.name } }) },",
      "",
      48,
    ],
    ["keepers state no backlog", "keeper/core/scheduler.ts", "backlog > 0 &&", "false &&", 336],
    ["pools ignore the backlog", "pool/core/demand.ts", "(needs.backlog ?? 0)", "0", 336],
  ],
  7: [
    [
      "a leaving worker offers nothing",
      "keeper/core/handover.ts",
      "this.isWanted = this.#isHeld &&",
      "this.isWanted = false &&",
    ],
    [
      "two leaving workers rely on each other",
      "keeper/core/scheduler.ts",
      "!input.isLeaving",
      "true",
      677,
    ],
    [
      "a task's record counts as its result",
      "keeper/core/handover.ts",
      "!hasResult || withResult.includes(worker)",
      "worker !== self",
    ],
  ],
  8: [
    ["a download is not recorded", FOLLOWER, "now, { is_fetched: true });", "now);"],
    [
      "a presumed loss hides a success",
      FOLLOWER,
      "known && hasRunEnded(known)",
      "known?.end",
      2221,
    ],
    [
      "a pool's refusal is final",
      FOLLOWER,
      "run.end !== undefined || presence.isAlive(run.worker)",
      "true",
      12217,
    ],
    [
      "a failed task is awaited",
      FOLLOWER,
      'if (state === "failed") {',
      'if (state === "failed") {return;',
    ],
  ],
};
