/** The option that sets how long a worker keeps downloaded results. */

import { message, text } from "@optique/core/message";
import { optional } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import { KEEP_DAYS_MAX } from "../../base/limits.ts";
import { SPARE_DAYS } from "../../files/core/retention.ts";
import { daysValue } from "./duration_value.ts";

/** `--keep-results-days DAYS`. */
export const keepDaysOption = optional(
  option("--keep-results-days", daysValue(KEEP_DAYS_MAX), {
    description: message`Days to keep results after their download (default: ${
      text(String(SPARE_DAYS))
    })`,
  }),
);
