/** The result of a scenario that measures a server and judges its own figures. */

import { ok } from "node:assert/strict";
import { report } from "../../../support/test_size.ts";

/** The figures, and whether they are within their limits. */
export type Finding = Readonly<Record<string, string | number | boolean>> & {
  readonly ok: boolean;
};

/** Fails with all the figures unless they are within their limits. */
export function assertHolds(finding: Finding): void {
  ok(finding.ok, JSON.stringify(finding));
  report(finding);
}
