/** Tests arithmetic on instants, and that the compiler keeps them apart from numbers. */

import { deepEqual, equal } from "node:assert/strict";
import {
  addMs,
  earliest,
  FAR_FUTURE,
  FAR_PAST,
  instant,
  latest,
  msBetween,
} from "../../lib/base/time.ts";

const EARLY = instant(5);
const LATE = instant(12);

Deno.test("a duration leads from one instant to another, in either direction", () => {
  deepEqual([msBetween(EARLY, LATE), msBetween(LATE, EARLY)], [7, -7]);
  deepEqual([addMs(EARLY, 7), addMs(LATE, -7)], [LATE, EARLY]);
  equal(msBetween(FAR_PAST, EARLY), Infinity);
});

Deno.test("earliest and latest choose among any number of instants", () => {
  deepEqual([earliest(LATE, EARLY), latest(EARLY, LATE)], [EARLY, LATE]);
  deepEqual([earliest(), latest()], [FAR_FUTURE, FAR_PAST]);
});

Deno.test("the compiler rejects an instant that is mixed with a date", () => {
  const dateMs = Date.UTC(2027, 0, 1);
  equal(EARLY < LATE, true);
  // @ts-expect-error An instant cannot be compared with a date.
  equal(EARLY < dateMs, true);
  // @ts-expect-error An instant cannot be subtracted from a date.
  equal(dateMs - EARLY, dateMs - 5);
  // @ts-expect-error A date cannot be passed as an instant.
  equal(msBetween(EARLY, dateMs), dateMs - 5);
});
