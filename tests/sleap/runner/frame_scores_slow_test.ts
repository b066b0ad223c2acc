/** Compares the scores and tracks of fast scoring with those of the real sleap-nn. */

import { deepEqual, equal } from "node:assert/strict";
import { z } from "zod";
import { lacks } from "../../requirements.ts";
import { sleapPython } from "../../support/sleap_python.ts";
import COMPARED_SCORES from "./compared_scores.py" with { type: "text" };

const resultsSchema = z.record(z.string(), z.object({ is_equal: z.boolean(), log: z.string() }));
const answerSchema = z.object({ cases: resultsSchema, others: resultsSchema });

Deno.test("sleap-nn: fast scoring changes no bit, and the log says whether it ran", {
  ignore: lacks("sleap-nn"),
}, async () => {
  const answer = await sleapPython(COMPARED_SCORES);
  const { cases, others } = answerSchema.parse(JSON.parse(answer));
  equal(Object.keys(cases).length, 41);
  const log = "Scoring whole frames: fast scoring has passed its self-test\n";
  for (const [name, result] of Object.entries(cases)) {
    deepEqual({ name, ...result }, { name, is_equal: true, log });
  }
  const slow = (reason: string) => ({
    is_equal: true,
    log: `Scoring pose by pose: fast scoring ${reason}\n`,
  });
  deepEqual(others, {
    options: slow("is untested with these options"),
    version: slow("is untested with this sleap-nn"),
    rounding: slow("has failed its self-test"),
  });
});
