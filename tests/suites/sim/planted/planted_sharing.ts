/** Lists faults in the rules for sharing GPUs. */

const ORDER = "queue/fair_order.ts";

/** The fault's name, its file in `lib/mesh`, the original and faulty text, and the violation. */
export const PLANTED_IN_SHARING = [
  ["first come, first served", ORDER, "gpus, share.used_ms, ", "", "shares are unequal"],
  ["no person is ever overdue", ORDER, "+ PERSON_DUE_MS", "+ Infinity", "a person starves"],
  ["no job is ever overdue", ORDER, "+ JOB_DUE_MS", "+ Infinity", "a job starves"],
  ["high priority is free", "ledger/allowance.ts", "record.is_high", "false", "shares are unequal"],
  ["holds are free", "ledger/hold_rule.ts", "<= spareMs", "> 0", "holds exceed the allowance"],
  [
    "the queue ignores holds",
    "queue/slot_hold.ts",
    "holdAgainst(worker, ownerOf(request))",
    "undefined",
    "a job starts on a held worker",
  ],
  [
    "nobody pulls",
    "ledger/accounting.ts",
    "this.#pulls.reconcile(time.now);",
    "",
    "a ledger is wrong",
  ],
] as const;
