/** Decides whether a series of kills was effective enough to count. */

import type { KillOutcome } from "./kill_round.ts";

/**
 * Explains why these rounds prove too little, or returns `undefined` if they suffice. A round that
 * finished before its kill proves nothing, and a clean failure proves less than a recovery. So most
 * rounds must have a kill in time, and most must succeed.
 */
export function whyTooLittle(
  outcomes: readonly Pick<KillOutcome, "failure" | "isStruck">[],
  rounds: number,
): string | undefined {
  const struck = outcomes.filter(({ isStruck }) => isStruck).length;
  const whole = outcomes.filter(({ failure }) => failure === undefined).length;
  if (struck * 2 > rounds && whole * 2 > rounds) return undefined;
  return `Expected most of ${rounds} rounds to have a kill in time and most to succeed, got ${struck} and ${whole}`;
}
