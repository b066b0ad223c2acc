/** Kills the client, the worker or the admin during an upload, a training or a download. */

import { deepEqual, equal } from "node:assert/strict";
import { SeededRandom } from "../../../../lib/base/random.ts";
import { IS_FULL, report, sized } from "../../../support/test_size.ts";
import { onStage } from "../harness/stage.ts";
import { JobRoom } from "./job_room.ts";
import { drawPlan, type KillOutcome, playKill } from "./kill_round.ts";
import { whyTooLittle } from "./kills.ts";

const ROUNDS = sized(3, 50);
/** Seed 15 draws the native backend in its first three rounds, which is faster than werift. */
const SEED = sized(15, 1);
/** A room keeps each round's package until it closes. */
const ROUNDS_PER_ROOM = 9;

Deno.test(`jobs: ${ROUNDS} jobs with one kill each give intact results or a clear failure`, async () => {
  const outcomes: KillOutcome[] = [];
  for (let first = 0; first < ROUNDS; first += ROUNDS_PER_ROOM) {
    await onStage("auto", async ({ lab }) => {
      const room = await JobRoom.fill(lab);
      for (let round = first; round < Math.min(ROUNDS, first + ROUNDS_PER_ROOM); round++) {
        const plan = drawPlan(round, new SeededRandom(SEED + round));
        const outcome = await playKill(room, plan).catch((cause: unknown) => {
          throw new Error(`Round ${round} failed: ${JSON.stringify(plan)}`, { cause });
        });
        outcomes.push(outcome);
        report({ round, ...plan, ...outcome });
      }
    });
  }
  equal(whyTooLittle(outcomes, ROUNDS), undefined);
  // The short form's three kills are all recoverable.
  if (!IS_FULL) deepEqual(outcomes.flatMap(({ failure }) => failure ?? []), []);
});
