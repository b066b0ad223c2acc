/** Defines the options that control whether and when a job fails over to another worker. */

import { message } from "@optique/core/message";
import { optional } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import { toggle } from "../terminal/toggle.ts";
import { secondsValue } from "./duration_value.ts";

/** `--failover-after SECONDS` and `--no-failover`. */
export const failoverOptions = {
  failoverAfter: optional(
    option("--failover-after", secondsValue(2, 86_400), {
      description:
        message`How long a worker can be offline before the job moves to another worker (default: 30, or never for run and with --worker)`,
    }),
  ),
  noFailover: toggle("--no-failover", message`Never move or back up the job to another worker`),
};
