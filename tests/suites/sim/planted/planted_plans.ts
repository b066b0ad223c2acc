/**
 * Lists faults in keepers, pools and followers that the plan simulation must find. A fault that only a
 * rare seed reveals does not belong here: it gets a scenario in `tests/keeper/core` or `tests/client/follow`.
 */

const DECISION = "keeper/core/task_decision.ts";
const WORKER = "keeper/core/worker_policy.ts";
const EVICTION = "keeper/core/eviction_choice.ts";
const FOLLOWER = "client/follow/core/task_follower.ts";

/** The fault's name, its file in `lib`, and the original and faulty text. */
type Planted = [name: string, path: string, sound: string, faulty: string];

/** The faults, keyed by the invariant that they break. */
export const PLANTED_IN_PLANS: Record<number, Planted[]> = {
  1: [["a lost start is never noticed", WORKER, "? [] : this.collect(run);", "? [] : [];"]],
  2: [
    [
      "a worker believes the record about its own copies",
      WORKER,
      "this.#stored?.copyState(info.id, run);",
      '"stored";',
    ],
    [
      "a keeper with a lost partner finds no other",
      WORKER,
      "keepersOf(this.task).filter((worker) => !this.isGone(worker))",
      "keepersOf(this.task)",
    ],
    [
      "one keeper is enough",
      "keeper/core/keeper_choice.ts",
      "machines.size >= KEEPERS_WANTED",
      "machines.size > 0",
    ],
  ],
  3: [[
    "a task starts before its keeper has the results",
    "keeper/core/task_results.ts",
    ".find((one) => durableCopies(one).includes(self))",
    ".at(0)",
  ]],
  4: [[
    "a laptop revives forgotten tasks",
    "keeper/core/laptop_policy.ts",
    "!this.mayBeForgotten(entry, worker)",
    "true",
  ]],
  5: [[
    "undownloaded results expire",
    "keeper/core/task_expiry.ts",
    " && !awaitsDownload(task)",
    "",
  ]],
  6: [["pools ignore the queue", "pool/core/demand.ts", "(needs.backlog ?? 0)", "-1"]],
  7: [
    [
      "a leaving worker offers nothing",
      "keeper/core/handover.ts",
      "this.isWanted = this.#isHeld &&",
      "this.isWanted = false &&",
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
      "a failed task is awaited",
      "client/follow/core/loss_rules.ts",
      '["failed", ',
      '["wait", ',
    ],
  ],
  9: [
    [
      "a deadline is renewed for ever",
      "keeper/core/scheduler.ts",
      "this.#tasks.activeAtMs(task)",
      "this.#step.wallMs",
    ],
    [
      "lost runs are not repeated",
      DECISION,
      'if (this.state === "queued") return true;',
      'if (this.state === "queued") return this.newest === undefined;',
    ],
    [
      "a lost keeper stays the leader",
      WORKER,
      'has === "inputs" && !this.isGone(worker) &&',
      'has === "inputs" &&',
    ],
  ],
  10: [
    ["all inputs count as resendable", EVICTION, "info.can_resend === true && ", ""],
    ["all idle inputs are evicted", EVICTION, "[...new Set([...copied, ...others])]", "idle"],
    ["two keepers rely on each other", EVICTION, "at > own && isResendable(task)", "at > own"],
  ],
  11: [[
    "a missing result is shown as available",
    "keeper/core/next_step.ts",
    'step.actor === "nobody" &&',
    "false &&",
  ]],
  13: [
    [
      "a run is ended for one that is out of reach",
      DECISION,
      "? undefined : run;",
      "? undefined : undefined;",
    ],
    [
      "a laptop chooses between the two sides",
      "keeper/core/laptop_policy.ts",
      "return !this.holders.some(",
      "return true || !this.holders.some(",
    ],
  ],
  14: [[
    "a keeper that is cut off takes all others for lost",
    "keeper/core/scheduler.ts",
    "if (input.workers === undefined) return this.#resetPresence();",
    "const self = this.presence.workers.filter((one) => isOwnId(this.#role, one.peer_id));\n" +
    "input = { ...input, workers: input.workers ?? self };",
  ]],
  15: [
    [
      "a laptop counts its own outage against a worker",
      "keeper/core/laptop_view.ts",
      "if (this.#isOut || isSlow) this",
      "if (false) this",
    ],
    [
      "a worker is given up without a new attempt",
      FOLLOWER,
      'failure.kind === "worker_lost" ? this.#lastChance(now)',
      "false ? this.#lastChance(now)",
    ],
    ["a restart is announced before it is due", FOLLOWER, "task.info.grace_ms) <= at", "0) <= at"],
  ],
  16: [[
    "only whole frames are signs of life",
    "net/core/keepalive.ts",
    "if (receivedBytes !== this.#receivedBytes) this",
    "if (false) this",
  ]],
  17: [[
    "a presumed loss is never withdrawn",
    "keeper/core/scheduler.ts",
    "if (withdrawn !== undefined) tasks",
    "if (false) tasks",
  ]],
};
