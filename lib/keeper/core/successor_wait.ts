/**
 * Decides how long a leaving worker with an only copy waits for a worker that may yet take it.
 *
 * Suppose a script starts a replacement, and stops the old worker once the new one is ready. The two have
 * not met by then, and on a busy machine their link and the first answer take many seconds. The scheduler
 * sees no worker that stays, and the old one would exit with the only copy.
 */

import type { PeerId } from "../../base/id.ts";
import { addMs, FAR_FUTURE, type Instant, SECOND_MS } from "../../base/time.ts";
import type { Liveness } from "../../mesh/membership/member.ts";
import { isLeaving } from "../../protocol/worker/leaving.ts";
import { isTemporary } from "./keeper_choice.ts";
import type { RoomPresence } from "./presence.ts";
import type { TaskScheduler } from "./scheduler.ts";

/** The wait for each worker. Higher: an unreachable one delays restarts, and outlasts `drain`'s 30 s. */
const SUCCESSOR_MS = 20 * SECOND_MS;
/** The time to read the server's notice of a new worker, which a stop signal can overtake. */
const NOTICE_MS = SECOND_MS / 4;

/** The waits of one departure. */
export class SuccessorWait {
  readonly #noticeDueAt: Instant;
  /** Each begins when its worker is first missed, because running jobs can delay the handover for hours. */
  readonly #deadlines = new Map<PeerId, Instant>();

  constructor(leftAt: Instant) {
    this.#noticeDueAt = addMs(leftAt, NOTICE_MS);
  }

  /**
   * Returns the scheduler's handovers, with every only copy as pending while the wait lasts.
   *
   * @param members Every worker that was announced, as the mesh sees it.
   */
  handovers(
    { handovers, presence }: TaskScheduler,
    members: Iterable<readonly [PeerId, Liveness]>,
    now: Instant,
  ): TaskScheduler["handovers"] {
    if (!handovers.some(({ isLastCopy }) => isLastCopy)) return handovers;
    let isWaiting = now < this.#noticeDueAt;
    for (const [worker, life] of members) {
      if (life === "left" || !isUndecided(worker, presence)) this.#deadlines.delete(worker);
      else if (life !== "dead" && !this.#deadlines.has(worker)) {
        this.#deadlines.set(worker, addMs(now, SUCCESSOR_MS));
      }
      // A wait that has begun outlasts a verdict of death, which a stall of a few seconds can cause.
      isWaiting ||= now < (this.#deadlines.get(worker) ?? now);
    }
    return handovers.map((one) => one.isLastCopy && isWaiting ? { ...one, isPending: true } : one);
  }
}

/** Returns whether a worker is still joining, or could keep tasks and has yet to answer whether it stays. */
function isUndecided(worker: PeerId, presence: RoomPresence): boolean {
  const seen = presence.get(worker);
  if (!seen?.alive) return true;
  const { stays, silentAt } = presence.intentOf(worker);
  const isAsked = silentAt < FAR_FUTURE;
  return isAsked && stays === undefined && !isTemporary(seen) && !isLeaving(seen);
}
