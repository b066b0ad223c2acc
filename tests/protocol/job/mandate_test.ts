/** Tests what a signed mandate authorizes, and the claims and run IDs derived from it. */

import { deepEqual, equal, notEqual, ok } from "node:assert/strict";
import { redactMandate } from "../../../lib/remote/core/mandate_redaction.ts";
import { sha256Of } from "../../../lib/files/transfer/file_digest.ts";
import { newestCheckpoints, workSaved } from "../../../lib/protocol/job/checkpoint.ts";
import { isMandated } from "../../../lib/protocol/job/mandate.ts";
import { jobOfRunId, runIdOf, runNumberOf } from "../../../lib/protocol/job/run.ts";
import { claimLine, claimsAbout, tagOf } from "../../../lib/protocol/job/run_claim.ts";
import { jobIdSchema } from "../../../lib/protocol/name/name.ts";
import { ADA, BOB, INPUTS as inputs, ONE, TWO } from "../../worker/core/slot/slot_scene.ts";
import { DEPENDENT_SPEC, MEMBERS, MOVING_SPEC as spec, newRoom } from "./mandate_scene.ts";

const { mandate } = spec.run;
const withFile = (path: string) => ({
  files: [...inputs.files, { path, bytes: 1, sha256: sha256Of("b".repeat(64)) }],
});

Deno.test("a mandate covers later runs with checkpoints", () => {
  const second = { ...spec, run: { ...spec.run, number: 2 } };
  ok(
    isMandated(runIdOf(mandate, 2), {
      spec: second,
      inputs: withFile("sleap-rtc-checkpoints/m.3.ckpt"),
    }, MEMBERS),
  );
});

Deno.test("a mandate covers no other job, file, owner or room", () => {
  const ofBob = { ...spec, run: { ...spec.run, mandate: { ...mandate, client_id: BOB } } };
  ok(isMandated(ONE, { spec, inputs }, MEMBERS));
  ok(!isMandated(TWO, { spec, inputs }, MEMBERS));
  ok(!isMandated(ONE, { spec: { ...spec, max_epochs: 9_999 }, inputs }, MEMBERS));
  ok(!isMandated(ONE, { spec, inputs: withFile("sleap-rtc-checkpoints/video.mp4") }, MEMBERS));
  ok(!isMandated(ONE, { spec: ofBob, inputs }, MEMBERS));
  ok(!isMandated(ONE, { spec, inputs }, newRoom()));
});

Deno.test("a mandate with dependencies covers files in their folders, and no other change", () => {
  const { run } = DEPENDENT_SPEC;
  const model = withFile("models/0/best.ckpt");
  ok(isMandated(ONE, { spec: DEPENDENT_SPEC, inputs: model }, MEMBERS));
  ok(!isMandated(ONE, { spec, inputs: model }, MEMBERS));
  ok(!isMandated(ONE, { spec: DEPENDENT_SPEC, inputs: withFile("models/1/best.ckpt") }, MEMBERS));
  const after = [{ task: ONE, folders: [{ from: "centroid/", to: "models/0/" }] }];
  for (
    const changed of [{ ...run.mandate, after }, { ...mandate, after: run.mandate.after ?? [] }]
  ) {
    ok(
      !isMandated(
        ONE,
        { spec: { ...spec, run: { ...run, mandate: changed } }, inputs: model },
        MEMBERS,
      ),
    );
  }
});

Deno.test("an inquiry carries no usable mandate", () => {
  ok(!JSON.stringify(redactMandate(spec)).includes(mandate.signature));
});

Deno.test("a claim cannot be forged, changed or repeated by another worker", () => {
  const claim = {
    jobId: ONE,
    state: "running",
    run: { number: 2, tag: tagOf(ADA) },
    keeper: "",
    runId: runIdOf(mandate, 2),
  } as const;
  const line = claimLine(ADA, claim, mandate);
  const read = (peer_id: typeof ADA, ...runs: string[]) =>
    claimsAbout(mandate, { peer_id, metadata: { tags: [], properties: { runs } } });
  deepEqual(read(ADA, line), [claim]);
  deepEqual(read(BOB, line), []);
  const forged = claimLine(ADA, claim, { ...mandate, signature: "guessed" });
  deepEqual(read(ADA, forged, line.replace(" 2 ", " 3 "), `${ONE} nonsense`), []);
});

Deno.test("a run's id names its job and number, also where the job's id looks like one", () => {
  const jobId = jobIdSchema.parse("job-abcdefghrun2");
  for (const number of [1, 2, 30]) {
    const runId = runIdOf({ ...mandate, job_id: jobId }, number);
    deepEqual([jobOfRunId(runId), runNumberOf(runId)], [jobId, number]);
  }
});

Deno.test("the id of the next run cannot be guessed without the mandate", () => {
  notEqual(runIdOf(mandate, 2), runIdOf({ ...mandate, signature: "guessed" }, 2));
  notEqual(runIdOf(mandate, 2).slice(-6), runIdOf(mandate, 3).slice(-6));
});

Deno.test("only the newest checkpoint of each model counts", () => {
  const newest = newestCheckpoints([
    "b.10.ckpt",
    "b.9.ckpt",
    "a.5.done.ckpt",
    "a.5.ckpt",
    "part",
    "../c.1.ckpt",
  ]);
  deepEqual(newest, ["a.5.done.ckpt", "b.10.ckpt"]);
  equal(workSaved(newest), 15);
});
