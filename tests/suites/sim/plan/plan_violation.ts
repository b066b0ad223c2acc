/** Words the violations of the plan simulation. */

import type { TaskInfo } from "../../../../lib/protocol/job/task.ts";
import { Violation } from "../referee/violation.ts";

/** Formats a violation. */
export function report(invariant: number, { info }: { info: TaskInfo }, what: string): string {
  return `invariant ${invariant}: ${info.id} ${what}`;
}

/** @throws {Violation} Unless the invariant holds. */
export function check(holds: boolean, ...info: Parameters<typeof report>): asserts holds {
  if (!holds) throw new Violation(report(...info));
}
