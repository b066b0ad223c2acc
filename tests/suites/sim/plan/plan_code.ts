/** Lists the code that the plan simulation tests. A planted fault replaces part of it. */

import { TaskFollower } from "../../../../lib/client/follow/core/task_follower.ts";
import { claimedChange } from "../../../../lib/keeper/core/claim_reading.ts";
import { evictableTasks } from "../../../../lib/keeper/core/eviction_choice.ts";
import { LaptopView } from "../../../../lib/keeper/core/laptop_view.ts";
import { areResultsMissing } from "../../../../lib/keeper/core/next_step.ts";
import { mayContinue } from "../../../../lib/keeper/core/presumed_loss.ts";
import { TaskScheduler } from "../../../../lib/keeper/core/scheduler.ts";
import { originRuns } from "../../../../lib/keeper/core/task_results.ts";
import { taskExpiryMs } from "../../../../lib/keeper/core/task_expiry.ts";
import { Keepalive } from "../../../../lib/net/core/keepalive.ts";
import { Reconnection } from "../../../../lib/net/core/reconnection.ts";
import { workersNeeded } from "../../../../lib/pool/core/demand.ts";

/** The real code. */
export const PLAN_CODE = {
  TaskScheduler,
  TaskFollower,
  LaptopView,
  Keepalive,
  Reconnection,
  areResultsMissing,
  claimedChange,
  evictableTasks,
  mayContinue,
  originRuns,
  taskExpiryMs,
  workersNeeded,
};
/** The code under test. */
export type PlanCode = typeof PLAN_CODE;
