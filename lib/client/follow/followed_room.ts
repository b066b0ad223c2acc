/** Shows the room to a `TaskFollower`, as this computer's keeper knows it. */

import type { LocalKeeper } from "../../keeper/local_keeper.ts";
import { isOwnTask } from "../tasks/run_record.ts";
import { canRun, mayRestart } from "../tasks/task_traits.ts";
import type { FollowedRoom } from "./core/task_follower.ts";

export function followedRoom(keeper: LocalKeeper): FollowedRoom {
  return {
    scheduler: keeper.scheduler,
    view: keeper.view,
    mayRestart,
    canRun: (task, except) => canRun(task, keeper.list, except),
    mayBeWithheld: (task) => !isOwnTask(task, keeper),
  };
}
